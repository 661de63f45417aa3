// The work lists of copies, and the recommended settings, in both languages.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { IN_CASE, custos, launch, origin, registerAgency, signIn, startServer, step, upload, words } from './harness.mjs';

await startServer();
await registerAgency();
fs.writeFileSync('stall.jpg', 'a stall');
const id = await upload('stall.jpg', IN_CASE, words('--kind photo'));
for (const line of [
  `hold place --reason complaint --evidence ${id}`,
  `media-copy add ${id} --file stall.jpg --medium disc-1 --location safe --reason held`,
  'media-copy fail --medium disc-1 --reason scratched',
]) await custos('li.na', words(line));

const browser = await launch();
for (const [locale, held, failed, advice] of [
  ['en-GB', 'Held evidence without a good copy', 'Check failed', 'Some safeguards'],
  ['zh-CN', '尚无完好副本的保全证据', '介质检测不合格', '保障措施'],
]) {
  await step(`a custodian sees a failed medium in ${locale}`, async () => {
    const page = await signIn(browser, 'li.na', { locale });
    for (const [path, expected] of [
      ['tasks', `${held}.*stall.jpg\\s+${failed}`],
      ['tasks?list=media-to-check', `disc-1.*${failed} · safe\\s+li.na`],
      ['cluster', `${advice}.*require_signatures`],
    ]) {
      await page.goto(`${origin}/${path}`);
      for (const fold of await page.locator('.technical > summary').all()) await fold.click();
      assert.match(await page.locator('main').innerText(), new RegExp(expected, 's'));
    }
  });
}
await browser.close();
process.exit(0);
