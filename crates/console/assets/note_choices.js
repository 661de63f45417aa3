// Shows the approver of a grant the notes that its packages can have.

import { showFailure } from './forms.js';
import { request } from './session.js';

const place = /** @type {HTMLElement} */ (document.getElementById('note-choices'));

document.addEventListener('click', async (event) => {
  const grant = /** @type {Element} */ (event.target).closest('[data-opens=approve]')?.getAttribute('data-grant');
  if (!grant) return;
  // A late answer about another grant fills an element that has left the page.
  const choices = document.createElement('div');
  place.replaceChildren(choices);
  try {
    const { html } = await (await request(`/grants/${grant}/notes`)).json();
    choices.append(...new DOMParser().parseFromString(html, 'text/html').body.childNodes);
  } catch (failure) {
    if (choices.isConnected) showFailure(place.closest('form'), failure);
  }
});
