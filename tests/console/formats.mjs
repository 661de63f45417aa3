// Makes a file of each format, and compares what players do with the table in docs/reference/footage.md.
// The long form adds Firefox and VLC.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  custos, decodedFrames, driver, ffmpeg, isLong, launch, matchingFrame, newPage, origin, registerAgency,
  repository, run, seek, shownFrame, startServer, until, upload, watch, words,
} from './harness.mjs';
import { FORMATS, H264, record } from './recordings.mjs';

// The table is about originals. viewing.mjs has the viewing copies.
process.env.CUSTOS_MEDIA = 'off';
await startServer();
const chromium = await launch();
await registerAgency();
const browsers = { Chromium: await newPage(chromium) };
const firefox = isLong && await driver('puppeteer-core').launch({ browser: 'firefox', executablePath: '/usr/bin/firefox-esr' });
if (firefox) browsers.Firefox = await firefox.newPage();
for (const page of Object.values(browsers)) {
  await page.goto((await custos('li.na', 'login')).url);
  await until('it is signed in', () => !page.url().includes('/sign-in'));
}

const screenOf = (page) => page.evaluate(() => ({ ...document.querySelector('.screen')?.dataset })).catch(() => ({}));

// Returns how a browser plays the page that it has opened. At `position`, it must show `frame`.
async function outcome(page, frames, position, frame) {
  await until('the player has started', async () => ['ready', 'stopped'].includes((await screenOf(page)).state));
  if ((await screenOf(page)).state === 'stopped') {
    assert.equal((await screenOf(page)).problem, 'unsupported');
    return 'no';
  }
  assert.equal((await screenOf(page)).verified, 'true');
  const isSilent = await page.evaluate(() => document.querySelector('video').mozHasAudio === false);
  await until('it says whether it has sound', async () => (await screenOf(page)).silent === String(isSilent));
  await seek(page, position);
  let shown;
  await until(`frame ${frame} is shown`, async () => Math.abs((shown = matchingFrame(await shownFrame(page), frames)) - frame) <= 12)
    .catch((error) => assert.fail(`${error.message}; it shows ${shown}`));
  // Players differ in whether the sound or the picture defines the start.
  if (Math.abs(shown - frame) > 3) return 'inexact';
  if (isSilent) return 'no sound';
  return page.evaluate(() => (document.querySelector('video').src.startsWith('blob:') ? 'playlist' : 'yes'));
}

async function inVlc(url, frames) {
  // VLC does not run as root.
  const user = process.getuid() === 0 ? words('setpriv --reuid=65534 --regid=65534 --clear-groups') : ['env'];
  const output = '#transcode{vcodec=MJPG,vb=4000,venc=avcodec{strict=-2}}:std{access=file,mux=raw,dst=-}';
  fs.writeFileSync('vlc.mjpeg', await run(...user, words('cvlc --quiet --no-sout-audio --play-and-exit'), url, '--sout', output));
  const decoded = await decodedFrames('vlc.mjpeg');
  return decoded.length > 190 && matchingFrame(decoded.at(-1), frames) > 190 ? 'yes' : 'no';
}

