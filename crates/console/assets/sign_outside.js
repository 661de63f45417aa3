// Leads a person to the approval page with a request, and back with the signature.

import { request } from './session.js';

/** @typedef {Error & { field?: string, isFinal?: boolean }} Failure */

/**
 * Returns the result of the signed request. Throws an `AbortError` if the person cancels.
 * @param {string} text What the approval page reads.
 * @param {(signature: string) => Promise<object>} send
 * @param {(form: HTMLFormElement, failure: Failure) => void} showFailure
 * @returns {Promise<object>}
 */
export async function signOutside(text, send, showFailure) {
  const { html } = await (await request('/approvals/dialog')).json();
  document.body.insertAdjacentHTML('beforeend', html);
  const dialog = /** @type {HTMLDialogElement} */ (document.body.lastElementChild);
  const form = /** @type {HTMLFormElement} */ (dialog.firstElementChild);
  form.request.value = text;
  dialog.showModal();
  return new Promise((resolve, reject) => {
    dialog.addEventListener('close', () => {
      // A signature that is on its way can no longer be called back.
      if (form.ariaBusy !== 'true') reject(new DOMException('', 'AbortError'));
    });
    form.addEventListener('submit', async (event) => {
      event.preventDefault();
      if (form.ariaBusy === 'true') return;
      form.ariaBusy = 'true';
      await send(form.approval.value).then(resolve, (/** @type {Failure} */ failure) => {
        if (dialog.open && (failure.field === 'approval' || !failure.isFinal)) showFailure(form, failure);
        else reject(failure);
      });
      form.ariaBusy = 'false';
      // The next paste replaces a rejected signature.
      form.approval.select();
    });
  }).finally(() => {
    dialog.close();
    dialog.remove();
  });
}
