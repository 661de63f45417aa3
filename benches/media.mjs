// Measures the media worker on an hour of 1080p H.265. README.md has the command.
// It fails if a figure misses its target.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  custos, custosProgram, custosd, ffmpeg, launch, origin, ports, registerAgency, repository, run, signIn, startServer, until, upload, words,
} from '../tests/console/harness.mjs';

const PART_SECONDS = 4;
const UPLOAD_ROUNDS = 5;
const QUEUED_FILES = 12;
const TICKS_PER_SECOND = 100;
const footage = process.env.CUSTOS_FOOTAGE_DIR ?? `${repository}/target/footage`;

/** @type {(name: string, value: number, target?: { most?: number, least?: number }) => void} */
function report(name, value, { most, least } = {}) {
  const isMet = value <= (most ?? Infinity) && value >= (least ?? 0);
  const target = (most ?? least) === undefined ? '' : ` (${isMet ? 'meets' : 'MISSES'} the target of ${most ?? least})`;
  console.log(`${name}: ${Number(value.toPrecision(3))}${target}`);
  if (!isMet) process.exitCode = 1;
}

/**
 * Uploads the part, repeated without encoding.
 * @type {(seconds: number) => Promise<string>}
 */
async function recording(seconds) {
  await ffmpeg(words(`-stream_loop ${seconds / PART_SECONDS - 1} -i part.mp4 -c copy recording.mp4`));
  const evidence = await upload('recording.mp4');
  fs.rmSync('recording.mp4');
  return evidence;
}

/**
 * Returns nothing if the process has ended.
 * @type {(file: string) => string}
 */
function proc(file) {
  try {
    return fs.readFileSync(`/proc/${file}`, 'utf8');
  } catch {
    return '';
  }
}

// The worker has its own process, so that its time and memory can be told from those of the store.
async function startWorker() {
  await run(custosProgram, words('ca issue worker --dir data/tls --role media --host localhost'));
  fs.mkdirSync('empty');
  fs.writeFileSync('worker.toml', `roles = ["media"]
    data_dir = "${path.resolve('worker')}"
    listen = "127.0.0.1:${ports[2]}"
    media.gateways = ["https://127.0.0.1:${ports[0]}"]
    media.models_dir = "${path.resolve('empty')}"
    tls.ca = "${path.resolve('data/tls/ca.pem')}"
    tls.certificate = "${path.resolve('data/tls/worker.pem')}"
    tls.key = "${path.resolve('data/tls/worker.key.pem')}"`);
  const env = { ...process.env, CUSTOS_MEDIA: 'on' };
  const child = spawn(custosd, words('run --config worker.toml'), { env, stdio: ['ignore', 'ignore', fs.openSync('worker.log', 'a')] });
  child.on('exit', () => assert.fail(`the worker has ended:\n${fs.readFileSync('worker.log')}`));
  process.on('exit', () => child.kill('SIGKILL'));
  return Number(child.pid);
}

process.env.CUSTOS_MEDIA = 'off';
process.env.CUSTOS_SETTLE = '0s';
// Real footage with the shake and the noise of a body camera, at 4 Mbit/s.
await ffmpeg('-i', `${footage}/vtest.avi`, words(`-f lavfi -i sine=r=16000 -t ${PART_SECONDS}
  -vf fps=25,scale=2048:1152,crop=1920:1080:64+60*sin(3*t):36+30*sin(7*t),noise=alls=6:allf=t
  -c:v libx265 -preset ultrafast -b:v 4M -g 50 -x265-params log-level=none:open-gop=0 -c:a aac part.mp4`));
report('footage, Mbit/s', fs.statSync('part.mp4').size * 8e-6 / PART_SECONDS);
await startServer();
await registerAgency();
const worker = await startWorker();

const decoders = () => fs.readdirSync(`/proc/${worker}/task`)
  .flatMap((thread) => proc(`${worker}/task/${thread}/children`).split(' ').filter(Boolean).map(Number));

// Includes the decoders that have ended.
const workerSeconds = () => proc(`${worker}/stat`).split(' ').slice(13, 17).reduce((sum, it) => sum + Number(it), 0) / TICKS_PER_SECOND;

/** @type {(pid: number) => number} */
const memoryMib = (pid) => Number(/RssAnon:\s+(\d+)/.exec(proc(`${pid}/status`))?.[1] ?? 0) / 1024;

