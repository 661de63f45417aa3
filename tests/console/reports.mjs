// @ts-check
// Prints the whole result of docs/verifiers/verify.html for each package in both languages, as a JSON list.
// Arguments: the directory with the modules that drive browsers, the key file, the key of a witness or an empty text, the packages.

import { createRequire } from 'node:module';
import path from 'node:path';

const [drivers, keys, witness, ...packages] = process.argv.slice(2);
const driver = createRequire(path.resolve(drivers, 'package.json'));
const args = ['--disable-background-networking', '--disable-component-update'];
const browser = await driver('playwright-core').chromium.launch({ executablePath: '/usr/bin/chromium', args });
const page = await browser.newPage();
page.setDefaultTimeout(Number(process.env.CUSTOS_WAIT_MS ?? 60_000));
page.on('pageerror', (/** @type {Error} */ error) => { throw error; });
await page.goto(new URL('../../docs/verifiers/verify.html', import.meta.url).href);
await page.fill('#witnesses', witness);
await page.setInputFiles('#keys', keys);

/** @type {(language: string) => Promise<string>} */
const resultIn = (language) => page.selectOption('#language', language).then(() => page.innerText('#result'));
const reports = [];
for (const folder of packages) {
  await page.evaluate(() => document.getElementById('result')?.removeAttribute('data-state'));
  await page.setInputFiles('#package', folder);
  const state = await page.getAttribute('#result[data-state]', 'data-state');
  reports.push({ state, english: await resultIn('en'), chinese: await resultIn('zh-Hans') });
}
if (process.env.CUSTOS_SCREENSHOT) await page.screenshot({ path: process.env.CUSTOS_SCREENSHOT, fullPage: true });
await browser.close();
console.log(JSON.stringify(reports));
