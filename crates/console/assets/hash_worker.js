// Hashes a part of a file as a subtree of BLAKE3, or joins the hashes of all parts.

importScripts('blake3.js');

/**
 * @typedef {object} Tree The functions of `blake3.js`.
 * @property {(bytes: Uint8Array, number: number, isRoot: boolean) => Int32Array} hashPiece
 * @property {(first: number, end: number, isRoot: boolean, leaf: (number: number, isRoot: boolean) => Int32Array) => Int32Array} hashPieces
 */
const tree = /** @type {Tree} */ (/** @type {unknown} */ (self));
const LEAF_BYTES = 1024;
// All parts use this memory, because the garbage collector lets many old buffers pile up.
let buffer = new ArrayBuffer(0);

/** @param {Blob} part */
async function read(part) {
  let reader;
  try {
    reader = part.stream().getReader({ mode: 'byob' });
  } catch {
    // This browser cannot read into a given buffer.
    return new Uint8Array(await part.arrayBuffer());
  }
  if (buffer.byteLength < part.size) buffer = new ArrayBuffer(part.size);
  for (let length = 0; length < part.size;) {
    const { done, value } = await reader.read(new Uint8Array(buffer, length));
    if (done) throw new Error('the file has become shorter');
    buffer = value.buffer;
    length += value.length;
  }
  await reader.cancel();
  return new Uint8Array(buffer, 0, part.size);
}

/** @param {{ part: Blob, start: number, isWhole: boolean }} request */
async function hashPart({ part, start, isWhole }) {
  const [bytes, first] = [await read(part), start / LEAF_BYTES];
  return tree.hashPieces(0, Math.ceil(bytes.length / LEAF_BYTES), isWhole, (at, isRoot) =>
    tree.hashPiece(bytes.subarray(at * LEAF_BYTES, (at + 1) * LEAF_BYTES), first + at, isRoot));
}

addEventListener('message', async ({ data }) => {
  if (data.hashes) postMessage(tree.hashPieces(0, data.hashes.length, true, (at) => data.hashes[at]));
  else postMessage(await hashPart(data).catch(() => null));
});
