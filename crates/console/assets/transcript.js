// The transcript beside the player: it follows the playback, a click seeks, and lines can be corrected.

import { find, showState } from './elements.js';
import { notify, showFailure } from './forms.js';
import { player } from './player.js';
import { post, request } from './session.js';
import { localize } from './times.js';

const POLL_MS = 3000;
// With one more line, a request stays below the limit of the console.
const REQUEST_BYTES = 24_000;
const LINE_CHARACTERS_MAX = 600;

const section = find('#transcript', HTMLElement);
const panel = find('.panel', HTMLElement, section);
/** @typedef {{ element: HTMLElement, evidence: string, offset: number, start: number }} Placement */
const screen = /** @type {import('./screen.js').Screen & Placement} */ (player.screens[0]);
const path = `/evidence/${screen.evidence}/transcript`;
/** @type {HTMLLIElement[]} */
let lines = [];
let shownHtml = '';
let timer = 0;

async function load(isBackground = false) {
  clearTimeout(timer);
  let waits;
  try {
    const query = new URLSearchParams({ grant: screen.element.dataset.grant ?? '' });
    show(await (await request(`${path}?${query}`, { isBackground })).text());
    waits = panel.querySelector('[data-waits]') !== null;
  } catch (error) {
    const failure = /** @type {Error & { isFinal?: boolean }} */ (error);
    show('');
    panel.textContent = failure.message;
    waits = !failure.isFinal;
  }
  if (waits) timer = window.setTimeout(load, POLL_MS, true);
}

/** @param {string} html */
function show(html) {
  if (html === shownHtml) return;
  shownHtml = html;
  const top = panel.querySelector('ol')?.scrollTop;
  panel.replaceChildren(...new DOMParser().parseFromString(html, 'text/html').body.childNodes);
  localize(panel);
  lines = [...panel.querySelectorAll('li')];
  follow();
  if (top !== undefined) panel.querySelector('ol')?.scrollTo({ top });
}

// Marks the line that is spoken now or next, and keeps it in sight unless the viewer works in the list.
function follow() {
  const current = lines.find((it) => Number(it.dataset.end) > player.moment * 1000);
  if (current?.ariaCurrent) return;
  panel.querySelector('[aria-current]')?.removeAttribute('aria-current');
  if (!current) return;
  current.ariaCurrent = 'true';
  const list = find('ol', HTMLElement, panel);
  if (!list.matches(':hover') && !list.querySelector('textarea')) list.scrollTop = current.offsetTop - list.clientHeight / 3;
}

/** @param {HTMLFormElement} form */
function startCorrecting(form) {
  for (const line of lines) {
    const text = find('p', HTMLElement, line);
    text.after(Object.assign(document.createElement('textarea'), {
      defaultValue: text.textContent,
      name: line.dataset.line,
      maxLength: LINE_CHARACTERS_MAX,
      // Some browsers send text to their maker to check it, or keep it on disk to restore it.
      spellcheck: false,
      autocomplete: 'off',
      translate: false,
      ariaLabel: `${form.dataset.label} ${find('button', HTMLElement, line).textContent}`,
    }));
  }
  showState(form, 'correcting');
  (form.querySelector('[aria-current]') ?? form).querySelector('textarea')?.focus();
}

/** @param {HTMLFormElement} form */
function stopCorrecting(form) {
  for (const field of form.querySelectorAll('textarea')) field.remove();
  find('.failure', HTMLElement, form).replaceChildren();
  showState(form, 'reading');
  panel.querySelector('form.lines > .row')?.querySelector('button')?.focus();
}

function changedFields() {
  return [...panel.querySelectorAll('textarea')].filter((it) => it.value !== it.defaultValue);
}

/** @param {HTMLFormElement} form */
async function save(form) {
  if (form.ariaBusy === 'true') return;
  form.ariaBusy = 'true';
  try {
    const changed = changedFields();
    let fields = new URLSearchParams();
    for (const field of changed) {
      fields.append('line', field.name);
      fields.append(`text-${field.name}`, field.value);
      if (field !== changed.at(-1) && String(fields).length < REQUEST_BYTES) continue;
      notify((await post(path, fields)).message);
      fields = new URLSearchParams();
    }
    if (changed.length > 0) await load();
    stopCorrecting(form);
  } catch (failure) {
    showFailure(form, failure);
  } finally {
    form.ariaBusy = 'false';
  }
}

// The words are shown only during a view, whose purpose the custody log has.
function followView() {
  const isWatching = Boolean(screen.secret) && screen.state !== 'ended';
  if (isWatching && section.hidden) load();
  section.hidden = !isWatching;
}

panel.addEventListener('click', ({ target }) => {
  if (!(target instanceof Element) || target.closest('textarea, details')) return;
  const form = target.closest('form');
  const start = target.closest('[data-start]')?.getAttribute('data-start');
  if (start) player.seek(screen.offset + Number(start) / 1000 - screen.start);
  if (target.matches('[data-listens], [data-state=correcting] li > button')) player.play(true);
  if (form && target.matches('[data-corrects]')) startCorrecting(form);
  if (form && target.matches('[data-cancels]')) stopCorrecting(form);
});
panel.addEventListener('submit', (event) => {
  if (!(event.target instanceof HTMLFormElement) || event.target.dataset.action) return;
  event.preventDefault();
  save(event.target);
});
panel.addEventListener('performed', ({ target }) => {
  if (target instanceof Element && target.matches('.proposal')) target.remove();
  else load();
}, { capture: true });
window.addEventListener('beforeunload', (event) => {
  if (changedFields().length > 0) event.preventDefault();
});
player.root.addEventListener('moment', follow);
screen.element.addEventListener('statechange', followView);
followView();
