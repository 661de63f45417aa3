// Administrators keep the people, units, recorders and stations.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { enrol, signIn } from '../accounts.mjs';
import { closed, fillIn } from '../approving.mjs';
import { custosProgram, run, submit, until, words } from '../harness.mjs';
import { pick } from '../picking.mjs';
import { bug, extra, job } from './list.mjs';
import { AGENCY, UNIT, click, tab } from './office.mjs';

/** @typedef {import('./office.mjs').Page} Page */
/** @typedef {import('./office.mjs').Office} Office */

/** @type {(page: Page, name: string | RegExp) => Page} */
const row = (page, name) => page.getByRole('row', { name });

/** @type {(office: Office, name: string) => Promise<Page>} */
async function open(office, name) {
  const page = await office.as('admin', '/');
  await tab(page, name);
  return page;
}

job('add-person', async (office) => {
  const page = await open(office, '人员');
  await fillIn(page, 'invite', { title: '钱伟', id: 'qian.wei', org_unit: UNIT, certificate_no: '110488' });
  const link = await page.locator('#invitation[open] textarea').inputValue();
  await click(page, '关闭');
  await row(page, /钱伟.*已邀请/).waitFor();
  await office.inspect(page, 'people');
  await (await office.as('admin2', '/log')).getByRole('row', { name: /邀请.*钱伟/ }).waitFor();
  const desk = await office.visitor();
  const account = await enrol(desk, link, { method: 'passkey' });
  assert.equal(await desk.innerText('#inviter'), '王飞');

  const second = await office.as('admin2', '/approvals');
  const request = second.locator('.request', { hasText: '钱伟' });
  assert.match(await request.innerText(), /提出人 王飞.*姓名\s+钱伟\s+用户名\s+qian.wei/s);
  assert(!(await second.content()).includes(account.checkCode), 'the approver must ask for the code');
  await request.getByLabel('校验码').fill('1234');
  await click(request, '批准');
  await request.getByText('校验码不符').waitFor();
  await office.inspect(second, 'approvals-enrolment');
  await office.approve();
  await signIn(desk, account);

  await page.getByLabel('姓名、用户名或证号').fill('110488');
  await click(page, '查找');
  await row(page, /钱伟.*可登录/).waitFor();
  assert.equal(await page.locator('#people tbody tr').count(), 1);
});

bug(14, async (office) => {
  const page = await open(office, '人员');
  await fillIn(page, 'invite', { title: '冯军', id: 'feng.jun', org_unit: UNIT });
  await page.locator('#invite').getByText('须填写执法证号').waitFor();
  assert.equal(await page.inputValue('#invite [name=title]'), '冯军');
  const person = { id: 'feng.jun', title: '冯军', role: 'officer', org_unit: UNIT, clearance: 'ordinary' };
  await assert.rejects(office.send('admin', '/people', person), /须填写执法证号/);
  assert.doesNotMatch(await (await office.as('admin2', '/approvals')).innerText('main'), /冯军/);
});

job('add-unit', async (office) => {
  const page = await open(office, '部门');
  for (const title of ['机动中队', '写错的中队']) {
    await fillIn(page, 'add-unit', { title });
    await page.locator('#pending').getByText(title).waitFor();
  }
  await click(page.locator('#pending'), '查看');
  const mistake = page.locator('.request', { hasText: '写错的中队' });
  await mistake.getByText(AGENCY).waitFor();
  await office.inspect(page, 'approvals-own');
  await click(mistake, '撤回');
  await submit(page, { 理由: '名称有误' }, '撤回');
  await office.approve();
  await tab(page, '部门');
  await row(page, `机动中队 ${AGENCY}`).waitFor();
  assert.equal(await row(page, '写错的中队').count(), 0);
  await office.inspect(page, 'units');
});

job('add-recorder', async (office) => {
  const page = await open(office, '记录仪');
  await click(page, '添加记录仪');
  await page.selectOption('#add-recorder [name=org_unit]', UNIT);
  await page.selectOption('#add-recorder [name=org_unit]', UNIT);
  await pick(page.locator('#add-recorder'), 'issued_to', '孙丽');
  await submit(page, { 设备编号: 'DSJ-00701', 型号: 'DSJ-A7' }, '添加');
  await row(page, /DSJ-00701.*孙丽.*一中队.*已领用/).waitFor();
  await office.inspect(page, 'recorders');
  await fillIn(page, 'add-recorder', { id: 'DSJ-00701', org_unit: UNIT });
  await page.getByText('此记录仪已登记').waitFor();
});

