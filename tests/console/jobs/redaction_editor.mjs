// The editor of redactions with photos, speech and converted formats, and when something goes wrong.

import assert from 'node:assert/strict';
import path from 'node:path';
import { threePeople } from '../faces.mjs';
import { custosProgram, ffmpeg, run, until, words } from '../harness.mjs';
import { extra } from './list.mjs';
import { click } from './office.mjs';
import {
  SLOW, assertNear, deliver, drag, editing, goTo, isBlack, isSilent, press, releaseCopy, renderAndWatch, saveShown, saved, startRedaction, submitCopy,
} from './redacting.mjs';

/** @typedef {import('./office.mjs').Page} Page */

const READING = '/usr/share/pocketsphinx/test/data/librivox/sense_and_sensibility_01_austen_64kb-0880.wav';

/** @type {(frame: Record<string, number>) => number[]} */
const boxOf = ({ x, y, width, height }) => [x, y, width, height];

extra('redact-photo', async (office) => {
  threePeople('still.mp4', 1);
  await ffmpeg(words('-i still.mp4 -frames:v 1 -q:v 2 合影.jpg'));
  const page = await startRedaction(office, (await office.upload('officer', '合影.jpg'))[0]);
  await page.locator('#detection[data-state=found]').waitFor(SLOW);
  assert.equal((await saved(page, 'face')).length, 3);
  await page.click('#stage');
  await page.locator('#masks [aria-current] input').uncheck();
  await drag(page, '#stage', [0.1, 0.85], [0.2, 0.95]);
  await drag(page, '#stage', [0.15, 0.9], [0.45, 0.9]);
  await drag(page, '#stage', [0.5, 0.95], [0.6, 0.98]);
  await press(page, 'q w o');
  const [area, ...others] = (await saved(page)).slice(3);
  assertNear(area.key_frames.flatMap(boxOf), [192, 230, 96, 35], 2);
  assert.deepEqual(others, [], 'a photo has neither sound nor time');
  await office.inspect(page, 'redaction-photo');
  await click(page, '放大');
  assertNear(boxOf(await page.locator('#stage').boundingBox()), boxOf(await page.locator('.document img').boundingBox()), 1);
  await submitCopy(page);
  const head = await office.as('head', page.url());
  assert(await head.isDisabled('[data-opens=release-copy]'));
  await click(head, '查阅');
  await releaseCopy(head);
  await page.reload();
  const recipient = await deliver(office, page);
  await office.inspect(recipient, 'redaction-photo-recipient');
  await saveShown(recipient, 'copy.png');
  assert.deepEqual(await Promise.all([[80, 130], [240, 130], [240, 246]].map((it) => isBlack('copy.png', 0, ...it))), [true, false, true]);
  const auditor = await office.as('auditor', page.url());
  await auditor.locator('#visible button').waitFor();
  assert.equal(await auditor.locator('[data-has-proposals]').count(), 0, 'the page asks for nothing that the ledger would reject');
});

extra('redact-everybody', async (office) => {
  const sideBySide = 'fps=10,setsar=1,split[left][other];[other]hflip[right];[left]pad=304[wide];[wide][right]hstack,pad=480:270:0:126';
  await ffmpeg(['-i', `${process.env.CUSTOS_FOOTAGE_DIR}/carphone_pristine.mp4`, ...words(`-t 2 -vf ${sideBySide} 两人.mp4`)]);
  const page = await startRedaction(office, (await office.upload('officer', '两人.mp4'))[0]);
  await page.locator('#detection[data-state=found]').waitFor(SLOW);
  const masked = async () => (await saved(page)).filter((it) => !it.off).map((it) => it.id);
  for (const isEverybody of [false, true, false, true]) {
    await page.getByLabel('遮挡所有人的全身').setChecked(isEverybody);
    assert.deepEqual(await masked(), ['face-1', 'face-2', ...(isEverybody ? ['person-1', 'person-2'] : [])]);
  }
  for (const name of ['人脸 1', '人物 1']) await page.getByLabel(`遮挡 ${name}`).uncheck();
  assert.deepEqual(await masked(), ['face-2', 'person-2']);
  await page.locator('#portraits [data-face=person-1][width="384"]').waitFor();
  await office.inspect(page, 'redaction-everybody');
  const url = new URL(page.url()).pathname;
  await submitCopy(page);

  const head = await office.as('head', `${url}/copy`);
  await click(head, '查阅');
  await head.locator('#visible [data-face=person-1][width="384"]').waitFor();
  assert.deepEqual(await head.locator('#visible button').allInnerTexts(), ['人脸 1', '人物 1']);
  await office.inspect(head, 'redaction-everybody-release');
  await releaseCopy(head);
  await page.reload();
  await saveShown(await deliver(office, page), 'everybody.mp4');
  assert.deepEqual([await isBlack('everybody.mp4', 1, 90, 262), await isBlack('everybody.mp4', 1, 390, 262)], [false, true], 'their shirts');
});

