// Helps with the forms for people and for the agency.

import { find, showState } from './elements.js';

for (const role of document.querySelectorAll('select')) {
  const { form, name } = role;
  if (!form || name !== 'role') continue;
  const followRole = () => {
    showState(form, role.value);
    // These two act in the whole agency, which is the first unit.
    const unit = form.elements.namedItem('org_unit');
    if (unit instanceof HTMLSelectElement && !unit.value && ['administrator', 'auditor'].includes(role.value)) unit.selectedIndex = 1;
  };
  // A dialog gets the focus when it opens with new values.
  for (const type of ['change', 'focusin']) form.addEventListener(type, followRole);
}

for (const field of document.querySelectorAll('[name=origin]')) field.setAttribute('value', location.origin);

// A new agency is probably in the zone of this computer, without its daylight saving time.
if (document.querySelector('#agency [name=title][value=""]')) {
  const year = new Date().getFullYear();
  const minutes = -Math.max(...[0, 6].map((month) => new Date(year, month, 1).getTimezoneOffset()));
  const zone = find('#agency [name=zone]', HTMLSelectElement);
  if (zone.querySelector(`[value="${minutes}"]`)) zone.value = String(minutes);
}
