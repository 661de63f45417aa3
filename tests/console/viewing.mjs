// With a media worker, every format plays and seeks in Chromium, and shows the frame that ffmpeg decodes
// at that time. The short run takes a sample.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  custos, custosAll, decodedFrames, entries, ffmpeg, inspect, isLong, launch, matchingFrame, newPage, origin, registerAgency,
  repository, seek, shownFrame, signIn, startServer, step, submit, until, upload, watch, words,
} from './harness.mjs';
import { FORMATS, H264, record } from './recordings.mjs';

/** @typedef {any} Page a page of Playwright */

// The files of cameras name no colour space, and Chromium guesses BT.601 or BT.709.
const BT_709 = [0.2126, 0.7152, 0.0722];

process.env.CUSTOS_MEDIA = 'on';
await startServer();
const [browser] = await Promise.all([launch(), registerAgency()]);
const page = await signIn(browser, 'li.na');

/** @param {string} name */
const camera = (name) => `${repository}/crates/media/tests/cameras/${name}`;

/** @type {(page: Page) => Promise<string>} */
const labels = (page) => page.locator('.verification').innerText();

/** @type {(page: Page, source: string) => Promise<void>} */
const shows = (page, source) => page.locator(`.screen[data-state=ready][data-source=${source}]`).waitFor();

/**
 * Players differ by a frame or two in whether the sound or the picture defines the start.
 * @type {(page: Page, frames: Buffer[], expected: number, tolerance: number) => Promise<void>}
 */
async function expectNear(page, frames, expected, tolerance) {
  let shown = -1;
  await until(`frame ${expected} is shown`, async () => {
    shown = matchingFrame(await shownFrame(page), frames);
    if (shown < 0) shown = matchingFrame(await shownFrame(page, 0, BT_709), frames);
    return Math.abs(shown - expected) <= tolerance;
  }).catch((error) => assert.fail(`${error.message}; it shows ${shown}`));
}

/** @type {(page: Page, seconds: number) => Promise<void>} */
async function playPast(page, seconds) {
  await page.click('#play');
  await until(`it has played past ${seconds} s`, async () => Number(await page.inputValue('#timeline')) > seconds);
}

/**
 * Uploads and watches a file. In the middle of frame `frame`, the picture must be that frame of `reference`.
 * @param {string} file
 * @param {{ source?: string, rate?: number, frame?: number, tolerance?: number, reference?: string, options?: string[] }} expected
 */
async function check(file, { source = 'copy', rate = 25, frame = 162, tolerance = 0, reference = file, options = [] }) {
  const [evidence, frames] = await Promise.all([upload(file, options), decodedFrames(reference)]);
  await watch(page, evidence);
  await shows(page, source);
  assert.match(await labels(page), source === 'copy' ? /^Viewing copy, derived.*Verified$/ : /✓ Verified$/);
  await seek(page, (frame + 0.5) / rate);
  await expectNear(page, frames, frame, tolerance);
  await playPast(page, frame / rate + 0.3);
  await until('the sound plays', async () => await page.getAttribute('.screen', 'data-silent') === 'false');
  const views = (await entries(evidence, 'viewed')).filter((it) => JSON.stringify(it).includes('li.na'));
  assert.equal(views.length, 1, 'preview and copy are one view');
  return evidence;
}

/**
 * Shares a part of what the page shows, or all of it. Returns the recipient's page.
 * @type {(from: string, to: string) => Promise<Page>}
 */
async function share(from, to) {
  await page.click('#share');
  await submit(page, { From: from, To: to, Recipient: 'Wei Ming', Purpose: 'hearing' }, 'Request approval');
  const [grant] = /G\d+/.exec(await page.locator('#notice').innerText()) ?? [];
  await custos('wu.gang', words(`grant approve ${grant} --reason entitled`));
  await page.reload();
  await page.locator('#grants tr', { hasText: grant }).getByRole('button', { name: 'Create link' }).click();
  const dialog = page.locator('#shared-link[open]');
  const recipient = await newPage(browser);
  await recipient.goto(await dialog.locator('[name=url]').inputValue());
  await recipient.fill('[name=code]', await dialog.locator('[name=code]').inputValue());
  await recipient.keyboard.press('Enter');
  await shows(recipient, 'copy');
  assert.match(await labels(recipient), /^Viewing copy, derived.*Verified$/);
  assert.equal(await recipient.getAttribute('.overlay', 'data-viewer'), 'Wei Ming');
  return recipient;
}

