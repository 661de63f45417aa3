// The draft of the editor: its undo history, and its way to the server. The browser keeps each change
// until the server has it, so that a lost connection, an ended session or a closed tab loses nothing.

import { applied, changesOf, completed } from './redaction_masks.js';
import { request } from './session.js';

/**
 * @import { Changes, Draft, Mask } from './redaction_masks.js'
 * @typedef {Error & { code?: string, isFinal?: boolean }} Failure
 * @typedef {{ draft: Draft, revision: number }} Stored
 */

const SAVE_DELAY_MS = 500;
const RETRY_MS = 2000;
const UNDO_STEPS_MAX = 200;

/** Sends the events `change` for its content, and `state`. */
export class SavedDraft extends EventTarget {
  /** @type {'saved' | 'saving' | 'offline' | 'conflict' | 'rejected'} */
  state = 'saved';
  /** @type {Failure | undefined} */
  failure;
  /** @type {Draft[]} */
  past = [];
  /** @type {Draft[]} */
  future = [];
  #url;
  #storageKey;
  #stored;
  /** @type {Mask[]} They are part of each step of the history, and count as nobody's change. */
  #proposals = [];
  /** @type {Set<Draft>} These were sent without a response, so the server can have any of them. */
  #unconfirmed = new Set();
  /** @type {unknown} */
  #gesture;
  /** @type {string | null} What this tab has put into the storage of the browser. */
  #kept = null;
  /** @type {Promise<void> | undefined} */
  #sending;
  #timer = 0;

  /**
   * @param {string} url
   * @param {string} storageKey
   * @param {Stored} stored
   */
  constructor(url, storageKey, stored) {
    super();
    this.#url = url;
    this.#storageKey = storageKey;
    this.#stored = stored;
    this.current = stored.draft;
    this.#restore();
    addEventListener('pagehide', () => this.#keep());
    addEventListener('beforeunload', (event) => {
      if (this.state === 'saved') return;
      this.save();
      event.preventDefault();
    });
  }

  get revision() {
    return this.#stored.revision;
  }

  get #base() {
    return completed(this.#stored.draft, this.#proposals);
  }

  /**
   * @param {Partial<Changes>} changes
   * @param {unknown} [gesture] successive changes with the same one are undone together
   */
  change(changes, gesture) {
    const next = applied(this.current, changes);
    if (!changesOf(this.current, next)) return;
    if (gesture === undefined || gesture !== this.#gesture) this.past = [...this.past.slice(1 - UNDO_STEPS_MAX), this.current];
    this.future = [];
    this.#show(next, gesture);
    this.saveSoon();
  }

  undo() {
    this.#travel(this.past, this.future);
  }

  redo() {
    this.#travel(this.future, this.past);
  }

  /** @param {Mask[]} masks of the detector */
  propose(masks) {
    this.#proposals = masks;
    [this.past, this.future] = [this.past, this.future].map((steps) => steps.map((it) => completed(it, masks)));
    this.#show(completed(this.current, masks), this.#gesture);
  }

  /** @param {'both' | 'theirs'} choice ends a conflict, and can be undone */
  resolve(choice) {
    this.#enter('saving');
    if (choice === 'theirs') this.change(changesOf(this.current, this.#base) ?? {});
    this.save();
  }

  saveSoon() {
    if (this.state === 'saved') this.#enter('saving');
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.save(), SAVE_DELAY_MS);
  }

  /** Returns whether the server has the current draft. */
  async save() {
    clearTimeout(this.#timer);
    this.#keep();
    await (this.#sending ??= this.#sendAll().finally(() => { this.#sending = undefined; }));
    return this.state === 'saved';
  }

  /** Takes over what others have saved. */
  async catchUp() {
    if (await this.save()) await this.#merge();
  }

  /** @type {(from: Draft[], to: Draft[]) => void} */
  #travel(from, to) {
    const next = from.pop();
    if (!next) return;
    to.push(this.current);
    this.#show(next);
    this.saveSoon();
  }

  /** @type {(draft: Draft, gesture?: unknown) => void} */
  #show(draft, gesture) {
    [this.current, this.#gesture] = [draft, gesture];
    this.dispatchEvent(new Event('change'));
  }

  /** @param {SavedDraft['state']} state */
  #enter(state) {
    this.state = state;
    this.dispatchEvent(new Event('state'));
  }

  async #sendAll() {
    try {
      while (this.state !== 'conflict' && (this.#unconfirmed.size > 0 || changesOf(this.#stored.draft, this.current))) await this.#send();
      if (this.state !== 'conflict') this.#enter('saved');
    } catch (error) {
      this.failure = /** @type {Failure} */ (error);
      this.#enter(this.failure.isFinal ? 'rejected' : 'offline');
      if (!this.failure.isFinal) this.#timer = window.setTimeout(() => this.save(), RETRY_MS);
    }
    this.#keep();
  }

  async #send() {
    const draft = this.current;
    const headers = { 'x-custos-csrf': document.body.dataset.csrf, 'content-type': 'application/json' };
    this.#unconfirmed.add(draft);
    try {
      const response = await request(`${this.#url}?revision=${this.revision}`, { method: 'PUT', headers, body: JSON.stringify(draft) });
      this.#stored = { draft, revision: (await response.json()).revision };
    } catch (error) {
      if (/** @type {Failure} */ (error).code !== 'REVISION_MISMATCH') throw error;
      await this.#merge();
    }
    this.#unconfirmed.clear();
  }

  async #merge() {
    /** @type {Stored} */
    const theirs = await (await request(this.#url)).json();
    if (theirs.revision <= this.revision) return;
    const [own, known] = [changesOf(this.#base, this.current), [this.#base, ...this.#unconfirmed]];
    this.#stored = theirs;
    const base = this.#base;
    if (known.some((it) => !changesOf(completed(it, this.#proposals), base))) return;
    if (this.#rebase(own ?? {})) this.#enter('conflict');
  }

  /**
   * Puts changes on top of the stored draft, and returns whether that lacks any of them. Earlier steps
   * are forgotten, because they would also undo the work of others.
   * @param {Partial<Changes>} own
   */
  #rebase(own) {
    const [base, merged] = [this.#base, applied(this.#base, own)];
    const differs = changesOf(base, merged) !== null;
    [this.past, this.future] = [differs ? [base] : [], []];
    this.#show(merged);
    return differs;
  }

  #keep() {
    const changes = changesOf(this.#base, this.current);
    // A conflict is still one after a reload.
    const text = changes && JSON.stringify({ changes, revision: this.state === 'conflict' ? null : this.revision });
    try {
      if (text) localStorage.setItem(this.#storageKey, text);
      else if (localStorage.getItem(this.#storageKey) === this.#kept) localStorage.removeItem(this.#storageKey);
      this.#kept = text;
    } catch {
      // The storage is full. The page still has the changes, and asks before it closes.
    }
  }

  #restore() {
    this.#kept = localStorage.getItem(this.#storageKey);
    if (!this.#kept) return;
    const { changes, revision } = JSON.parse(this.#kept);
    if (this.#rebase(changes) && revision !== this.revision) this.#enter('conflict');
    this.saveSoon();
  }
}
