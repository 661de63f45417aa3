// Gives each table row or spoken result that leads to evidence its poster, and marks where a new day begins.

import { post } from './session.js';

const POSTERS_MAX = 200;
const LINKS = 'main td.main > a:first-of-type, #spoken .grow > a:first-of-type';
const { lang } = document.documentElement;
const label = document.querySelector('script[data-poster-label]')?.getAttribute('data-poster-label') ?? '';
const dayFormat = new Intl.DateTimeFormat(lang === 'en' ? 'en-GB' : lang, { dateStyle: 'full' });

/**
 * Each request is an entry of the custody log, so a page asks for a poster only once.
 * @type {Map<string, Promise<ImageBitmap | null>>}
 */
const posters = new Map();

/** @param {HTMLAnchorElement} link */
const evidenceOf = (link) => /^\/(?:evidence|review)\/([\da-f-]{36})$/.exec(link.pathname)?.[1] ?? '';

/** @param {string | undefined} base64 */
function decode(base64) {
  return base64 ? createImageBitmap(new Blob([Uint8Array.from(atob(base64), (it) => it.charCodeAt(0))])) : null;
}

/** @param {string[]} ids */
function fetchPosters(ids) {
  const missing = [...new Set(ids)].filter((it) => !posters.has(it));
  while (missing.length > 0) {
    const batch = missing.splice(0, POSTERS_MAX);
    const response = post('/posters', batch.map((it) => ['evidence', it]));
    // A list is of use without its pictures.
    for (const id of batch) posters.set(id, response.then((found) => decode(found[id])).catch(() => null));
  }
}

/** @param {HTMLAnchorElement} link */
async function showPoster(link) {
  const picture = await posters.get(evidenceOf(link));
  if (!picture || link.querySelector('canvas')) return;
  const { width, height } = picture;
  const canvas = Object.assign(document.createElement('canvas'), { className: 'poster', title: label, ariaHidden: 'true', width, height });
  canvas.getContext('2d')?.drawImage(picture, 0, 0);
  link.prepend(canvas);
  document.body.classList.add('has-posters');
  // The next page leaves room at once, so that no row moves under the pointer.
  sessionStorage.setItem('has-posters', 'true');
}

/** @param {Element} table */
function markDays(table) {
  /** @type {[Element, string][]} */
  const starts = [];
  for (const row of table.querySelectorAll('tbody tr')) {
    const time = Date.parse(row.querySelector('time')?.dateTime ?? '');
    // A row without a time would seem to belong to the day above it.
    if (Number.isNaN(time)) return;
    const day = dayFormat.format(time);
    if (day !== starts.at(-1)?.[1]) starts.push([row, day]);
  }
  const isInOrder = new Set(starts.map(([, day]) => day)).size === starts.length;
  if (!isInOrder) return;
  for (const [row, day] of starts) {
    row.classList.add('starts-day');
    row.firstElementChild?.setAttribute('data-day', day);
  }
}

function show() {
  const links = [...document.querySelectorAll('a')].filter((it) => it.matches(LINKS) && evidenceOf(it));
  if (links.length === 0) return;
  document.body.classList.toggle('has-posters', sessionStorage.getItem('has-posters') !== null);
  for (const table of new Set(links.map((it) => it.closest('table')))) {
    if (!table) continue;
    markDays(table);
    table.classList.add('with-posters');
    // Rows without a link, such as those of destroyed items, line up with the others.
    for (const cell of table.querySelectorAll('td.main')) cell.classList.add('with-poster');
  }
  fetchPosters(links.map(evidenceOf));
  for (const link of links) {
    link.parentElement?.classList.add('with-poster');
    showPoster(link);
  }
}

show();
document.addEventListener('refreshed', show);