/** @type {(recipient: Page, name: string) => Promise<any>} */
const fetchAs = (recipient, name) => recipient.request.get(`${recipient.url().replace('/share/', '/links/')}/${name}`);

const avi = await step('an AVI plays as a viewing copy, under the name of its viewer', async () => {
  await record('shared.avi', '-c:v mpeg4 -q:v 3 -c:a pcm_alaw');
  const evidence = await check('shared.avi', {});
  assert.equal(await page.getAttribute('.overlay:visible', 'data-viewer'), 'li.na');
  const time = await page.getAttribute('.overlay', 'data-time');
  await until('the time of the overlay runs', async () => await page.getAttribute('.overlay', 'data-time') > time);
  return evidence;
});

await step('a clip of it is shared, and gives nothing else', async () => {
  const recipient = await share('2.5', '5.5');
  await seek(recipient, 3.02);
  await expectNear(recipient, await decodedFrames('shared.avi'), 125, 1);
  for (const name of ['copy-content', 'sprite-content', 'preview?from=0']) assert(!(await fetchAs(recipient, name)).ok(), name);
  fs.writeFileSync('clip.mp4', await (await fetchAs(recipient, 'content')).body());
  const { length } = await decodedFrames('clip.mp4');
  assert(length >= 85 && length <= 100, `${length} frames`);
  await recipient.close();
});

await step('a recording without its index is recovered with a file of its recorder', async () => {
  const [reference, options] = [camera('android_end_time_1.mp4'), words('--recorder BWC-1')];
  await custos('developer', words('recorder add BWC-1 --unit market'));
  await upload(reference, options);
  await check(camera('no_moov.mp4'), { rate: 10, frame: 65, reference, options });
  assert.match(await labels(page), /times are reconstructed/);
});

await step('the timeline shows pictures, and a page of posters is one entry and no view', async () => {
  // On a busy machine, a job that nobody waits for can take long.
  for (const it of await custosAll('developer', 'ls')) await custos('developer', words(`derived make ${it.evidence_id} pictures --wait`));
  await page.goto(`${origin}/evidence/${avi}`);
  await shows(page, 'copy');
  let x = 400;
  await until('the sprite is shown', async () => {
    await page.hover('#timeline', { position: { x: x ^= 1, y: 8 } });
    return page.isVisible('#pointed canvas');
  });
  if (isLong) await inspect(page, 'viewing-copy');
  const own = async () => (await custosAll('developer', 'log', 'show')).filter((it) => JSON.stringify(it).includes('li.na'));
  const before = (await own()).length;
  await page.goto(`${origin}/search`);
  await page.locator('canvas.poster').nth(2).waitFor();
  assert.equal(await page.locator('[data-day$="10 March 2026"]').count(), 1);
  assert.deepEqual((await own()).slice(before).map((it) => it.action === 'viewed'), [false]);
  if (isLong) await inspect(page, 'posters');
  const size = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator('tr:has(canvas.poster) [type=checkbox]').first().check();
  await page.setViewportSize(size);
});

