// @ts-check
// Prints the verdicts of docs/verifiers/verify.html on many packages, as a JSON list.
// Arguments: the directory with the modules that drive browsers, the key file, the packages or receipts.

import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

/** @type {string[]} */
const [drivers, keys, ...packages] = process.argv.slice(2);
const driver = createRequire(path.resolve(drivers, 'package.json'));
const args = ['--disable-background-networking', '--disable-component-update'];
const browser = await driver('playwright-core').chromium.launch({ executablePath: '/usr/bin/chromium', args });
const page = await browser.newPage({ locale: 'en-GB' });
page.setDefaultTimeout(Number(process.env.CUSTOS_WAIT_MS ?? 60_000));
await page.goto(new URL('../../docs/verifiers/verify.html', import.meta.url).href);
await page.setInputFiles('#keys', keys);

/** @type {{ state: string, text: string, alerts: string[] }[]} */
const verdicts = [];
for (const folder of packages) {
  await page.evaluate(() => document.getElementById('result')?.removeAttribute('data-state'));
  await page.setInputFiles(fs.statSync(folder).isDirectory() ? '#package' : '#receipt', folder);
  const state = await page.getAttribute('#result[data-state]', 'data-state');
  verdicts.push({ state, text: await page.innerText('#verdict'), alerts: await page.locator('#result .alert').allTextContents() });
}
if (process.env.CUSTOS_SCREENSHOT) await page.screenshot({ path: process.env.CUSTOS_SCREENSHOT, fullPage: true });
await browser.close();
console.log(JSON.stringify(verdicts));
