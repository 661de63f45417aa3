// The console, a shared link, a package and the approval page in Chromium 87. Of the versions in Qt, it is the nearest to 86.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import {
  IN_CASE, custos, decodedFrames, entries, expectFrame, ffmpeg, origin, registerAgency, repository, run, seek, startServer, step, until, upload, words,
} from '../harness.mjs';
import { openChromium, verify } from './driver.mjs';

process.env.CUSTOS_MEDIA = 'on';
await startServer();
// Qt has no decoder for H.264.
const [page] = await Promise.all([openChromium(87), registerAgency(), ffmpeg(words('-f lavfi -i testsrc2=s=320x240:r=10:d=6,hue=s=0 -c:v libvpx -b:v 500k video.webm'))]);
const [video, frames] = await Promise.all([upload('video.webm', IN_CASE), decodedFrames('video.webm')]);
const downloaded = (ending) => until(`${ending} is saved`, () => fs.readdirSync('.').find((it) => it.endsWith(ending)));

async function approvedGrant(options) {
  const { id } = await custos('li.na', words(`grant apply --evidence ${video} --purpose court ${options}`));
  await custos('wu.gang', words(`grant approve ${id} --reason due`));
  return id;
}

async function expectVerifiedVideo() {
  await page.waitFor('.screen .is-verified');
  await seek(page, 3.05);
  await expectFrame(page, frames, 30);
  assert(!await page.isShown('.waits'), 'no notice covers the picture');
}

await step('people sign in, and open each of their screens', async () => {
  for (const person of ['wang.fei', 'li.na']) {
    await page.goto((await custos(person, 'login')).url);
    await page.waitFor('#home');
    // Otherwise the next `goto` would take the end of this load for its own.
    await until('the page is loaded', () => page.evaluate(() => document.readyState === 'complete'));
    const screens = await page.evaluate(() => [...document.querySelectorAll('#tabs a')].map((it) => it.href));
    assert(screens.length > 5);
    for (const url of screens) {
      await page.goto(url);
      assert(await page.isShown('#tabs') && !await page.isShown('[id^=lacks]'), url);
    }
    await page.goto(`${origin}/search`);
    await page.savePicture(`search-${person}`);
    if (person !== 'li.na') await custos(person, 'logout');
  }
  assert.equal(await page.evaluate(() => getComputedStyle(document.querySelector('td[data-day]')).paddingTop), '40px', 'the day has room');
});

await step('a file is uploaded', async () => {
  fs.writeFileSync('statement.txt', 'A statement');
  await page.goto(`${origin}/upload`);
  await page.choose('[type=file]', 'statement.txt');
  await page.waitFor('#start:enabled');
  await page.click('#start');
  await page.waitFor('#files > [data-state=sealed]');
});

await step('a video plays and gets a note', async () => {
  await page.goto(`${origin}/evidence/${video}`);
  await page.waitFor('#purpose');
  await page.fill('#purpose input', 'review');
  await page.click('#purpose button');
  await expectVerifiedVideo();
  await page.fill('#note textarea', 'The stall');
  await page.click('#note button');
  await until('the log has the note', async () => (await entries(video, 'noted')).length === 1);
  await page.evaluate(() => document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'm', bubbles: true })));
  await page.waitFor('#mute[aria-pressed=true]');
  await page.savePicture('player');
});

// For a video, the editor would play a copy in H.264.
await step('the editor of masks opens a photo', async () => {
  await ffmpeg(words('-i video.webm -frames:v 1 photo.png'));
  await page.goto(`${origin}/evidence/${await upload('photo.png', IN_CASE)}`);
  await page.click('#start-redaction');
  for (const name of ['name', 'purpose']) await page.fill(`#redact [name=${name}]`, 'Court');
  await page.click('#redact .primary');
  await page.waitFor('#tools:enabled');
  await page.savePicture('editor');
});

await step('Java unpacks a package as a stream, and the verifier in it accepts it', async () => {
  const grant = await approvedGrant('--scope copy');
  await page.goto(`${origin}/grants/${grant}`);
  const follow = (text) => page.evaluate((it) => [...document.querySelectorAll('a, button')].find((link) => link.textContent.includes(it)).click(), text);
  await follow('Download package');
  // With its standard input, `jar` uses ZipInputStream.
  await run('sh', '-c', 'jar x < "$0"', await downloaded('.zip'));
  await follow('Download key file');
  assert.equal(await verify(page, 'verify.html', await downloaded('key-file.txt'), `package-${grant}`), 'valid');
});

await step('the recipient of a link watches the video', async () => {
  const grant = await approvedGrant('--scope view --for Wei --relationship party');
  const { url, code } = await custos('li.na', words(`link create ${video} --grant ${grant}`));
  await custos('li.na', 'logout');
  await page.goto(url);
  await page.fill('[name=code]', code);
  await page.click('main .primary');
  await expectVerifiedVideo();
});

await step('the approval page makes a key, and signs with it', async () => {
  const passphrase = 'four quite unrelated words';
  await page.goto(`${repository}/docs/verifiers/approve.html`);
  assert(!await page.isShown('#unsupported'));
  await page.click('[data-tab=make]');
  await page.fill('#user', 'li.na');
  for (const field of ['#new-passphrase', '#repeated']) await page.fill(field, passphrase);
  await page.click('#make button');
  const key = await downloaded('.custos-key');
  const batch = { audience: 'test', time_ms: Date.now(), requests: [{ request: '{"command":"reopen_case","case":"2026-0417"}' }] };
  await page.click('[data-tab=sign]');
  await page.fill('#request', `custos-request-1:${Buffer.from(JSON.stringify(batch)).toString('base64url')}`);
  await page.waitFor('#review');
  assert.match(await page.text('#requests'), /Reopen a case/);
  await page.choose('#sign-file', key);
  await page.fill('#sign-passphrase', passphrase);
  await page.click('#sign-button');
  await page.waitFor('#signed');
});

process.exit();
