// Masks and drafts as values. No function changes one, so the steps of an undo history can share them.

/**
 * @typedef {{ width: number, height: number }} Size
 * @typedef {Size & { x: number, y: number }} Box In shares of the picture, unless it is a key frame.
 * @typedef {Box & { at_ms: number }} KeyFrame In pixels.
 * @typedef {'face' | 'area' | 'picture' | 'mute'} Kind
 * @typedef {object} Mask
 * @property {string} id
 * @property {Kind} kind
 * @property {string} reason
 * @property {boolean} [off]
 * @property {number} start_ms
 * @property {number} [end_ms]
 * @property {Size} [picture]
 * @property {KeyFrame[]} [key_frames]
 * @property {number[]} [doubtful_ms]
 * @typedef {{ label: string | null, masks: Mask[] }} Draft
 * @typedef {{ label?: string | null, changed: Mask[], removed: string[] }} Changes
 */

// A player does not stop exactly where it was sent.
export const SAME_MOMENT_MS = 8;

/** @type {(value: number, least: number, most: number) => number} */
export const clamp = (value, least, most) => Math.min(Math.max(value, least), most);

/** @type {(mask: Mask, from: number, to?: number) => boolean} */
export const overlaps = (mask, from, to = from) => mask.start_ms <= to && from <= (mask.end_ms ?? Infinity);

/**
 * Returns the kind that the editor shows. To the server, the detector's mask for a whole person is an area.
 * @type {(mask: Mask) => Kind | 'person'}
 */
export const kindOf = ({ id, kind }) => (kind === 'area' && id.startsWith('person-') ? 'person' : kind);

/** @param {Mask} mask */
export const isPerson = (mask) => kindOf(mask) === 'person';

/** @param {Mask} mask */
export const isTrack = (mask) => mask.kind === 'face' || isPerson(mask);

/**
 * Returns where a mask is at a moment, as the server computes it.
 * @type {(mask: Mask, ms: number, original: Size) => Box}
 */
export function boxAt({ key_frames: frames, picture }, ms, original) {
  if (!frames) return { x: 0, y: 0, width: 1, height: 1 };
  const next = frames.findIndex((it) => it.at_ms > ms);
  const before = frames[next < 0 ? frames.length - 1 : Math.max(0, next - 1)];
  const after = frames[next] ?? before;
  const share = after === before ? 0 : (ms - before.at_ms) / (after.at_ms - before.at_ms);
  const between = (/** @type {keyof Box} */ name) => before[name] + (after[name] - before[name]) * share;
  const { width, height } = picture ?? original;
  return { x: between('x') / width, y: between('y') / height, width: between('width') / width, height: between('height') / height };
}

/** @type {(mask: Mask, ms: number) => KeyFrame | undefined} */
export const keyFrameAt = (mask, ms) => mask.key_frames?.find((it) => Math.abs(it.at_ms - ms) <= SAME_MOMENT_MS);

/**
 * Returns the mask with a key frame that puts it into a box.
 * @type {(mask: Mask, ms: number, box: Box, original: Size) => Mask}
 */
export function placed(mask, ms, box, original) {
  const [{ width, height }, old] = [mask.picture ?? original, keyFrameAt(mask, ms)];
  const frame = {
    at_ms: old?.at_ms ?? ms,
    x: Math.round(box.x * width),
    y: Math.round(box.y * height),
    width: Math.max(1, Math.round(box.width * width)),
    height: Math.max(1, Math.round(box.height * height)),
  };
  const others = mask.key_frames?.filter((it) => it !== old) ?? [];
  return { ...mask, key_frames: [...others, frame].sort((a, b) => a.at_ms - b.at_ms) };
}

/**
 * Is equal for equal masks, whatever the order of their members.
 * @param {Mask} mask
 */
const spelled = (mask) => JSON.stringify({ ...mask, off: Boolean(mask.off) },
  ['kind', 'reason', 'off', 'start_ms', 'end_ms', 'picture', 'key_frames', 'doubtful_ms', 'at_ms', 'x', 'y', 'width', 'height']);

/**
 * Returns what turns one draft into another, or null if they are equal.
 * @type {(from: Draft, to: Draft) => Changes | null}
 */
export function changesOf(from, to) {
  const old = new Map(from.masks.map((it) => [it.id, it]));
  const changed = to.masks.filter((mask) => {
    const before = old.get(mask.id);
    old.delete(mask.id);
    return !before || (before !== mask && spelled(before) !== spelled(mask));
  });
  const label = from.label === to.label ? undefined : to.label;
  return changed.length + old.size > 0 || label !== undefined ? { label, changed, removed: [...old.keys()] } : null;
}

/** @type {(draft: Draft, changes: Partial<Changes>) => Draft} */
export function applied(draft, { label = draft.label, changed = [], removed = [] }) {
  const masks = new Map([...draft.masks, ...changed].map((it) => [it.id, it]));
  for (const id of removed) masks.delete(id);
  return { label, masks: [...masks.values()] };
}

/**
 * Adds the masks whose IDs the draft lacks.
 * @type {(draft: Draft, masks: Mask[]) => Draft}
 */
export function completed(draft, masks) {
  const known = new Set(draft.masks.map((it) => it.id));
  return applied(draft, { changed: masks.filter((it) => !known.has(it.id)) });
}
