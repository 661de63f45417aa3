// Holds, and the way from the end of a retention to the certificate of destruction.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { submit, until } from '../harness.mjs';
import { extra, job } from './list.mjs';
import { AGENCY, click, tab } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */

const CASE = '南城罚〔2026〕60号';
/** Video in a case is kept for 365 days. The first step of the clock does not count for it. */
const DAYS = { start: 1, soon: 356, expired: 368, afterGrace: 376 };

/** @type {(office: Office, days: number) => Promise<void>} */
async function passTo(office, days) {
  await office.setClockAhead(days);
  for (const who of /** @type {const} */ (['auditor', 'admin'])) await office.send(who, 'confirm-clock', { reason: '已核对' });
  await office.forgetSessions();
}

/**
 * Files videos in a case, and lets days pass. Returns their IDs and hashes.
 * @type {(office: Office, names: string[], days: number) => Promise<{ id: string, sha256: string }[]>}
 */
async function filedLongAgo(office, names, days) {
  await office.openCase(CASE);
  const items = [];
  for (const video of names.map((it) => office.video(it))) {
    // The list starts with the earliest capture.
    const [id] = await office.upload('custodian', video, { case: CASE, stage: 'initiation', captured_at: '2001-01-01T08:00' });
    items.push({ id, sha256: createHash('sha256').update(video.buffer).digest('hex') });
  }
  await passTo(office, DAYS.start);
  await passTo(office, days);
  // A gateway can keep its estimate of the time for a second after the step.
  const isListed = async () => (await office.as('custodian', '/expiring')).getByRole('row', { name: CASE }).count();
  if (items.length > 0) await until('the evidence is listed as expiring', isListed);
  return items;
}

/**
 * Proposes the evidence of the case, has it approved, and returns the path of the disposition.
 * @type {(office: Office) => Promise<string>}
 */
async function proposeAndApprove(office) {
  const page = await office.as('custodian', '/expiring');
  for (const box of await page.getByRole('row', { name: CASE }).getByRole('checkbox').all()) await box.check();
  const warning = new RegExp(`仍在办理.*${CASE}`);
  await page.getByText(warning).waitFor();
  await office.inspect(page, 'expired');
  assert.match(await page.getByRole('row', { name: CASE }).first().innerText(), /保存期届满于 \d{4}-/);
  await click(page, '申请销毁');
  await page.getByRole('dialog').getByText(warning).waitFor();
  await page.getByRole('dialog').getByLabel('理由').fill('保存期届满');
  await click(page.getByRole('dialog'), '确认');
  await page.locator('#bulk-links a').click();
  await page.getByText('须经部门负责人和审计员分别批准').waitFor();
  await page.locator('main').getByText('7 天宽限期').waitFor();
  const path = new URL(page.url()).pathname;
  const head = await office.as('head', '/approvals');
  await head.getByText(warning).waitFor();
  await click(head.locator('.request', { hasText: CASE }), '批准');
  assert.match(await head.getByRole('dialog').innerText(), /共 2 份证据.*仍在办理.*7 天宽限期/s);
  await submit(head, { 审批意见: '同意销毁' }, '批准');
  const auditor = await office.as('auditor', path);
  await auditor.locator('main').getByText(warning).waitFor();
  await office.inspect(auditor, 'disposition');
  await click(auditor, '批准');
  await auditor.getByRole('dialog').getByText(warning).waitFor();
  await submit(auditor, { 审批意见: '核对无误' }, '批准');
  await auditor.getByText('已批准，宽限期内', { exact: true }).waitFor();
  return path;
}

/** @type {(office: Office, path: string) => Promise<Page>} */
async function executed(office, path) {
  await passTo(office, DAYS.afterGrace);
  await until('the disposition is done', async () => (await office.as('custodian', path)).getByText('已完成', { exact: true }).count());
  return office.as('custodian');
}

