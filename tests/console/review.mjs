// A reviewer works through a sample, an officer answers, and a unit head reads the figures.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  IN_CASE, custos, custosAll, entries, ffmpeg, inspect, launch, origin, registerAgency, signIn, startServer, step, submit, until,
  upload, words,
} from './harness.mjs';

await startServer();
const footage = `${process.env.CUSTOS_FOOTAGE_DIR}/vtest.avi`;
const street = fs.existsSync(footage) ? ['-i', footage] : words('-f lavfi -i testsrc2=s=384x288:r=10');
const [browser] = await Promise.all([
  launch(),
  registerAgency(),
  ffmpeg(street, words('-t 20 -vf scale=384:288 -c:v libx264 -preset ultrafast -g 10 -pix_fmt yuv420p clip.mp4')),
]);
await custos('developer', words('person add zhou.yan --role reviewer --unit market --out zhou.yan.toml'));
await custos('developer', words('recorder add BWC-1 --unit market'));
const start = Date.now() - 3_600_000;
const clips = [];
// Five recordings of two segments. The first has a gap, and the second no notice.
for (let number = 0; number < 10; number++) {
  const [recording, segment] = [number >> 1, number & 1];
  const time = new Date(start + recording * 600_000 + segment * (recording === 0 ? 80_000 : 20_000)).toISOString();
  const options = `--again --recording R${recording} --sequence ${segment + 1} --captured-at ${time} --officer ${110421 + recording % 2}`;
  clips.push(await upload('clip.mp4', words(options), recording < 3 ? IN_CASE : words('--routine inspection --recorder BWC-1'),
    '--location', `Gate ${recording + 1}`, segment === 0 && recording !== 1 ? words('--notice-at-ms 4000') : []));
}
const reviewer = await signIn(browser, 'zhou.yan');
const button = (page, name) => page.getByRole('button', { name });
const link = (page, name) => page.getByRole('link', { name });
const current = () => new URL(reviewer.url()).pathname.split('/')[2];

await step('R16: a reviewer draws a sample, but only once', async () => {
  await link(reviewer, 'Reviews').click();
  for (const isRepeated of [false, true]) {
    await button(reviewer, 'Draw a sample').click();
    await reviewer.getByLabel('Period').selectOption('This month until now');
    if (!isRepeated) await submit(reviewer, { Size: '100' }, 'Draw');
    else await reviewer.getByRole('button', { name: 'Draw', exact: true }).click();
  }
  await reviewer.getByText('You have already drawn a sample').waitFor();
  await reviewer.getByText('has already drawn S1').waitFor({ state: 'attached' });
  await reviewer.keyboard.press('Escape');
  await inspect(reviewer, 'reviews');
});

await step('R16: a link starts no view, and there is no verdict without one', async () => {
  await link(reviewer, 'Start reviewing').click();
  await button(reviewer, 'Watch').waitFor();
  assert(await button(reviewer, 'No faults').isDisabled());
  await reviewer.getByLabel('Misconduct').check();
  await reviewer.getByLabel('What happened?').fill('Not watched');
  await button(reviewer, 'Record the finding').click();
  await reviewer.getByText('Watch the recording before you give a verdict.').waitFor();
  await reviewer.getByLabel('Misconduct').uncheck();
  assert.deepEqual(await entries(current(), 'viewed'), []);
  await button(reviewer, 'Watch').click();
  await reviewer.locator('.screen[data-state=ready]').waitFor();
  await reviewer.getByLabel('Speed').selectOption('2');
});

await step('R16: ten recordings follow each other, at the same speed, with their moments', async () => {
  for (let count = 0; count < 10; count++) {
    await reviewer.locator('.screen[data-state=ready]').waitFor();
    const id = current();
    await until('it plays at twice the speed', () => reviewer.evaluate(() => document.querySelector('video').playbackRate === 2));
    const moments = await reviewer.locator('.entries.compact p').allInnerTexts();
    const expected = { 0: 'Start,Notice,Gap after this segment', 1: 'Gap before this segment,Last seconds', 2: 'No notice is marked,Start,Last seconds' };
    assert.equal(String(moments), expected[clips.indexOf(id)] ?? (clips.indexOf(id) % 2 ? 'Last seconds' : 'Start,Notice,Last seconds'));
    if (id === clips[0]) {
      await button(reviewer, '0:10').click();
      await reviewer.getByLabel('Interrupted').check();
      assert.match(await reviewer.getByLabel('At', { exact: true }).inputValue(), /^0:[12]\d/);
      await reviewer.getByLabel('What happened?').fill('The camera is off for a minute');
      await inspect(reviewer, 'review');
      await button(reviewer, 'Record the finding').click();
    } else {
      await reviewer.locator('#pass:enabled').waitFor();
      await reviewer.locator('#player').focus();
      await reviewer.keyboard.press('p');
    }
    await reviewer.waitForURL((url) => !url.pathname.includes(id) && !url.pathname.endsWith('next'));
  }
  await reviewer.getByText('Nothing in this sample waits for you.').waitFor();
  await inspect(reviewer, 'sample');
  const { items } = await custos('zhou.yan', words('sample show S1'));
  assert.deepEqual(items.filter((it) => it.state !== 'passed'), [{ evidence: clips[0], state: 'faulty' }]);
  assert.match((await entries(clips[5], 'viewed'))[0].detail, /Random check S1/);
});

