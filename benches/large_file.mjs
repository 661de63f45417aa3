// The memory that a server and a browser need to upload 4 GiB, and to download them as a package.
// README.md has the command and the figures.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { custosProgram, run } from '../tests/console/harness.mjs';
import { download, granted } from '../tests/console/jobs/granting.mjs';
import { Office, click } from '../tests/console/jobs/office.mjs';

const MIB = 1 << 20;
const FILE_MIB = 4096;
const GROWTH_MIB_MAX = 300;
const SAMPLE_MS = 200;
const UPLOAD_MS_MAX = 1_800_000;

/** Returns the anonymous and shared memory of the processes below this one, in MiB, by program. */
async function memory() {
  const all = String(await run('ps', '-eo', 'pid=,ppid=,comm=')).trim().split('\n').map((it) => it.trim().split(/\s+/));
  /** @type {(parent: string) => string[][]} */
  const below = (parent) => all.filter((it) => it[1] === parent).flatMap((it) => [it, ...below(it[0])]);
  /** @type {Record<string, number>} */
  const sums = { custosd: 0, chromium: 0 };
  for (const [pid, , name] of below(String(process.pid)).filter((it) => it[2] in sums)) {
    // The process can have ended.
    const status = await fs.promises.readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
    for (const [, kib] of status.matchAll(/Rss(?:Anon|Shmem):\s+(\d+)/g)) sums[name] += Number(kib) / 1024;
  }
  return sums;
}

/** @type {(name: string, action: () => Promise<string>) => Promise<string>} */
async function measure(name, action) {
  const [before, started] = [await memory(), Date.now()];
  const [peak, result] = [{ ...before }, action()];
  const done = result.then(() => true);
  do {
    for (const [program, now] of Object.entries(await memory())) peak[program] = Math.max(peak[program], now);
  } while (!await Promise.race([done, setTimeout(SAMPLE_MS)]));
  console.log(`${name}: ${Math.round((Date.now() - started) / 1000)} s`);
  for (const [program, start] of Object.entries(before)) {
    assert(start > 0, `${program} runs`);
    const growth = Math.round(peak[program] - start);
    console.log(`  ${program}: ${Math.round(start)} MiB before, ${growth} MiB more at the peak (target: under ${GROWTH_MIB_MAX})`);
    if (growth >= GROWTH_MIB_MAX) process.exitCode = 1;
  }
  return result;
}

const hash = createHash('sha256');
for (let written = 0; written < FILE_MIB; written++) {
  const piece = randomBytes(MIB);
  hash.update(piece);
  fs.appendFileSync('large.bin', piece);
}

const office = await Office.open();
// Memory that the other people's tabs give back would hide a growth.
await office.forgetSessions();
let page = await office.as('custodian', '/upload');
const evidence = await measure('upload', async () => {
  await page.locator('#upload [type=file]').first().setInputFiles('large.bin');
  await page.click('#start');
  await page.locator('#files > [data-state=sealed]').waitFor({ timeout: UPLOAD_MS_MAX });
  return page.locator('#files [data-shows=evidence_id]').textContent();
});
assert.equal(await page.locator('#files [data-shows=sha256]').textContent(), hash.digest('hex'));
fs.rmSync('large.bin');

const grant = await granted(office, { evidence });
// A new server process and a new tab have no buffers left over from the upload.
await office.forgetSessions();
await office.restart();
page = await office.as('custodian', `/grants/${grant}`);
const zip = await measure('package', async () => (await Promise.all([page.waitForEvent('download'), click(page, '下载证据包')]))[0].path());
await run('python3', '-m', 'zipfile', '-e', zip, 'court');
await run(custosProgram, 'verify', `court/证据包-${grant}`, '--keys', (await download(page, '下载公钥文件')).saved);
console.log(`the package of ${fs.statSync(zip).size} bytes verifies`);

await office.close();
for (const folder of ['court', office.dir]) fs.rmSync(folder, { recursive: true });
process.exit();
