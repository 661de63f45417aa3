// From the link that `custosd init` prints to a verified video, in a browser that really trusts the
// certificate. It needs only the network, `certutil`, and these variables:
//
//   CUSTOS_LINK         the link, with https
//   CUSTOS_VIDEO        a file with H.264
//   CUSTOS_BROWSER_DIR  the modules that drive browsers
//   CUSTOS_FINGERPRINT  optional: what `custosd init` has printed of the authority
//   CUSTOS_PROGRAM      optional: `custos`, with which the station then joins

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkCodes, enrol, signIn, signOut } from './accounts.mjs';
import { approveAll } from './approving.mjs';
import { driver, inspect, isLong, newPage, run, screenshots, step, submit, tab, until, watch, words } from './harness.mjs';

const { CUSTOS_LINK: link, CUSTOS_VIDEO: video, CUSTOS_FINGERPRINT: printed, CUSTOS_PROGRAM: program } = process.env;
const { origin } = new URL(link);
const sha256 = (file) => createHash('sha256').update(fs.readFileSync(file)).digest('hex');
const click = (scope, name) => scope.getByRole('button', { name, exact: true }).click();
const tabs = (page) => page.locator('header nav a').allTextContents();
const inspectIfLong = (page, name) => (isLong || screenshots) && inspect(page, name);

// Chromium keeps the trusted certificates in the home directory.
function launchAt(home) {
  fs.mkdirSync(home, { recursive: true });
  return driver('playwright-core').chromium.launch({ executablePath: '/usr/bin/chromium', env: { ...process.env, HOME: path.resolve(home) } });
}

async function pastWarning(browser) {
  const page = await newPage(browser);
  await assert.rejects(page.goto(`${origin}/trust`), /ERR_CERT_AUTHORITY_INVALID/);
  await page.locator('#details-button').click();
  await page.locator('#proceed-link').click();
  await page.locator('#trust[data-state=untrusted]').waitFor();
  return page;
}

// Sends the open dialog, and returns the secret that the next one shows.
async function handOver(page, fields, next) {
  for (const [label, value] of Object.entries(fields)) await page.getByRole('dialog').getByLabel(label).fill(value);
  await page.locator('dialog[open] .primary').click();
  const secret = await page.locator(`#${next}[open] textarea`).inputValue();
  if (next === 'join') await inspectIfLong(page, next);
  await page.keyboard.press('Escape');
  return secret;
}

const invite = (page, title, id) => handOver(page, { 'Full name': title, 'User name': id }, 'invitation');
const missingRole = (page, name) => page.locator('#roles').getByRole('row', { name: new RegExp(`^${name}`) });

const untrusting = await launchAt('untrusting');
let admin = await pastWarning(untrusting);

const first = await step('the first administrator enrols, and names the agency', async () => {
  await admin.goto(link);
  await admin.getByText('Install the certificate of this server first').waitFor();
  await admin.getByLabel('without spaces').waitFor();
  const who = await enrol(admin, link, { id: 'wang.fei', title: '王飞' });
  await admin.waitForURL(/first-steps$/);
  await admin.getByText('This browser does not trust the server yet.').waitFor();
  assert.match(await admin.innerText('.steps'), /Invite the second administrator.*Start with a custodian/s);
  assert.match(await admin.innerText('#precautions'), /than the records\?\s+No: they are on the same drive.*alarms arrive\?\s+No:/s);
  assert(await admin.getByLabel('Are the backups').isDisabled());
  await admin.getByLabel('Has the folder of keys').check();
  await admin.reload();
  assert(await admin.getByLabel('Has the folder of keys').isChecked());
  await inspectIfLong(admin, 'first-steps-new');
  await admin.getByLabel('Name of the agency').fill('南城市场监管局');
  await admin.getByLabel('Time zone').selectOption('UTC+06:00');
  await click(admin, 'Save');
  await admin.locator('#agency-state').getByText('Done').waitFor();
  assert.equal(await admin.getByLabel('Time zone').inputValue(), '360');
  return who;
});

