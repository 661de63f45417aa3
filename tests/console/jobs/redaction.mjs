// A recording goes from the application of a party to that party, with the real worker and detector.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { pathToFileURL } from 'node:url';
import { threePeople } from '../faces.mjs';
import { ffmpeg, run, until, words } from '../harness.mjs';
import { download } from './granting.mjs';
import { job } from './list.mjs';
import { click } from './office.mjs';
import {
  SLOW, assertNear, deliver, drag, editing, fetched, goTo, isBlack, isSilent, press, releaseCopy, saveShown, saved, submitCopy,
} from './redacting.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */

const DAY_MS = 86_400_000;
/** @param {number} days from now, in the zone of the office */
const day = (days) => new Date(Date.now() + (days + 1 / 3) * DAY_MS).toISOString().slice(0, 10);
/** @type {(page: Page, url: string) => Page} */
const rowOf = (page, url) => page.locator('tr', { has: page.locator(`a[href="${url}"], a[href="${url}/copy"]`) });

/** @type {(office: Office, evidence: string) => Promise<string>} */
async function enterApplication(office, evidence) {
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await click(page, '脱敏后提供');
  const form = page.locator('#redact');
  for (const [label, value] of Object.entries({ 接收人: '魏明', 用途: '申请行政复议', 起点: '0:01', 终点: '5:00', 收到申请的日期: day(2) })) {
    await form.getByLabel(label).fill(value);
  }
  await form.getByLabel('提供方式').selectOption('copy');
  await click(form, '开始脱敏');
  await form.getByText('起止位置无效').waitFor();
  await office.inspect(page, 'redaction-start');
  await form.getByLabel('终点').fill('0：11');
  await click(form, '开始脱敏');
  await form.getByText('收到日期晚于今天').waitFor();
  await form.getByLabel('收到申请的日期').fill(day(-3));
  await click(form, '开始脱敏');
  return editing(page);
}

/** @param {Page} page */
async function editByKeyboard(page) {
  await page.locator('#detection[data-state=found]').waitFor(SLOW);
  const faces = await saved(page, 'face');
  assert.equal(faces.length, 3);
  assert.equal(await page.locator('#masks canvas[data-face][width]').count(), 3);
  assert.equal(await page.inputValue('#label'), '魏明');
  const applicant = faces.findIndex(({ key_frames: [it] }) => it.x < 240 && it.x + it.width > 240);
  await press(page, `${'j '.repeat(applicant + 1)} x`);

  await goTo(page, 2);
  await press(page, `a i ${'ArrowDown '.repeat(20)} Shift+ArrowRight PageDown PageDown ${'ArrowLeft '.repeat(15)}`);
  await press(page, 'Escape PageDown o y ArrowDown Escape');
  const [area] = await saved(page, 'area');
  assert.deepEqual([area.start_ms, area.end_ms, area.reason, area.picture], [2000, 5000, 'minor', { width: 480, height: 270 }]);
  assertNear(area.key_frames.flatMap((it) => [it.at_ms, it.x, it.y, it.width]), [2000, 192, 212, 106, 4000, 45, 212, 106], 5);

  await goTo(page, 6);
  await press(page, 'q PageDown o w Control+z Control+z');
  assert.deepEqual((await saved(page)).slice(4).map((it) => [it.kind, it.end_ms]), [['mute', 8000]]);
  await press(page, 'Control+y');
  const masks = await saved(page);
  assert.deepEqual(masks.slice(4).map((it) => [it.start_ms, it.end_ms]), [[6000, 7000]]);

  await page.reload();
  await editing(page);
  await page.locator('#detection[data-state=found]').waitFor();
  assert.deepEqual(await saved(page), masks);
  assert.deepEqual(await page.locator('#masks input').evaluateAll((all) => all.map((it) => it.checked)), masks.map((_, at) => at !== applicant));
  for (const [seconds, volume] of [[6.5, 0], [3, 1]]) {
    await goTo(page, seconds);
    assert.equal(await page.locator('video').evaluate((it) => it.volume), volume);
  }
  await press(page, 'k k');
}

