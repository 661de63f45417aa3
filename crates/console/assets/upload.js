// The page for uploads: a list of files, which are sent one after the other.

import { find, showState } from './elements.js';
import { showFailure } from './forms.js';
import { Unreadable } from './hash.js';
import { act, request, text } from './session.js';
import { formatPosition } from './times.js';
import { Mismatch, Stalled, open, transfer } from './transfer.js';

/**
 * @typedef {import('./transfer.js').Fields} Fields
 * @typedef {import('./transfer.js').Fault} Fault
 * @typedef {{ name: string, size: number, lastModified: number, fields?: Fields, evidence?: string }} Memo
 *   What the browser keeps of an unfinished upload. It may not open the file again by itself.
 */

const KEEP_ALIVE_MS = 300_000;
const form = find('#upload', HTMLFormElement);
const picker = find('[type=file]', HTMLInputElement);
const storagePrefix = `upload ${form.dataset.person} `;
/** @type {Set<Row>} */
const rows = new Set();
let isRunning = false;

/** @param {string[]} states */
const rowsIn = (...states) => [...rows].filter((row) => states.includes(row.state));

/** @param {number} bytes */
function formatSize(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${(bytes / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

class Row {
  state = '';
  #cancelled = new AbortController();
  signal = this.#cancelled.signal;
  // When the current state began, and how many bytes were done then.
  #since = { time: 0, bytes: 0 };

  /**
   * @param {Memo} memo
   * @param {File} [file]
   * @param {string} key
   */
  constructor(memo, file, key = storagePrefix + crypto.randomUUID()) {
    this.memo = memo;
    this.file = file;
    this.key = key;
    this.element = find('li', HTMLElement, document.importNode(find('#file', HTMLTemplateElement).content, true));
    this.#fill({ name: memo.name, size: formatSize(memo.size) });
    this.#part('[data-does=choose]').onclick = () => picker.click();
    this.#part('[data-does=retry]').onclick = () => this.enqueue();
    this.#part('[data-does=cancel]').onclick = () => this.#cancel();
    rows.add(this);
    find('#files', HTMLElement).append(this.element);
    this.show(file ? 'chosen' : 'interrupted');
  }

  /**
   * @param {string} state
   * @param {number} [bytes]
   */
  show(state, bytes) {
    if (state !== this.state) {
      this.state = state;
      this.#since = { time: performance.now(), bytes: bytes ?? 0 };
      showState(this.element, state);
      showTotal();
    }
    if (bytes === undefined) return;
    const share = bytes / Math.max(1, this.memo.size);
    const seconds = (performance.now() - this.#since.time) / 1000;
    const [rate, parts] = [(bytes - this.#since.bytes) / seconds, [`${Math.floor(share * 100)}%`]];
    const { format = '' } = this.#part('[data-shows=rate]').dataset;
    if (seconds > 1 && rate > 0) parts.push(`${formatSize(rate)}/s`, format.replace('{}', formatPosition((this.memo.size - bytes) / rate)));
    this.#part('progress').setAttribute('value', String(share));
    this.#fill({ rate: parts.join(' · ') });
  }

  /** @param {string} evidence */
  onOpened(evidence) {
    this.memo.evidence = evidence;
    this.#remember();
  }

  enqueue() {
    if (this.signal.aborted) return;
    this.#remember();
    this.show('queued');
    runQueue();
  }

  async run() {
    try {
      const fields = { ...this.memo.fields, file_name: this.memo.name };
      const { receipt, isNew } = await transfer(/** @type {File} */ (this.file), fields, this);
      const { evidence_id, blake3, sha256, log_index } = receipt;
      localStorage.removeItem(this.key);
      this.#fill({ evidence_id, blake3, sha256, log_index });
      this.#part('[data-does=open]').setAttribute('href', `/evidence/${evidence_id}`);
      this.show(isNew ? 'sealed' : 'known');
    } catch (error) {
      if (this.signal.aborted) await this.#discard();
      else await this.#fail(/** @type {Fault} */ (error));
    }
  }

  /** @param {Fault} fault */
  async #fail(fault) {
    if (fault instanceof Mismatch) {
      // The next attempt must not continue after wrong bytes.
      await this.#discard();
      this.memo.fields = { ...this.memo.fields, attempt: crypto.randomUUID() };
      this.show('mismatch');
    } else if (fault instanceof Unreadable) {
      this.show('unreadable');
    } else if (fault instanceof Stalled) {
      this.show('stalled');
    } else {
      this.#showRejection(fault);
    }
  }

  /** @param {Fault} fault */
  #showRejection(fault) {
    if (['SIGNED_OUT', 'CROSS_SITE', 'PROOF_MISSING', 'KEY_NOT_REGISTERED'].includes(fault.code ?? '')) {
      this.show('signed-out');
      return;
    }
    if (!this.memo.evidence) localStorage.removeItem(this.key);
    if (!this.memo.evidence && form.elements.namedItem(fault.field ?? '')) {
      showMistake(fault);
      this.show('chosen');
      return;
    }
    this.#fill({ failure: fault.message ?? text('offline') });
    this.show('failed');
  }

  #cancel() {
    // A running upload is discarded when it has stopped.
    if (!['hashing', 'sending', 'waiting'].includes(this.state)) this.#discard();
    this.#cancelled.abort();
    rows.delete(this);
    this.element.remove();
    showTotal();
  }

  // If the ledger does not abort the upload now, it expires.
  async #discard() {
    const { evidence } = this.memo;
    delete this.memo.evidence;
    localStorage.removeItem(this.key);
    if (evidence) await act('/upload/cancel', { evidence }).catch(() => {});
  }

  #remember() {
    try {
      localStorage.setItem(this.key, JSON.stringify(this.memo));
    } catch {
      // The storage is full. The same file with the same description still continues.
    }
  }

  /** @param {string} selector */
  #part(selector) {
    return find(selector, HTMLElement, this.element);
  }

  /** @param {Record<string, string | number>} values */
  #fill(values) {
    for (const [name, value] of Object.entries(values)) this.#part(`[data-shows=${name}]`).textContent = String(value);
  }
}

