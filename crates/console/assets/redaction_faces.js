// The tracks of faces and of whole persons. Each has several pictures side by side.

import { post } from './session.js';

/** @typedef {{ mask: import('./redaction_masks.js').Mask, jpeg_base64: string }} FaceTrack */

/**
 * Each call is an entry of the custody log.
 * @type {(url: string) => Promise<Map<string, FaceTrack>>}
 */
export async function readFaces(url) {
  /** @type {{ tracks: FaceTrack[] }} */
  const { tracks } = await post(`${url}/proposals`, {});
  return new Map(tracks.map((it) => [it.mask.id, it]));
}

/** @type {(canvas: HTMLCanvasElement, track?: FaceTrack) => Promise<void>} */
export async function drawFace(canvas, track) {
  if (!track || canvas.dataset.face) return;
  canvas.dataset.face = track.mask.id;
  const bytes = Uint8Array.from(atob(track.jpeg_base64), (it) => it.charCodeAt(0));
  // A track is of use without its picture.
  const picture = await createImageBitmap(new Blob([bytes])).catch(() => null);
  if (!picture) return;
  Object.assign(canvas, { width: picture.width, height: picture.height }).getContext('2d')?.drawImage(picture, 0, 0);
}
