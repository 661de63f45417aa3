// Verifies a package or a receipt with docs/verifiers/verify.html, and prints the result.
// Arguments: the key file, the package or receipt, and optionally the directory with the modules that
// drive browsers (the working directory by default) and keys of witnesses.
// Exit status: 0 if it is valid, 1 if it is invalid, 2 if there is no verdict.

import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

process.on('uncaughtException', (error) => {
  console.error(error.stack);
  process.exit(2);
});

const [keys, target, drivers = '.', ...witnesses] = process.argv.slice(2);
if (!target) throw new Error('usage: node verifier.mjs KEYFILE PATH [DRIVERS [WITNESS-KEY...]]');
const driver = createRequire(path.resolve(drivers, 'package.json'));
const args = ['--disable-background-networking', '--disable-component-update'];
const browser = await driver('playwright-core').chromium.launch({ executablePath: '/usr/bin/chromium', args });
const page = await browser.newPage({ timezoneId: 'Asia/Shanghai', locale: 'en-GB' });
page.setDefaultTimeout(Number(process.env.CUSTOS_WAIT_MS ?? 60_000));
page.on('pageerror', (error) => { throw error; });

await page.goto(new URL('../../docs/verifiers/verify.html', import.meta.url).href);
await page.fill('#witnesses', witnesses.join('\n'));
await page.setInputFiles('#keys', keys);
await page.setInputFiles(fs.statSync(target).isDirectory() ? '#package' : '#receipt', target);
const result = page.locator('#result[data-state]');
console.log(await result.innerText());
const { state, fault } = await result.evaluate((section) => ({ ...section.dataset }));
await browser.close();
process.exitCode = state === 'valid' ? 0 : ['browser', 'error'].includes(fault) ? 2 : 1;
