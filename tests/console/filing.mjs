// A custodian decides what filing has left over, and an administrator looks after the stations.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import { custos, ffmpeg, inspect, launch, origin, registerAgency, signIn, startServer, step, submit, tab, watch, words } from './harness.mjs';

await startServer();
const [browser] = await Promise.all([launch(), registerAgency(), ffmpeg(words('-f lavfi -i testsrc2=d=1 -pix_fmt yuv420p clip.mp4'))]);
await custos('developer', words('station add dock-1 --unit market --out dock.toml'));
await custos('li.na', words('case open 2026-0418 --case-type inspection --unit market --custodian li.na'));
await custos('li.na', words('recorder add BWC-1 --unit market'));
const { changed_at: start } = await custos('li.na', words('recorder issue BWC-1 --to chen.jie'));
const end = new Date(Date.parse(start) + 60_000).toISOString();
for (const id of ['2026-0417', '2026-0418']) await custos('li.na', words(`dispatch add --officer 110423 --from ${start} --until ${end} --case ${id}`));
const { evidence_id: evidence } = await custos('dock', words(`put clip.mp4 --recorder BWC-1 --captured-at ${start} --important`));
await custos('dock', words('put clip.mp4 --recorder BWC-9'));

await step('the officer watches the footage of the issued camera', async () => {
  const page = await signIn(browser, 'chen.jie');
  await watch(page, evidence);
  await page.locator('#details').getByText('Chen Jie 陈杰 110423').waitFor();
  assert.equal(await page.locator('#filing button').count(), 0);
  await page.close();
});

await step('the custodian chooses the case and decides on the hold', async () => {
  const page = await signIn(browser, 'li.na');
  await page.goto(`${origin}/tasks`);
  await page.getByRole('row', { name: '2026-0418 (DR2)' }).getByRole('link').first().click();
  await page.getByText('Which case is it?').waitFor();
  await inspect(page, 'filing');
  await page.locator('#filing li', { hasText: 'DR2' }).getByRole('button').click();
  await submit(page, {}, 'Assign');
  await page.locator('#details').getByRole('link', { name: '2026-0418' }).waitFor();
  await page.getByRole('button', { name: 'No hold needed' }).click();
  await submit(page, { Reason: 'Pressed by mistake' }, 'Confirm');
  await page.locator('#log summary', { hasText: 'Decided against a hold' }).waitFor();
  await page.locator('#filing').waitFor({ state: 'hidden' });
  await page.close();
});

await step('the administrator reads the report of an agent, in Chinese', async () => {
  fs.mkdirSync('inbox');
  fs.writeFileSync('station.toml', 'state = "state"\n[[folder]]\npath = "inbox"\n');
  await custos('dock', words('station run station.toml --once'));
  const page = await signIn(browser, 'wang.fei', { locale: 'zh-CN' });
  await tab(page, '采集站');
  await page.getByRole('row', { name: 'dock-1' }).locator('time').waitFor();
  await page.getByText('记录仪未登记 BWC-9').waitFor();
  await page.getByRole('row', { name: 'DR1 Chen Jie' }).waitFor();
  await inspect(page, 'stations');
});

await browser.close();
process.exit();