extra('redact-words', (office) => office.aside(async () => {
  const models = path.resolve('models');
  await run('env', `CUSTOS_MODELS_DIR=${models}`, custosProgram, 'model', 'import', process.env.CUSTOS_WHISPER_DIR);
  await office.restart({ CUSTOS_MODELS_DIR: models });
  await ffmpeg('-i', READING, words('-af adelay=1s,apad=whole_dur=6 询问.wav'));
  const [evidence] = await office.upload('officer', '询问.wav');
  await office.send('custodian', `/evidence/${evidence}/transcript/job`, {});
  const page = await startRedaction(office, evidence);
  const [young, man] = ['young', 'man'].map((hasText) => page.locator('.word', { hasText }));
  await young.click(SLOW);
  assert.equal((await saved(page, 'mute')).length, 1);
  await young.click();
  assert.deepEqual(await saved(page), []);
  await young.dragTo(man);
  const [dragged] = await saved(page);
  const place = await young.evaluate((it) => [...it.parentElement.children].indexOf(it));
  await press(page, `Control+z t ${'ArrowRight '.repeat(place)} Enter ArrowRight Enter Escape a`);
  assert.deepEqual((await saved(page)).map((it) => ({ ...it, id: dragged.id })), [dragged], 'neighbours become one mute');
  await office.inspect(page, 'redaction-words');
  await press(page, 'p');
  await page.waitForFunction(() => [...document.querySelectorAll('video')].some((it) => !it.paused && it.volume === 0));
  await renderAndWatch(page, 'copy.m4a');
  // The two words are said from 3.1 to 3.8 seconds.
  assert.deepEqual([await isSilent('询问.wav', 3.1, 3.8), await isSilent('copy.m4a', 3.1, 3.8), await isSilent('copy.m4a', 1.3, 2)], [false, true, false]);
  await click(page, '提交复核');
  await page.getByText('正在等待未参与脱敏的部门负责人复核').waitFor();
  const head = await office.as('head', page.url());
  await click(head, '查阅');
  await releaseCopy(head);
  await page.reload();
  assert.doesNotMatch(await (await deliver(office, page)).content(), /young/);
}));

extra('redact-viewing-copy', async (office) => {
  await ffmpeg(words('-f lavfi -i color=white:2560x1440:2:d=2 -c:v mpeg4 监控.avi'));
  const [[evidence], page] = [await office.upload('officer', '监控.avi'), await office.as('custodian')];
  // The page learns of the sealed copy only after a mask was drawn on the preview.
  await page.context().route('**/links/*/viewing-copy*', (route) => route.fulfill({ json: { state: 'running', percent: 1 } }));
  try {
    await startRedaction(office, evidence);
    await page.locator('.is-preview').waitFor();
    await drag(page, '#stage', [0.25, 0.25], [0.5, 0.5]);
  } finally {
    await page.context().unroute('**/links/*/viewing-copy*');
  }
  await page.locator('.is-copy').waitFor(SLOW);
  await page.locator('#detection[data-state=none]').waitFor(SLOW);
  await drag(page, '#stage', [0.4, 0.4], [0.65, 0.65]);
  assert((await saved(page))[0].picture.width < 2560, 'the mask was drawn on a smaller picture');
  await renderAndWatch(page, 'copy.mp4');
  const width = await page.locator('video').evaluate((it) => it.videoWidth);
  const points = [0.48, 0.52, 0.73, 0.77].map((it) => isBlack('copy.mp4', 1, Math.round(it * width), Math.round(it * width * 9 / 16)));
  assert.deepEqual(await Promise.all(points), [false, true, true, false]);
});

