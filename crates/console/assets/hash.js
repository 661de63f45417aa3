// The BLAKE3 hash of a file. Several workers compute it, and each holds one part in memory.

// A power of two, so that each part is a subtree.
const PART_BYTES = 4 << 20;
const WORKERS_MAX = 4;

export class Unreadable extends Error {}

/**
 * @param {Worker} worker
 * @param {object} request
 * @returns {Promise<Int32Array>}
 */
function ask(worker, request) {
  return new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => (data ? resolve(data) : reject(new Unreadable()));
    worker.onerror = reject;
    worker.postMessage(request);
  });
}

/**
 * Returns the hash in hexadecimal digits.
 * @param {Blob} file
 * @param {AbortSignal} signal
 * @param {(bytes: number) => void} onProgress
 */
export async function hashOf(file, signal, onProgress) {
  const parts = Math.max(1, Math.ceil(file.size / PART_BYTES));
  const length = Math.min(parts, WORKERS_MAX, navigator.hardwareConcurrency || 1);
  const workers = Array.from({ length }, () => new Worker(new URL('hash_worker.js', import.meta.url)));
  /** @type {Int32Array[]} */
  const hashes = [];
  let [next, hashed] = [0, 0];
  try {
    await Promise.all(workers.map(async (worker) => {
      for (let at = next++; at < parts; at = next++) {
        const start = at * PART_BYTES;
        const part = file.slice(start, start + PART_BYTES);
        hashes[at] = await ask(worker, { part, start, isWhole: parts === 1 });
        signal.throwIfAborted();
        onProgress(hashed += part.size);
      }
    }));
    const words = Array.from(await ask(workers[0], { hashes }));
    const bytes = words.flatMap((word) => [0, 8, 16, 24].map((shift) => (word >>> shift) & 255));
    return bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
  } finally {
    for (const worker of workers) worker.terminate();
  }
}
