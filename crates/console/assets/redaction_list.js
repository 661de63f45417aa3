// The list of all masks, each with its picture and its switch.

import { find } from './elements.js';
import { drawFace } from './redaction_faces.js';
import { isPerson, kindOf } from './redaction_masks.js';
import { button, text } from './redaction_workspace.js';

/**
 * @import { Mask } from './redaction_masks.js'
 * @import { Workspace } from './redaction_workspace.js'
 */

/** @type {(work: Workspace, row: HTMLElement, mask: Mask) => void} */
function fill(work, row, mask) {
  const [opener, box] = [find('button', HTMLElement, row), find('input', HTMLInputElement, row)];
  const [name, verb] = [work.name(mask), text(mask.kind === 'mute' ? 'muted' : 'masked')];
  Object.assign(row.dataset, { mask: mask.id, kind: kindOf(mask) });
  find('strong', HTMLElement, row).textContent = name;
  Object.assign(find('small', HTMLElement, row), { textContent: work.describe(mask), className: mask.off || !work.isAllowed(mask) ? 'alert' : '' });
  find('label span', HTMLElement, row).textContent = verb;
  box.setAttribute('aria-label', `${verb} ${name}`);
  box.checked = !mask.off;
  box.onchange = () => work.put({ ...mask, off: !box.checked });
  opener.onclick = () => work.reveal(mask);
  drawFace(find('canvas', HTMLCanvasElement, row), work.faces.get(mask.id));
}

/**
 * Scrolls only the list, so that the picture stays under the pointer.
 * @type {(list: HTMLElement, row: HTMLElement) => void}
 */
function scrollTo(list, { offsetTop, offsetHeight }) {
  list.scrollTop = Math.min(offsetTop, Math.max(list.scrollTop, offsetTop + offsetHeight - list.clientHeight));
}

/**
 * The masks of whole persons are in the draft only while this box is ticked.
 * @param {Workspace} work
 */
function connectEverybody(work) {
  const box = find('#everybody input', HTMLInputElement);
  box.onchange = () => work.draft.change(box.checked ? { changed: work.proposed.filter(isPerson) } : { removed: work.masks.filter(isPerson).map((it) => it.id) });
  work.addEventListener('change', () => {
    box.checked = work.masks.some(isPerson);
    box.disabled = !box.checked && !work.proposed.some(isPerson);
    find('#chosen-people', HTMLElement).hidden = !box.checked;
    find('#no-persons', HTMLElement).hidden = !box.disabled;
  });
}

/** @param {Workspace} work */
function showPortraits({ faces, chosen }) {
  const [strip, track] = [find('#portraits', HTMLElement), faces.get(chosen?.id ?? '')];
  if (strip.querySelector('canvas')?.dataset.face === track?.mask.id) return;
  strip.replaceChildren();
  if (track) drawFace(strip.appendChild(document.createElement('canvas')), track);
}

/** @param {Workspace} work */
export function startList(work) {
  connectEverybody(work);
  work.addEventListener('change', () => showPortraits(work));
  const [list, pattern] = [find('#masks', HTMLElement), find('li', HTMLElement, find('#mask-row', HTMLTemplateElement).content)];
  /** @type {Map<string, { row: HTMLElement, mask?: Mask, context?: string }>} */
  let shown = new Map();

  work.addEventListener('change', () => {
    const [before, { chosen, until, faces }] = [shown, work];
    shown = new Map(work.masks.map((mask) => {
      const old = before.get(mask.id) ?? { row: document.importNode(pattern, true) };
      const context = `${work.name(mask)} ${until} ${faces.size}`;
      if (old.mask !== mask || old.context !== context) fill(work, old.row, mask);
      before.delete(mask.id);
      return [mask.id, { row: old.row, mask, context }];
    }));
    for (const { row } of before.values()) row.remove();
    // A row that stays in its place keeps the focus.
    let next = list.firstElementChild;
    for (const { row } of shown.values()) {
      if (row === next) next = row.nextElementSibling;
      else list.insertBefore(row, next);
    }
    const [marked, row] = [list.querySelector('[aria-current]'), shown.get(chosen?.id ?? '')?.row];
    if (marked === row) return;
    marked?.removeAttribute('aria-current');
    row?.setAttribute('aria-current', 'true');
    if (row) scrollTo(list, row);
  });

  /** @param {number} steps */
  const move = (steps) => {
    const { masks, chosen } = work;
    const mask = masks.at(chosen ? (masks.indexOf(chosen) + steps) % masks.length : Math.min(0, steps));
    if (mask) work.reveal(mask);
  };
  button('next-mask').onclick = () => move(1);
  button('previous-mask').onclick = () => move(-1);
}
