// The first day, the home page, the navigation, the health of the system, and errors.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { enrol, signIn } from '../accounts.mjs';
import { until, watch } from '../harness.mjs';
import { foreignTexts } from '../language.mjs';
import { bug, extra, job } from './list.mjs';
import { AGENCY, UNIT, click, countOf, tab } from './office.mjs';

/** @type {import('./office.mjs').Who[]} */
const ROLES = ['custodian', 'admin', 'officer', 'auxiliary', 'head', 'reviewer', 'auditor'];

// `Office.open` has taken the first steps.
job('set-up', async (office) => {
  const admin = await office.as('admin');
  assert.equal(admin.url(), `${office.origin}/`);
  await tab(admin, '初始设置');
  assert.equal(await admin.getByLabel('单位名称').inputValue(), AGENCY);
  for (const step of ['agency', 'administrators', 'staff']) await admin.locator(`#${step}-state .tag.on`).waitFor();
  const [first] = await office.upload('custodian', office.video());
  await watch(await office.as('custodian'), first, 'ready', '试播');
});

job('first-sign-in', async (office) => {
  const link = await office.invite({ id: 'feng.tao', title: '冯涛', role: 'officer', org_unit: UNIT, certificate_no: '110901' });
  const phone = await office.visitor({ viewport: { width: 390, height: 844 } });
  await phone.goto(link);
  await phone.locator('#methods').waitFor();
  await office.inspect(phone, 'invitation');
  const account = await enrol(phone, link);
  assert(await countOf(await office.as('admin2'), '待我批准的事项') > 0);
  await office.approve();
  await assert.rejects(signIn(phone, account, '000000'), /不正确/);
  assert.equal(await phone.locator('#with-password [name=id]').inputValue(), 'feng.tao');
  await office.inspect(phone, 'sign-in');
  await signIn(phone, account);
  await phone.getByRole('heading', { name: '冯涛' }).waitFor();
  assert.equal(await countOf(phone, '我的未归入案件的证据'), 0);
  await tab(phone, '上传');
  await phone.locator('#drop').waitFor();
});

job('cluster-health', async (office) => {
  const healthy = await office.as('admin');
  const before = await countOf(healthy, '系统故障');
  await office.aside(async () => {
    await office.restart({}, () => fs.rmSync(`${office.dir}/disks/disk-1`, { recursive: true }));
    await until('the home page counts the disk', async () => await countOf(await office.as('admin', '/'), '系统故障') > before);
    const page = await office.as('admin');
    await click(page, /系统故障/);
    const issue = page.getByRole('listitem').filter({ hasText: '请重新挂载或更换磁盘' }).first();
    await issue.waitFor();
    await office.inspect(page, 'cluster-fault');
    await issue.getByText('技术详情').click();
    await issue.locator('[lang=en]').getByText('disk-1').waitFor();
  });
});

bug(11, async (office) => {
  const inspected = new Set();
  for (const who of ROLES) {
    const page = await office.as(who);
    await office.inspect(page, `home-${who}`);
    assert.doesNotMatch(await page.locator('#home').innerText(), /无法统计/);
    const urls = await page.locator('#tabs a, #home a, #account a').evaluateAll((/** @type {Element[]} */ all) => all.map((it) => it.getAttribute('href')));
    assert.equal(urls.includes('/statistics'), !['admin', 'auxiliary'].includes(who));
    for (const url of new Set(urls)) {
      assert.equal((await page.goto(url)).status(), 200, `${url} for the ${who}`);
      if (/^\/[\w-]+$/.test(url) && !inspected.has(url)) await office.inspect(page, `tab-${url.slice(1)}`);
      else await office.read(page, url);
      inspected.add(url);
    }
  }
});

