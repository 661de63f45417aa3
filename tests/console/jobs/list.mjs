// The daily jobs of an office, and the faults that people once met in them. Each is one step, which
// prepares its own data. The other files of this directory define the steps.

import assert from 'node:assert/strict';

/** @typedef {(office: import('./office.mjs').Office) => Promise<unknown>} Action */

/** The short run does the first job of each role. */
export const JOBS = {
  officer: ['assign', 'first-sign-in', 'upload', 'own-recordings', 'open-case', 'correct', 'advance-and-close', 'reply'],
  custodian: ['hold', 'find-by-words', 'find-by-thumbnail', 'watch', 'watch-h265', 'watch-avi', 'twenty-items', 'release', 'package',
    'redact', 'expiring', 'destroy', 'certificate'],
  head: ['statistics', 'approve', 'sample'],
  administrator: ['add-recorder', 'add-person', 'add-unit', 'add-station', 'hand-over', 'offline-stations', 'policy', 'audit', 'cluster-health', 'set-up'],
  recipient: ['shared-clip', 'verify-package'],
};

/** What must hold, by the number of the bug. */
export const BUGS = {
  1: 'the button of a shared file that cannot play is legible',
  2: 'a PDF opens as a document',
  3: 'an approved copy can be downloaded',
  4: 'a download has a file name',
  5: 'a verdict needs a recording that has played',
  6: 'evidence is assigned to the current stage, and can be reassigned',
  7: 'a case without evidence can be found',
  8: 'the holder of a recorder finds and watches its recordings',
  9: 'a scan can be enlarged',
  10: 'statistics accept a Chinese month, and keep their form after an error',
  11: 'no tab refuses the person who sees it',
  12: 'a silent recorder shows when it was registered',
  13: 'the verifier says what to do with an archive',
  14: 'an officer without a number is rejected for the proposer',
  15: 'the purposes that Custos writes itself are translated',
};

export const REQUIRED = [...Object.values(JOBS).flat(), ...Object.keys(BUGS).map((it) => `bug-${it}`)];

/** @type {Map<string, Action>} */
export const steps = new Map();

/**
 * Defines a step of the long run.
 * @type {(name: string, action: Action) => void}
 */
export function extra(name, action) {
  assert(!steps.has(name), `${name} is defined twice`);
  steps.set(name, action);
}

/** @type {(name: string, action: Action) => void} */
export function job(name, action) {
  assert(REQUIRED.includes(name), `${name} is not in the list`);
  extra(name, action);
}

/** @type {(number: number, action: Action) => void} */
export const bug = (number, action) => job(`bug-${number}`, action);