extra('redact-without-worker', (office) => office.aside(async () => {
  threePeople('申请片段.mp4', 6);
  const [evidence] = await office.upload('officer', '申请片段.mp4');
  // An earlier redaction has left the copy that the editor plays.
  await (await startRedaction(office, evidence)).locator('.is-copy').waitFor(SLOW);
  await office.restart({ CUSTOS_MEDIA: 'off' });
  await office.send('custodian', 'apply', { evidence, external: '1', name: '<魏明>', relationship: '当事人', purpose: '听证', start: '0:01', end: '0:04' });
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await click(page, '先脱敏');
  const url = await editing(page);
  assert.match(await page.innerText('.subject'), /0:01 – 0:04.*<魏明>/);
  await assert.rejects(office.send('custodian', url, { step: 'render' }), /人脸检测尚未完成/);
  await press(page, 'a');
  await click(page, '生成副本并提交');
  await click(page, '生成并提交复核');
  await page.locator('#render[open] :invalid[name=by_hand]').check();
  await click(page, '生成并提交复核');
  await page.locator('#rendering[data-state=submit]').waitFor();
  await office.inspect(page, 'redaction-waiting');
  // A change during the rendering must not be missing from a submitted copy.
  await press(page, 'q');
  await page.getByText('遮挡已有变动，副本未提交').waitFor();
  await office.restart();
  await page.locator('#detection[data-state=found]').waitFor(SLOW);
  await press(page, 'Control+z Control+z');
  assert.deepEqual((await saved(page)).map((it) => it.kind), ['face', 'face', 'face'], 'no undo removes a proposal');
  await click(page, '放弃脱敏');
  await page.fill('#give-up [name=reason]', '片段有误');
  await page.getByLabel('同时撤销该申请').uncheck();
  await click(page, '放弃');
  await page.getByRole('button', { name: '先脱敏' }).waitFor();
}));

extra('redact-and-lose-nothing', async (office) => {
  await ffmpeg(words('-f lavfi -i color=gray:320x180:5:d=8 -f lavfi -i sine=d=8 -preset ultrafast 空镜.mp4'));
  const page = await startRedaction(office, (await office.upload('officer', '空镜.mp4'))[0]);
  await page.locator('#detection[data-state=none]').waitFor(SLOW);
  const kinds = async (/** @type {Page} */ it) => (await saved(it)).map(({ kind }) => kind).join(' ');
  const reload = async () => {
    const accept = (dialog) => dialog.accept();
    await page.on('dialog', accept).reload();
    await editing(page.off('dialog', accept));
  };

  await office.restart({}, async () => {
    await press(page, 'a');
    await page.getByText('连接已中断').waitFor();
    await office.inspect(page, 'redaction-offline');
  });
  assert.equal(await kinds(page), 'area');

  // The page closes before a change has reached the server.
  await page.evaluate(() => { window.fetch = () => Promise.reject(new TypeError()); });
  await drag(page, '[data-lane=mute]', [0.25, 0.5], [0.5, 0.5]);
  await drag(page, '[data-lane=mute]', [0.496, 0.5], [0.75, 0.5]);
  await reload();
  assertNear((await saved(page, 'mute')).flatMap((it) => [it.start_ms, it.end_ms]), [2000, 6000], 30);

  const other = await office.as('head', page.url());
  await editing(other);
  await press(other, 'w');
  assert.equal(await kinds(other), 'area mute picture');
  await goTo(page, 7);
  await press(page, 'q');
  await page.getByText('他人或另一个窗口保存了修改').waitFor();
  await office.inspect(page, 'redaction-conflict');
  await reload();
  await click(page, '保存合并结果');
  assert.equal(await kinds(page), 'area mute picture mute');
  await press(other, 'Delete');
  await click(other, '放弃我的修改');
  assert.equal(await kinds(other), 'area mute picture mute');

  // The largest draft that the ledger accepts.
  assert.equal(await page.evaluate(async () => {
    const url = `${location.pathname}/draft`;
    const masks = Array.from({ length: 2000 }, (_, at) => ({
      id: `mask-${at}`, kind: 'area', reason: 'privacy', start_ms: 4 * at, end_ms: 4 * at + 50, picture: { width: 64_000, height: 36_000 },
      key_frames: Array.from({ length: 12 + at % 2 }, (_, it) => ({ at_ms: 4 * at + it, x: 10_000 + at, y: 10_000, width: 10_000, height: 10_000 })),
    }));
    const options = { method: 'PUT', headers: { 'x-custos-csrf': document.body.dataset.csrf }, body: JSON.stringify({ masks }) };
    return (await fetch(`${url}?revision=${(await (await fetch(url)).json()).revision}`, options)).status;
  }), 200);
  await reload();
  await press(page, 'j x w');
  await page.getByText('遮挡或关键帧过多').waitFor();
  await press(page, 'Control+z');
  await until('the rest is saved', async () => (await saved(page))[0].off);
});
