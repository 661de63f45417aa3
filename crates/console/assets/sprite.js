// Shows the time and the picture at the place of the timeline that the viewer points at.

import { find } from './elements.js';
import { formatPosition } from './times.js';

/**
 * @typedef {{ picture: ImageBitmap, facts: Record<string, string> }} Sprite
 * @typedef {{ offset: number, duration: number, state: string, json(name: string): Promise<any>, urlOf(hash: string, name: string): string }} Screen
 */

// A new recording gets its sprite a little later.
const RETRY_MS = 5000;

/**
 * @param {Screen} screen
 * @returns {Promise<Sprite>}
 */
async function load(screen) {
  const { blake3, facts } = (await screen.json('sprite-layout')).derived;
  const response = await fetch(screen.urlOf(blake3, 'sprite-content'));
  return { picture: await createImageBitmap(await response.blob()), facts };
}

/** @param {{ selected: Screen, duration: number }} player */
export function startSprites(player) {
  const [timeline, box] = [find('#timeline', HTMLInputElement), find('#pointed', HTMLElement)];
  const canvas = find('canvas', HTMLCanvasElement, box);
  /** @type {Map<Screen, Sprite | null>} */
  const sprites = new Map();
  let position = 0;

  const draw = () => {
    const screen = player.selected;
    const [sprite, time] = [sprites.get(screen), position - screen.offset];
    find('span', HTMLElement, box).textContent = formatPosition(position);
    canvas.hidden = !sprite || screen.state !== 'ready' || time < 0 || time > screen.duration;
    if (!sprite || canvas.hidden) return;
    const [interval, tiles, columns, width, height] = ['interval_ms', 'tiles', 'columns', 'tile_width', 'tile_height']
      .map((it) => Number(sprite.facts[it]));
    const tile = Math.min(tiles - 1, Math.floor(time * 1000 / interval));
    Object.assign(canvas, { width, height });
    canvas.getContext('2d')?.drawImage(sprite.picture, -(tile % columns) * width, -Math.floor(tile / columns) * height);
  };

  timeline.addEventListener('pointermove', ({ clientX }) => {
    const screen = player.selected;
    if (screen.state !== 'ready') return;
    const { left, width } = timeline.getBoundingClientRect();
    const share = Math.min(1, Math.max(0, (clientX - left) / width));
    position = share * player.duration;
    box.style.setProperty('--at', `${100 * share}%`);
    box.hidden = false;
    draw();
    if (sprites.has(screen)) return;
    sprites.set(screen, null);
    load(screen).then((it) => sprites.set(screen, it)).then(draw, () => setTimeout(() => sprites.delete(screen), RETRY_MS));
  });
  timeline.addEventListener('pointerleave', () => { box.hidden = true; });
  document.addEventListener('statechange', draw);
}
