// Finds a red square and a tone where the real editor presents them, masks them there, and looks for them in the copy.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { generate } from '../../../crates/redactor/tests/recordings/generate.mjs';
import { custosProgram, ffmpeg, repository, run, words } from '../harness.mjs';
import { extra } from './list.mjs';
import { click } from './office.mjs';
import { SLOW, assertNear, drag, goTo, press, renderAndWatch, saved, startRedaction } from './redacting.mjs';

const RECORDINGS = `${repository}/crates/redactor/tests/recordings`;
const SEEDS = 30;
// The page hears a sound a little before or after the position that it reads.
const HEARING_SECONDS = 0.2;

/** Runs in the page. Returns the edges of the square as shares of the picture, and in a video its first and last second. */
async function findSquare() {
  const shown = document.querySelector('.document img') ?? document.querySelector('video');
  const context = new OffscreenCanvas(100, 100).getContext('2d', { willReadFrequently: true });
  const look = () => {
    context.drawImage(shown, 0, 0, 100, 100);
    const { data } = context.getImageData(0, 0, 100, 100);
    const red = [...Array(10_000).keys()].filter((it) => data[4 * it] - Math.max(data[4 * it + 1], data[4 * it + 2]) > 60);
    const [xs, ys] = [red.map((it) => it % 100), red.map((it) => Math.floor(it / 100))];
    return red.length > 0 && [Math.min(...xs) - 1, Math.min(...ys) - 1, Math.max(...xs) + 2, Math.max(...ys) + 2].map((it) => it / 100);
  };
  if (shown instanceof Image) return { edges: look() };
  const { player } = await import(document.querySelector('script[src$="/player.js"]').src);
  const lookAt = async (second) => {
    const arrived = [new Promise((resolve) => { shown.onseeked = resolve; }), new Promise((resolve) => {
      shown.requestVideoFrameCallback(resolve);
      setTimeout(resolve, 1000);
    })];
    player.seek(second);
    await Promise.all(arrived);
    return look();
  };
  const edge = async (inside, outside) => {
    const middle = (inside + outside) / 2;
    if (Math.abs(inside - outside) < 0.02) return inside;
    return await lookAt(middle) ? edge(middle, outside) : edge(inside, middle);
  };
  for (let second = player.duration - 0.3; second > 0; second -= 0.7) {
    const edges = await lookAt(second);
    if (edges) return { edges, times: [await edge(second, second - 1.2), await edge(second, Math.min(second + 1.2, player.duration))] };
  }
  throw new Error('the editor never shows the square');
}

/** Runs in the page. Plays from the start, and returns the first and last second of the tone. */
async function findTone() {
  const { player } = await import(document.querySelector('script[src$="/player.js"]').src);
  const [screen, context, samples, heard] = [player.selected, new AudioContext(), new Float32Array(512), []];
  const ear = new AnalyserNode(context, { fftSize: samples.length });
  context.createMediaElementSource(screen.video).connect(ear).connect(context.destination);
  // A busy page can miss a part of the tone.
  for (let round = 0; round < 4 && !(Math.max(...heard) - Math.min(...heard) > 0.9); round += 1) {
    player.seek(0);
    player.play(true);
    while (player.isPlaying && !(screen.time > heard[0] + 1.5)) {
      await new Promise((resolve) => setTimeout(resolve, 10));
      ear.getFloatTimeDomainData(samples);
      if (samples.some((it) => it > 0.04)) heard.push(screen.time);
    }
  }
  player.play(false);
  return [Math.min(...heard), Math.max(...heard)];
}

async function setTimes(page, [start, end]) {
  for (const [name, second] of [['start', start], ['end', end]]) {
    await page.fill(`#chosen [name=${name}]`, second.toFixed(3));
    await page.press(`#chosen [name=${name}]`, 'Tab');
  }
  await page.focus('#player');
}

async function hasRed(file) {
  const pixels = await ffmpeg(words(`-i ${file} -fps_mode passthrough -s 100x100 -pix_fmt rgb24 -f rawvideo -`));
  assert(pixels.some((it) => it > 100), 'the rest of the picture is there');
  return pixels.some((it, at) => at % 3 === 0 && it - Math.max(pixels[at + 1], pixels[at + 2]) > 60);
}

async function redact(office, file, second) {
  const page = await startRedaction(office, (await office.upload('officer', file))[0]);
  await page.locator('.screen[data-state=ready]:not([data-source=preview])').waitFor(SLOW);
  await page.locator('#detection:is([data-state=none], [data-state=found])').waitFor(SLOW);
  const [{ edges, times }, tone] = [await page.evaluate(findSquare), await page.evaluate(findTone)];
  await goTo(page, Number(times[0].toFixed(1)));
  await drag(page, '#stage', edges.slice(0, 2), edges.slice(2));
  await setTimes(page, times);
  await goTo(page, Number(tone[0].toFixed(1)));
  await press(page, 'q');
  await setTimes(page, [tone[0] - HEARING_SECONDS, tone[1] + HEARING_SECONDS]);
  const masks = await saved(page);
  assertNear(masks.filter((it) => it.kind !== 'face').map((it) => it.end_ms - it.start_ms), [1000, 1400], 300);
  await renderAndWatch(page, 'copy.mp4');
  assert(!await hasRed('copy.mp4'), 'the copy shows the square');
  assert((await ffmpeg(words('-i copy.mp4 -ac 1 -f u8 -'))).every((it) => Math.abs(it - 128) <= 4), 'the copy has the tone');
  assertNear([times[0], tone[0]], [second, second], 0.45);

  const compare = (shift) => {
    const moved = masks.map((it) => ({ ...it, start_ms: it.start_ms + shift, end_ms: it.end_ms && it.end_ms + shift }));
    fs.writeFileSync('masks.json', JSON.stringify({ start_ms: 0, end_ms: null, label: '魏明', masks: moved }));
    return run(custosProgram, words('redaction compare copy.mp4'), file, '--masks=masks.json');
  };
  await compare(0);
  await assert.rejects(compare(250), /does NOT match/);
}

for (let seed = 0; seed < SEEDS; seed += 1) {
  extra(`redact-seed-${seed}`, (office) => {
    const { file, at, chosen } = generate(seed);
    console.log(JSON.stringify(chosen));
    return redact(office, file, at);
  });
}

for (const name of ['starts_at_2s.mp4', 'starts_at_2s.mkv', 'sound_gap_2s.mp4', 'second_picture_track.mp4']) {
  extra(`redact-${name}`, (office) => redact(office, `${RECORDINGS}/${name}`, 5));
}

extra('redact-heic', async (office) => {
  fs.copyFileSync(`${RECORDINGS}/photo.heic`, '现场.heic');
  const [evidence] = await office.upload('officer', '现场.heic');
  const viewer = await office.as('head', `/evidence/${evidence}`);
  await viewer.fill('#purpose [name=purpose]', '核查');
  await click(viewer, '查阅');
  await viewer.locator('.screen[data-state=ready][data-source=copy] .document img').waitFor(SLOW);
  const page = await startRedaction(office, evidence);
  await page.locator('#detection[data-state=none]').waitFor(SLOW);
  const { edges } = await page.evaluate(findSquare);
  await drag(page, '#stage', edges.slice(2), edges.slice(0, 2));
  await office.inspect(page, 'redaction-heic');
  await renderAndWatch(page, 'copy.png');
  assert(!await hasRed('copy.png'));
});
