// Mutes by the words of the transcript.

import { find, showState } from './elements.js';
import { overlaps } from './redaction_masks.js';
import { button, text } from './redaction_workspace.js';
import { request } from './session.js';
import { formatPosition } from './times.js';

/**
 * @import { Mask } from './redaction_masks.js'
 * @typedef {{ start_ms: number, end_ms: number, words: [number, string][], correction?: { text: string } }} Line
 * @typedef {{ element: HTMLElement, start: number, end: number }} Word
 */

// A speech model only estimates when a word is said.
const PADDING_MS = 400;
const CHECK_MS = 3000;
const PREFIX = 'words';

export class Words {
  #work;
  #section = find('#words', HTMLElement);
  #list = find('ol', HTMLElement, this.#section);
  /** @type {Word[]} */
  #words = [];
  /** @type {Word | undefined} Where a range with Shift starts. */
  #anchor;
  /** @type {Mask[]} Those that the words show. */
  #mutes = [];

  /** @param {import('./redaction_workspace.js').Workspace} work */
  constructor(work) {
    this.#work = work;
    const list = this.#list;
    list.onkeydown = (event) => this.#onKey(event);
    // The whole text is one stop of the Tab key.
    list.addEventListener('focusin', ({ target }) => {
      list.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
      if (target instanceof HTMLElement) target.tabIndex = 0;
    });
    list.onpointerdown = (down) => addEventListener('pointerup', (up) => {
      const [first, last] = [down, up].map(({ target }) => this.#words.find((it) => it.element === target));
      if (first && last && first !== last) this.#mute(first, last);
    }, { once: true });
    button('to-words').onclick = () => (this.#words.find((it) => it.end > work.now) ?? this.#words.at(-1))?.element.focus();
    work.addEventListener('change', () => this.#mark());
    work.addEventListener('moment', () => this.#follow());
    this.#load();
  }

  async #load() {
    const options = { method: 'POST', headers: { 'x-custos-csrf': document.body.dataset.csrf }, isBackground: true };
    /** @type {{ state?: string, lines?: Line[] }} */
    const { state, lines = [] } = await request(`${this.#work.url}/words`, options).then((it) => it.json())
      .catch((failure) => (failure.isFinal ? { state: 'absent' } : {}));
    if (!state || !['done', 'silent', 'absent'].includes(state)) setTimeout(() => this.#load(), CHECK_MS);
    if (!state) return;
    showState(this.#section, state);
    this.#section.hidden = false;
    this.#list.replaceChildren(...lines.map((it) => this.#row(it)));
    this.#list.querySelector('button')?.setAttribute('tabindex', '0');
    this.#mutes = [];
    this.#mark();
  }

  /** @param {Line} line */
  #row({ start_ms: start, end_ms: end, words, correction }) {
    const row = document.importNode(find('li', HTMLElement, find('template', HTMLTemplateElement, this.#section).content), true);
    const { from, until } = this.#work;
    Object.assign(find('.time', HTMLElement, row), { textContent: formatPosition(start / 1000), onclick: () => this.#work.seek(start) });
    find('.line', HTMLElement, row).onclick = () => this.#mute({ start, end });
    if (correction) find('small', HTMLElement, row).textContent = text('corrected') + correction.text;
    for (const [at, [ms, said]] of words.entries()) {
      const element = Object.assign(document.createElement('button'), { className: 'word', tabIndex: -1, textContent: said.trim() });
      const word = { element, start: at === 0 ? Math.min(start, ms) : ms, end: words.find(([next]) => next > ms)?.[0] ?? Math.max(ms, end) };
      if (!said.trim() || word.end + PADDING_MS <= from || word.start - PADDING_MS >= until) continue;
      element.setAttribute('aria-pressed', 'false');
      element.onclick = (event) => this.#press(word, event.shiftKey);
      find('p', HTMLElement, row).append(at > 0 && said.startsWith(' ') ? ' ' : '', element);
      this.#words.push(word);
    }
    return row;
  }

  /**
   * Returns the mute that covers a word with its padding.
   * @param {Word} word
   */
  #muteOf({ start, end }) {
    return this.#mutes.find((it) => it.start_ms <= Math.max(start - PADDING_MS, this.#work.from) && end + PADDING_MS <= (it.end_ms ?? Infinity));
  }

  /** @type {(word: Word, isRange: boolean) => void} */
  #press(word, isRange) {
    const mute = this.#muteOf(word);
    if (isRange || !mute) this.#mute(word, isRange ? this.#anchor : word);
    else if (mute.id.startsWith(PREFIX)) this.#work.draft.change({ removed: [mute.id] });
    else this.#work.reveal(mute);
    this.#anchor = word;
  }

  /**
   * Neighbouring words become one mute.
   * @type {(one: Omit<Word, 'element'>, other?: Omit<Word, 'element'>) => void}
   */
  #mute(one, other = one) {
    const work = this.#work;
    const [start, end] = [Math.min(one.start, other.start) - PADDING_MS, Math.max(one.end, other.end) + PADDING_MS];
    const joined = this.#mutes.filter((it) => it.id.startsWith(PREFIX) && it.reason === work.reason && overlaps(it, start, end));
    const mask = work.timed(joined[0] ?? work.create('mute', PREFIX),
      Math.min(start, ...joined.map((it) => it.start_ms)), Math.max(end, ...joined.map((it) => work.endOf(it))));
    work.draft.change({ changed: [mask], removed: joined.slice(1).map((it) => it.id) });
    work.choose(mask);
  }

  #mark() {
    const mutes = this.#work.masks.filter((it) => it.kind === 'mute' && !it.off);
    if (mutes.length === this.#mutes.length && mutes.every((it, at) => it === this.#mutes[at])) return;
    this.#mutes = mutes;
    for (const word of this.#words) {
      const state = this.#muteOf(word) ? 'true' : mutes.some((it) => overlaps(it, word.start, word.end)) ? 'mixed' : 'false';
      if (word.element.getAttribute('aria-pressed') !== state) word.element.setAttribute('aria-pressed', state);
    }
  }

  #follow() {
    const [{ now }, list] = [this.#work, this.#list];
    const [old, element] = [list.querySelector('.now'), this.#words.find((it) => it.start <= now && now < it.end)?.element];
    if (old === element) return;
    old?.classList.remove('now');
    element?.classList.add('now');
    const row = element?.closest('li');
    if (row && !list.matches(':hover, :focus-within')) list.scrollTop = row.offsetTop - list.clientHeight / 3;
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { target, key } = event;
    if (!(target instanceof HTMLButtonElement)) return;
    const [all, row] = [[...this.#list.querySelectorAll('button')], target.closest('li')];
    const next = {
      ArrowLeft: all[all.indexOf(target) - 1],
      ArrowRight: all[all.indexOf(target) + 1],
      ArrowUp: row?.previousElementSibling?.querySelector('button'),
      ArrowDown: row?.nextElementSibling?.querySelector('button'),
      Escape: document.getElementById('player'),
    };
    if (!(key in next)) return;
    event.preventDefault();
    event.stopPropagation();
    next[/** @type {keyof next} */ (key)]?.focus();
  }
}