job('hold', async (office) => {
  const [evidence] = await office.upload('custodian', office.video('投诉现场.mp4'));
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await page.locator('[data-opens=hold]').click();
  await page.getByRole('dialog').getByLabel('事由').selectOption({ label: '投诉举报' });
  await submit(page, { 说明: '当事人来电' }, '设置保全');
  await tab(page, '保全');
  const row = page.getByRole('row', { name: '投诉现场.mp4' });
  assert.match(await row.innerText(), /投诉举报.*当事人来电.*李娜/s);
  assert.deepEqual(await row.getByRole('button').allInnerTexts(), ['继续保全', '申请解除']);
  await office.inspect(page, 'holds-of-custodian');
  await click(row, '申请解除');
  await submit(page, { 解除的理由: '投诉已撤回' }, '提交申请');
  await row.getByText('李娜 已申请解除').waitFor();
  const head = await office.as('head', '/approvals');
  const request = head.locator('.request', { hasText: '投诉已撤回' });
  await click(request, '批准');
  await submit(head, { 审批意见: '同意' }, '批准');
  await request.waitFor({ state: 'detached' });
  await page.reload();
  assert.equal(await row.count(), 0);
});

job('release', async (office) => {
  for (const [name, reason] of [['解除甲.mp4', 'complaint'], ['解除乙.mp4', 'objection'], ['解除丙.mp4', 'litigation']]) {
    const [evidence] = await office.upload('custodian', office.video(name));
    await office.send('custodian', 'hold', { evidence, reason });
  }
  const head = await office.as('head', '/holds');
  const rows = head.getByRole('row', { name: /解除.\.mp4/ });
  for (const box of await rows.getByRole('checkbox').all()) await box.check();
  await office.inspect(head, 'holds');
  await click(head, '解除所选保全');
  await submit(head, { 理由: '已办结' }, '解除');
  await rows.getByText('吴刚 已申请解除').waitFor();
  assert.equal(await rows.count(), 1, 'a lawsuit needs a second person');
  assert.deepEqual(await rows.getByRole('button').allInnerTexts(), ['继续保全']);
  const auditor = await office.as('auditor', '/holds');
  const last = auditor.getByRole('row', { name: '解除丙.mp4' });
  await click(last, '确认解除');
  await submit(auditor, { 理由: '判决已生效' }, '解除');
  await last.waitFor({ state: 'detached' });
});

extra('the request of a custodian stays visible after the first of two approvals', async (office) => {
  const lawsuit = '南城罚〔2026〕61号';
  await office.openCase(lawsuit);
  await office.send('custodian', 'hold', { case: lawsuit, reason: 'litigation' });
  const hold = await (await office.as('custodian', '/holds')).getByRole('row', { name: lawsuit }).getAttribute('id');
  await office.send('custodian', 'request-release', { hold, reason: '原告撤诉' });
  await office.send('head', 'release', { hold, reason: '情况属实' });
  const auditor = await office.as('auditor', '/approvals');
  assert.match(await auditor.innerText(`#${hold}`), /提出人 李娜.*原告撤诉.*已批准\s+吴刚.*情况属实/s);
  await office.inspect(auditor, 'approvals-release');
  assert.match(await (await office.as('custodian', '/holds')).innerText(`#${hold}`), /李娜 已申请解除.*原告撤诉.*吴刚 已批准/s);
  await office.send('auditor', 'release', { hold, reason: '同意' });
  await (await office.as('auditor', '/log?kind=hold-released')).getByRole('link', { name: `${hold} · ${lawsuit}` }).waitFor();
});

job('expiring', (office) => office.aside(async () => {
  const [, held] = await filedLongAgo(office, ['即将到期.mp4', '已被保全.mp4'], DAYS.soon);
  await office.send('custodian', 'hold', { evidence: held.id, reason: 'complaint' });
  const page = await office.as('custodian', '/');
  await page.locator('main a[href="/expiring"]').click();
  const row = page.locator('#coming').getByRole('row', { name: CASE });
  assert.match(await row.innerText(), /即将到期\.mp4/);
  const expires = Date.parse(await row.locator('time').getAttribute('datetime'));
  assert.equal(Math.round((expires - Date.now()) / 86_400_000) - DAYS.soon, 10);
  await page.getByRole('heading', { name: '已到期 (0)' }).waitFor();
  await office.inspect(page, 'expiring');
  await click(row, '延长保存期');
  await submit(page, { 理由: '仍在复议期' }, '延长');
  await row.waitFor({ state: 'detached' });
}));