bug(12, (office) => office.aside(async () => {
  const recorder = { id: 'BWC-00943', org_unit: UNIT };
  await office.send('custodian', '/recorders', { ...recorder, step: 'add' });
  const registered = Date.now();
  await office.setClockAhead(1);
  await office.send('custodian', '/recorders', { ...recorder, step: 'hand-over', issued_to: 'zhao.min' });
  await office.setClockAhead(9);
  const page = await office.as('custodian');
  await click(page, /长期未上传的记录仪/);
  const shown = await page.getByRole('row', { name: /BWC-00943.*赵敏/ }).locator('time').getAttribute('datetime');
  assert(Math.abs(Date.parse(shown) - registered) < 3_600_000, shown);
  await office.inspect(page, 'silent-recorders');
}));

extra('a count leads to what it counts', async (office) => {
  const label = '我的未归入案件的证据';
  const before = await countOf(await office.as('auxiliary'), label);
  await office.upload('auxiliary', [office.video(), office.video('巡查.mp4')]);
  await office.upload('partner', office.video());
  const page = await office.as('auxiliary', '/');
  assert.equal(await countOf(page, label), before + 2);
  await click(page, new RegExp(label));
  await page.waitForURL(/search/);
  assert.equal(await page.locator('td.main').count(), before + 2);
});

extra('the header is one line, and its menus work with a keyboard', async (office) => {
  const page = await office.as('custodian');
  for (const language of ['English', '中文']) {
    await Promise.all([page.waitForEvent('load'), click(page, language)]);
    for (const width of [390, 1280]) {
      await page.setViewportSize({ width, height: 800 });
      assert((await page.locator('body > header').boundingBox()).height < 56, `${language} at ${width}`);
    }
  }
  await page.locator('#tabs summary').first().press('Enter');
  await page.keyboard.press('Tab');
  assert.equal(await page.locator(':focus').innerText(), '保全');
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('#tabs [open]').count(), 0);
});

extra('each kind of error is in Chinese, and keeps what was typed', async (office) => {
  const page = await office.as('officer');
  const addresses = { '/nothing': 404, '/findings/F999': 404, '/evidence/17': 400, '/evidence/%FF': 400, '/actions/note': 405, '/people': 403, '/share/0': 403 };
  for (const [url, status] of Object.entries(addresses)) {
    assert.equal((await page.goto(url)).status(), status, url);
    assert.match(await page.locator('main').innerText(), /请/, url);
    await office.read(page, url);
  }
  await page.goto('/evidence/17');
  await office.inspect(page, 'error-page');
  await page.locator('main').getByText('技术详情').click();
  assert.notDeepEqual(await foreignTexts(page), [], 'the check finds the English reason');

  const [evidence] = await office.upload('officer', office.video());
  await page.goto(`/evidence/${evidence}`);
  const note = page.locator('#note');
  /** @type {(message: string, text?: string, position?: string) => Promise<void>} */
  const fails = async (message, text = '当事人到场', position = '') => {
    await note.locator('[name=text]').fill(text);
    await note.locator('[name=position]').fill(position);
    await click(note, '保存备注');
    await note.getByRole('alert').getByText(message).waitFor();
    assert.equal(await note.locator('[name=text]').inputValue(), text);
    await office.read(page, message);
  };
  await fails('内容过长', '长'.repeat(1500));
  await fails('的格式填写位置', undefined, '开头');
  await fails('内容过长', '长'.repeat(5000));
  await fails('超出了录像的时长', undefined, '59:00');
  await office.inspect(page, 'error-form');
  await office.restart({}, () => fails('没有响应'));
  await page.route('**/actions/note', (/** @type {any} */ route) => route.continue({ headers: { ...route.request().headers(), 'x-custos-csrf': 'outdated' } }), { times: 1 });
  await fails('请刷新页面');
  await page.context().clearCookies();
  await fails('再重新登录');
  await page.reload();
  await office.inspect(page, 'signed-out');
  await office.forgetSessions();

  // The custody log also explains a rejection.
  await assert.rejects(office.send('auxiliary', 'hold', { evidence, reason: 'complaint' }), /请/);
  const custodian = await office.as('custodian', `/evidence/${evidence}`);
  await custodian.locator('#log tr', { hasText: /拒绝.*周强/s }).waitFor();
  await office.read(custodian, 'a rejection');
});
