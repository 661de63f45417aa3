// Helps with the forms for people and for the agency.

import { find, showState } from './elements.js';

for (const role of document.querySelectorAll('select')) {
  const { form, name } = role;
  if (!form || name !== 'role') continue;
  // A dialog gets the focus when it opens with new values.
  for (const type of ['change', 'focusin']) form.addEventListener(type, () => showState(form, role.value));
}

for (const field of document.querySelectorAll('[name=origin]')) field.setAttribute('value', location.origin);

// A new agency is probably in the zone of this computer, without its daylight saving time.
if (document.querySelector('#agency [name=title][value=""]')) {
  const year = new Date().getFullYear();
  const minutes = -Math.max(...[0, 6].map((month) => new Date(year, month, 1).getTimezoneOffset()));
  const zone = find('#agency [name=zone]', HTMLSelectElement);
  if (zone.querySelector(`[value="${minutes}"]`)) zone.value = String(minutes);
}