if (isLong) {
  for (const [name, file, options] of [...FORMATS, ['MOV, H.264, ADPCM', 'adpcm.mov', `${H264} -c:a adpcm_ima_wav`]]) {
    await step(name, async () => {
      await record(file, options);
      await check(file, /265|mpeg|adpcm/.test(file) ? { tolerance: 1 } : { source: 'original', tolerance: 3 });
    });
  }
  await step('hev1.mp4', () => check(camera('hev1.mp4'), { rate: 10, frame: 55 }));
  await step('nvr_export.dav', () => check(camera('nvr_export.dav'), { rate: 10, frame: 22 }));
  await step('nvr_program_stream.mp4', () => check(camera('nvr_program_stream.mp4'), { rate: 10, frame: 22 }));

  await step('somebody who may not watch gets no poster', async () => {
    const administrator = await signIn(browser, 'wang.fei');
    const headers = { 'x-custos-csrf': await administrator.getAttribute('body', 'data-csrf') };
    assert.deepEqual(await (await administrator.request.post(`${origin}/posters`, { headers, form: { evidence: avi } })).json(), {});
    await administrator.close();
  });

  await step('each failure shows its reason, and can be tried again', async () => {
    await custos('developer', words('recorder add BWC-2 --unit market'));
    fs.writeFileSync('unknown.mp4', 'no recording '.repeat(999));
    await watch(page, await upload('unknown.mp4', words('--kind video')), 'stopped');
    assert.match(await page.innerText('[data-reason]'), /does not know this format/);
    await record('private.avi', '-c:v mpeg4 -q:v 5');
    const classified = await upload('private.avi');
    await custos('wu.gang', words(`evidence classify ${classified} --to privacy --reason minors`));
    await watch(page, classified, 'stopped');
    assert.match(await page.innerText('[data-reason]'), /this classification/);
    await inspect(page, 'no-viewing-copy');

    await record('healthy.mp4', `${H264} -bf 0`);
    fs.writeFileSync('cut.mp4', fs.readFileSync('healthy.mp4').subarray(0, 200_000));
    const cut = await upload('cut.mp4', words('--recorder BWC-2'));
    const makePoster = () => custos('li.na', words(`derived make ${cut} pictures --wait`));
    await assert.rejects(makePoster());
    await watch(page, cut, 'stopped');
    assert.match(await page.innerText('[data-reason]'), /complete recording of the same recorder/);
    await upload('healthy.mp4', words('--recorder BWC-2'));
    await page.getByRole('button', { name: 'Try again' }).click();
    await shows(page, 'copy');
    await makePoster();
  });

  await step('with view_copies_only, no way to view gives the original', async () => {
    await custos('developer', words('policy enable view_copies_only'));
    await record('kept.mp4', `${H264} -b:v 300k`);
    const [evidence, original] = [await check('kept.mp4', { tolerance: 1 }), fs.readFileSync('kept.mp4')];
    for (const purpose of ['test', 'read the properties again', 'read the index for a clip']) {
      await assert.rejects(custos('li.na', words(`get ${evidence} -o taken.mp4 --purpose`), purpose), /R18|reserved/);
    }
    const { url } = await custos('li.na', words(`link create ${evidence} --purpose test`));
    assert(!original.equals(Buffer.from(await (await fetch(url)).arrayBuffer())));
    assert.equal((await decodedFrames(url)).length, 200);
    assert(!(await fetch(url.replace('content', 'proof?start=0&end=1024'))).ok);
    const recipient = await share('', '');
    assert(!original.equals(await (await fetchAs(recipient, 'content')).body()));
    await recipient.close();
  });
}

// The copy of this file is hundreds of times the work of a preview.
await step('a long recording plays and seeks before its copy is sealed', async () => {
  await ffmpeg(words('-f lavfi -i testsrc2=s=192x144:r=25:d=7,hue=s=0 -c:v libx265 -preset ultrafast -crf 34 -bf 0 -x265-params log-level=none loop.mp4'));
  await ffmpeg(words('-stream_loop 999 -i loop.mp4 -c copy long.mp4'));
  const frames = await decodedFrames('loop.mp4');
  await watch(page, await upload('long.mp4'));
  await shows(page, 'preview');
  assert.match(await labels(page), /^Preview, not verified[^V]*$/);
  for (const second of [2700, 6999, 100, 129]) {
    await seek(page, second + 0.02);
    await expectNear(page, frames, second % 7 * 25, 0);
  }
  await playPast(page, 130.3);
  await shows(page, 'preview');
  if (!isLong) return;
  await seek(page, 2700.02);
  await page.locator('.screen[data-state=ready][data-source=copy]').waitFor({ timeout: 1_200_000 });
  await expectNear(page, frames, 2700 % 7 * 25, 0);
  assert.equal(await page.inputValue('#position'), '45:00.020');
});

await browser.close();
process.exit();
