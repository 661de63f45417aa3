// Hashes a part of a file as a subtree of BLAKE3, or joins the hashes of all parts.

importScripts('blake3.js');

/**
 * @typedef {object} Tree The functions of `blake3.js`.
 * @property {(bytes: Uint8Array, number: number, isRoot: boolean) => Int32Array} hashPiece
 * @property {(first: number, end: number, isRoot: boolean, leaf: (number: number, isRoot: boolean) => Int32Array) => Int32Array} hashPieces
 */
const tree = /** @type {Tree} */ (/** @type {unknown} */ (self));
const LEAF_BYTES = 1024;

/** @param {{ part: Blob, start: number, isWhole: boolean }} request */
async function hashPart({ part, start, isWhole }) {
  /** @type {ArrayBuffer & { transfer?: (length: number) => ArrayBuffer }} */
  const buffer = await part.arrayBuffer();
  const [bytes, first] = [new Uint8Array(buffer), start / LEAF_BYTES];
  const hash = tree.hashPieces(0, Math.ceil(bytes.length / LEAF_BYTES), isWhole, (at, isRoot) =>
    tree.hashPiece(bytes.subarray(at * LEAF_BYTES, (at + 1) * LEAF_BYTES), first + at, isRoot));
  // Frees the memory before the next garbage collection.
  buffer.transfer?.(0);
  return hash;
}

addEventListener('message', async ({ data }) => {
  if (data.hashes) postMessage(tree.hashPieces(0, data.hashes.length, true, (at) => data.hashes[at]));
  else postMessage(await hashPart(data).catch(() => null));
});