async function inspect([name, file, options]) {
  await record(file, options);
  const [evidence, frames] = await Promise.all([upload(file), decodedFrames(file)]);
  const { url } = await custos('li.na', words(`link create ${evidence} --purpose test`));
  assert.deepEqual(await decodedFrames(url), frames, name);
  const row = { format: name, ffmpeg: 'yes', clips: 'no' };
  if (isLong) row.VLC = await inVlc(url, frames);
  for (const [browser, page] of Object.entries(browsers)) {
    await page.goto(`${origin}/evidence/${evidence}`);
    await until('it asks for the purpose', () => page.evaluate(() => !document.getElementById('purpose').hidden));
    await page.evaluate(() => {
      document.querySelector('#purpose input').value = 'test';
      document.getElementById('purpose').requestSubmit();
    });
    row[browser] = await outcome(page, frames, 6.5, 162);
  }
  if (row.Chromium === 'playlist') {
    assert.deepEqual(await decodedFrames(url.replace('content', 'playlist.m3u8')), frames, name);
  }

  const application = words(`grant apply --scope view --evidence ${evidence} --clip 2.5-5.5 --purpose test --for Wei --relationship party`);
  const grant = await custos('li.na', application).catch((error) => assert.match(error.message, /the file is not MP4/));
  if (!grant) return row;
  await custos('wu.gang', words(`grant approve ${grant.id} --reason test`));
  const share = await custos('li.na', words(`link create ${evidence} --grant ${grant.id}`));
  const clip = await decodedFrames(`${share.url.replace('//', `//any:${share.code}@`).replace('/share/', '/links/')}/content`);
  assert.deepEqual(clip.slice(0, 85), frames.slice(50, 135), name);
  assert(Math.abs(clip.length * 40 - (grant.clip.covered_end_ms - grant.clip.covered_start_ms)) <= 160, `${name}: ${clip.length} frames`);
  assert(grant.clip.covered_end_ms < 6200, name);
  for (const [browser, page] of Object.entries(browsers).filter(([browser]) => row[browser] !== 'no')) {
    await page.goto(share.url);
    await page.evaluate((code) => {
      document.querySelector('[name=code]').value = code;
      setTimeout(() => document.querySelector('main form').submit());
    }, share.code);
    const played = await outcome(page, frames, 3, 125);
    assert(['yes', 'playlist', row[browser]].includes(played), `a clip of ${name} in ${browser}: ${played}`);
  }
  return { ...row, clips: 'yes' };
}

// The player and a clip agree about the time after a restart of the clock.
async function checkRestart(page) {
  await ffmpeg(words(`-f lavfi -i testsrc2=s=320x240:r=25:d=8,hue=s=0 -g 50 ${H264} -f segment -segment_time 4 -reset_timestamps 1 run%d.ts`));
  fs.writeFileSync('restart.ts', Buffer.concat(['run0.ts', 'run1.ts'].map((it) => fs.readFileSync(it))));
  const [evidence, frames] = await Promise.all([upload('restart.ts'), decodedFrames('restart.ts')]);
  await watch(page, evidence);
  assert.equal(await outcome(page, frames, 6.5, 162), 'playlist');
  const grant = await custos('li.na', words(`grant apply --scope view --evidence ${evidence} --clip 6.5-8 --purpose test`));
  await custos('wu.gang', words(`grant approve ${grant.id} --reason test`));
  const { url } = await custos('li.na', words(`link create ${evidence} --grant ${grant.id} --purpose test`));
  assert.deepEqual(await decodedFrames(url), frames.slice(150));
}

await checkRestart(browsers.Chromium);

const cells = (line) => line.split('|').slice(1, -1).map((it) => it.trim());
const lines = fs.readFileSync(`${repository}/docs/reference/footage.md`, 'utf8').split('\n');
const columns = cells(lines.find((it) => it.startsWith('| format |')));
const wrong = [];
for (const format of FORMATS.filter(([, file]) => file.includes(process.env.CUSTOS_FORMAT ?? ''))) {
  const row = await inspect(format);
  console.log(`| ${columns.map((it) => row[it] ?? '?').join(' | ')} |`);
  const documented = cells(lines.find((it) => it.startsWith(`| ${row.format} |`)) ?? '');
  if (columns.some((it, at) => row[it] && row[it] !== documented[at])) wrong.push(row.format);
}
assert.deepEqual(wrong, [], 'rows that differ from docs/reference/footage.md');

// What a browser cannot show is offered for another program.
const page = browsers.Chromium;
await page.locator('#player').getByRole('button', { name: 'Open in another program' }).click();
await page.getByRole('button', { name: 'Create link' }).click();
const link = await page.getByRole('dialog').getByRole('textbox', { name: 'Link' }).inputValue();
assert.equal((await decodedFrames(link)).length, 200);

await Promise.all([chromium.close(), firefox && firefox.close()]);
process.exit();
