// Does the jobs of `list.mjs` in one office, and reports all that fail. `docs/internals/testing.md` has the
// variables with which single jobs are tried.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { isLong, screenshots, step } from '../harness.mjs';
import { JOBS, REQUIRED, steps } from './list.mjs';
import { Office } from './office.mjs';

/** @type {Map<string, string[]>} */
const stepsOfFile = new Map();
for (const file of fs.readdirSync(new URL('.', import.meta.url)).filter((it) => it.endsWith('.mjs') && it !== 'run.mjs')) {
  const before = steps.size;
  await import(`./${file}`);
  stepsOfFile.set(file, [...steps.keys()].slice(before));
}

const named = process.env.CUSTOS_JOBS?.split(',').flatMap((it) => stepsOfFile.get(it) ?? it);
assert.deepEqual((named ?? REQUIRED).filter((it) => !steps.has(it)), [], 'no step is missing');
const chosen = named ?? (isLong || screenshots ? [...steps.keys()] : Object.values(JOBS).map(([first]) => first));

const office = await step('the office opens', () => Office.open(process.env.CUSTOS_OFFICE));
let reported = 0;
const report = () => {
  for (const fault of new Set(office.faults.slice(reported))) console.error(fault);
  reported = office.faults.length;
};
for (const name of chosen) {
  try {
    await step(name, () => steps.get(name)?.(office));
  } catch (error) {
    console.error(`FAILED ${name}:`, error instanceof Error ? error.stack : error);
    await office.describePages(name);
    office.faults.push(`${name} has failed`);
  }
  await office.tidy();
  report();
}
await office.close();
report();
console.log(`${chosen.length} steps, ${office.faults.length} faults`);
process.exit(office.faults.length > 0 ? 1 : 0);
