// Shows the masks over the picture, lets mouse and arrow keys place them, and silences the mutes.

import { find } from './elements.js';
import { notify } from './forms.js';
import { player } from './player.js';
import { boxAt, clamp, keyFrameAt, kindOf, overlaps, placed } from './redaction_masks.js';
import { announce, button, drag, span, text } from './redaction_workspace.js';

/** @import { Box, Mask } from './redaction_masks.js' */

/** @type {Record<string, number[]>} */
const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const CORNERS = ['left top', 'right top', 'left bottom', 'right bottom'];
// The player stops this close to the end of the copy.
const END_MS = 100;
// Shares of the picture.
const STEP = 0.02;
const FINE_STEP = 0.002;
const FIRST_BOX = { x: 0.4, y: 0.4, width: 0.2, height: 0.2 };

/** @type {(one: number[], other: number[]) => Box} */
const between = ([x1, y1], [x2, y2]) => ({ x: Math.min(x1, x2), y: Math.min(y1, y2), width: Math.abs(x1 - x2), height: Math.abs(y1 - y2) });

/**
 * A part of the box stays in the picture, so that it can be taken again.
 * @type {(box: Box, right: number, down: number) => Box}
 */
const moved = (box, right, down) => ({
  ...box,
  x: clamp(box.x + right, -0.8 * box.width, 1 - 0.2 * box.width),
  y: clamp(box.y + down, -0.8 * box.height, 1 - 0.2 * box.height),
});

/** @type {(element: HTMLElement, box: Box, factor: number, unit: string) => void} */
function position({ style }, box, factor, unit) {
  [style.left, style.top, style.width, style.height] = [box.x, box.y, box.width, box.height].map((it) => it * factor + unit);
}

export class Stage {
  #work;
  #picture = find('#player .picture', HTMLElement);
  #layer = Object.assign(span(''), { id: 'stage', tabIndex: 0, hidden: true });
  #badge = span('badge');
  /** @type {Map<string, HTMLElement>} */
  #boxes = new Map();
  /** @type {Mask | undefined} The button has added it, and nobody has changed it. A drawn box replaces it. */
  #unplaced;