job('hand-over', async (office) => {
  await office.send('admin', '/recorders', { step: 'add', id: 'DSJ-00702', model: 'DSJ-A8', org_unit: UNIT, issued_to: 'zhao.min' });
  const [page, custodian] = [await open(office, '记录仪'), await office.as('custodian', '/recorders')];
  await click(row(page, 'DSJ-00702'), '交接');
  await pick(page.locator('#hand-over'), 'issued_to', '周强');
  await office.inspect(page, 'hand-over');
  await submit(page, {}, '交接');
  await row(page, /DSJ-00702 DSJ-A8.*周强/).waitFor();
  await page.goto('/recorders?holder=zhao.min');
  assert.equal(await row(page, 'DSJ-00702').count(), 0);

  await click(row(custodian, 'DSJ-00702'), '收回');
  await custodian.click('#take-back .primary');
  await custodian.getByText('已被他人修改').waitFor();
  await custodian.goto('/recorders?holder=zhou.qiang');
  await click(row(custodian, 'DSJ-00702'), '收回');
  await submit(custodian, {}, '收回');
  await custodian.goto('/recorders?name=702');
  await click(row(custodian, /DSJ-00702.*在库/), '领用记录');
  assert.match(await custodian.innerText('#found-entries'), /李娜.*在库.*王飞.*周强.*王飞.*赵敏/s);
});

/**
 * Returns the command with which the station joins.
 * @type {(office: Office, id: string) => Promise<string[]>}
 */
async function addStation(office, id) {
  const page = await open(office, '采集站');
  await fillIn(page, 'add-station', { id, org_unit: UNIT });
  const command = await page.locator('#join[open] textarea').inputValue();
  await office.inspect(page, 'join');
  await click(page, '关闭');
  await closed(page);
  await page.locator('#pending').getByText(id).waitFor();
  await office.approve();
  return [...words(command).slice(1), '--dir', id];
}

/**
 * Runs the agent of a station, which finds one file, until the console shows its report.
 * @type {(office: Office, id: string, file: string, shown: RegExp) => Promise<Page>}
 */
async function runAgent(office, id, file, shown) {
  await run(custosProgram, await addStation(office, id));
  fs.mkdirSync(`${id}/camera`);
  fs.writeFileSync(`${id}/camera/${file}`, office.video().buffer);
  fs.writeFileSync(`${id}/quick.toml`, 'state = "state"\nstatus = "127.0.0.1:0"\nreport_every = "1s"\n[[folder]]\npath = "camera"\nsettle = "1s"\n');
  const agent = spawn(custosProgram, words(`--config ${id}/client.toml station run ${id}/quick.toml`), { stdio: 'ignore' });
  try {
    await until('the station has reported', async () => shown.test(await (await office.as('admin', '/stations')).innerText('#stations')));
  } finally {
    agent.kill('SIGKILL');
  }
  return office.as('admin');
}

job('add-station', (office) => office.aside(async () => {
  const page = await runAgent(office, 'dock-71', '巡查.mp4', /异常：dock-71.*无法识别文件名/s);
  await row(page, /dock-71 一中队.*最近上报/).waitFor();
  await office.inspect(page, 'stations');
}));

job('offline-stations', (office) => office.aside(async () => {
  await addStation(office, 'dock-72');
  const page = await runAgent(office, 'dock-73', '巡查.mp4', /异常：dock-73/);
  await until('the station is silent', async () => await row(await office.as('admin', '/stations'), /dock-73.*失联/).count() > 0);
  await page.goto('/');
  await click(page, /离线或异常的采集站/);
  await row(page, /dock-72.*从未上报/).waitFor();
  assert.match(await page.innerText('#stations tbody'), /dock-73.*dock-72/s);
  await office.inspect(page, 'stations-offline');
}));

extra('a name is accepted when its form is sent before the suggestions come', async (office) => {
  await office.send('admin', '/recorders', { step: 'add', id: 'DSJ-00950', org_unit: UNIT });
  const page = await open(office, '记录仪');
  await row(page, 'DSJ-00950').locator('[data-opens=hand-over]').click();
  await page.getByRole('combobox', { name: '交给' }).click();
  await page.getByRole('option', { name: '孙丽' }).waitFor();
  await office.inspect(page, 'hand-over-suggestions');
  await page.getByRole('combobox', { name: '交给' }).evaluate((/** @type {HTMLInputElement} */ it) => {
    it.value = '孙丽';
    it.dispatchEvent(new Event('input'));
    it.form?.requestSubmit();
  });
  await row(page, /DSJ-00950.*孙丽/).waitFor();
});
