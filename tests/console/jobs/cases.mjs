// Cases, and filing and finding evidence.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { custosProgram, run, submit, until, watch, words } from '../harness.mjs';
import { pick } from '../picking.mjs';
import { bug, extra, job } from './list.mjs';
import { UNIT, click, tab } from './office.mjs';

/** @typedef {import('./office.mjs').Page} Page */

/** @param {string} id */
const caseUrl = (id) => `/case?${new URLSearchParams({ id })}`;
/** @type {(page: Page, region: string, text: string) => Promise<void>} */
const shows = (page, region, text) => page.locator(region).getByText(text).first().waitFor();
/** @type {(page: Page, id: string) => Page} */
const result = (page, id) => page.locator(`#selection [value="${id}"]`);

/**
 * Sends a dialog of a case, and waits for the page that follows.
 * @type {(page: Page, fields: Record<string, string>, button: string) => Promise<unknown>}
 */
const save = (page, fields, button) => Promise.all([page.waitForEvent('load'), submit(page, fields, button)]);
/** @type {(page: Page, name: string | RegExp) => Promise<unknown>} */
const follow = (page, name) => Promise.all([page.waitForEvent('load'), click(page.locator('main'), name)]);

job('assign', async (office) => {
  await office.openCase('南城罚〔2026〕117号');
  const [id] = await office.upload('officer', office.video());
  const page = await office.as('officer', `/evidence/${id}`);
  await click(page, '归入案件');
  await pick(page, 'case', '117');
  await office.inspect(page, 'assign');
  await submit(page, {}, '归入');
  await shows(page, '#details', '南城罚〔2026〕117号 · 启动受理');
});

job('upload', async (office) => {
  await office.openCase('南城罚〔2026〕101号');
  const page = await office.as('officer', caseUrl('南城罚〔2026〕101号'));
  const size = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByText('缺少文书：现场笔录').getByRole('link').click();
  await page.waitForURL(/upload/);
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), click(page, '选择文件')]);
  await chooser.setFiles({ name: '笔录.jpg', mimeType: 'image/jpeg', buffer: randomBytes(999) });
  await pick(page, 'officers', '孙');
  await page.getByLabel('签名人').fill('魏明');
  await click(page, '开始上传');
  await page.locator('#files > [data-state=sealed]').waitFor();
  await office.inspect(page, 'upload-document');
  await follow(page, '返回案件');
  await page.getByRole('row', { name: /笔录\.jpg.*赵敏.*孙丽.*调查取证/ }).waitFor();
  assert.equal(await page.locator('#file').getByText('现场笔录').count(), 0);
  await page.setViewportSize(size);
});

job('own-recordings', async (office) => {
  const [own] = await office.upload('officer', office.video(), { officers: '', captured_at: `${new Date().getFullYear() - 1}-03-01T09:00` });
  const [today] = await office.upload('officer', { name: '现场.jpg', mimeType: 'image/jpeg', buffer: randomBytes(99) }, { officers: '' });
  const [other] = await office.upload('partner', office.video());
  const page = await office.as('officer', '/search?since=2000');
  await page.getByLabel('我的').check();
  await follow(page, '检索');
  await office.inspect(page, 'search-mine');
  assert.equal(await result(page, other).count(), 0);
  // Unlike today, this period does not end at midnight.
  await follow(page, '最近 7 天');
  assert.deepEqual(await Promise.all([today, own, other].map((it) => result(page, it).count())), [1, 0, 0]);
});

job('open-case', async (office) => {
  await office.openCase('南城罚〔2026〕102号');
  const page = await office.as('officer');
  const dialog = page.getByRole('dialog');
  await tab(page, '案件');
  await page.waitForURL(/cases$/);
  await office.inspect(page, 'cases');
  await click(page, '立案');
  await dialog.getByLabel('执法类别').selectOption('处罚');
  for (const [label, text] of [['案号', '南城罚[2026]102号'], ['案由', '无照经营'], ['当事人', '魏明']]) await dialog.getByLabel(label).fill(text);
  await click(dialog, '立案');
  await dialog.getByText('已有相同或相似案号').waitFor();

  // The picker needs no mouse, and Escape closes only its list.
  await dialog.getByLabel('执法人员').press('ArrowDown');
  await dialog.getByRole('option', { name: '孙丽' }).waitFor();
  await office.inspect(page, 'open-case');
  await page.keyboard.press('Escape');
  await page.keyboard.type('110422');
  await dialog.getByRole('option', { name: '孙丽', selected: true }).waitFor();
  await page.keyboard.press('Enter');
  await save(page, { 案号: '南城罚〔2026〕103号' }, '立案');
  for (const text of ['赵敏', '孙丽', '李娜', '魏明', UNIT]) await shows(page, '#file aside', text);

  await click(page, '修改');
  await click(dialog, '移除 孙丽');
  await office.inspect(page, 'edit-case');
  await save(page, { 案由: '无证经营', 当事人: '魏鸣', 修改理由: '录入有误' }, '保存');
  await click(page, '进入调查取证');
  await click(dialog, '确认');
  await dialog.getByText('案件须有两名执法人员').waitFor();
  await click(dialog, '添加执法人员');
  await dialog.getByRole('heading', { name: '修改案件' }).waitFor();
  await page.goto('/cases?mine=on&text=魏鸣');
  await shows(page, 'tbody', '无证经营');
});

