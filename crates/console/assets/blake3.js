// BLAKE3, with access to the nodes of its tree. Chaining values are Int32Arrays of 8 words.
'use strict';

const PIECE_BYTES = 1024;
const [CHUNK_START, CHUNK_END, PARENT, ROOT] = [1, 2, 4, 8];
const IV = Int32Array.of(
  0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19);
const PERMUTATION = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8];
// The word of the block that each step of the seven rounds uses.
const SCHEDULE = new Uint8Array(7 * 16);
SCHEDULE.forEach((_, at) => {
  SCHEDULE[at] = at < 16 ? at : SCHEDULE[at - (at % 16) - 16 + PERMUTATION[at % 16]];
});

const state = new Int32Array(16);
const block = new Int32Array(16);

function mix(i, j, k, l, step) {
  let a = state[i], b = state[j], c = state[k], d = state[l];
  a = (a + b + block[SCHEDULE[step]]) | 0;
  d ^= a; d = (d >>> 16) | (d << 16);
  c = (c + d) | 0;
  b ^= c; b = (b >>> 12) | (b << 20);
  a = (a + b + block[SCHEDULE[step + 1]]) | 0;
  d ^= a; d = (d >>> 8) | (d << 24);
  c = (c + d) | 0;
  b ^= c; b = (b >>> 7) | (b << 25);
  state[i] = a; state[j] = b; state[k] = c; state[l] = d;
}

// Compresses `block` into `cv`. Evidence has at most 2^30 pieces, so the counter has one word.
function compress(cv, counter, length, flags) {
  for (let at = 0; at < 8; at++) state[at] = cv[at];
  for (let at = 0; at < 4; at++) state[8 + at] = IV[at];
  state[12] = counter; state[13] = 0; state[14] = length; state[15] = flags;
  for (let step = 0; step < SCHEDULE.length; step += 16) {
    mix(0, 4, 8, 12, step); mix(1, 5, 9, 13, step + 2);
    mix(2, 6, 10, 14, step + 4); mix(3, 7, 11, 15, step + 6);
    mix(0, 5, 10, 15, step + 8); mix(1, 6, 11, 12, step + 10);
    mix(2, 7, 8, 13, step + 12); mix(3, 4, 9, 14, step + 14);
  }
  for (let at = 0; at < 8; at++) cv[at] = state[at] ^ state[8 + at];
  return cv;
}

function readWords(bytes, start, words) {
  for (let word = 0, at = start; word < words.length; word++, at += 4) {
    words[word] = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
  }
  return words;
}

// Hashes piece `number` of a file: up to 1 KiB, which BLAKE3 calls a chunk.
function hashPiece(bytes, number, isRoot) {
  const [cv, length] = [IV.slice(), bytes.length];
  if (length < PIECE_BYTES) {
    const padded = new Uint8Array(PIECE_BYTES);
    padded.set(bytes);
    bytes = padded;
  }
  for (let at = 0; at === 0 || at < length; at += 64) {
    const end = at + 64 >= length ? CHUNK_END | (isRoot ? ROOT : 0) : 0;
    readWords(bytes, at, block);
    compress(cv, number, Math.min(64, length - at), (at === 0 ? CHUNK_START : 0) | end);
  }
  return cv;
}

function hashParent(left, right, isRoot) {
  block.set(left);
  block.set(right, 8);
  return compress(IV.slice(), 0, 64, PARENT | (isRoot ? ROOT : 0));
}

// The left child has the largest power of two of leaves that is less than the total.
function leftLeaves(total) {
  return 2 ** (31 - Math.clz32(total - 1));
}

// Hashes the subtree over the pieces `first` to `end`. `leaf(number, isRoot)` is called in order.
function hashPieces(first, end, isRoot, leaf) {
  if (end - first <= 1) return leaf(first, isRoot);
  const middle = first + leftLeaves(end - first);
  return hashParent(hashPieces(first, middle, false, leaf), hashPieces(middle, end, false, leaf), isRoot);
}

function hashFile(bytes) {
  return hashPieces(0, Math.ceil(bytes.length / PIECE_BYTES), true, (number, isRoot) =>
    hashPiece(bytes.subarray(number * PIECE_BYTES, (number + 1) * PIECE_BYTES), number, isRoot));
}

function parseHash(hex) {
  return readWords(hex.match(/../g).map((digits) => parseInt(digits, 16)), 0, new Int32Array(8));
}

class Mismatch extends Error {
  constructor(offset) {
    super(`the content at byte ${offset} does not match its hash`);
    this.offset = offset;
  }
}

function expectHash(found, expected, offset) {
  if (!found.every((word, at) => word === expected[at])) throw new Mismatch(offset);
}

// Returns the bytes from `start` to `end` of evidence with this hash and size, or throws `Mismatch`.
// docs/formats/codec.md, "Range proof over HTTP", describes `proof`.
function verifyRange(proof, hash, size, start, end) {
  const FRAME_PIECES = 64;
  const content = new Uint8Array(end - start);
  let position = 0;
  const take = (length) => {
    position += length;
    if (position > proof.length) throw new Mismatch(start);
    return proof.subarray(position - length, position);
  };
  const takeHash = () => readWords(take(32), 0, new Int32Array(8));
  const overlaps = (from, to) => from < end && start < to;

  const piece = (number, isRoot) => {
    const from = number * PIECE_BYTES, to = Math.min(size, from + PIECE_BYTES);
    if (!overlaps(from, to)) return takeHash();
    const bytes = take(to - from);
    content.set(bytes.subarray(Math.max(0, start - from), end - from), Math.max(0, from - start));
    return hashPiece(bytes, number, isRoot);
  };
  const visit = (first, last, expected, isRoot) => {
    const offset = first * PIECE_BYTES;
    if (!overlaps(offset, last * PIECE_BYTES)) return;
    if (last - first <= FRAME_PIECES) {
      expectHash(hashPieces(first, last, isRoot, piece), expected, offset);
      return;
    }
    const [left, right, middle] = [takeHash(), takeHash(), first + leftLeaves(last - first)];
    expectHash(hashParent(left, right, isRoot), expected, Math.max(start, offset));
    visit(first, middle, left, false);
    visit(middle, last, right, false);
  };
  if (!(0 <= start && start < end && end <= size)) throw new Mismatch(start);
  visit(0, Math.ceil(size / PIECE_BYTES), parseHash(hash), true);
  if (position !== proof.length) throw new Mismatch(end);
  return content;
}
