// What the parts of the editor share: the draft, the chosen mask, and the moment that the player shows.

import { find } from './elements.js';
import { player } from './player.js';
import { clamp, isTrack, kindOf, overlaps } from './redaction_masks.js';
import { formatPosition } from './times.js';

/** @import { Kind, Mask, Size } from './redaction_masks.js' */

const DRAG_PIXELS_MIN = 4;

const TEXTS = new Map([...find('#editor-texts', HTMLElement).children].map((it) => [it.getAttribute('data-text'), it.textContent]));

/** @param {string} name */
export const text = (name) => TEXTS.get(name) ?? '';

/** @param {string} id */
export const button = (id) => find(`#${id}`, HTMLButtonElement);

/** @param {string} className */
export const span = (className) => Object.assign(document.createElement('span'), { className });

/** @param {string} message for a screen reader */
export function announce(message) {
  find('#announced', HTMLElement).textContent = message;
}

/**
 * Follows a pointer that was pressed. Without a movement, that is a click.
 * @type {(element: HTMLElement, down: PointerEvent, onMove: (event: PointerEvent) => void, onClick: () => void) => void}
 */
export function drag(element, down, onMove, onClick) {
  let hasMoved = false;
  element.setPointerCapture(down.pointerId);
  element.onpointermove = (event) => {
    hasMoved ||= Math.hypot(event.x - down.x, event.y - down.y) >= DRAG_PIXELS_MIN;
    if (hasMoved) onMove(event);
  };
  element.onpointerup = element.onpointercancel = ({ type }) => {
    element.onpointermove = element.onpointerup = element.onpointercancel = null;
    if (!hasMoved && type === 'pointerup') onClick();
  };
}

