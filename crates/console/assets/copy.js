// Asks for the viewing copy of a recording, and follows it until it is sealed.

import { post, request } from './session.js';

/**
 * @typedef {object} Progress
 * @property {'unrequested' | 'queued' | 'running' | 'sealed' | 'failed'} state
 * @property {number} [percent]
 * @property {string} [id]
 * @property {string} [blake3]
 * @property {string} [reason]
 */

/** The editor of masks never plays an original, which a browser can read differently than the worker. */
export const isInEditor = document.querySelector('#redaction.editor') !== null;

const PURPOSE = isInEditor ? [['editor', '1']] : [];
const CHECK_MS = 500;
const RARE_CODECS = { hevc: 'hvc1.1.6.L120.90', mpeg4: 'mp4v.20.9' };

/**
 * Asks for a copy if the original certainly will not play here. That is no view.
 * @param {string} evidence
 * @param {string} grant
 * @returns {Promise<Progress>}
 */
export function prepareCopy(evidence, grant) {
  const video = document.createElement('video');
  const lacking = Object.entries(RARE_CODECS).filter(([, codec]) => !video.canPlayType(`video/mp4; codecs="${codec}"`));
  // The view reports what is wrong with the access.
  return post(`/evidence/${evidence}/viewing-copy`, [['grant', grant], ...PURPOSE, ...lacking.map(([name]) => ['lacks', name])])
    .catch(() => ({ state: 'unrequested' }));
}

/**
 * Asks for the copy of a link, and yields its progress until it is sealed or has failed.
 * @param {string} secret
 * @returns {AsyncGenerator<Progress>}
 */
export async function* followCopy(secret) {
  const url = `/links/${secret}/viewing-copy`;
  /** @type {Progress} */
  let progress = { state: 'unrequested' };
  for (;;) {
    try {
      progress = await (progress.state === 'unrequested' ? post(url, PURPOSE) : (await request(isInEditor ? `${url}?editor=1` : url, { isBackground: true })).json());
    } catch (error) {
      const { isFinal, code, message } = /** @type {Error & { isFinal?: boolean, code?: string }} */ (error);
      // The screen notices that by itself.
      if (code === 'LINK_ENDED' || code === 'SIGNED_OUT') return;
      if (isFinal) progress = { state: 'failed', reason: message };
    }
    yield progress;
    if (progress.state === 'sealed' || progress.state === 'failed') return;
    await new Promise((resolve) => setTimeout(resolve, CHECK_MS));
  }
}

/**
 * Makes an open form apply for a clip of the viewing copy, which every recipient can play. The form
 * waits until the copy is sealed. Without times or without a copy, it applies for the original.
 * @param {HTMLFormElement} form
 * @param {{ secret: string, evidence: string }} screen
 */
export async function clipFromCopy(form, { secret, evidence }) {
  const [dialog, closed] = [form.closest('dialog'), new AbortController()];
  const [sealed, waiting] = ['clip-of-copy', 'clip-waits'].map((it) => document.getElementById(it)?.textContent ?? '');
  const status = Object.assign(document.createElement('small'), { role: 'status' });
  form.querySelector('.failure')?.before(status);
  /** @param {Progress} copy */
  const update = (copy) => {
    const isClip = Boolean(form.start?.value || form.end?.value);
    const waits = isClip && !['sealed', 'failed'].includes(copy.state);
    form.evidence.value = (isClip && copy.id) || evidence;
    form.querySelector('.primary')?.toggleAttribute('disabled', waits);
    if (waits) status.textContent = `${waiting} ${copy.percent ?? 0} %`;
    else status.textContent = isClip ? copy.reason ?? sealed : '';
  };
  /** @type {Progress} */
  let progress = { state: 'unrequested' };
  form.addEventListener('input', () => update(progress), { signal: closed.signal });
  dialog?.addEventListener('close', () => {
    closed.abort();
    update({ state: 'failed' });
    status.remove();
  }, { once: true });
  update(progress);
  for await (progress of followCopy(secret)) {
    if (closed.signal.aborted) return;
    update(progress);
  }
}
