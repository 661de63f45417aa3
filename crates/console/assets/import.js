// Shows what a table would change, and then sends its commands in batches.

import { find, showState } from './elements.js';
import { send, showFailure } from './forms.js';
import { request } from './session.js';

const PREVIEW_WAIT_MS = 300_000;

const form = find('#import', HTMLFormElement);
const [chooser, sheet] = ['file', 'sheet'].map((it) => find(`[name=${it}]`, HTMLInputElement, form));
const [output, progress] = [find('#preview', HTMLElement), find('progress', HTMLProgressElement, form)];
/** @type {File | undefined} */
let file;

/** @param {() => Promise<string>} work returns the next state of the form */
async function whileBusy(work) {
  if (form.dataset.state === 'busy') return;
  find('.failure', HTMLElement, form).replaceChildren();
  progress.removeAttribute('value');
  showState(form, 'busy');
  showState(form, await work().catch((failure) => {
    showFailure(form, failure);
    return 'failed';
  }));
}

async function preview() {
  output.replaceChildren();
  if (!file) return 'empty';
  find('#file-name', HTMLElement).textContent = file.name;
  if (file.size > Number(form.dataset.bytesMax)) throw new Error(form.dataset.tooLarge);
  const query = new URLSearchParams({ kind: form.dataset.kind ?? '', sheet: sheet.value });
  const options = { method: 'POST', body: file, headers: { 'x-custos-csrf': document.body.dataset.csrf }, timeout: PREVIEW_WAIT_MS };
  const { html, batches } = await (await request(`/import/preview?${query}`, options)).json();
  output.innerHTML = html;
  output.querySelector('#confirm')?.addEventListener('click', () => whileBusy(() => execute(batches)));
  output.focus();
  return 'previewed';
}

/** @param {Record<string, string>[]} batches */
async function execute(batches) {
  let result;
  try {
    for (const [done, batch] of batches.entries()) {
      progress.value = done / batches.length;
      result = await send('/import', { ...batch, source: file?.name });
    }
  } catch (failure) {
    showFailure(form, failure);
    await preview();
    return 'stopped';
  }
  find('#confirm', HTMLElement).parentElement?.remove();
  return result.is_proposed ? 'proposed' : 'done';
}

find('#choose', HTMLElement).addEventListener('click', () => form.dataset.state === 'busy' || chooser.click());
form.addEventListener('submit', (event) => event.preventDefault());
form.addEventListener('change', () => whileBusy(() => {
  file = chooser.files?.[0] ?? file;
  // The same file can be chosen again after a correction.
  chooser.value = '';
  return preview();
}));
addEventListener('beforeunload', (event) => form.dataset.state === 'busy' && progress.position >= 0 && event.preventDefault());
