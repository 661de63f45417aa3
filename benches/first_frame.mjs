// Time to the first frame of a 1 GiB MP4 whose index is at its end, and of seeks in it. README.md has the command.

import fs from 'node:fs';

import { custos, ffmpeg, launch, registerAgency, signIn, origin, startServer, upload, words } from '../tests/console/harness.mjs';

const ROUNDS = 10;

function report(name, times) {
  const sorted = times.map(Math.round).sort((a, b) => a - b);
  console.log(`${name}: first ${Math.round(times[0])} ms, median ${sorted[sorted.length >> 1]} ms, slowest ${sorted.at(-1)} ms`);
}

await ffmpeg(words(`-f lavfi -i testsrc2=s=1280x720:r=25:d=10,noise=alls=12:allf=t -f lavfi -i sine=d=10
  -c:v libx264 -preset veryfast -g 50 -b:v 4M -maxrate 4M -bufsize 4M -c:a aac part.mp4`));
await ffmpeg(words(`-stream_loop ${Math.floor(2 ** 30 / fs.statSync('part.mp4').size) + 1} -i part.mp4 -c copy large.mp4`));
console.log(`${fs.statSync('large.mp4').size} bytes`);
await startServer();
await registerAgency();
const evidence = await upload('large.mp4');
fs.rmSync('large.mp4');

const browser = await launch();
const [starts, seeks, decodes] = [[], [], []];
for (let round = 0; round < ROUNDS; round++) {
  // A new session, without anything in the caches of the browser.
  const page = await signIn(browser, 'li.na');
  await page.goto(`${origin}/evidence/${evidence}`);
  await page.locator('#purpose input').pressSequentially('benchmark', { delay: 100 });
  starts.push(await page.evaluate(async () => {
    const started = performance.now();
    document.getElementById('purpose').requestSubmit();
    await new Promise((resolve) => document.querySelector('video').requestVideoFrameCallback(resolve));
    return performance.now() - started;
  }));
  await page.getByText('✓ Verified').waitFor();
  seeks.push(await page.evaluate(async (fraction) => {
    const [video, started] = [document.querySelector('video'), performance.now()];
    video.currentTime = video.duration * fraction;
    await new Promise((resolve) => video.addEventListener('seeked', resolve));
    return performance.now() - started;
  }, (round + 0.5) / ROUNDS));
  await page.context().close();

  const { url } = await custos('li.na', words(`link create ${evidence} --purpose benchmark`));
  const started = performance.now();
  await ffmpeg(words(`-i ${url} -an -frames:v 1 -f null -`));
  decodes.push(performance.now() - started);
}
report('console, from "Watch" to the first verified frame', starts);
report('console, seek', seeks);
report('ffmpeg, from its start to the first frame', decodes);
await browser.close();
process.exit();
