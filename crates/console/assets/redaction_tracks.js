// Shows each mask as a bar over time. A drag makes a mute or a mask of the whole picture, or trims a bar.

import { find } from './elements.js';
import { player } from './player.js';
import { clamp, kindOf } from './redaction_masks.js';
import { button, drag, span } from './redaction_workspace.js';
import { formatPosition } from './times.js';

/** @import { Mask } from './redaction_masks.js' */

// Further bars lie over each other.
const ROWS_MAX = 6;
const SHOWN_MS_MIN = 2000;
const ZOOM_MAX = 512;
const TICK_PIXELS_MIN = 64;
const TICK_SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600];
const KEY_FRAMES_SHOWN_MAX = 200;

export class Tracks {
  #work;
  #window = find('#tracks .window', HTMLElement);
  #sheet = find('#tracks .sheet', HTMLElement);
  #zoom = 1;
  /** What the ruler was drawn for. */
  #scale = '';
  /** @type {WeakMap<Mask, HTMLElement>} */
  #bars = new WeakMap();

  /** @param {import('./redaction_workspace.js').Workspace} work */
  constructor(work) {
    this.#work = work;
    this.#sheet.onpointerdown = (event) => this.#onPress(event);
    button('stretch').onclick = () => this.#stretch(2);
    button('shrink').onclick = () => this.#stretch(0.5);
    work.addEventListener('change', () => this.#draw());
    work.addEventListener('moment', () => this.#follow());
    new ResizeObserver(() => this.#draw()).observe(this.#window);
  }

  get #length() {
    return Math.max(1, this.#work.until - this.#work.from);
  }

  /** @param {number} ms */
  #percent(ms) {
    return 100 * clamp((ms - this.#work.from) / this.#length, 0, 1);
  }

  /** @param {number} factor */
  #stretch(factor) {
    this.#zoom = clamp(this.#zoom * factor, 1, clamp(this.#length / SHOWN_MS_MIN, 1, ZOOM_MAX));
    this.#sheet.style.width = `${100 * this.#zoom}%`;
    this.#draw();
    this.#follow();
  }

  #follow() {
    const percent = this.#percent(this.#work.now);
    find('.playhead', HTMLElement, this.#sheet).style.left = `${percent}%`;
    if (this.#zoom === 1 || this.#sheet.onpointermove) return;
    const [x, { scrollLeft, clientWidth }] = [this.#sheet.clientWidth * percent / 100, this.#window];
    if (x < scrollLeft || x > scrollLeft + clientWidth) this.#window.scrollLeft = x - clientWidth / 4;
  }

  #draw() {
    this.#drawRuler();
    const { masks, chosen } = this.#work;
    for (const name of ['mute', 'picture', 'boxes']) {
      const own = masks.filter((it) => (it.key_frames ? 'boxes' : it.kind) === name).sort((a, b) => a.start_ms - b.start_ms);
      const ends = [-1];
      const bars = own.map((mask) => {
        let row = name === 'boxes' ? ends.findIndex((it) => it < mask.start_ms) : 0;
        if (row < 0) row = ends.length < ROWS_MAX ? ends.length : ends.indexOf(Math.min(...ends));
        ends[row] = this.#work.endOf(mask);
        const bar = this.#bars.get(mask) ?? this.#bar(mask);
        bar.style.setProperty('--row', String(row));
        bar.classList.toggle('active', mask === chosen);
        const label = this.#work.name(mask);
        if (bar.title !== label) bar.title = label;
        return bar;
      });
      const [lane, wanted] = [find(`[data-lane=${name}]`, HTMLElement), new Set(/** @type {Element[]} */ (bars))];
      lane.style.setProperty('--rows', String(ends.length));
      for (const old of [...lane.children]) if (!wanted.delete(old)) old.remove();
      lane.append(...wanted);
    }
  }

  #drawRuler() {
    const [{ from, until }, pixels] = [this.#work, this.#sheet.clientWidth];
    if (this.#scale === `${until} ${pixels}`) return;
    [this.#scale, this.#bars] = [`${until} ${pixels}`, new WeakMap()];
    const step = 1000 * (TICK_SECONDS.find((it) => it * 1000 / this.#length * pixels >= TICK_PIXELS_MIN) ?? 4 * 3600);
    const ticks = [];
    for (let ms = Math.ceil(from / step) * step; ms < until - step / 2; ms += step) {
      const tick = span('tick');
      tick.dataset.label = formatPosition(ms / 1000);
      tick.style.left = `${this.#percent(ms)}%`;
      ticks.push(tick);
    }
    find('.ruler', HTMLElement, this.#sheet).replaceChildren(...ticks);
  }

  /** @param {Mask} mask */
  #bar(mask) {
    const [bar, left, right] = [span(mask.off ? 'bar off' : 'bar'), this.#percent(mask.start_ms), this.#percent(this.#work.endOf(mask))];
    Object.assign(bar.dataset, { mask: mask.id, kind: kindOf(mask) });
    Object.assign(bar.style, { left: `${left}%`, width: `${right - left}%` });
    const moments = kindOf(mask) === 'area' ? mask.key_frames?.map((it) => it.at_ms) : mask.doubtful_ms;
    for (const ms of moments?.slice(0, KEY_FRAMES_SHOWN_MAX) ?? []) {
      bar.appendChild(span(kindOf(mask) === 'area' ? 'key' : 'unsure')).style.left = `${100 * (this.#percent(ms) - left) / (right - left)}%`;
    }
    bar.append(span('grip start'), span('grip end'));
    this.#bars.set(mask, bar);
    return bar;
  }

  /** @param {PointerEvent} down */
  #onPress(down) {
    const [work, { target }] = [this.#work, down];
    if (down.button !== 0 || work.screen.state !== 'ready' || !(target instanceof HTMLElement)) return;
    const timeOf = (/** @type {PointerEvent} */ { x }) => {
      const { left, width } = this.#sheet.getBoundingClientRect();
      return work.from + this.#length * clamp((x - left) / width, 0, 1);
    };
    const [id, { lane }] = [target.closest('.bar')?.getAttribute('data-mask'), target.dataset];
    const hit = work.masks.find((it) => it.id === id);
    let [mask, anchor] = [lane === 'mute' || lane === 'picture' ? work.create(lane) : undefined, timeOf(down)];
    if (hit && target.matches('.grip')) [mask, anchor] = [hit, target.matches('.end') ? hit.start_ms : work.endOf(hit)];
    drag(this.#sheet, down, (event) => {
      const ms = timeOf(event);
      player.play(false);
      work.seek(ms);
      if (mask) work.put(work.timed(mask, Math.min(anchor, ms), Math.max(anchor, ms)), down);
    }, () => {
      work.seek(timeOf(down));
      if (hit) work.choose(hit);
    });
  }
}
