// @ts-check
// What the console shows after a start with a clock that was 20 days ahead.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  IN_CASE, custos, inspect, isLong, killServer, launch, origin, registerAgency, signIn, startServer, step, upload, words,
} from './harness.mjs';

/** @param {number} days */
async function restart(days) {
  await killServer();
  const [api, pages] = process.argv.slice(5);
  await startServer(words(`dev --data data --profile 2+1 --listen 127.0.0.1:${api} --console 127.0.0.1:${pages} --days-ahead ${days}`));
}

await startServer();
const [browser] = await Promise.all([launch(), registerAgency()]);
await custos('developer', words('person add zheng.yi --out zheng.yi.toml --role auditor --unit market'));
await restart(20);
fs.writeFileSync('report.txt', 'A report.');
const evidence = await upload('report.txt', IN_CASE);
await restart(0);

const viewers = [
  { page: await signIn(browser, 'li.na'), language: 'en', doubtful: 'Doubtful time', corrected: 'Corrected time' },
  { page: await signIn(browser, 'li.na', { locale: 'zh-CN' }), language: 'zh', doubtful: '时间存疑', corrected: '校正后的时间' },
];

await step('a banner warns until the clock is confirmed', async () => {
  for (const { page, language } of viewers) {
    await page.goto(`${origin}/evidence/${evidence}`);
    await page.locator('#doubtful-time').waitFor();
    if (isLong) await inspect(page, `clock-unconfirmed-${language}`);
  }
});

await step('sessions survive the correction, and wrong times stay marked', async () => {
  for (const person of ['zheng.yi', 'wang.fei']) await custos(person, words('cluster clock confirm --reason compared'));
  await custos('li.na', words(`link create ${evidence} --purpose review`));
  for (const { page, language, doubtful, corrected } of viewers) {
    await page.reload();
    await page.locator('dd').getByText(doubtful).waitFor();
    assert.equal(await page.locator('#doubtful-time').count(), 0);
    assert.equal(await page.locator('td').getByText(doubtful).count(), 2, 'the upload and the seal');
    const time = await page.locator('td', { hasText: corrected }).locator('time').getAttribute('datetime');
    assert(Date.parse(time) < Date.now() + 3_600_000, time);
    if (isLong) await inspect(page, `clock-corrected-${language}`);
  }
});

await browser.close();
await killServer();
