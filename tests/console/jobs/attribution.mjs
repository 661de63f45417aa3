// A camera of one officer has the number of another, and two people decide whose footage it is.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { custosProgram, run, submit, words } from '../harness.mjs';
import { extra } from './list.mjs';
import { UNIT, click, countOf } from './office.mjs';

/** @type {(page: import('./office.mjs').Page, name: string) => Promise<void>} */
async function choose(page, name) {
  await page.getByRole('dialog').getByLabel('拍摄人').fill(name);
  await page.getByRole('option', { name }).click();
}

extra('correct-an-attribution', async (office) => {
  await office.send('custodian', '/recorders', { step: 'add', id: 'BWC-00707', org_unit: UNIT, issued_to: 'sun.li' });
  const { secret } = await office.send('admin', '/stations/invite', { id: 'dock-707', org_unit: UNIT, secret: randomBytes(24).toString('hex') });
  await office.approve();
  await run(custosProgram, words(secret).slice(1), '--dir', 'dock-707');
  fs.writeFileSync('707.mp4', office.video().buffer);
  const put = `--config dock-707/client.toml --json put 707.mp4 --recorder BWC-00707 --officer 110421 --captured-at ${new Date().toISOString()}`;
  const { evidence_id: evidence } = JSON.parse(String(await run(custosProgram, words(put))));
  const view = { evidence, purpose: '回看' };
  const link = await office.send('partner', 'view', view);
  const partner = await office.as('partner');
  const status = async () => (await partner.request.get(`/links/${link.secret}/content`)).status();
  assert.equal(await status(), 200);

  const custodian = await office.as('custodian', '/');
  assert.equal(await countOf(custodian, '人员与领用人不符'), 1);
  await office.as('custodian', '/tasks?list=officer-conflicts');
  await office.inspect(custodian, 'attribution-tasks');
  await custodian.getByRole('row', { name: /孙丽 110422.*赵敏 110421/ }).getByRole('link').click();
  await click(custodian, '认定拍摄人');
  await choose(custodian, '孙丽');
  await office.inspect(custodian, 'attribution-request');
  await submit(custodian, { 理由: '编号未改' }, '确认');
  await click(custodian, '撤回申请');
  await submit(custodian, { 理由: '当日休假' }, '确认');
  await custodian.getByRole('button', { name: '认定拍摄人' }).waitFor();

  await office.as('custodian', '/search?recorder=BWC-00707');
  await custodian.getByLabel('全选本页').check();
  await click(custodian, '认定所选归属');
  await choose(custodian, '赵敏');
  await custodian.getByRole('dialog').getByLabel('理由').fill('借用记录仪');
  await click(custodian.getByRole('dialog'), '确认');
  await custodian.getByText('等待另一位保管员').waitFor();
  await assert.rejects(office.send('custodian', 'attribute', { evidence, person: 'zhao.min', reason: '同意' }), /须由另一位/);

  const head = await office.as('head', '/tasks?list=attributions-to-approve');
  await head.getByRole('row', { name: /李娜 申请将归属由 孙丽 110422 更正为 赵敏/ }).getByRole('link').click();
  await head.locator('#attribution').getByText('借用记录仪').waitFor();
  await office.inspect(head, 'attribution-pending');
  await click(head, '批准归属认定');
  await submit(head, { 理由: '已核对画面' }, '确认');
  await head.locator('#details').getByText('经 李娜、吴刚 更正，原归属：孙丽').waitFor();
  await head.locator('#log').getByText('归属于 赵敏 · 取代 孙丽 · 申请人 李娜').waitFor();
  await office.inspect(head, 'attribution-corrected');
  await office.send('officer', 'view', view);
  await assert.rejects(office.send('partner', 'view', view), /own evidence/);
  assert.equal(await status(), 403, 'the link of the former holder has ended');
});
