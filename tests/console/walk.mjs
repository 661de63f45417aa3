// A day in the console. With CUSTOS_SCREENSHOTS=DIR, it also saves pictures of each screen there.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { gzipSync } from 'node:zlib';

import {
  IN_CASE, custos, custosAll, decodedFrames, entries, expectFrame, ffmpeg, inspect, launch, matchingFrame, newPage,
  origin, registerAgency, screenshots, seek, signIn, startServer, step, submit, tab, until, upload, words,
} from './harness.mjs';

const footage = process.env.CUSTOS_FOOTAGE_DIR;
const street = fs.existsSync(`${footage}/vtest.avi`) ? ['-i', `${footage}/vtest.avi`] : words('-f lavfi -i testsrc2=s=768x576:r=10:d=79');
// The browser is in Shanghai.
const yesterday = (time) => `${new Date(Date.now() - 16 * 3_600_000).toISOString().slice(0, 10)}T${time}+08:00`;

function route() {
  const sentence = (body) => `$${body}*${[...body].reduce((sum, it) => sum ^ it.charCodeAt(0), 0).toString(16).padStart(2, '0').toUpperCase()}`;
  const time = (seconds) => `${new Date(seconds * 1000).toISOString().slice(11, 19)},000`;
  return Array.from({ length: 26 }, (_, at) => {
    const [north, east] = [3113.5 + at * 0.002 + Math.sin(at / 3) * 0.008, 12129.2 + at * 0.005];
    return `${at + 1}\n${time(3 * at)} --> ${time(3 * at + 3)}\n${sentence(`GPRMC,063000,A,${north.toFixed(4)},N,${east.toFixed(4)},E,0.0,0.0,010326,,`)}\n`;
  }).join('\n');
}

const devLink = await startServer();
fs.writeFileSync('route.srt', route());
const encoding = words('-c:v libx264 -preset ultrafast -g 20 -pix_fmt yuv420p');
const [browser] = await Promise.all([
  launch(),
  registerAgency(),
  ffmpeg(street, words('-i route.srt -c:s mov_text'), encoding, 'zhao.mp4', words('-ss 5 -sn -vf crop=512:384:256:64'), encoding, 'sun.mp4'),
]);
const atGate = (time, officer, recorder) => [...IN_CASE, '--location', 'South Gate Market 南门市场', '--captured-at', yesterday(time),
  ...words(`--officer ${officer} --recorder ${recorder} --notice-at-ms 0`)];
const first = await upload('zhao.mp4', atGate('14:30:00', 110421, 'BWC-00042'), '--note', 'On-site inspection, from arrival to departure');
const second = await upload('sun.mp4', atGate('14:30:05', 110422, 'BWC-00043'));
await ffmpeg(words('-i sun.mp4 -t 12 -c copy north.mp4 -frames:v 1 scene.jpg'));
await upload('north.mp4', '--location', 'North Road 北路', words(`--officer 110423 --recorder BWC-00051 --captured-at ${yesterday('09:12:40')}`));
await upload('scene.jpg', IN_CASE, '--location', 'Warehouse 仓库', words(`--officer 110421 --captured-at ${yesterday('16:05:00')}`));
const [frames, secondFrames] = await Promise.all(['zhao.mp4', 'sun.mp4'].map((file) => decodedFrames(file)));