const browser = await step('the downloaded certificate makes a browser trust the server', async () => {
  await admin.getByRole('link', { name: 'Certificate and instructions' }).click();
  await admin.getByText('Manage certificates').waitFor();
  await inspectIfLong(admin, 'trust');
  const [download] = await Promise.all([admin.waitForEvent('download'), admin.getByRole('link', { name: 'Download' }).click()]);
  await download.saveAs(download.suggestedFilename());
  const fingerprint = await admin.locator('.fingerprint').innerText();
  assert.equal(fingerprint.replaceAll(':', '').toLowerCase(), sha256('custos-ca.crt'));
  if (printed) assert.equal(fingerprint, printed);
  await admin.close();
  fs.mkdirSync('trusting/.pki/nssdb', { recursive: true });
  await run('certutil', words('-d sql:trusting/.pki/nssdb -N --empty-password'));
  await run('certutil', words('-d sql:trusting/.pki/nssdb -A -n Custos -t C,, -i custos-ca.crt'));
  const trusting = await launchAt('trusting');
  admin = await newPage(trusting);
  await admin.goto(origin);
  await signIn(admin, first);
  await admin.getByText('Done in this browser').waitFor();
  return trusting;
});

const custodian = await newPage(browser);
const invited = await step('alone, the administrator adds a unit and invites a custodian', async () => {
  await click(admin, 'Add a unit');
  await submit(admin, { Name: '一中队' }, 'Add');
  await admin.getByRole('link', { name: '一中队' }).waitFor();
  await missingRole(admin, 'Custodian').getByText('No case can be opened').waitFor();
  await click(admin, 'Invite a person');
  const unit = admin.locator('#invite [name=org_unit]');
  assert.equal(await unit.inputValue(), '', 'nobody lands in the top unit by oversight');
  await unit.selectOption('agency');
  return enrol(custodian, await invite(admin, '李娜', 'li.na'));
});

const second = await step('the second administrator enrols', async () => {
  for (const page of [admin, custodian]) await page.getByText('The setup is not finished').waitFor();
  await click(admin, 'Invite an administrator');
  const page = await newPage(browser);
  await enrol(page, await invite(admin, '刘洋', 'liu.yang'));
  await tab(page, 'First steps');
  await page.locator('#administrators-state').getByText('Done').waitFor();
  assert.equal(await missingRole(page, '(Custodian|Administrator)').count(), 0);
  return page;
});

await step('the custodian is suspended until the second administrator has heard the check code', async () => {
  await custodian.reload();
  await custodian.locator('#with-password').waitFor();
  const desk = await newPage(browser);
  const refusal = await signIn(desk, structuredClone(invited)).catch((error) => error.message);
  checkCodes.set(invited.id, refusal.match(/has not confirmed.* (\d{4}-\d{4})/)[1]);
  await desk.close();
  await second.getByRole('row', { name: /李娜.*Ordinary/i }).getByRole('link', { name: 'Waits for approval' }).click();
  await second.getByText('Confirm a person whom one administrator has admitted').waitFor();
  await inspectIfLong(second, 'approvals-setup');
  await approveAll(second);
  await custodian.goto(origin);
  await custodian.locator('#home').waitFor();
  assert.equal(await custodian.locator('#setup-open').count(), 0);
});

const auditor = await pastWarning(untrusting);
await step('both administrators fill a missing role, and admit a station', async () => {
  await click(missingRole(admin, 'Auditor'), 'Invite');
  const who = await enrol(auditor, await invite(admin, '郑义', 'zheng.yi'));
  assert(who.checkCode, 'one administrator is not enough any more');
  await click(admin, 'Add a station');
  await admin.getByRole('dialog').getByLabel('Unit').selectOption('一中队');
  const command = await handOver(admin, { Name: 'dock-1' }, 'join');
  await admin.getByText('Changes wait for a second administrator').waitFor();
  await approveAll(second);
  assert.match(command, /^custos station join /);
  if (program) await run(program, words(command).slice(1), '--dir', 'station');
  await admin.reload();
  await admin.getByRole('row', { name: 'dock-1 一中队' }).waitFor();
  await admin.locator('#staff-state').getByText('Done').waitFor();
  await inspect(admin, 'first-steps');
  await signIn(auditor, who);
});

