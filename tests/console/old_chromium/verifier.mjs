// The verifier in Chromium 83, which is older than the oldest supported one.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { custosProgram, origin, repository, run, startServer, step } from '../harness.mjs';
import { openChromium, verdictOf, verify } from './driver.mjs';

const page = await openChromium(83);
const [golden, redacted] = ['crates/verify/tests', 'tests/tests/evidence/redacted_package'].map((it) => `${repository}/${it}/golden`);

// The file dialog of this version of Qt loses the paths in a folder. The page must say so, and then gets the files with their paths.
async function verdict(keys, chosen) {
  const first = await verify(page, `${repository}/docs/verifiers/verify.html`, keys, chosen);
  if (fs.statSync(chosen).isFile()) return first;
  assert.equal(first, 'folder');
  assert.match(await page.text('#verdict'), /could not be completed/);
  const paths = fs.readdirSync(chosen, { recursive: true }).filter((it) => fs.statSync(`${chosen}/${it}`).isFile());
  await page.evaluate((contents) => {
    const files = contents.map(([path, bytes]) =>
      Object.defineProperty(new File([new Uint8Array(bytes)], path.split('/').pop()), 'webkitRelativePath', { value: `package/${path}` }));
    Object.defineProperty(document.getElementById('package'), 'files', { value: files }).dispatchEvent(new Event('change'));
  }, paths.map((it) => [it, [...fs.readFileSync(`${chosen}/${it}`)]]));
  return verdictOf(page);
}

await step('receipts, clips, packages and redacted copies are valid', async () => {
  for (const name of ['receipt', 'clip', 'package']) assert.equal(await verdict(`${golden}/keys`, `${golden}/${name}`), 'valid', name);
  await page.savePicture('verifier');
  assert.equal(await verdict(`${redacted}/keys`, `${redacted}/package`), 'valid');
});

await step('a changed package is not', async () => {
  fs.cpSync(`${golden}/package`, 'changed', { recursive: true });
  fs.appendFileSync('changed/cover.html', ' ');
  assert.equal(await verdict(`${golden}/keys`, 'changed'), 'damaged');
});

await step('unusual signatures get the verdicts of the other verifiers', async () => {
  await run('python3', '-B', `${repository}/tests/tests/signatures.py`, custosProgram, process.env.CUSTOS_BROWSER_DIR);
  const receipts = fs.readdirSync('.').filter((it) => it.includes('valid-'));
  assert(receipts.length > 10);
  for (const name of receipts) assert.equal(await verdict('keys', name), name.startsWith('valid') ? 'valid' : 'quorum', name);
});

await step('the approval page and the console name the version that they need', async () => {
  await startServer();
  page.toleratesErrors = true;
  for (const url of [`${repository}/docs/verifiers/approve.html`, `${origin}/sign-in`]) {
    await page.goto(url);
    assert.match(await page.text('body'), /Chrome 86/);
  }
});

process.exit();
