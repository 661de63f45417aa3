// Selects holds, to release them together.

import { find } from './elements.js';

find('#active-holds', HTMLElement).addEventListener('change', ({ target }) => {
  const all = find('#all-holds', HTMLInputElement);
  const boxes = [...find('#active-holds table', HTMLElement).querySelectorAll('input')];
  if (target === all) for (const box of boxes) box.checked = all.checked;
  const selected = boxes.filter((it) => it.checked).map((it) => it.value);
  all.checked = selected.length === boxes.length;
  const button = find('#release-selected', HTMLButtonElement);
  button.disabled = selected.length === 0;
  button.dataset.holds = selected.join(' ');
});