const evidence = await step('the custodian uploads a video, across two sessions, and it plays verified', async () => {
  const choose = async () => {
    await custodian.getByRole('link', { name: 'Upload', exact: true }).click();
    await custodian.waitForURL(/upload$/);
    await custodian.locator('[type=file]').setInputFiles(video);
  };
  custodian.on('dialog', (leaving) => leaving.accept());
  await custodian.route('**/upload', (route) => (route.request().method() === 'PUT' ? route.abort() : route.continue()));
  await choose();
  await click(custodian, 'Start upload');
  await custodian.locator('#files [data-state=waiting], #files [data-state=stalled]').waitFor();
  await custodian.reload();
  await signOut(custodian);
  await custodian.unrouteAll();
  await signIn(custodian, invited);
  await choose();
  await custodian.getByText('Sealed. The receipt has the hash').waitFor();
  assert.equal(await custodian.locator('[data-shows=sha256]').textContent(), sha256(video));
  const id = await custodian.locator('[data-shows=evidence_id]').textContent();
  await watch(custodian, id);
  await custodian.getByText('✓ Verified').waitFor();
  await until('the video plays', () => custodian.evaluate(() => document.querySelector('video').currentTime > 0));
  assert.deepEqual(await tabs(custodian), [
    ...words('Home Search Cases Upload Tasks Grants Approvals Holds Expiring Dispositions Reviews Statistics'),
    'Custody log', 'Recorders', 'Stations', 'Import', 'System status',
  ]);
  await inspectIfLong(custodian, 'first-video');
  assert.equal((await custodian.goto(`${origin}/people`)).status(), 403);
  return id;
});

await step('the player says why it does not verify, and why an administrator cannot watch', async () => {
  await watch(auditor, evidence);
  await auditor.getByText('does not trust the certificate of the server').waitFor();
  await inspectIfLong(auditor, 'untrusted-player');
  await untrusting.close();
  await admin.goto(`${origin}/evidence/${evidence}`);
  await admin.getByText('Administrators cannot watch evidence.').waitFor();
  await inspectIfLong(admin, 'administrator-player');
  assert.deepEqual(await tabs(admin), [
    ...words('Home Search Tasks Approvals'), 'Custody log', ...words('People Units Recorders Stations Import Policy'), 'System status', 'First steps',
  ]);
  await admin.goto(origin);
  assert.equal(admin.url(), `${origin}/`);
});

await step('an error is in Chinese, and keeps what was typed', async () => {
  await admin.goto(`${origin}/people`);
  await Promise.all([admin.waitForEvent('load'), click(admin, '中文')]);
  await click(admin, '邀请人员');
  const dialog = admin.getByRole('dialog');
  await dialog.getByLabel('姓名').fill('赵敏');
  await dialog.locator('[name=org_unit]').selectOption('一中队');
  for (const [id, message] of [['li.na', '已被使用'], ['zhao min', '不能有空格'], ['zhao.min', '须填写执法证号']]) {
    await dialog.getByLabel('用户名').fill(id);
    await click(dialog, '生成链接');
    await dialog.getByRole('alert').getByText(message).waitFor();
    assert.doesNotMatch(await dialog.innerText(), /[a-z]/i);
  }
  await inspectIfLong(admin, 'invite-error');
  await handOver(admin, { 执法证号: '110421' }, 'invitation');
  await admin.getByRole('row', { name: '赵敏' }).getByText('已邀请').waitFor();
  await inspect(admin, 'people');
});

if (isLong || screenshots) await step('administrators change people, units and stations later', async () => {
  const row = (name) => admin.getByRole('row', { name });
  await click(row('赵敏'), '撤回邀请');
  await submit(admin, {}, '撤回');
  await row('赵敏').waitFor({ state: 'detached' });
  await click(row('郑义'), '禁止登录');
  await submit(admin, { 理由: '手机丢失' }, '禁止登录');
  await row('郑义').getByText('未设置登录方式').waitFor();
  await click(row('郑义'), '邀请');
  assert((await enrol(await newPage(browser), await handOver(admin, {}, 'invitation'))).checkCode);
  const changed = { people: '郑义', units: '一中队', stations: 'dock-1' };
  for (const [screen, name] of Object.entries(changed).reverse()) {
    await approveAll(second);
    await admin.goto(`${origin}/${screen}`);
    await click(row(name), '编辑');
    await admin.getByRole('dialog').getByLabel('状态').selectOption('停用');
    await submit(admin, {}, '保存');
  }
  await approveAll(second);
  for (const [screen, name] of Object.entries({ ...changed, 'first-steps': 'dock-1' })) {
    await admin.goto(`${origin}/${screen}`);
    await row(name).getByText('已停用').waitFor();
    await inspect(admin, `${screen}-chinese`);
  }
});

await browser.close();
process.exit();
