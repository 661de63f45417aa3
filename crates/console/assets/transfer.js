// Uploads one file, and continues after interruptions. The gateway's side is `src/uploads.rs`.

import { Unreadable, hashOf } from './hash.js';
import { Failure, request } from './session.js';

const RETRY_MS_MAX = 8000;
// A connection that takes no data for so long counts as lost.
const SILENCE_MS_MAX = 60_000;
const SEALING_MS_MAX = 600_000;
// Attempts in which the server responds, but stores nothing more.
const FRUITLESS_MAX = 6;
const csrf = { 'x-custos-csrf': document.body.dataset.csrf ?? '' };

/**
 * @typedef {Record<string, string>} Fields
 * @typedef {{ evidence_id: string, size: number, blake3: string, sha256: string, log_index: number }} Receipt
 * @typedef {Error & { code?: string, field?: string, isFinal?: boolean }} Fault
 * @typedef {object} Observer
 * @property {AbortSignal} signal
 * @property {(state: string, bytes?: number) => void} show
 * @property {(evidence: string) => void} onOpened
 */

export class Mismatch extends Error {}
export class Stalled extends Error {}

/**
 * Opens or finds an upload. Without a hash, the gateway only checks the description.
 * @param {Fields} fields
 * @returns {Promise<{ stage?: string, receipt?: Receipt, evidence: string, offset: number }>}
 */
export async function open(fields) {
  return (await request('/upload', { method: 'POST', headers: csrf, body: new URLSearchParams(fields) })).json();
}

/**
 * The browser streams the file from its disk. Unlike `fetch`, this kind of request reports progress.
 * @param {File} file
 * @param {Fields} fields
 * @param {number} offset
 * @param {Observer} observer
 * @returns {Promise<Receipt>}
 */
function send(file, fields, offset, observer) {
  return new Promise((resolve, reject) => {
    const http = new XMLHttpRequest();
    const abort = () => http.abort();
    let timer = setTimeout(abort, SILENCE_MS_MAX);
    observer.signal.addEventListener('abort', abort);
    http.upload.onprogress = ({ loaded, total }) => {
      clearTimeout(timer);
      timer = setTimeout(abort, loaded < total ? SILENCE_MS_MAX : SEALING_MS_MAX);
      observer.show(loaded < total ? 'sending' : 'sealing', Math.min(offset + loaded, file.size));
    };
    http.onloadend = () => {
      clearTimeout(timer);
      observer.signal.removeEventListener('abort', abort);
      if (http.response?.receipt) resolve(http.response.receipt);
      else reject(new Failure(http.response ?? {}, http.response ? http.status : undefined));
    };
    http.open('PUT', '/upload');
    http.responseType = 'json';
    for (const [name, value] of Object.entries({ ...csrf, accept: 'application/json' })) http.setRequestHeader(name, value);
    http.send(new Blob([`${new URLSearchParams(fields)}&offset=${offset}\n`, file.slice(offset)]));
  });
}

/**
 * @param {File} file
 * @param {Fields} fields
 * @param {Observer} observer
 */
async function sendUntilSealed(file, fields, observer) {
  let [durable, fruitless, pause] = [-1, 0, 500];
  while (fruitless < FRUITLESS_MAX) {
    observer.signal.throwIfAborted();
    try {
      const { receipt, evidence, offset } = await open(fields);
      if (receipt) return { receipt, isNew: durable >= 0 };
      observer.onOpened(evidence);
      observer.signal.throwIfAborted();
      if (offset > durable) [durable, fruitless, pause] = [offset, 0, 500];
      else fruitless++;
      observer.show('sending', offset);
      return { receipt: await send(file, fields, offset, observer), isNew: true };
    } catch (error) {
      const { code, field, isFinal } = /** @type {Fault} */ (error);
      if (code === 'integrity' && field) throw new Mismatch();
      if (isFinal || code === 'LIMIT_EXCEEDED' || observer.signal.aborted) throw error;
    }
    // A request fails in the same way for a lost file as for a lost connection.
    await file.slice(0, 1).arrayBuffer().catch(() => { throw new Unreadable(); });
    observer.show('waiting');
    await new Promise((resolve) => setTimeout(resolve, pause));
    pause = Math.min(2 * pause, RETRY_MS_MAX);
  }
  throw new Stalled();
}

/**
 * Returns a receipt only if it has the size and the hash that this browser has found.
 * @param {File} file
 * @param {Fields} description
 * @param {Observer} observer
 */
export async function transfer(file, description, observer) {
  observer.show('hashing', 0);
  const blake3 = await hashOf(file, observer.signal, (bytes) => observer.show('hashing', bytes));
  const result = await sendUntilSealed(file, { ...description, size: String(file.size), blake3 }, observer);
  if (result.receipt.blake3 !== blake3 || result.receipt.size !== file.size) throw new Mismatch();
  return result;
}