function showTotal() {
  const total = find('#total', HTMLElement);
  const format = rows.size ? total.dataset.format ?? '' : '';
  total.textContent = format.replace('{done}', String(rowsIn('sealed', 'known').length)).replace('{all}', String(rows.size));
  find('#start', HTMLButtonElement).disabled = rowsIn('chosen', 'failed').length === 0;
}

/** @param {Fault} fault */
function showMistake(fault) {
  const field = form.elements.namedItem(fault.field ?? '');
  if (field instanceof Element) field.closest('details')?.setAttribute('open', '');
  showFailure(form, fault);
}

async function runQueue() {
  if (isRunning) return;
  isRunning = true;
  // An upload counts as use of the session, and a phone must not fall asleep.
  const keepAlive = setInterval(() => request('/upload', { method: 'HEAD' }).catch(() => {}), KEEP_ALIVE_MS);
  const awake = navigator.wakeLock?.request('screen').catch(() => null);
  for (let [row] = rowsIn('queued'); row; [row] = rowsIn('queued')) await row.run();
  isRunning = false;
  clearInterval(keepAlive);
  (await awake)?.release();
}

/** @param {File} file */
function add(file) {
  const { name, size, lastModified } = file;
  // Cameras reuse names and sizes, and another file must not start with this description.
  const unfinished = rowsIn('interrupted', 'unreadable').find(({ memo }) =>
    memo.name === name && memo.size === size && memo.lastModified === lastModified);
  if (unfinished) Object.assign(unfinished, { file }).enqueue();
  else new Row({ name, size, lastModified }, file);
}

/**
 * Adds the files in a folder and below it, except hidden ones.
 * @param {FileSystemDirectoryEntry} folder
 */
async function addFolder(folder) {
  const reader = folder.createReader();
  /** @type {() => Promise<FileSystemEntry[]>} */
  const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
  for (let entries = await next(); entries.length; entries = await next()) {
    for (const entry of entries.filter((it) => !it.name.startsWith('.'))) {
      const unreadable = () => new Row({ name: entry.name, size: 0, lastModified: 0 }).show('unreadable');
      if (entry.isDirectory) await addFolder(/** @type {FileSystemDirectoryEntry} */ (entry)).catch(unreadable);
      else /** @type {FileSystemFileEntry} */ (entry).file(add, unreadable);
    }
  }
}

async function start() {
  const chosen = rowsIn('chosen', 'failed');
  const fields = /** @type {Fields} */ (Object.fromEntries(new FormData(form)));
  fields.captured_at &&= new Date(fields.captured_at).toISOString();
  find('.failure', HTMLElement, form).replaceChildren();
  for (const field of form.elements) field.removeAttribute('aria-invalid');
  // The description must stay the same if the case advances during the upload.
  fields.stage = (await open({ ...fields, file_name: 'any' })).stage ?? '';
  for (const row of chosen.filter((it) => ['chosen', 'failed'].includes(it.state))) {
    if (!row.memo.evidence) row.memo.fields = fields;
    row.enqueue();
  }
}

const zone = find('#drop', HTMLElement);
document.addEventListener('dragover', (event) => {
  if (!event.dataTransfer?.types.includes('Files')) return;
  event.preventDefault();
  zone.classList.add('over');
});
document.addEventListener('dragleave', () => zone.classList.remove('over'));
document.addEventListener('drop', (event) => {
  if (!event.dataTransfer?.types.includes('Files')) return;
  event.preventDefault();
  zone.classList.remove('over');
  for (const item of event.dataTransfer.items) {
    const [entry, file] = [item.webkitGetAsEntry(), item.getAsFile()];
    if (entry?.isDirectory) addFolder(/** @type {FileSystemDirectoryEntry} */ (entry));
    else if (file) add(file);
  }
});
find('#choose', HTMLElement).addEventListener('click', () => picker.click());
picker.addEventListener('change', () => {
  for (const file of picker.files ?? []) add(file);
  picker.value = '';
});
// An upload cannot be taken back, so Enter in a field does not start it.
form.addEventListener('keydown', (event) => {
  if (event.key === 'Enter' && !event.isComposing && event.target instanceof HTMLInputElement) event.preventDefault();
});
form.addEventListener('submit', (event) => {
  event.preventDefault();
  start().catch(showMistake);
});
addEventListener('beforeunload', (event) => {
  if (isRunning) event.preventDefault();
});
for (const [key, memo] of Object.entries(localStorage)) {
  if (key.startsWith(storagePrefix)) new Row(JSON.parse(memo), undefined, key);
}