const loaded = new Map();
function countLoads(page) {
  page.on('response', async (response) => {
    const { pathname } = new URL(response.url());
    assert.equal(new URL(response.url()).origin, origin, 'no external requests');
    if (!/^\/(links|verified|actions)\//.test(pathname)) loaded.set(pathname, gzipSync(await response.body().catch(() => '')).length);
  });
}

await step('the link of `custosd dev` signs in', async () => {
  const page = await newPage(browser, { locale: 'zh-CN' });
  countLoads(page);
  await page.goto(devLink);
  await page.getByRole('button', { name: 'dev-user 开发者' }).waitFor();
  await tab(page, '检索');
  await page.getByLabel('关键词').fill('南门');
  await page.keyboard.press('Enter');
  await page.getByText('结果： 3').waitFor();
  await inspect(page, 'search-chinese');
  await page.getByRole('button', { name: 'English' }).click();
  await page.getByText('Results: 3').waitFor();
  await page.close();
});

const custodian = await signIn(browser, 'li.na');
countLoads(custodian);
await step('a custodian finds the clip of an officer', async () => {
  await inspect(custodian, 'search');
  await custodian.getByLabel('Words').fill('南门');
  await custodian.getByLabel('Officer').fill('zhao min');
  await custodian.getByRole('option', { name: 'Zhao Min' }).click();
  await custodian.getByRole('button', { name: 'Yesterday' }).click();
  await custodian.getByText('Results: 2').waitFor();
  assert.match(await custodian.locator('tbody time').last().innerText(), / 14:30:00 ?$/);
  await custodian.keyboard.press('Escape');
  await custodian.keyboard.press('u');
  assert.match(await custodian.locator('tbody time').last().innerText(), / 14:30:00 \(06:30:00 UTC\)$/);
  await custodian.getByRole('link', { name: 'South Gate Market' }).click();
});

await step('the player shows the frames that ffmpeg decodes', async () => {
  await custodian.getByLabel('Purpose of viewing').fill('Complaint of Wei Ming');
  assert.deepEqual(await entries(first, 'viewed'), [], 'opening the page is no view');
  await custodian.keyboard.press('Enter');
  await custodian.getByText('✓ Verified').waitFor();
  await until('it plays', () => custodian.evaluate(() => document.querySelector('video').currentTime > 0.2));
  await seek(custodian, 41.25);
  await expectFrame(custodian, frames, 412);
  for (const [key, frame] of [['.', 413], ['.', 414], [',', 413]]) {
    await custodian.keyboard.press(key);
    await expectFrame(custodian, frames, frame);
  }
  await custodian.keyboard.press(']');
  await until('it is faster', () => custodian.evaluate(() => document.querySelector('video').playbackRate === 1.5));
  await custodian.keyboard.press('[');
  assert(await custodian.locator('#lanes .verified').count() > 0);
  assert.equal((await custodian.locator('#track polyline').getAttribute('points')).split(' ').length, 26);
  const [download] = await Promise.all([custodian.waitForEvent('download'), custodian.keyboard.press('s')]);
  assert.equal(download.suggestedFilename(), `${first}_0-41.300.png`);
  await download.saveAs('still.png');
  await ffmpeg(words('-i still.png -vf crop=768:576:0:0 frame.png'));
  assert.equal(matchingFrame((await decodedFrames('frame.png'))[0], frames), 413);
  if (screenshots) await ffmpeg(words('-i still.png -quality 85'), `${screenshots}/still.webp`);
});

await step('the custodian notes the moment and places a hold', async () => {
  await custodian.keyboard.press('n');
  await custodian.keyboard.type('The dispute starts 争执开始');
  await custodian.keyboard.press('Enter');
  await custodian.locator('#notes').getByRole('button', { name: '0:41' }).waitFor();
  const note = await custos('li.na', 'note', 'ls', first);
  assert.deepEqual([note.author, Math.floor(note.position_ms / 100)], ['li.na', 413]);
  await custodian.keyboard.press('h');
  await custodian.getByRole('dialog').getByLabel('Reason').selectOption('complaint');
  await submit(custodian, { Explanation: 'The stall holder has complained' }, 'Place hold');
  await custodian.getByText('On hold').waitFor();
  assert.equal((await custos('li.na', 'hold', 'ls')).target.evidence, first);
  assert.equal(await custodian.getByRole('button', { name: 'Release', exact: true }).count(), 0, 'only a unit head may');
  await expectFrame(custodian, frames, 413);
});

await step('two cameras play on one clock', async () => {
  await custodian.getByRole('link', { name: 'Side by side' }).click();
  await custodian.getByRole('button', { name: 'Watch' }).click();
  const times = () => custodian.evaluate(() => [...document.querySelectorAll('video')].map((it) => it.currentTime));
  await until('they play in step from the same moment', async () => {
    const [one, other] = await times();
    return one > 42 && Math.abs(one - 5 - other) < 0.04;
  });
  await seek(custodian, 50.05);
  await expectFrame(custodian, frames, 500, 0);
  await expectFrame(custodian, secondFrames, 450, 1);
  await inspect(custodian, 'side-by-side');
  await custodian.getByRole('link', { name: 'Hold or share' }).first().click();
  await custodian.locator('[data-count="1"] [data-state=ready]').waitFor();
  await expectFrame(custodian, frames, 500);
  assert.deepEqual([(await entries(first, 'viewed')).length, (await entries(second, 'viewed')).length], [1, 1]);
});

await step('the custodian asks to share half a minute', async () => {
  for (const [position, key] of [[41, 'i'], [71, 'o']]) {
    await seek(custodian, position);
    await custodian.keyboard.press(key);
  }
  await custodian.getByRole('button', { name: 'Share clip' }).click();
  await inspect(custodian, 'share-clip');
  await submit(custodian, { Recipient: 'Wei Ming', Purpose: 'Hearing on the complaint' }, 'Request approval');
  await custodian.getByText('Waits for the unit head').waitFor();
  assert.equal(await custodian.getByRole('button', { name: 'Approve' }).count(), 0);
  await custodian.locator('#notes').getByRole('button', { name: '0:41' }).click();
  await expectFrame(custodian, frames, 413);
  await custodian.evaluate(() => scrollTo(0, 0));
  await inspect(custodian, 'evidence');
});

const officer = await signIn(browser, 'chen.jie');
await step('another officer applies for a grant', async () => {
  await officer.goto(`${origin}/evidence/${second}`);
  await officer.getByText('You need a grant to watch this.').waitFor();
  await officer.locator('#player').getByRole('button', { name: 'Apply for a grant' }).click();
  await submit(officer, { Purpose: 'Report on the market' }, 'Apply');
});

await step('the unit head approves both', async () => {
  const head = await signIn(browser, 'wu.gang');
  countLoads(head);
  await tab(head, 'Home');
  await head.getByRole('link', { name: '2 Applications to decide' }).waitFor();
  await inspect(head, 'home');
  await head.getByRole('link', { name: 'Tasks' }).click();
  await head.getByText('Applications without a decision').waitFor();
  await inspect(head, 'tasks');
  await head.getByRole('link', { name: 'G1' }).click();
  await head.getByRole('link', { name: 'Clip 0:40 – 1:11' }).waitFor();
  await inspect(head, 'grants');
  for (const grant of ['G1', 'G2']) {
    await head.getByRole('row', { name: grant }).getByRole('button', { name: 'Approve' }).click();
    await submit(head, { Reason: 'Is entitled' }, 'Approve');
    await head.getByRole('row', { name: grant }).getByText('Approved').waitFor();
  }
  await head.goto(`${origin}/case?id=2026-0417`);
  await head.keyboard.press('h');
  await head.getByRole('dialog').getByLabel('Reason').selectOption('objection');
  await submit(head, {}, 'Place hold');
  await head.getByRole('button', { name: 'Release' }).waitFor();
  await head.getByRole('row', { name: 'Initiation' }).getByText('Needs a record').waitFor();
  await inspect(head, 'case');
  await tab(head, 'System status');
  await head.getByText('Redundancy').waitFor();
  await inspect(head, 'cluster');
  await head.close();
  await officer.reload();
  await officer.getByRole('button', { name: 'Watch' }).click();
  await officer.getByText('✓ Verified').waitFor();
  await officer.close();
  assert.deepEqual((await custosAll('li.na', 'grant', 'ls')).map((it) => it.uses), [0, 1]);
});

await step('the recipient watches the clip without an account', async () => {
  await custodian.reload();
  await custodian.getByRole('button', { name: 'Create link' }).click();
  const [url, code] = await Promise.all(['Link', 'Code'].map((name) => custodian.getByRole('dialog').getByRole('textbox', { name }).inputValue()));
  const party = await newPage(browser);
  countLoads(party);
  await party.goto(url);
  await party.getByLabel('Code').fill('00000-00000');
  await party.keyboard.press('Enter');
  await party.getByText('This code is wrong').waitFor();
  await inspect(party, 'shared-code');
  await party.getByLabel('Code').fill(code.toLowerCase());
  await party.keyboard.press('Enter');
  await party.getByText('✓ Verified').waitFor();
  assert.equal(await party.evaluate(() => document.querySelector('video').duration), 31);
  await seek(party, 30.95);
  await expectFrame(party, frames, 709);
  await seek(party, 1.35);
  await expectFrame(party, frames, 413);
  await inspect(party, 'shared-clip');
  assert.equal((await entries(first, 'viewed')).filter((it) => it.record === 'grant/G1').length, 1);

  await custodian.reload();
  await custodian.getByRole('cell', { name: 'Wei Ming With a link of li.na' }).waitFor();
  await custodian.getByRole('button', { name: 'Revoke' }).click();
  await submit(custodian, { Reason: 'The hearing is over' }, 'Revoke');
  await party.getByText('Stopped: your access has ended.').waitFor();
  await party.reload();
  await party.getByRole('heading', { name: 'was revoked' }).waitFor();
  await party.goto(`${origin}/search`);
  await inspect(party, 'signed-out');
});

await step('all screens together are small, and allow no inline code', async () => {
  const worker = await fetch(`${origin}/worker.js`);
  const bytes = [...loaded.values()].reduce((sum, it) => sum + it, gzipSync(await worker.text()).length);
  console.log(`${loaded.size} resources, ${bytes} bytes compressed`);
  assert(loaded.size >= 18 && bytes < 300_000);
  const policy = (await fetch(`${origin}/sign-in`)).headers.get('content-security-policy');
  assert.match(policy, /default-src 'none'; script-src 'self';/);
  assert.doesNotMatch(policy, /unsafe|\*/);
});

await browser.close();
process.exit();
