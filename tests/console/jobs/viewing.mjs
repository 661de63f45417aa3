// Finding a recording by its picture, and watching formats that browsers do not know.

import assert from 'node:assert/strict';
import { decodedFrames, expectFrame, ffmpeg, seek, until, words } from '../harness.mjs';
import { bug, job } from './list.mjs';
import { click } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */

/** @type {(office: Office, file: string, options: string, location: string) => Promise<string>} */
async function record(office, file, options, location) {
  await ffmpeg(words(`-f lavfi -i testsrc2=s=320x240:r=10:d=4,hue=s=0 -f lavfi -i sine=d=4:r=8000 ${options} ${file}`));
  return (await office.upload('officer', file, { location }))[0];
}

/** @type {(state: 'on' | 'off', action: import('./list.mjs').Action) => import('./list.mjs').Action} */
const withWorker = (state, action) => async (office) => {
  await office.restart({ CUSTOS_MEDIA: state });
  await action(office);
  await office.restart();
};

job('find-by-thumbnail', withWorker('on', async (office) => {
  const evidence = await record(office, '夜市.mp4', '-c:v libx264 -preset ultrafast', '东街夜市');
  const page = await office.as('custodian');
  await until('the poster is made', async () => (await office.send('custodian', '/posters', { evidence }))[evidence]);
  await page.goto('/search?text=东街夜市');
  await page.locator('canvas.poster').waitFor();
  await office.inspect(page, 'posters');
  await page.locator('canvas.poster').click();
  await page.waitForURL(`**/evidence/${evidence}`);
  const auditor = await office.as('auditor', '/log?person=li.na');
  const shown = auditor.getByRole('row', { name: /查看缩略图.*夜市\.mp4 · 共 1 份证据/ });
  assert.equal(await shown.count(), 0);
  await click(auditor, /展开/);
  await shown.first().waitFor();
  await office.inspect(auditor, 'log-thumbnails');
}));

for (const [name, file, options] of [
  ['watch-h265', '巡查.mp4', '-c:v libx265 -preset ultrafast -x265-params log-level=none'],
  ['watch-avi', '导出.avi', '-c:v libx264 -preset ultrafast -c:a pcm_alaw'],
]) {
  job(name, withWorker('on', async (office) => {
    const page = await office.as('custodian', `/evidence/${await record(office, file, options, '西门菜场')}`);
    await page.getByLabel('查阅用途').fill('案件办理');
    await click(page, '查阅');
    await page.locator('.is-copy').waitFor();
    assert.match(await page.innerText('.verification'), /播放副本.*已校验/);
    assert.equal(await page.getAttribute('.overlay', 'data-viewer'), '李娜');
    await seek(page, 2.55);
    await expectFrame(page, await decodedFrames(file), 25);
    await office.inspect(page, name);
    await click(page, '分享片段');
    await page.getByRole('textbox', { name: '接收人' }).fill('魏明');
    await page.locator('#share-dialog [name=purpose]').fill('听证');
    await page.locator('#share-dialog').getByText('片段将从播放副本中截取').waitFor();
    await click(page.locator('#share-dialog'), '提交审批');
    await page.locator('#grants').getByText('魏明').waitFor();
  }));
}

bug(5, withWorker('off', async (office) => {
  const evidence = await record(office, '旧设备.avi', '-c:v mpeg4 -c:a pcm_alaw', '北门早市');
  // A worker of an earlier step counts as alive for three minutes.
  await until('no worker is left', async () => (await office.send('reviewer', `/evidence/${evidence}/viewing-copy`, {})).state === 'failed', 240_000);
  const page = await office.as('reviewer', `/review/${evidence}`);
  await click(page, '查阅');
  await page.getByText('此浏览器无法显示该格式').waitFor();
  assert(await page.isDisabled('#pass'));
  await page.getByText('未能观看的录像不能判为无问题').waitFor();
  await office.inspect(page, 'review-unplayable');
  // The ledger accepts a verdict only after a view.
  await assert.rejects(office.send('reviewer', 'review', { evidence }), /请先查阅/);

  await click(page, '用其他程序打开');
  await page.locator('#external-player [name=purpose]').fill('执法监督');
  await click(page, '生成链接');
  assert.equal((await decodedFrames(await page.locator('#player-link[open] [name=url]').inputValue())).length, 40);
  await click(page, '关闭');
  await page.click('#pass');
  await page.getByText('已记录：无问题').waitFor();
}));