job('correct', async (office) => {
  const [id] = await office.upload('officer', office.video(), { location: '北门', note: '第一次检查', captured_at: '2026-01-05T09:00' });
  const page = await office.as('officer', `/evidence/${id}`);
  await click(page, '更正');
  await pick(page, 'officers', '孙丽');
  await office.inspect(page, 'correct');
  await submit(page, { 地点: '北门菜场', 更正理由: '地点不全' }, '保存');
  await shows(page, '#heading', '北门菜场');
  await click(page, '更正');
  await submit(page, { 告知当事人的时刻: '0：01', 更正理由: '补记' }, '保存');
  for (const text of ['事后标记', '第一次检查', '赵敏', '孙丽']) await shows(page, '#details', text);
  for (const text of ['北门菜场', '2026-01-05 09:00']) await shows(page, '#heading', text);
  await office.inspect(page, 'corrected');
});

job('advance-and-close', async (office) => {
  const url = caseUrl('南城罚〔2026〕104号');
  await office.openCase('南城罚〔2026〕104号');
  const officer = await office.as('officer', url);
  await office.inspect(officer, 'case');
  for (const button of ['进入调查取证', '退回', '进入调查取证', '进入审查决定', '进入送达执行']) {
    await click(officer, button);
    await save(officer, button === '退回' ? { 理由: '补充立案材料' } : {}, '确认');
  }
  await click(officer, '结案');
  await office.inspect(officer, 'close-case');
  await save(officer, { 理由: '已履行' }, '结案');
  const custodian = await office.as('custodian', url);
  await click(custodian, '归档');
  await save(custodian, { 仍予归档的理由: '纸质案卷另存' }, '归档');
  await shows(custodian, '#heading', '已归档');
  const head = await office.as('head', url);
  await click(head, '重新办理');
  await head.getByRole('dialog').getByLabel('环节').selectOption('调查取证');
  await save(head, { 理由: '复议撤销' }, '确认');
  await shows(head, '#progress', '当前环节：调查取证');
  await office.inspect(head, 'case-reopened');
});

job('find-by-words', async (office) => {
  await office.openCase('南城检〔2026〕17号', { party_0: '鸿运商行' });
  const [id] = await office.upload('officer', office.video(), { case: '南城检〔2026〕17号', recorder: 'BWC-00042', location: '西街夜市' });
  const [other] = await office.upload('partner', office.video(), { recorder: 'BWC-00142', location: '西街夜市' });
  for (const [field, text] of [['关键词', '夜市 赵敏'], ['关键词', '鸿运'], ['关键词', '42'], ['记录仪', '42'], ['记录仪', 'bwc-00042'], ['案件', '17']]) {
    const page = await office.as('custodian', '/search?text=夜市');
    await page.locator('#filters').getByLabel(field, { exact: true }).fill(text);
    await follow(page, '检索');
    assert.deepEqual([await result(page, id).count(), await result(page, other).count()], [1, 0], text);
  }
  await office.inspect(await office.as('custodian'), 'search-case');
  const page = await office.as('custodian', '/search?text=夜市&expires=明年');
  await page.locator('#filters [role=alert]').waitFor();
  await office.inspect(page, 'search-mistake');
});

bug(6, async (office) => {
  const [first, second] = ['南城罚〔2026〕105号', '南城罚〔2026〕106号'];
  for (const id of [first, second]) await office.openCase(id);
  await office.send('officer', '/cases/stage', { case: first, stage: 'investigation' });
  const [id] = await office.upload('officer', office.video());
  const page = await office.as('officer', `/evidence/${id}`);
  await click(page, '归入案件');
  await pick(page, 'case', '105');
  await submit(page, {}, '归入');
  await shows(page, '#details', `${first} · 调查取证`);
  await click(page, '调整案件或环节');
  await page.getByRole('dialog').getByLabel('环节').selectOption('审查决定');
  await submit(page, { 理由: '环节有误' }, '归入');
  await shows(page, '#details', `${first} · 审查决定`);
  await click(page, '调整案件或环节');
  await pick(page, 'case', '106');
  await submit(page, { 理由: '案件有误' }, '归入');
  await shows(page, '#details', `${second} · 启动受理`);
});

