// The form of the policy: its rows, and the changes that it shows before it is sent.

import { find } from './elements.js';
import { openDialog, showFailure } from './forms.js';
import { post } from './session.js';

const form = find('#policy', HTMLFormElement);
let added = 0;

const retentionFields = () => [...form.querySelectorAll('input')].filter((it) => it.name.endsWith('.retention_days'));
const retentions = () => retentionFields().map((it) => it.value).join();
const retentionsBefore = retentions();

/** @param {string} path of a value, or of a member that the rows of a list have */
function reveal(path) {
  const names = [path, path.replace(/\.[^.]*$/, '')].map((it) => CSS.escape(it));
  const part = names.map((it) => form.querySelector(`[data-path="${it}"], [name="${it}"]`)).find(Boolean);
  part?.closest('details')?.setAttribute('open', '');
  const control = part?.querySelector('input:not([type=hidden]), select') ?? part;
  if (control === part) part?.setAttribute('aria-invalid', 'true');
  if (control instanceof HTMLElement) control.focus();
}

async function preview() {
  for (const input of form.querySelectorAll('input')) {
    if (input.inputMode === 'numeric') input.value = input.value.normalize('NFKC');
  }
  const values = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
  const fields = { revision: form.dataset.revision, values: String(values) };
  const { html, problem, path } = await post('/policy/preview', fields);
  const shortest = find('[name=min_retention_days]', HTMLInputElement);
  // The server names only the list that has a retention below the shortest, and not its row.
  const wrong = retentionFields().find(({ name, value }) => name === path
    || (name.startsWith(`${path}.`) && Number(value) > 0 && Number(value) < Number(shortest.value)));
  const label = wrong?.labels?.[0].textContent;
  showFailure(form, { message: label ? problem.replace(/^[^:：]*/, label) : problem ?? '' });
  if (problem) return reveal(wrong?.name ?? path);
  find('#irreversible', HTMLElement).hidden = shortest.value === shortest.defaultValue;
  find('#retroactive', HTMLElement).hidden = retentions() === retentionsBefore;
  find('#changes ul', HTMLElement).innerHTML = html;
  openDialog('changes', fields);
}

find('#changes form', HTMLFormElement).dataset.next = '/policy';
form.addEventListener('submit', (event) => {
  event.preventDefault();
  preview().catch((failure) => showFailure(form, failure));
});
form.addEventListener('click', ({ target }) => {
  const list = target instanceof HTMLButtonElement && target.closest('fieldset');
  if (!list) return;
  if ('removes' in target.dataset) {
    target.closest('li')?.remove();
    find('[data-adds]', HTMLElement, list).focus();
    return;
  }
  added += 1;
  const row = find('template', HTMLTemplateElement, list).innerHTML.replace(/([."])#(?=[."])/g, `$1new${added}`);
  find('ul', HTMLElement, list).insertAdjacentHTML('beforeend', row);
  find('li:last-child .field > :not(span)', HTMLElement, list).focus();
});