await step('R16: the officer sees the finding and replies; only another person closes it', async () => {
  const officer = await signIn(browser, 'zhao.min');
  await link(officer, 'Tasks').click();
  await link(officer, 'F1').click();
  await button(officer, 'Reply').click();
  await submit(officer, { Explanation: 'The battery was empty' }, 'Send');
  assert.equal(await button(officer, 'Close the finding').count(), 0);
  const other = await signIn(browser, 'chen.jie');
  assert.equal((await other.goto(officer.url())).status(), 403);

  await reviewer.goto(officer.url());
  await reviewer.getByText('The battery was empty').first().waitFor();
  await inspect(reviewer, 'finding');
  await button(reviewer, 'Close the finding').click();
  await submit(reviewer, { Reason: 'Spare batteries were issued' }, 'Close the finding');
  await reviewer.getByText('Finding F1 is closed.').waitFor();
  await Promise.all([officer, other].map((it) => it.context().close()));
});

await step('R28, R29: a case shows what it lacks, and gets its legal review', async () => {
  await custos('zhao.min', words('case move 2026-0417 --to review'));
  await link(reviewer, 'Tasks').click();
  await reviewer.locator('section', { hasText: 'Cases with an incomplete file' }).getByRole('link').click();
  await reviewer.getByText('Document: On site record').waitFor();
  await button(reviewer, 'Mark as major').click();
  await submit(reviewer, { Reason: 'A hearing is required' }, 'Mark');
  await reviewer.getByText('A favourable legal review').waitFor();
  await button(reviewer, 'Legal review').click();
  await reviewer.getByLabel('The decision is').selectOption('Lawful');
  await submit(reviewer, { Grounds: 'In order' }, 'Record');
  await reviewer.getByText('A favourable legal review').waitFor({ state: 'hidden' });
});

await step('R15, R17: each number opens the records that it counts', async () => {
  const head = await signIn(browser, 'wu.gang');
  await head.goto(`${origin}/statistics?unit=market`);
  await inspect(head, 'statistics');
  const row = head.getByRole('row', { name: /Zhao Min/ });
  assert.equal(await row.locator('[data-label=Gaps]').innerText(), '1');
  await row.locator('[data-label=Gaps] a').click();
  assert.deepEqual(await head.locator('td.main a').evaluateAll((all) => all.map((it) => it.pathname)), [`/evidence/${clips[1]}`]);
  await inspect(head, 'counted');

  await head.goBack();
  await link(head, 'Assessment report').click();
  const [{ score }] = await custosAll('wu.gang', words('assessment --unit market'));
  assert.equal(await head.locator('.tiles strong').innerText(), (100 * score).toFixed(1));
  await inspect(head, 'assessment');
  assert.equal(await head.locator('td.number:not(:has(a)):not([data-label=Weight])').count(), 0);
  const urls = await head.locator('#rates td a').evaluateAll((all) => all.map((it) => it.href));
  for (const url of new Set(urls)) assert.equal((await head.context().request.get(url)).status(), 200, url);
  await button(head, '中文').click();
  await head.getByRole('heading', { name: '执法全过程记录考核报告' }).waitFor();
  await head.emulateMedia({ media: 'print' });
  assert.equal(await head.getByRole('navigation').count(), 0);
  if (process.env.CUSTOS_SCREENSHOTS) await head.pdf({ path: 'assessment.pdf' });
  for (const query of ['period=2026-13', 'by=colour', 'day=today']) {
    assert.equal((await head.goto(`${origin}/statistics?${query}`)).status(), 400);
  }
});

await browser.close();
process.exit();