let peaks = { worker: 0, decoder: 0 };
setInterval(() => {
  peaks = { worker: Math.max(peaks.worker, memoryMib(worker)), decoder: Math.max(peaks.decoder, ...decoders().map(memoryMib)) };
}, 100);

/** @type {(name: string, most?: number) => number} */
function reportMemory(name, most) {
  const seen = peaks;
  peaks = { worker: 0, decoder: 0 };
  report(`${name}, memory of the worker, MiB`, seen.worker, { most });
  report(`${name}, memory of its largest decoder, MiB`, seen.decoder);
  return seen.worker;
}

/** @type {(minutes: number) => Promise<string>} */
async function measurePictures(minutes) {
  const before = workerSeconds();
  const evidence = await recording(60 * minutes);
  await until('the worker has begun', () => workerSeconds() > before + 0.2);
  await custos('developer', words(`derived make ${evidence} pictures --wait`));
  report(`pictures of ${minutes} minutes, CPU-s per minute`, (workerSeconds() - before) / minutes, { most: 3 });
  return evidence;
}

await custos('developer', words(`derived make ${await recording(PART_SECONDS)} pictures --wait`));
await measurePictures(2);
const memoryOfShort = reportMemory('pictures of 2 minutes');
const hour = await measurePictures(60);
reportMemory('pictures of 60 minutes', Math.ceil(2 * memoryOfShort));

const browser = await launch();
const page = await signIn(browser, 'li.na');
await page.goto(`${origin}/evidence/${hour}`);
await page.locator('#purpose input').pressSequentially('benchmark', { delay: 100 });

/**
 * Returns the seconds from an action until the video has moved beyond a position.
 * @type {(position: number, action: () => Promise<void>) => Promise<number>}
 */
async function secondsToPlay(position, action) {
  const started = performance.now();
  await action();
  await page.waitForFunction((/** @type {number} */ it) => Number(document.querySelector('video')?.currentTime) > it + 0.05, position, { polling: 20 });
  return (performance.now() - started) / 1000;
}

report('from "Watch" until it plays, s', await secondsToPlay(0, () => page.keyboard.press('Enter')), { most: 5 });
report('from a seek to minute 45 until it plays, s', await secondsToPlay(2700, () => page.locator('#timeline').fill('2700')), { most: 5 });
const minute = await page.locator('video').evaluate(async (/** @type {HTMLVideoElement} */ video) => {
  const from = video.currentTime;
  let stalls = 0;
  video.addEventListener('waiting', () => stalls++);
  await new Promise((resolve) => setTimeout(resolve, 60_000));
  return { stalls, played: video.currentTime - from };
});
report('stalls in the next minute', minute.stalls, { most: 0 });
report('seconds played in it', minute.played, { least: 59.5 });
reportMemory('preview and copy of 60 minutes');
await browser.close();

/** @type {(signal: 'SIGSTOP' | 'SIGCONT') => Promise<number>} */
async function uploadRate(signal) {
  // While the worker is stopped, it can neither start a decoder nor wait for one.
  process.kill(worker, 'SIGSTOP');
  await sleep(100);
  assert(decoders().length > 0, 'the worker has nothing to do');
  for (const pid of [...decoders(), worker]) process.kill(pid, signal);
  const load = words('ingest --config data/client.toml --profile 2+1 --clients 8 --files 8 --size 48MiB --dir . --json');
  return JSON.parse(String(await run(path.join(path.dirname(custosd), 'custos-bench'), load))).mib_per_s;
}

// The copy of the hour goes on, and these files wait for their pictures.
for (let count = 0; count < QUEUED_FILES; count++) await recording(60 + count * PART_SECONDS);
const rounds = [];
for (let round = 0; round < UPLOAD_ROUNDS; round++) rounds.push({ alone: await uploadRate('SIGSTOP'), busy: await uploadRate('SIGCONT') });

/** @type {(values: number[]) => number} */
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];
report('uploads with the worker stopped, MiB/s', median(rounds.map((it) => it.alone)));
report('uploads with a full queue, MiB/s', median(rounds.map((it) => it.busy)));
report('share of their throughput that uploads keep', median(rounds.map((it) => it.busy / it.alone)), { least: 0.85 });
process.exit();
