// A custodian sees what a case file lacks, reviews a hold and records the arrival of an application.

import assert from 'node:assert/strict';

import {
  IN_CASE, custos, ffmpeg, inspect, launch, origin, registerAgency, signIn, startServer, step, submit, upload, words,
} from './harness.mjs';

const DAY_MS = 86_400_000;

await startServer();
await registerAgency();
await ffmpeg(words('-f lavfi -i sine=duration=1 scene.wav'));
/** @type {string} */
const segment = await upload('scene.wav', IN_CASE, words('--recording R-1 --sequence 1 --last-sequence 2 --present 陈杰 --position 31.5,121'));
for (const line of [
  `evidence update ${segment} --notice-at-ms 0 --reason heard`,
  'hold place --reason complaint --case 2026-0417 --review-at 2d',
  'grant apply --scope view --case 2026-0417 --purpose hearing --for Wei --relationship party',
]) await custos('li.na', words(line));
const browser = await launch();
const page = await signIn(browser, 'li.na', { locale: 'zh-CN' });

await step('the search selects by stage and media type', async () => {
  await page.getByText('更多条件').click();
  await page.getByLabel('媒体格式').fill('audio/wav');
  for (const [stage, shown] of [['service', '没有符合全部条件的'], ['investigation', '缺少结尾']]) {
    await page.locator('#filters').getByLabel('环节').selectOption(stage);
    await page.getByRole('button', { name: '检索' }).click();
    await page.getByText(shown).waitFor();
  }
  await inspect(page, 'search-refined');
});

await step('the case shows the open gap, and leads to the details of its segment', async () => {
  await page.goto(`${origin}/case?id=2026-0417`);
  await page.getByText('记录仪未标记录制的开始').waitFor();
  await inspect(page, 'case-with-gap');
  await page.getByRole('link', { name: '录制有未说明的中断：缺少结尾' }).click();
  for (const text of ['事后标记', '陈杰', '31.5,121', '末段 2']) await page.locator('#details').getByText(text).waitFor();
});

await step('the custodian reviews the hold', async () => {
  await page.getByRole('button', { name: '继续保全' }).click();
  await submit(page, { 继续保全的理由: '复议未结' }, '提交');
  const hold = await custos('li.na', words('hold show H1'));
  assert.equal(Date.parse(hold.review_at) - Date.parse(hold.changed_at), 180 * DAY_MS);
});

await step('the deadline of the application runs from its arrival', async () => {
  const arrival = new Date(Date.now() - 5 * DAY_MS).toISOString().slice(0, 16);
  await page.goto(`${origin}/grants`);
  await page.getByRole('button', { name: '收到时间' }).click();
  await submit(page, { 收到时间: arrival }, '提交');
  const grant = await custos('li.na', words('grant show G1'));
  assert.equal(Date.parse(grant.response_due) - Date.parse(`${arrival}+08:00`), 20 * DAY_MS);
});

await step('the figure for missing notes opens its records', async () => {
  await page.goto(`${origin}/statistics/records?period=2000..2999&figure=missing-notes`);
  await page.getByRole('heading', { name: '缺少说明: 1' }).waitFor();
  await page.getByRole('link', { name: 'scene.wav' }).waitFor();
});

await step('the case counts unknown content, and segments outside it', async () => {
  await ffmpeg(words('-f lavfi -i sine=duration=1 -f s16le raw.mp4'));
  await upload('raw.mp4', IN_CASE);
  await upload('scene.wav', words('--recording R-1 --sequence 2'));
  await page.goto(`${origin}/case?id=2026-0417`);
  for (const text of ['损坏或格式未知：1', '未归入本案的片段：1']) await page.getByText(text).waitFor();
});

await browser.close();
process.exit();