bug(7, async (office) => {
  await office.openCase('南城罚〔2026〕107号', { title: '销售过期食品' });
  for (const url of ['/search?text=107', '/search?text=过期食品', '/search?case=南城罚[2026]107号', '/cases?text=过期']) {
    await (await office.as('custodian', url)).getByRole('link', { name: '南城罚〔2026〕107号' }).waitFor();
  }
});

bug(8, async (office) => {
  await office.send('custodian', '/recorders', { step: 'add', id: 'BWC-00808', org_unit: UNIT, issued_to: 'zhao.min' });
  const { secret } = await office.send('admin', '/stations/invite', { id: 'dock-8', org_unit: UNIT, secret: randomBytes(24).toString('hex') });
  await office.approve();
  await run(custosProgram, words(secret).slice(1), '--dir', 'dock-8');
  fs.writeFileSync('808.mp4', office.video().buffer);
  const put = `--config dock-8/client.toml --json put 808.mp4 --recorder BWC-00808 --captured-at ${new Date().toISOString()}`;
  const { evidence_id: id } = JSON.parse(String(await run(custosProgram, words(put))));
  for (const query of ['text=赵敏', 'officer=赵敏', 'mine=on']) await result(await office.as('officer', `/search?${query}`), id).waitFor();
  await watch(await office.as('officer'), id, 'ready', '回看');
});

extra('declassify', async (office) => {
  await office.openCase('南城罚〔2026〕108号', { classification: 'privacy' });
  const [id] = await office.upload('custodian', office.video('询问.mp4'), { classification: 'privacy' });
  for (const [url, list] of [[`/evidence/${id}`, 'evidence'], [caseUrl('南城罚〔2026〕108号'), 'cases']]) {
    const [custodian, confirm] = [await office.as('custodian', url), list === 'cases' ? save : submit];
    await click(custodian, '定密');
    await custodian.getByRole('dialog').getByLabel('密级').selectOption('普通');
    await confirm(custodian, { 理由: '不涉及隐私' }, '确认');
    await shows(custodian, 'main', '等待部门负责人审批');
    const head = await office.as('head', `/tasks?list=${list}-to-declassify`);
    await follow(head, /询问\.mp4|108号/);
    await office.inspect(head, `declassify-${list}`);
    await click(head, '批准降低密级');
    await confirm(head, { 理由: '同意' }, '确认');
    // The officer has no clearance.
    await (await office.as('officer', url)).locator('#heading').waitFor();
    await head.goto(`/tasks?list=${list}-to-declassify`);
    assert.equal(await head.locator('tbody tr').count(), 0);
  }
});

job('twenty-items', (office) => office.aside(async () => {
  await office.openCase('南城罚〔2026〕120号');
  const ids = await office.upload('partner', Array.from({ length: 20 }, (_, at) => office.video(`巡查${at}.mp4`)));
  const page = await office.as('partner', '/');
  const dialog = page.getByRole('dialog');
  /** @type {string[]} */
  const inputs = [];
  await page.exposeFunction('countInput', (/** @type {string} */ type) => inputs.push(type));
  await page.addInitScript(() => ['pointerdown', 'keydown'].forEach((type) => addEventListener(type, () => globalThis.countInput(type), true)));
  await page.reload();
  await page.locator('a[href*="mine=1&unassigned=1"]').click();
  await page.getByLabel('全选本页').click();
  await office.inspect(page, 'selection');
  await click(page, '归入案件');
  await dialog.getByLabel('案件', { exact: true }).click();
  await dialog.getByRole('option', { name: '120号' }).click();
  await click(dialog, '确认');
  await shows(page, '#notice', '失败 0 份');
  assert.deepEqual(inputs, Array(6).fill('pointerdown'), 'six clicks from the home page, and no key');
  await page.goto(caseUrl('南城罚〔2026〕120号'));
  for (const id of ids) await result(page, id).waitFor();
}));