/** @type {(office: Office, url: string) => Promise<void>} */
async function sendBack(office, url) {
  const page = await office.as('head', '/grants');
  assert.equal(await rowOf(page, url).getByRole('button', { name: '批准' }).count(), 0);
  const grant = await rowOf(page, url).locator('td').first().innerText();
  await assert.rejects(office.send('head', 'approve', { grant, reason: '同意' }), /尚未观看/);
  await office.inspect(page, 'redaction-grants');
  await click(rowOf(page, url), '复核放行');
  await page.locator('.screen[data-state=ready]').waitFor();
  await press(page, 'g 9 Enter');
  await until('the end is played', () => page.locator('video').evaluate((it) => it.currentTime > 9.9));
  assert(await page.isDisabled('[data-opens=release-copy]'), 'a jump to the end is not watching');
  assert.equal(await page.getAttribute('#visible canvas[data-face][width]', 'width'), String(4 * 96), 'a track has four pictures');
  assert.equal(await page.locator('#visible button').count(), 1);
  await page.locator('#doubts').getByText('局部画面 1：遮挡结束').click();
  await page.click('#play');
  assertNear([await page.locator('video').evaluate((it) => it.currentTime)], [4], 1.01);
  await office.inspect(page, 'redaction-release');
  await click(page, '退回修改');
  await page.getByLabel('需要修改之处').fill('0:09 起整个画面须遮挡');
  await click(page, '退回');
  await page.locator('#returned').waitFor();
}

/** @type {(office: Office, url: string) => Promise<void>} */
async function reviseAndRelease(office, url) {
  const page = await office.as('custodian', '/');
  await office.inspect(page, 'redaction-home');
  await click(rowOf(page, url), '继续脱敏');
  await editing(page);
  await page.locator('#detection[data-state=found]').waitFor();
  assert.match(await page.innerText('#returned'), /整个画面须遮挡.*吴刚/);
  await drag(page, '[data-lane=picture]', [0.81, 0.5], [0.89, 0.5]);
  await submitCopy(page);

  const head = await office.as('head', '/tasks?list=redactions');
  assert.match(await rowOf(head, url).innerText(), /待复核放行/);
  await office.inspect(head, 'redaction-tasks');
  await rowOf(head, url).getByRole('link').click();
  await head.locator('#purpose:visible').waitFor();
  assert.equal(await head.getAttribute('#decision progress', 'value'), '0', 'the new copy must be watched anew');
  await click(head, '查阅');
  await releaseCopy(head);
}

/**
 * The original has a viewing copy, pictures and a position, so each route has something that it could give away.
 * @type {(page: Page, evidence: string, copy: Buffer) => Promise<void>}
 */
