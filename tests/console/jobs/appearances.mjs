// What the console shows must not mislead: names, purposes, faults, the order of a case, and file names.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { repository, submit, until } from '../harness.mjs';
import { file, granted, download } from './granting.mjs';
import { extra } from './list.mjs';
import { UNIT, click, countOf } from './office.mjs';

extra('no-person-looks-like-the-worker', async (office) => {
  const person = { title: '媒体处理服务', role: 'reviewer', org_unit: UNIT };
  await assert.rejects(office.invite({ ...person, id: 'media/2' }), /请换一个/);
  await office.invite({ ...person, id: 'm2' });
  await (await office.as('admin2', '/log')).getByText('m2 (“媒体处理服务”)').first().waitFor();
  await office.send('admin', '/people/uninvite', { id: 'm2' });
  const [evidence] = await office.upload('custodian', office.video());
  for (const purpose of ['read back after the upload', '上传后回读校验']) {
    await assert.rejects(office.send('custodian', 'view', { evidence, purpose }), /专用表述/);
  }
});

extra('a-lone-administrator-is-a-fault', (office) => office.aside(async () => {
  const faults = async () => countOf(await office.as('admin', '/'), '系统故障');
  const before = await faults();
  const page = await office.as('admin', '/people');
  await click(page.getByRole('row', { name: '刘洋' }), '禁止登录');
  await submit(page, { 理由: '手机丢失' }, '禁止登录');
  await page.getByRole('row', { name: /刘洋.*未设置登录方式/ }).waitFor();
  assert.equal(await faults(), before + 1);
  await (await office.as('auditor', '/cluster')).getByText('可登录的管理员不足两人').waitFor();
  await office.inspect(await office.as('auditor'), 'lone-administrator');
}));

extra('lists-follow-the-times-that-they-show', async (office) => {
  const id = '南市监〔2026〕920号';
  await office.openCase(id);
  const photo = fs.readFileSync(`${repository}/crates/media/tests/cameras/photo.jpg`);
  await office.upload('custodian', [file('现场.jpg', Buffer.concat([photo, Buffer.from(id)])), office.video()], { case: id });
  await office.upload('custodian', office.video(), { case: id, captured_at: '2026-06-01T10:00' });
  for (const screen of ['/case?id=', '/search?case=']) {
    /** @type {string[]} */
    let times = [];
    await until('all items are listed', async () => {
      const page = await office.as('custodian', screen + encodeURIComponent(id));
      times = await page.locator('tr[data-unit] time').evaluateAll((/** @type {HTMLTimeElement[]} */ all) => all.map((it) => it.dateTime));
      return times.length === 3;
    });
    if (screen.startsWith('/search')) times.reverse();
    assert.deepEqual(times, [...times].sort(), screen);
  }
});

extra('a-file-name-is-no-path', async (office) => {
  const id = '../../@x';
  await office.openCase(id);
  await office.upload('custodian', office.video(), { case: id });
  const page = await office.as('custodian', `/grants/${await granted(office, { case: id })}`);
  const { url } = await download(page, '下载证据包');
  const header = await page.evaluate(async (/** @type {string} */ it) => (await fetch(it)).headers.get('content-disposition'), url);
  assert.match(header, /filename="___\.\.__x-.*''___\.\._%40x-/);
});
