// A picture that zooms, rotates and moves: with buttons, keys, the mouse or two fingers.

import { find } from './elements.js';

const STEP = 1.5;
const SCALE_MAX = 16;
/** @type {Record<string, number[]>} */
const ARROWS = { ArrowLeft: [80, 0], ArrowRight: [-80, 0], ArrowUp: [0, 80], ArrowDown: [0, -80] };

/** @type {(value: number, least: number, most: number) => number} */
const clamp = (value, least, most) => Math.min(Math.max(value, least), most);

export class Picture {
  frame = Object.assign(document.createElement('span'), { className: 'document', tabIndex: 0 });
  #image;
  #percent;
  /** @type {number | null} Null while the picture follows the size of its frame. */
  #chosenScale = null;
  #quarterTurns = 0;
  /** From the centre of the frame to that of the picture, in pixels. */
  #offset = [0, 0];
  /** @type {Map<number, PointerEvent>} */
  #pointers = new Map();

  /**
   * @param {HTMLImageElement} image which has loaded
   * @param {HTMLElement} tools
   */
  constructor(image, tools) {
    this.#image = image;
    this.#percent = find('output', HTMLElement, tools);
    this.frame.append(image);
    const actions = {
      in: () => this.#zoom(STEP),
      out: () => this.#zoom(1 / STEP),
      fit: () => this.#turnAndFit(0),
      actual: () => this.#zoom(1 / this.#scale),
      left: () => this.#turnAndFit(3),
      right: () => this.#turnAndFit(1),
    };
    for (const [name, action] of Object.entries(actions)) find(`[data-tool=${name}]`, HTMLElement, tools).onclick = action;
    this.#listen();
    new ResizeObserver(() => this.#move([0, 0])).observe(this.frame);
  }

  #listen() {
    const { frame } = this;
    frame.ondblclick = (event) => (this.#chosenScale === null ? this.#zoom(STEP ** 2, event) : this.#turnAndFit(0));
    frame.addEventListener('wheel', (event) => {
      // Over a picture that fits, the wheel still scrolls the page down.
      if (event.deltaY >= 0 && this.#scale <= this.#fitting && !event.ctrlKey) return;
      event.preventDefault();
      this.#zoom(STEP ** clamp(-event.deltaY / 200, -1, 1), event);
    }, { passive: false });
    frame.onkeydown = (event) => {
      if (!(event.key in ARROWS)) return;
      event.preventDefault();
      event.stopPropagation();
      this.#move(ARROWS[event.key]);
    };
    frame.onpointerdown = (event) => {
      frame.setPointerCapture(event.pointerId);
      this.#pointers.set(event.pointerId, event);
    };
    frame.onpointermove = (event) => this.#drag(event);
    frame.onpointerup = frame.onpointercancel = (event) => { this.#pointers.delete(event.pointerId); };
  }

  /** Width and height after the rotation. */
  get #size() {
    const size = [this.#image.naturalWidth, this.#image.naturalHeight];
    return this.#quarterTurns % 2 ? size.reverse() : size;
  }

  get #fitting() {
    return Math.min(this.frame.clientWidth / this.#size[0], this.frame.clientHeight / this.#size[1]);
  }

  get #scale() {
    return this.#chosenScale ?? this.#fitting;
  }

  /** @param {number} quarterTurns */
  #turnAndFit(quarterTurns) {
    this.#quarterTurns = (this.#quarterTurns + quarterTurns) % 4;
    this.#chosenScale = null;
    this.#move([0, 0]);
  }

  /**
   * @param {number} factor
   * @param {{ x: number, y: number }} [fixed] the point of the window that stays in its place
   */
  #zoom(factor, fixed) {
    const [before, box] = [this.#scale, this.frame.getBoundingClientRect()];
    const point = fixed ? [fixed.x - box.x - box.width / 2, fixed.y - box.y - box.height / 2] : [0, 0];
    this.#chosenScale = clamp(before * factor, Math.min(1, this.#fitting), Math.max(SCALE_MAX, this.#fitting));
    this.#move(point.map((it, axis) => (this.#offset[axis] - it) * (this.#scale / before - 1)));
  }

  /** @param {PointerEvent} now */
  #drag(now) {
    const before = this.#pointers.get(now.pointerId);
    if (!before) return;
    const other = [...this.#pointers.values()].find((it) => it !== before);
    this.#pointers.set(now.pointerId, now);
    if (!other) {
      this.#move([now.x - before.x, now.y - before.y]);
      return;
    }
    const [from, to] = [before, now].map((it) => Math.hypot(it.x - other.x, it.y - other.y) || 1);
    this.#zoom(to / from, other);
  }

  /** @param {number[]} distance to the right and down, as far as the picture still fills its frame */
  #move(distance) {
    const scale = this.#scale;
    const room = [this.frame.clientWidth, this.frame.clientHeight].map((it, axis) => Math.max(0, this.#size[axis] * scale - it) / 2);
    const [x, y] = this.#offset = room.map((it, axis) => clamp(this.#offset[axis] + distance[axis], -it, it));
    this.#image.style.transform = `translate(-50%, -50%) translate(${x}px, ${y}px) rotate(${90 * this.#quarterTurns}deg) scale(${scale})`;
    this.#percent.textContent = `${Math.round(100 * scale)}%`;
    this.frame.classList.toggle('zoomed', scale > this.#fitting);
  }
}