async function checkLink(page, evidence, copy) {
  const link = new URL(page.url()).pathname.replace('share', 'links');
  for (const name of ['content.mp4', 'content.ts', `content?evidence=${evidence}`]) assert(copy.equals((await fetched(page, `${link}/${name}`)).body), name);
  const json = async (name, method) => JSON.parse((await fetched(page, `${link}/${name}`, method)).body);
  const layout = await json('layout');
  assert.deepEqual([layout.evidence_size, layout.ranges], [copy.length, [[0, copy.length]]]);
  assert.deepEqual([await json('track'), await json('status')], [[], {}]);
  for (const method of ['GET', 'POST']) assert.equal((await json('viewing-copy', method)).code, 'unavailable');
  assert((await fetched(page, `${link}/proof?start=0&end=1024`)).body.includes(copy.subarray(0, 1024)), 'the proof is one of the copy');
  const playlist = String((await fetched(page, `${link}/playlist.m3u8`)).body);
  assert.deepEqual(new Set(playlist.match(/^[^#\n].*|(?<=URI=")[^"]*/gm)), new Set(['content.mp4']), 'its segments are those of the copy');

  const resources = ['content', 'content.mp4', 'content.ts', 'layout', 'playlist.m3u8', 'track', 'proof?start=0&end=1024'];
  const derived = ['copy', 'sprite', 'poster'].flatMap((kind) => resources.map((it) => `${kind}-${it}`));
  for (const name of [...derived, 'preview?from=0', 'poster', 'transcript', 'proposals']) {
    const { status, body } = await fetched(page, `${link}/${name}`);
    assert(status >= 400 && status < 500 && body.length < 400, `${name}: ${status}`);
  }
  for (const route of [`GET /evidence/${evidence}`, `GET /evidence/${evidence}/transcript`, 'POST /posters', 'GET /redactions/RD1/draft',
    'POST /redactions/RD1/proposals', 'POST /redactions/RD1/words']) {
    const [method, url] = words(route);
    assert.equal((await fetched(page, url, method)).status, 401, route);
  }
  assert.doesNotMatch(await page.content() + copy, /南门市场|三人现场|31\.23/);
}

/** @type {(office: Office, page: Page, copy: Buffer) => Promise<void>} */
async function checkPackage(office, page, copy) {
  await click(page, '证据包');
  await page.getByText('交给接收人的证据包').waitFor();
  await office.inspect(page, 'redaction-grant');
  const [file, zip, keys] = [await download(page, '下载文件'), await download(page, '下载证据包'), await download(page, '下载公钥文件')];
  assert.match(`${file.name} ${zip.name}`, /^脱敏副本-G\d+\.mp4 脱敏副本-G\d+\.zip$/);
  assert(copy.equals(fs.readFileSync(file.saved)));
  await run('python3', '-m', 'zipfile', '-e', zip.saved, 'redacted');
  const verifier = await office.visitor();
  await verifier.goto(pathToFileURL('redacted/verify.html').href);
  await verifier.getByLabel('选择公钥文件').setInputFiles(keys.saved);
  await verifier.getByLabel('选择证据包文件夹').setInputFiles(`redacted/${zip.name.replace('.zip', '')}`);
  assert.equal(await verifier.locator('#verdict h2').innerText(), '✓ 脱敏副本核验通过');
}

job('redact', async (office) => {
  threePeople('people.mp4', 12);
  await ffmpeg(words('-i people.mp4 -c copy -metadata location=+31.2304+121.4737/ 三人现场.mp4'));
  const [evidence] = await office.upload('officer', '三人现场.mp4', { location: '南门市场' });
  await until('the original has its derived files', async () => (await office.send('custodian', '/posters', { evidence }))[evidence]
    && (await office.send('custodian', `/evidence/${evidence}/viewing-copy`, { lacks: 'h264' })).state === 'sealed', SLOW.timeout);
  const url = await enterApplication(office, evidence);
  const page = await office.as('custodian');
  const own = await page.evaluate((id) => sessionStorage.getItem(`link ${id} `), evidence);
  assert.match(String((await fetched(page, `/links/${own}/track`)).body), /31\.?230/);
  for (const name of ['copy-content', 'sprite-content']) assert.equal((await fetched(page, `/links/${own}/${name}`)).status, 200);

  await editByKeyboard(page);
  await office.inspect(page, 'redaction-editor');
  await press(page, 'r');
  assert.equal(await page.innerText('#render output'), '人脸 × 2\n局部画面 × 1\n声音 × 1');
  await office.inspect(page, 'redaction-render');
  await press(page, 'Enter');
  await page.getByText('正在等待未参与脱敏的部门负责人复核').waitFor(SLOW);
  await sendBack(office, url);
  await reviseAndRelease(office, url);

  await page.goto('/');
  assert.match(await rowOf(page, url).locator('time').innerText(), /00:00:00/, 'the deadline runs from the day of arrival');
  await click(rowOf(page, url), '交付');
  await page.getByText('请交付给接收人').waitFor();
  await office.inspect(page, 'redaction-delivery');
  const recipient = await deliver(office, page);
  await office.inspect(recipient, 'redaction-recipient');
  assert.match(await recipient.innerText('#withheld p'), /0:01 – 0:11/);
  assert.deepEqual((await recipient.locator('#withheld li').allInnerTexts()).map((it) => words(it).join(' ')), [
    '0:00 – 0:10 人脸 × 2 他人个人隐私', '0:01 – 0:04 局部画面 保护未成年人', '0:05 – 0:06 声音 保护未成年人', '0:08 – 0:09 整个画面 他人个人隐私',
  ]);
  const copy = await saveShown(recipient, 'copy.mp4');
  for (const [seconds, x, y, expected] of [[2, 80, 130, true], [2, 400, 130, true], [2, 240, 130, false], [2, 170, 240, true], [2, 280, 240, false], [8.5, 240, 130, true]]) {
    assert.equal(await isBlack('copy.mp4', seconds, x, y), expected, `${x}, ${y} at ${seconds} s`);
  }
  assert.deepEqual([await isSilent('copy.mp4', 5.1, 5.9), await isSilent('copy.mp4', 6.3, 7)], [true, false]);
  await checkLink(recipient, evidence, copy);
  await checkPackage(office, page, copy);

  await page.goto(`/evidence/${evidence}`);
  assert.match(await page.innerText('#redactions'), /魏明.*已答复/s);
  assert.equal(await page.locator('#grants tbody tr').count(), 1, 'a rejected form has entered no application');
  assert.match(await page.innerText('#log'), /开始脱敏.*退回脱敏副本.*复核放行脱敏副本\s+RD\d+ · 脱敏人 李娜 · 接收人 魏明 · 他人个人隐私/s);
  await office.inspect(page, 'redaction-item');
});
