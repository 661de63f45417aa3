// Real speech in the console: the search, the transcript beside the video, corrections and the notice.

import assert from 'node:assert/strict';

import {
  IN_CASE, custos, custosProgram, ffmpeg, inspect, isLong, launch, origin, registerAgency, run, screenshots, signIn, startServer,
  step, until, upload, watch, words,
} from './harness.mjs';
import { foreignTexts } from './language.mjs';

const READING = '/usr/share/pocketsphinx/test/data/librivox/sense_and_sensibility_01_austen_64kb';
const ANNOUNCEMENT = '本次執法全程錄音錄像 <b>';

Object.assign(process.env, { CUSTOS_MEDIA: 'on', CUSTOS_MODELS_DIR: 'models' });
const importModel = () => run(custosProgram, 'model', 'import', process.env.CUSTOS_WHISPER_DIR);
if (!isLong) await importModel();
await startServer();
const sentences = `amovie=${READING}-0880.wav,adelay=5s,apad=whole_dur=20[a];amovie=${READING}-0920.wav[b];[a][b]concat=v=0:a=1`;
const [browser] = await Promise.all([launch(), registerAgency(),
  ffmpeg('-filter_complex', `testsrc=d=26:s=160x120:r=5;${sentences}`, words('-pix_fmt yuv420p -preset ultrafast -g 5 talk.mp4'))]);
const item = await upload('talk.mp4', IN_CASE, words('--location 南门市场'));
const page = await signIn(browser, 'li.na', { locale: 'zh-CN' });
const [panel, lines] = ['#transcript', '#transcript li'].map((it) => page.locator(it));

/** @param {string} name */
const click = (name) => panel.getByRole('button', { name }).click();

/** @param {number} second */
const expectPosition = (second) => until(`the video is at ${second} s`,
  async () => Math.abs(await page.evaluate(() => document.querySelector('video')?.currentTime) - second) <= 2);

/** @param {string} text */
const search = (text) => until(`${text} is found`, async () => {
  if (!await custos('li.na', 'find', text)) return false;
  return page.goto(`${origin}/search?${new URLSearchParams({ text })}`);
});

/** @param {string} name */
async function check(name) {
  // These two have no name in the directory.
  const own = await page.locator('#transcript, #spoken').textContent();
  assert.deepEqual((await foreignTexts(page)).filter((it) => own.includes(it) && !/li\.na|wu\.gang/.test(it)), []);
  if (isLong || screenshots) await inspect(page, `zh-${name}`);
}

// The worker looks for a missing model only every ten seconds.
if (isLong) {
  await step('a missing model is named, and the transcript appears once it is installed', async () => {
    await until('the status names it', async () =>
      String(await run(custosProgram, words('--config data/client.toml cluster status'))).includes('custos model fetch'));
    const other = await signIn(browser, 'wu.gang');
    await watch(other, item);
    await other.getByText('Speech recognition is not set up').waitFor();
    await importModel();
    await other.getByText('young man').waitFor({ timeout: 600_000 });
    await other.close();
  });
}

await step('a search opens the video where the words are spoken', async () => {
  await custos('li.na', words(`derived make ${item} transcript --wait`));
  await custos('li.na', words(`derived make ${item} pictures --wait`));
  await search('had he married');
  await page.locator('#spoken canvas.poster').waitFor();
  await check('spoken-words');
  await page.locator('#spoken .said').click();
  await page.locator('#purpose input').fill('案件办理');
  assert.equal(await lines.count(), 0, 'a purpose comes first');
  // The video must stay where it opens, however slow this script is.
  await page.evaluate(() => { HTMLMediaElement.prototype.play = () => Promise.reject(new DOMException('', 'NotAllowedError')); });
  await page.keyboard.press('Enter');
  await expectPosition(20);
  await panel.locator('[aria-current]', { hasText: 'married' }).waitFor();
});

await step('a click on a line seeks', async () => {
  await lines.getByText('young man').click();
  await expectPosition(5);
  await panel.locator('[aria-current]', { hasText: 'young man' }).waitFor();
  assert.equal(await panel.locator('.proposal').count(), 0);
});

await step('a correction keeps the version of the machine, and that of a colleague', async () => {
  await click('校对');
  await lines.first().getByRole('textbox').fill(ANNOUNCEMENT);
  await check('transcript-correction');
  await custos('wu.gang', words(`transcript correct ${item} 2 请出示营业执照`));
  await click('保存校对');
  await lines.first().locator('summary').click();
  await lines.getByText('young man').waitFor();
  assert.deepEqual(await lines.locator('p').allInnerTexts(), [ANNOUNCEMENT, '请出示营业执照']);
});

await step('the notice is proposed, and marked only when a person confirms it', async () => {
  const marked = page.locator('#details dd', { hasText: '事后标记' });
  await panel.locator('.proposal').getByText(ANNOUNCEMENT).waitFor();
  await check('transcript');
  assert.equal(await marked.count(), 0);
  await click('确认告知');
  assert.match(await marked.innerText(), /^0:05/);
  assert.equal(await panel.locator('.proposal').count(), 0);
  await page.locator('#findings').getByText('未标记告知时间').waitFor({ state: 'detached' });
  assert.equal((await custos('li.na', 'transcript', 'show', item)).proposed_notice, false);
});

await step('simplified characters find traditional ones, but not for somebody who may not watch', async () => {
  await search('录音录像');
  await page.locator('#spoken').getByText(ANNOUNCEMENT).waitFor();
  const officer = await signIn(browser, 'chen.jie');
  for (const url of [page.url(), `${origin}/evidence/${item}/transcript`]) {
    await officer.goto(url);
    assert.doesNotMatch(await officer.content(), /錄音|young man|id="spoken"/);
  }
});

await browser.close();
process.exit(0);
