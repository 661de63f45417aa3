// The combobox of templates/shared/picker.html. It shows names, and its hidden field has the IDs.

import { find } from './elements.js';
import { request } from './session.js';

/** @typedef {{ value: string, name: string, note?: string, is_exact?: boolean }} Choice */

const PAUSE_MS = 120;
const LIST_PIXELS_MAX = 288;
let pickers = 0;

class RecordPicker extends HTMLElement {
  #field = find('[type=hidden]', HTMLInputElement, this);
  #input = find('[role=combobox]', HTMLInputElement, this);
  #popup = find('.suggestions', HTMLElement, this);
  #list = find('[role=listbox]', HTMLElement, this);
  /** Only a picker of several records has it. */
  #chips = this.querySelector('.chosen');
  /** @type {Choice[]} */
  #chosen = [];
  /** @type {Choice[]} */
  #offered = [];
  #active = -1;
  /** Makes the answers to earlier keys obsolete. */
  #turn = 0;
  // Dialogs fill the hidden field, and errors mark it.
  #observer = new MutationObserver((changes) => {
    if (changes.some((it) => it.attributeName === 'value')) this.#load();
    const isInvalid = this.#field.hasAttribute('aria-invalid');
    this.#input.setAttribute('aria-invalid', String(isInvalid));
    if (isInvalid) this.#input.focus();
  });

  connectedCallback() {
    const [input, initial] = [this.#input, this.#field.value];
    this.#list.id = `suggestions-${++pickers}`;
    input.setAttribute('aria-controls', this.#list.id);
    this.#observer.observe(this.#field, { attributes: true });
    input.form?.addEventListener('reset', () => { this.#field.value = initial; });
    input.form?.addEventListener('submit', (event) => this.#onSubmit(event), true);
    input.oninput = () => this.#onInput();
    input.onkeydown = (event) => this.#onKey(event);
    input.onblur = () => this.#close();
    input.onclick = () => {
      if (!this.#typed) input.select();
      this.#suggest();
    };
    this.#popup.onmousedown = (event) => event.preventDefault();
    for (const name of ['scroll', 'resize']) addEventListener(name, () => this.#place(), true);
    // Typing can have begun before this script was loaded.
    if (!input.value || this.#chips) this.#load();
    if (input.value && this.#typed) this.#onInput();
  }

  /** The text that is not the name of a chosen record. */
  get #typed() {
    return this.#chips || this.#chosen.length === 0 ? this.#input.value.trim() : '';
  }

  /**
   * @param {string[][]} fields
   * @returns {Promise<{ choices: Choice[], summary: string }>}
   */
  #ask(fields) {
    return request(`/pick?${this.dataset.query}&${new URLSearchParams(fields)}`)
      .then((response) => response.json())
      .catch((failure) => ({ choices: [], summary: failure.message }));
  }

  async #load() {
    const values = (this.#chips ? this.#field.value.split(',') : [this.#field.value]).filter(Boolean);
    this.#chosen = values.map((value) => ({ value, name: value }));
    this.#showChosen();
    if (values.length === 0) return;
    this.setAttribute('aria-busy', 'true');
    const { choices } = await this.#ask(values.map((it) => ['value', it]));
    this.#chosen = this.#chosen.map((old) => choices.find((it) => it.value === old.value) ?? old);
    if (this.#chosen.length > 0) this.#showChosen();
    this.removeAttribute('aria-busy');
  }

  #showChosen() {
    if (!this.#chips) {
      const isSelected = this.#input.selectionStart !== this.#input.selectionEnd;
      this.#input.value = this.#chosen[0]?.name ?? '';
      if (isSelected && document.activeElement === this.#input) this.#input.select();
    }
    this.#chips?.replaceChildren(...this.#chosen.map((choice) => {
      const chip = Object.assign(document.createElement('button'), { type: 'button', textContent: choice.name });
      chip.setAttribute('aria-label', `${this.#chips?.getAttribute('data-remove')} ${choice.name}`);
      chip.onclick = () => {
        this.#chosen = this.#chosen.filter((it) => it !== choice);
        this.#showChosen();
        this.#store();
        this.#input.focus();
      };
      return chip;
    }));
  }

  /** Text that was not chosen is sent as it is, so that the server can say what is wrong with it. */
  #store(typed = this.#typed) {
    this.#field.value = [...this.#chosen.map((it) => it.value), typed].filter(Boolean).join(',');
    this.#observer.takeRecords();
  }

  #onInput() {
    if (!this.#chips) this.#chosen = [];
    this.#store();
    this.#activate(-1);
    this.#list.setAttribute('aria-busy', 'true');
    const turn = ++this.#turn;
    setTimeout(() => turn === this.#turn && this.#suggest(), PAUSE_MS);
  }

  /**
   * Holds a form back until a name that was just typed is looked up.
   * @param {SubmitEvent} event
   */
  async #onSubmit(event) {
    if (!this.#typed || !this.#list.hasAttribute('aria-busy')) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    await this.#suggest();
    const isAbandoned = this.#list.hasAttribute('aria-busy') || this.closest('dialog:not([open])');
    if (!isAbandoned) this.#input.form?.requestSubmit(event.submitter);
  }

  async #suggest() {
    const [turn, typed] = [++this.#turn, this.#typed];
    const followed = this.#input.form?.elements.namedItem(this.dataset.follows ?? '');
    const filter = followed instanceof HTMLInputElement ? [[followed.name, followed.value]] : [];
    const { choices, summary } = await this.#ask([['text', typed], ...filter]);
    if (turn !== this.#turn || typed !== this.#typed) return;
    this.#offered = choices.filter(({ value }) => !this.#chips || this.#chosen.every((it) => it.value !== value));
    const exact = this.#offered.filter((it) => it.is_exact);
    if (exact.length === 1) this.#store(exact[0].value);
    this.#list.removeAttribute('aria-busy');
    if (document.activeElement !== this.#input) return;
    this.#list.replaceChildren(...this.#offered.map((choice, at) => {
      const option = Object.assign(document.createElement('li'), { id: `${this.#list.id}-${at}`, onclick: () => this.#choose(choice) });
      option.setAttribute('role', 'option');
      option.append(choice.name, ' ', Object.assign(document.createElement('small'), { textContent: choice.note }));
      return option;
    }));
    for (const line of this.querySelectorAll('.suggestions > small, [aria-live]')) line.textContent = summary;
    this.#list.hidden = this.#offered.length === 0;
    this.#popup.hidden = false;
    this.#input.setAttribute('aria-expanded', String(!this.#list.hidden));
    this.#place();
    this.#activate(typed && this.#offered.length === 1 ? 0 : -1);
  }

  /** A fixed position lets the list leave a dialog. */
  #place() {
    if (this.#popup.hidden) return;
    const { left, top, bottom, width } = this.#input.getBoundingClientRect();
    const { clientWidth, clientHeight } = document.documentElement;
    const [below, wide] = [clientHeight - bottom, Math.max(width, 240)];
    // The list must not cover the buttons of a dialog whose last field this is.
    const buttons = this.closest('dialog')?.querySelector('footer')?.getBoundingClientRect().top ?? clientHeight;
    const isAbove = Math.min(below, buttons - bottom) < Math.min(top, LIST_PIXELS_MAX / 2);
    Object.assign(this.#popup.style, {
      left: `${Math.min(left, clientWidth - wide - 8)}px`,
      width: `${wide}px`,
      top: isAbove ? '' : `${bottom}px`,
      bottom: isAbove ? `${clientHeight - top}px` : '',
      maxHeight: `${Math.min(LIST_PIXELS_MAX, (isAbove ? top : Math.min(below, buttons - bottom)) - 8)}px`,
    });
  }

  /** @param {number} active */
  #activate(active) {
    this.#active = active;
    const options = [...this.#list.children];
    options.forEach((it, at) => it.setAttribute('aria-selected', String(at === active)));
    options[active]?.scrollIntoView({ block: 'nearest' });
    if (options[active]) this.#input.setAttribute('aria-activedescendant', options[active].id);
    else this.#input.removeAttribute('aria-activedescendant');
  }

  /** @param {Choice} choice */
  #choose(choice) {
    this.#turn++;
    this.#chosen = this.#chips ? [...this.#chosen, choice] : [choice];
    this.#input.value = '';
    this.#showChosen();
    this.#store();
    this.#close();
    this.#field.dispatchEvent(new Event('change', { bubbles: true }));
  }

  #close() {
    this.#popup.hidden = true;
    this.#input.setAttribute('aria-expanded', 'false');
    this.#activate(-1);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.isComposing) return;
    const [{ key }, count, choice] = [event, this.#offered.length, this.#offered[this.#active]];
    if (key === 'Tab' && choice) this.#choose(choice);
    if (key === 'ArrowDown' && this.#popup.hidden) this.#suggest();
    else if (this.#popup.hidden) return;
    else if (key === 'ArrowDown') this.#activate(Math.min(this.#active + 1, count - 1));
    else if (key === 'ArrowUp') this.#activate(Math.max(this.#active - 1, -1));
    else if (key === 'Enter' && choice) this.#choose(choice);
    else if (key === 'Escape') this.#close();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}

customElements.define('record-picker', RecordPicker);