extra('whole-result', (office) => office.aside(async () => {
  const [target, other] = ['南城罚〔2026〕121号', '南城罚〔2026〕122号'];
  for (const id of [target, other]) await office.openCase(id);
  const files = Array.from({ length: 66 }, (_, at) => ({ name: `单据${at}.txt`, mimeType: 'text/plain', buffer: randomBytes(9) }));
  const [evidence] = await office.upload('custodian', files, { location: '东郊仓库' });
  await office.send('custodian', 'assign', { evidence, case: other });
  const page = await office.as('custodian');
  const dialog = page.getByRole('dialog');
  /** @type {(action: string, query?: string) => Promise<void>} */
  const begin = async (action, query = '') => {
    await page.goto(`/search?text=东郊仓库&${query}`);
    await click(page, '选择全部结果');
    await click(page, action);
    await dialog.getByText('已选 66 份').waitFor();
  };

  await begin('归入案件', `into=${target}`);
  await click(dialog, '确认');
  await dialog.getByRole('button', { name: '关闭' }).waitFor();
  assert.match(await dialog.innerText(), /已完成 65 份，失败 1 份[^]*单据0\.txt\s*请填写理由/);
  await office.inspect(page, 'bulk-report');
  await click(dialog, '关闭');
  await click(page, '归入案件');
  await dialog.getByLabel('理由').fill('并案');
  await click(dialog, '确认');
  await shows(page, '#notice', '共 1 份，已完成 1 份');

  // A mistake leads back to the dialog, and a lost response places no second hold.
  await begin('保全所选', `case=${target}`);
  await dialog.getByLabel('事由').selectOption('其他');
  await click(dialog, '确认');
  await dialog.locator('[name=text][aria-invalid]').fill('专项检查');
  await page.route('**/bulk/hold', async (/** @type {any} */ route) => {
    const body = route.request().postData();
    await office.send('custodian', '/bulk/hold?copy', [...new URLSearchParams(body)].filter(([name]) => name !== 'sign'));
    await route.abort();
  }, { times: 1 });
  await click(dialog, '确认');
  await click(dialog, '继续');
  await shows(page, '#notice', '已完成 66 份');
  await follow(page, /^东郊仓库 · 单据/);
  assert.equal(await page.locator('#holds li').count(), 1);

  await begin('定密所选', 'held=on');
  await dialog.getByLabel('密级').selectOption('个人隐私');
  await dialog.getByLabel('理由').fill('含个人信息');
  await click(dialog, '确认');
  await shows(page, '#notice', '已完成 66 份');
  assert.equal(await page.locator('#selection').getByText('个人隐私').count(), 50);

  await begin('申请销毁');
  await dialog.getByLabel('理由').fill('不再需要');
  await click(dialog, '确认');
  await until('each hold is reported', async () => await dialog.getByText('须先解除保全').count() === 66);
  await click(dialog, '关闭');

  await click(page, '导出所选');
  await dialog.getByLabel('用途').fill('移送');
  await click(dialog, '确认');
  await dialog.getByRole('button', { name: '关闭' }).waitFor();
  await follow(page, /^调阅申请 G\d+, G\d+$/);
  await shows(page, 'main', '移送');
}));

extra('a new case number gets ordinary digits, and closing names what later stages lack', async (office) => {
  const page = await office.as('officer', '/cases');
  await click(page, '立案');
  await page.getByRole('dialog').getByLabel('执法类别').selectOption('penalty');
  await save(page, { 案号: '南城罚（２０２６）１９９号' }, '立案');
  assert.equal(new URL(page.url()).searchParams.get('id'), '南城罚（2026）199号');
  assert.match(await page.locator('#close-case .lacking').textContent(), /送达执行/);
});

extra('a case is offered only the custodians who can keep it', async (office) => {
  const page = await office.as('custodian', '/cases');
  await click(page, '立案');
  const custodian = page.getByRole('combobox', { name: '保管员' });
  await custodian.click();
  await page.getByRole('option', { name: '李娜' }).waitFor();
  await page.locator('#open-case [name=org_unit]').evaluate((/** @type {HTMLInputElement} */ it) => { it.value = 'agency'; });
  await custodian.click();
  await shows(page, '#open-case', '该部门及其上级都没有保管员');
});

extra('an item shows its file name, its format, and local times without a script', async (office) => {
  const [id] = await office.upload('officer', office.video('巡查.mp4'), { location: '东门', captured_at: '2020-03-01T09:00' });
  const page = await office.as('officer');
  assert.match(await (await page.goto(`/evidence/${id}`)).text(), /"2020-03-01T01:00:00[.0]*Z">2020-03-01 09:00:00</);
  assert.equal(await page.innerText('h1'), '东门 · 巡查.mp4');
  await shows(page, '#details', 'MP4 · 视频 H.264');
});