/** Times are milliseconds of the original. Sends the events `change` and `moment`. */
export class Workspace extends EventTarget {
  screen = player.screens[0];
  /** @type {Map<string, import('./redaction_faces.js').FaceTrack>} */
  faces = new Map();
  #chosenId = '';
  /** @type {Map<string, number>} */
  #numbers = new Map();
  #reasons = new Map([...find('#chosen select', HTMLSelectElement).options].filter((it) => !it.disabled).map((it) => [it.value, it.text]));
  /** New masks get the reason that was chosen last. */
  reason = [...this.#reasons.keys()][0] ?? 'privacy';

  /**
   * @param {HTMLElement} root
   * @param {import('./redaction_draft.js').SavedDraft} draft
   */
  constructor(root, draft) {
    super();
    this.root = root;
    this.draft = draft;
    this.url = `/redactions/${root.dataset.id}`;
    this.from = Number(root.dataset.from);
    draft.addEventListener('change', () => this.update());
    player.root.addEventListener('statechange', () => this.update());
    player.root.addEventListener('moment', () => this.dispatchEvent(new Event('moment')));
  }

  get until() {
    return Number(this.root.dataset.until) || Math.round(player.duration * 1000);
  }

  get now() {
    return this.isTimed ? Math.round(this.screen.state === 'ready' ? this.screen.time * 1000 : player.moment * 1000) : 0;
  }

  get isTimed() {
    return this.root.dataset.kind !== 'photo';
  }

  /** @returns {HTMLImageElement | null} */
  get photo() {
    return player.root.querySelector('.document img');
  }

  /** @returns {Size} of what the player shows, which can be a smaller copy */
  get shownSize() {
    const { photo, screen: { video } } = this;
    return { width: photo?.naturalWidth ?? video.videoWidth, height: photo?.naturalHeight ?? video.videoHeight };
  }

  /** @returns {Size} for the masks of other programs, which need not name their picture */
  get originalSize() {
    const shown = this.shownSize;
    const sides = [this.root.dataset.width, this.root.dataset.height].map(Number);
    // A file states its size before its rotation.
    const [width, height] = sides[0] > sides[1] === shown.width > shown.height ? sides : sides.reverse();
    return width && height ? { width, height } : shown;
  }

  get masks() {
    return this.draft.current.masks;
  }

  /** The masks of the detectors, switched on and with a reason that the policy allows. */
  get proposed() {
    return [...this.faces.values()].map(({ mask }) => ({ ...mask, off: false, reason: this.isAllowed(mask) ? mask.reason : this.reason }));
  }

  get chosen() {
    return this.masks.find((it) => it.id === this.#chosenId);
  }

  update() {
    // The player knows better than the uploader what a file is.
    const { dataset } = this.root;
    if (this.screen.state === 'ready') dataset.kind = this.photo ? 'photo' : this.shownSize.width ? 'video' : 'audio';
    if (this.screen.state === 'ready') dataset.hasSound = String(Boolean(this.screen.hasSound));
    const counts = { face: 0, person: 0, area: 0, picture: 0, mute: 0 };
    this.#numbers = new Map(this.masks.map((it) => [it.id, ++counts[kindOf(it)]]));
    this.dispatchEvent(new Event('change'));
  }

  /** @param {Mask} mask */
  name(mask) {
    return `${text(kindOf(mask))} ${this.#numbers.get(mask.id)}`;
  }

  /** @param {Mask} mask */
  isAllowed(mask) {
    return this.#reasons.has(mask.reason);
  }

  /** @param {Mask} mask */
  describe(mask) {
    const times = [Math.max(mask.start_ms, this.from), this.endOf(mask)].map((it) => formatPosition(it / 1000, 1)).join(' – ');
    const state = mask.off ? text(mask.kind === 'mute' ? 'audible' : 'visible') : this.#reasons.get(mask.reason) ?? text('forbidden');
    return this.isTimed ? `${times} · ${state}` : state;
  }

  /** @param {Mask} mask */
  endOf(mask) {
    return Math.min(mask.end_ms ?? Infinity, this.until);
  }

  /** @param {number} ms */
  seek(ms) {
    if (this.isTimed) player.seek(clamp(ms, this.from, this.until) / 1000);
  }

  /** @param {Mask} [mask] */
  choose(mask) {
    this.#chosenId = mask?.id ?? '';
    this.update();
    if (mask) announce(`${this.name(mask)} ${this.describe(mask)}`);
  }

  /**
   * Chooses a mask, and goes to a moment at which it applies. A face track starts before its face appears.
   * @param {Mask} mask
   */
  reveal(mask) {
    this.choose(mask);
    if (!overlaps(mask, this.now)) this.seek(isTrack(mask) ? (mask.start_ms + this.endOf(mask)) / 2 : mask.start_ms);
  }

  /**
   * Returns a mask that is not in the draft yet. Two editors never make the same ID.
   * @type {(kind: Kind, prefix?: string) => Mask}
   */
  create(kind, prefix = kind) {
    const mask = { id: `${prefix}-${crypto.randomUUID().slice(0, 8)}`, kind, reason: this.reason, start_ms: this.from };
    return kind === 'area' ? { ...mask, picture: this.shownSize } : mask;
  }

  /**
   * Returns the mask with other times. One that reaches the end stays open, because a player can be wrong
   * about the last frame.
   * @type {(mask: Mask, start: number, end: number) => Mask}
   */
  timed(mask, start, end) {
    const first = Math.round(clamp(start, this.from, Math.max(this.from, this.until - 100)));
    return { ...mask, start_ms: first, end_ms: end >= this.until ? undefined : Math.max(first, Math.round(end)) };
  }

  /**
   * Adds or replaces a mask, and chooses it.
   * @type {(mask: Mask, gesture?: unknown) => void}
   */
  put(mask, gesture) {
    this.#chosenId = mask.id;
    this.draft.change({ changed: [mask] }, gesture);
    if (gesture === undefined) announce(`${this.name(mask)} ${this.describe(mask)}`);
  }
}
