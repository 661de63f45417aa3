// The page of a redacted copy: it counts what was played, and leads through the doubtful moments.

import { find, showState } from './elements.js';
import { showFailure } from './forms.js';
import { player } from './player.js';
import { drawFace, readFaces } from './redaction_faces.js';
import { isPerson } from './redaction_masks.js';
import { request } from './session.js';
import { formatPosition } from './times.js';

// Browsers report played parts with small gaps, and picture and sound do not end together.
const GAP_SECONDS_MAX = 0.25;
const LEAD_SECONDS = 1;
// A browser drops most frames at higher speeds.
const SPEED_MAX = 4;

const root = find('#redaction', HTMLElement);
const [screen] = player.screens;
const shown = find('.screen', HTMLElement).dataset;
const storageKey = `played ${shown.evidence}`;
/** @type {number[][]} Pairs of seconds in the order of time. A new copy starts with none. */
let played = JSON.parse(sessionStorage.getItem(storageKey) ?? '[]');

function notePlayed() {
  /** @type {TimeRanges} */
  const ranges = screen.video.played;
  const parts = Array.from({ length: ranges.length }, (_, at) => [ranges.start(at), ranges.end(at)]);
  const all = [...played, ...parts.map((it) => it.map((seconds) => seconds - (screen.first ?? 0)))].sort((a, b) => a[0] - b[0]);
  played = [[0, 0]];
  for (const [from, to] of all.filter((it) => it[0] < it[1])) {
    const last = played[played.length - 1];
    if (from <= last[1] + GAP_SECONDS_MAX) last[1] = Math.max(last[1], to);
    else played.push([from, to]);
  }
  sessionStorage.setItem(storageKey, JSON.stringify(played));
}

function showWatched() {
  const decision = document.querySelector('#decision .request');
  if (!decision) return;
  notePlayed();
  const [[[, reached]], length] = [played, Math.min(player.duration, screen.video.duration || Infinity)];
  const isWhole = shown.document === 'picture' || (reached > 0 && reached >= length - GAP_SECONDS_MAX);
  showState(decision, isWhole ? 'wholly' : 'partly');
  decision.querySelector('progress')?.setAttribute('value', String(played.reduce((sum, [from, to]) => sum + to - from, 0) / length));
  find('[data-opens=release-copy]', HTMLButtonElement).disabled = !isWhole;
}

/** @param {number} seconds */
function playBefore(seconds) {
  player.seek(seconds - LEAD_SECONDS);
  if (screen.state === 'closed') find('#purpose', HTMLFormElement).requestSubmit();
  else player.play(true);
}

/** @param {Element | null | undefined} row */
function playDoubt(row) {
  if (!row) return;
  document.querySelector('#doubts [aria-current]')?.removeAttribute('aria-current');
  row.setAttribute('aria-current', 'true');
  row.classList.add('seen');
  row.scrollIntoView({ block: 'nearest' });
  playBefore(Number(find('button', HTMLElement, row).dataset.seek) / 1000);
}

/** @param {Element} target */
function onClick(target) {
  const [current, first] = ['#doubts [aria-current]', '#doubts li'].map((it) => document.querySelector(it));
  playDoubt(target.closest('#doubts li'));
  if (target.closest('#next-doubt')) playDoubt(current?.nextElementSibling ?? first);
  if (target.closest('#previous-doubt')) playDoubt(current?.previousElementSibling ?? first);
  if (target.closest('#play-rest')) playBefore(played[0][1]);
  if (target.closest('[data-opens]')) player.play(false);
  if (target.closest('[data-opens=return-copy]') && player.moment > 0 && player.moment < player.duration - GAP_SECONDS_MAX) {
    // The editor shows the times of the original.
    find('#return-copy [name=reason]', HTMLInputElement).value = `${formatPosition(player.moment + Number(root.dataset.from) / 1000)} `;
  }
}

/** Also shows the faces that the draft lacks, as when it was rendered before the detector had finished. */
async function showFaces() {
  const section = document.querySelector('#visible[data-has-proposals]');
  if (!section || screen.state !== 'ready') return;
  section.removeAttribute('data-has-proposals');
  const url = `/redactions/${root.dataset.id}`;
  try {
    const [faces, { draft }] = await Promise.all([readFaces(url), request(`${url}/draft`).then((it) => it.json())]);
    for (const it of section.querySelectorAll('button')) drawFace(find('canvas', HTMLCanvasElement, it), faces.get(it.dataset.mask ?? ''));
    for (const { id } of draft.masks) faces.delete(id);
    const hasPersons = draft.masks.some(isPerson);
    for (const track of [...faces.values()].filter((it) => hasPersons || !isPerson(it.mask))) {
      const item = document.importNode(find('template', HTMLTemplateElement, section).content, true);
      find('button', HTMLElement, item).dataset.seek = String(track.mask.start_ms - Number(root.dataset.from));
      drawFace(find('canvas', HTMLCanvasElement, item), track);
      find('.faces', HTMLElement, section).append(item);
      section.querySelector('[data-if-none]')?.remove();
    }
  } catch (failure) {
    showFailure(section, failure);
  }
}

for (const option of [...find('#speed', HTMLSelectElement).options]) if (Number(option.value) > SPEED_MAX) option.remove();
// What plays in a hidden tab is not watched.
document.addEventListener('visibilitychange', () => document.hidden && player.play(false));
document.addEventListener('click', ({ target }) => target instanceof Element && onClick(target));
for (const name of ['timeupdate', 'pause', 'ended']) screen.video.addEventListener(name, showWatched);
for (const name of ['statechange', 'refreshed']) document.addEventListener(name, showWatched);
document.addEventListener('statechange', showFaces);
showWatched();
showFaces();