  /** @param {import('./redaction_workspace.js').Workspace} work */
  constructor(work) {
    this.#work = work;
    const layer = this.#layer;
    layer.setAttribute('role', 'application');
    layer.setAttribute('aria-label', text('stage'));
    layer.onpointerdown = (event) => this.#onPress(event);
    layer.onkeydown = (event) => this.#onKey(event);
    this.#picture.append(layer, this.#badge);
    button('add-area').onclick = () => {
      player.play(false);
      work.seek(work.now);
      this.#place(work.create('area'), FIRST_BOX);
      this.#unplaced = work.chosen;
      layer.focus();
      notify(text('area-added'));
    };
    button('to-box').onclick = () => {
      if (work.chosen) work.reveal(work.chosen);
      layer.focus();
    };
    const solid = button('solid');
    solid.setAttribute('aria-pressed', 'false');
    solid.onclick = () => solid.setAttribute('aria-pressed', String(layer.classList.toggle('solid')));
    work.addEventListener('change', () => {
      this.#fit();
      this.#draw();
    });
    work.addEventListener('moment', () => this.#draw());
    for (const name of ['frame', 'seeking']) work.screen.video.addEventListener(name, () => this.#draw());
    work.screen.video.addEventListener('resize', () => this.#fit());
    new ResizeObserver(() => this.#fit()).observe(this.#picture);
  }

  /** Lays the layer exactly over the picture, which has bars beside it or is enlarged. */
  #fit() {
    const [{ photo, shownSize: size, screen }, layer] = [this.#work, this.#layer];
    layer.hidden = screen.state !== 'ready' || size.width === 0;
    if (layer.hidden) return;
    if (photo && layer.previousSibling !== photo) {
      photo.after(layer);
      new MutationObserver(() => this.#fit()).observe(photo, { attributeFilter: ['style'] });
    }
    const frame = this.#picture.getBoundingClientRect();
    const room = photo?.getBoundingClientRect() ?? frame;
    const scale = Math.min(room.width / size.width, room.height / size.height);
    const [width, height] = [size.width * scale, size.height * scale];
    position(layer, { x: room.x - frame.x + (room.width - width) / 2, y: room.y - frame.y + (room.height - height) / 2, width, height }, 1, 'px');
  }

  #draw() {
    const { now, masks, chosen, screen, originalSize, from, until, root } = this.#work;
    // At its end, the player still shows the last frame.
    const current = masks.filter((it) => overlaps(it, now >= until && now <= until + END_MS ? until - END_MS : now, now));
    const isMuted = current.some((it) => it.kind === 'mute' && !it.off);
    screen.video.volume = isMuted ? 0 : 1;
    const note = now < from || now > until + END_MS ? 'outside' : isMuted ? 'muted' : root.dataset.kind === 'audio' && 'sound-only';
    this.#badge.dataset.label = note && screen.state === 'ready' ? text(note) : '';

    const gone = new Map(this.#boxes);
    for (const mask of current.filter((it) => it.kind !== 'mute')) {
      gone.delete(mask.id);
      const [element, box] = [this.#boxes.get(mask.id) ?? this.#addBox(mask), boxAt(mask, now, originalSize)];
      element.classList.toggle('off', Boolean(mask.off));
      element.classList.toggle('active', mask === chosen);
      element.dataset.label = this.#work.name(mask) + (mask.off ? ` · ${text('visible')}` : '');
      position(element, box, 100, '%');
    }
    for (const [id, element] of gone) {
      element.remove();
      this.#boxes.delete(id);
    }
  }

  /** @param {Mask} mask */
  #addBox(mask) {
    const [id, kind] = [mask.id, kindOf(mask)];
    const element = this.#layer.appendChild(span('box'));
    Object.assign(element.dataset, { mask: id, kind });
    if (kind !== 'picture') element.append(...CORNERS.map((it) => span(`corner ${it}`)));
    this.#boxes.set(id, element);
    return element;
  }

  /** @type {(mask: Mask, box: Box, gesture?: unknown) => void} */
  #place(mask, box, gesture) {
    this.#work.put(placed(mask, this.#work.now, box, this.#work.originalSize), gesture);
  }

  /** @param {PointerEvent} event */
  #point({ x, y }) {
    const frame = this.#layer.getBoundingClientRect();
    return [clamp((x - frame.x) / frame.width, 0, 1), clamp((y - frame.y) / frame.height, 0, 1)];
  }

  /** @param {PointerEvent} down */
  #onPress(down) {
    const [work, { target }] = [this.#work, down];
    // With Shift, the viewer of a photo moves it.
    if (down.button !== 0 || down.shiftKey || !down.isPrimary || !(target instanceof HTMLElement)) return;
    down.stopPropagation();
    // The arrow keys stay with the player, so that they move no mask by surprise.
    down.preventDefault();
    player.root.focus({ preventScroll: true });
    player.play(false);
    const id = target.closest('.box')?.getAttribute('data-mask');
    const [hit, start] = [work.masks.find((it) => it.id === id), this.#point(down)];
    // A track moves only after it was chosen. Otherwise a drag draws over it.
    const taken = hit && !hit.off && (kindOf(hit) === 'area' || hit === work.chosen) ? hit : undefined;
    const unplaced = work.chosen === this.#unplaced && this.#unplaced && keyFrameAt(this.#unplaced, work.now) ? this.#unplaced : undefined;
    const mask = taken ?? unplaced ?? work.create('area');
    const box = boxAt(mask, work.now, work.originalSize);
    const opposite = [box.x + (target.matches('.left') ? box.width : 0), box.y + (target.matches('.top') ? box.height : 0)];
    drag(this.#layer, down, (event) => {
      const [x, y] = this.#point(event);
      const isMove = taken && !target.matches('.corner');
      this.#place(mask, isMove ? moved(box, x - start[0], y - start[1]) : between(taken ? opposite : start, [x, y]), down);
    }, () => work.choose(hit));
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { chosen, now, originalSize } = this.#work;
    if (event.key === 'Escape') player.root.focus({ preventScroll: true });
    if (!(event.key in ARROWS) || !chosen?.key_frames || !overlaps(chosen, now)) return;
    event.preventDefault();
    event.stopPropagation();
    player.play(false);
    const { width, height } = chosen.picture ?? originalSize;
    const step = event.ctrlKey || event.altKey ? FINE_STEP : STEP;
    const [right, down] = [width, height].map((pixels, axis) => ARROWS[event.key][axis] * Math.max(step, 1 / pixels));
    const old = boxAt(chosen, now, originalSize);
    const resized = { ...old, width: clamp(old.width + right, step, 2), height: clamp(old.height + down, step, 2) };
    const box = event.shiftKey ? moved(resized, 0, 0) : moved(old, right, down);
    this.#place(chosen, box, `${chosen.id} ${now}`);
    const [x, y, wide, high] = [box.x, box.y, box.width, box.height].map((it) => `${Math.round(100 * it)}%`);
    announce(event.shiftKey ? `${wide} × ${high}` : `${x}, ${y}`);
  }
}
