// Starts the service worker, which verifies what a player gets.

const WAIT_MS = 15_000;

/** @typedef {'running' | 'untrusted' | 'absent'} WorkerState */

/** @returns {Promise<WorkerState>} */
async function start() {
  const workers = navigator.serviceWorker;
  if (!workers) return 'absent';
  const controlled = new Promise((resolve) => workers.addEventListener('controllerchange', resolve));
  const registering = workers.register('/worker.js');
  if (workers.controller) {
    registering.catch(() => {});
  } else {
    (await registering).active?.postMessage('claim');
    await controlled;
  }
  return 'running';
}

/**
 * A browser runs no worker of a site whose certificate warning was only dismissed, and says so only in its message.
 * @returns {Promise<WorkerState>}
 */
export function startWorker() {
  return start().catch((error) => (/certificate/i.test(error.message) ? 'untrusted' : 'absent'));
}

/**
 * A player does not wait long for the worker.
 * @returns {Promise<WorkerState>}
 */
export function startVerification() {
  return Promise.race([startWorker(), new Promise((resolve) => setTimeout(resolve, WAIT_MS, 'absent'))]);
}