extra('what a step of the clock keeps longer is not counted as expiring', (office) => office.aside(async () => {
  await filedLongAgo(office, [], 50);
  await office.upload('custodian', office.video(), { case: CASE, stage: 'initiation' });
  await passTo(office, 50 + DAYS.soon);
  const page = await office.as('custodian', '/expiring');
  assert.match(await page.innerText('#coming'), /\(0\).*没有证据到期/s);
}));

extra('a destruction is cancelled under the same name on both pages', (office) => office.aside(async () => {
  const [first] = await filedLongAgo(office, ['甲.mp4', '乙.mp4'], DAYS.expired);
  const path = await proposeAndApprove(office);
  await (await office.as('head', '/approvals')).getByRole('button', { name: '取消销毁' }).waitFor();
  const page = await office.as('custodian', path);
  await click(page, '取消销毁');
  await office.inspect(page, 'cancel-destruction');
  await submit(page, { 理由: '收到投诉' }, '取消销毁');
  await page.getByRole('heading', { name: '已取消' }).waitFor();
  await (await office.as('custodian', '/')).getByRole('row', { name: /已取消.*李娜.*收到投诉/ }).waitFor();
  await office.inspect(page, 'home-with-proposal');
  assert.equal(await (await office.as('custodian', '/expiring')).getByRole('row', { name: CASE }).count(), 2);
  await office.send('custodian', '/bulk/destroy', { evidence: first.id, reason: '投诉已办结' });
  const head = await office.as('head', '/approvals');
  await head.getByText(/后被取消.*李娜 · 收到投诉/).waitFor();
  await office.inspect(head, 'approvals-destruction');
}));

job('destroy', (office) => office.aside(async () => {
  const [destroyed, kept] = await filedLongAgo(office, ['到期录像.mp4', '又被投诉.mp4'], DAYS.expired);
  const path = await proposeAndApprove(office);
  assert.equal(await (await office.as('custodian', '/expiring')).getByRole('row', { name: CASE }).count(), 0);
  await (await office.as('custodian', `${path}/certificate`)).getByText('才能出具销毁证明').waitFor();
  await office.send('custodian', 'hold', { evidence: kept.id, reason: 'complaint' });
  const page = await executed(office, path);
  await page.getByRole('row', { name: '到期录像.mp4' }).getByText('已销毁').waitFor();
  await page.getByRole('row', { name: '又被投诉.mp4' }).getByText('未销毁：已被保全').waitFor();
  await office.inspect(page, 'disposition-done');
  await page.goto('/dispositions');
  await page.getByText('未销毁：1').waitFor();
  await page.goto(`${path}/certificate`);
  assert.doesNotMatch(await page.locator('#certificate').innerText(), /又被投诉/);
  await assert.rejects(office.send('custodian', 'view', { evidence: destroyed.id, purpose: '核对' }), /was destroyed/);
  await office.send('custodian', 'view', { evidence: kept.id, purpose: '核对' });
}));

job('certificate', (office) => office.aside(async () => {
  const names = ['南门市场检查.mp4', '送达决定书.mp4'];
  const items = await filedLongAgo(office, names, DAYS.expired);
  const page = await executed(office, await proposeAndApprove(office));
  await page.goto('/dispositions');
  await office.inspect(page, 'dispositions');
  await click(page, '销毁证明');
  await page.getByRole('button', { name: '打印' }).waitFor();
  await office.inspect(page, 'certificate');
  await page.emulateMedia({ media: 'print' });
  const printed = await page.locator('body').innerText();
  for (const text of [AGENCY, CASE, '李娜', '吴刚', '同意销毁', '郑义', '核对无误', ...names, ...items.flatMap(Object.values)]) {
    assert(printed.includes(text), text);
  }
  assert.equal(printed.match(/保存期届满于\s+\d{4}-/g).length, 2);
  assert.doesNotMatch(printed, /打印|检索|返回/);
  assert.match((await page.pdf({ format: 'A4', path: 'certificate.pdf' })).toString('latin1'), /\/Count 1\b/, 'one sheet');
}));
