// Makes a file of each format, and compares what players do with the table in docs/footage.md.
// The long form adds Firefox and VLC.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  custos, decodedFrames, driver, ffmpeg, isLong, launch, matchingFrame, newPage, origin, registerAgency,
  repository, run, seek, shownFrame, startServer, until, upload, watch, words,
} from './harness.mjs';

const H264 = '-c:v libx264 -preset veryfast -b:v 400k -sc_threshold 0 -c:a aac';
const H265 = '-c:v libx265 -preset ultrafast -x265-params log-level=none:open-gop=0:scenecut=0 -c:a aac';
const FORMATS = [
  ['MP4, H.264, index last', 'last.mp4', H264],
  ['MP4, H.264, index first', 'first.mp4', `${H264} -movflags faststart`],
  ['MOV, H.264, PCM', 'pcm.mov', `${H264} -c:a pcm_s16le`],
  ['Matroska, H.264', 'h264.mkv', H264],
  ['WebM, VP9', 'vp9.webm', '-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -c:a libopus'],
  ['fragmented MP4, H.264', 'fragments.mp4', `${H264} -movflags frag_keyframe+empty_moov+default_base_moof`],
  ['fragmented MP4 with absolute offsets', 'absolute.mp4', `${H264} -movflags frag_keyframe+empty_moov`],
  ['MPEG-TS, H.264', 'h264.ts', H264],
  ['MP4, H.265', 'h265.mp4', H265],
  ['AVI, MPEG-4', 'mpeg4.avi', '-c:v mpeg4 -q:v 4 -c:a libmp3lame'],
  ['MPEG-PS, MPEG-2', 'mpeg2.mpg', '-c:v mpeg2video -q:v 4 -c:a mp2'],
];

await startServer();
const chromium = await launch();
await registerAgency();
const browsers = { Chromium: await newPage(chromium) };
const firefox = isLong && await driver('puppeteer-core').launch({ browser: 'firefox', executablePath: '/usr/bin/firefox-esr' });
if (firefox) browsers.Firefox = await firefox.newPage();
for (const page of Object.values(browsers)) {
  await page.goto((await custos('li.na', 'login')).url);
  await until('it is signed in', () => page.url().endsWith('/search'));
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
  // Without colours, because players guess the colour space differently.
  await ffmpeg(words(`-f lavfi -i testsrc2=s=320x240:r=25:d=8,hue=s=0 -f lavfi -i sine=d=8 -g 50 ${options} ${file}`));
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
const lines = fs.readFileSync(`${repository}/docs/footage.md`, 'utf8').split('\n');
const columns = cells(lines.find((it) => it.startsWith('| format |')));
const wrong = [];
for (const format of FORMATS.filter(([, file]) => file.includes(process.env.CUSTOS_FORMAT ?? ''))) {
  const row = await inspect(format);
  console.log(`| ${columns.map((it) => row[it] ?? '?').join(' | ')} |`);
  const documented = cells(lines.find((it) => it.startsWith(`| ${row.format} |`)) ?? '');
  if (columns.some((it, at) => row[it] && row[it] !== documented[at])) wrong.push(row.format);
}
assert.deepEqual(wrong, [], 'rows that differ from docs/footage.md');

// What a browser cannot show is offered for another program.
const page = browsers.Chromium;
await page.locator('#player').getByRole('button', { name: 'Open in another program' }).click();
await page.getByRole('button', { name: 'Create link' }).click();
const link = await page.getByRole('dialog').getByRole('textbox', { name: 'Link' }).inputValue();
assert.equal((await decodedFrames(link)).length, 200);

await Promise.all([chromium.close(), firefox && firefox.close()]);
process.exit();
