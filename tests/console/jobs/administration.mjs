// The policy, the custody log, and imports.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { closed, fillIn } from '../approving.mjs';
import { watch } from '../harness.mjs';
import { pick } from '../picking.mjs';
import { extra, job } from './list.mjs';
import { AGENCY, UNIT, click, tab } from './office.mjs';

/** @typedef {import('./office.mjs').Page} Page */

/** @type {(page: Page, name: string) => Promise<unknown>} */
const follow = (page, name) => Promise.all([page.waitForEvent('load'), click(page, name)]);

/** @type {(page: Page, name: string) => Promise<string>} */
async function download(page, name) {
  const [file] = await Promise.all([page.waitForEvent('download'), click(page, name)]);
  return fs.readFileSync(await file.path(), 'utf8');
}

job('policy', (office) => office.aside(async () => {
  const page = await office.as('admin');
  await tab(page, '管理规则');
  const told = async (/** @type {string} */ text) => {
    await click(page, '查看将要修改的内容');
    await page.getByText(text).waitFor();
  };
  await told('您还没有作任何修改');
  for (const [days, text] of [['两年', '视频（天）：请填写不带符号和单位的整数'], ['100', '视频（天）：不能小于 365'], ['７３０', '改为：类型：视频；保存天数：730']]) {
    await page.getByLabel('视频（天）').fill(days);
    await told(text);
  }
  await click(page, '取消');
  for (const part of (await page.locator('#policy summary').all()).slice(1)) await part.click();
  await office.inspect(page, 'policy');
  await page.getByLabel('介质检测周期').fill('180');
  await page.getByLabel('案卷齐全方可归档').uncheck();
  await click(page.locator('[data-path="case_files.documents"]'), '删除');
  await click(page.locator('[data-path=unit_quotas]'), '添加一项');
  await told(`改为：部门：${AGENCY}`);
  assert.equal(await page.locator('#changes li').count(), 5);
  await office.inspect(page, 'policy-changes');
  await follow(page, '提交');
  assert.equal(await page.getByLabel('视频（天）').inputValue(), '365', 'one administrator changes nothing');

  const second = await office.as('admin2', '/approvals');
  assert.equal(await second.locator('.request', { hasText: '730' }).locator('dd').count(), 5);
  await office.inspect(second, 'approvals-policy');
  await office.approve();
  await told('已被他人修改');
  await page.reload();
  await told('您还没有作任何修改');
  await page.getByLabel('销毁宽限期').fill('14');
  await told('改为：14');
  await follow(page, '提交');
  await office.approve();
  const auditor = await office.as('auditor', '/policy');
  for (const [label, value] of [['视频（天）', '730'], ['介质检测周期', '180'], ['销毁宽限期', '14'], ['每日上限', '102400']]) {
    assert.equal(await auditor.getByLabel(label).inputValue(), value);
    assert(await auditor.getByLabel(label).isDisabled());
  }
}));

extra('the name of a unit stays text in the preview of the policy', (office) => office.aside(async () => {
  const [page, title] = [await office.as('admin', '/units'), '<!--二中队'];
  await fillIn(page, 'add-unit', { title });
  await closed(page);
  await office.approve();
  await page.goto('/policy');
  for (const part of (await page.locator('#policy summary').all()).slice(1)) await part.click();
  const quotas = page.locator('[data-path=unit_quotas]');
  await click(quotas, '添加一项');
  await quotas.getByRole('combobox').selectOption({ label: title });
  await click(page, '查看将要修改的内容');
  await page.locator('#changes li').waitFor();
  assert.match(await page.locator('#changes li').innerText(), /部门：<!--二中队/);
}));

job('audit', async (office) => {
  const [first, second] = await office.upload('officer', [office.video('=码头甲.mp4'), office.video('码头乙.mp4')]);
  await watch(await office.as('reviewer'), first, 'ready', '=1+1;@核查');
  await watch(await office.as('custodian'), second, 'ready', '整理');
  const page = await office.as('admin');
  await tab(page, '保管记录');
  await office.inspect(page, 'log');
  await pick(page, 'person', '何静');
  await page.getByLabel('操作类型').selectOption('viewed');
  await follow(page, '查找');
  const rows = () => page.locator('#found-entries tbody tr').allInnerTexts();
  assert.match((await rows())[0], /何静.*核查.*码头甲/s);
  for (const text of await rows()) assert.match(text, /何静/);
  const lines = (await download(page, '导出表格（CSV）')).trimEnd().split('\r\n');
  assert.match(lines[0], /^\ufeff"序号","时间 \(UTC\+08:00\)"/);
  assert.match(lines[1], /"何静","审查员","'=码头甲.mp4","'=1\+1;'@核查/);
  assert.equal(lines.length - 1, (await rows()).length);

  const [day] = lines[1].match(/\d{4}-\d\d-\d\d/) ?? [];
  for (const [since, until, text] of [[day, '2020-01-01', '结束日期早于'], ['', '2020-01-01', '没有符合条件的'], [day, day, '=码头甲.mp4']]) {
    await page.getByLabel('开始日期').fill(since);
    await page.getByLabel('结束日期').fill(until);
    await follow(page, '查找');
    await page.locator('main').getByText(text).locator('visible=true').waitFor();
  }
  await follow(page, '清除条件');
  await page.getByLabel('证据（文件名或编号）').fill('码头');
  await follow(page, '查找');
  await follow(page, '码头乙.mp4');
  for (const text of await rows()) assert.match(text, /码头乙/);
  assert.match((await rows()).join(), /李娜.*赵敏/s);
  await office.inspect(page, 'log-item');
  await page.goto('/log?before=50');
  await office.inspect(page, 'log-setup');
  const numbers = (await download(page, '导出表格（CSV）')).trimEnd().split('\r\n').slice(1).map((it) => Number(it.split('"')[1]));
  assert.deepEqual(numbers, [...numbers.keys()].reverse(), 'the file has every entry');
});

/**
 * Fills in the empty table of a kind, and returns its preview.
 * @type {(page: Page, kind: string, lines: string[]) => Promise<string>}
 */
async function preview(page, kind, lines) {
  await page.goto(`/import?kind=${kind}`);
  const buffer = Buffer.from(await download(page, '下载空白表格') + lines.join('\r\n'));
  await page.setInputFiles('#import [type=file]', { name: '名册.csv', mimeType: 'text/csv', buffer });
  await page.waitForSelector('#import[data-state=previewed]');
  return page.innerText('#preview');
}

/** @type {(page: Page, state: string) => Promise<void>} */
async function confirm(page, state) {
  await page.click('#confirm');
  await page.waitForSelector(`#import[data-state=${state}]`);
}

extra('import-directory', (office) => office.aside(async () => {
  const page = await office.as('admin');
  assert.match(await preview(page, 'persons', ['a1,甲,队长,一中队,1.1E+17,,', 'a2,乙,保管员,一中队,,,']), /表格软件.*角色：无法识别此值（队长）/s);
  assert.equal(await page.locator('#confirm').count(), 0);
  await office.inspect(page, 'import-errors');
  await preview(page, 'units', ['D2,东区一组,D1,', `D1,东区大队,${AGENCY},`]);
  await confirm(page, 'proposed');
  await office.approve();

  const people = Array.from({ length: 101 }, (_, at) => `p${100 + at},队员${at},执法人员,东区一组,77${at},,`);
  const others = ['sun.li,孙丽,执法人员,东区大队,110422,,', 'a1,甲,执法人员,一中队,,,', 'a2,乙,保管员,九中队,,,'];
  assert.match(await preview(page, 'persons', [...others, people[0]]), /须填写执法证号.*请先添加部门.*一中队 → 东区大队/s);
  await office.inspect(page, 'import');
  assert.match(await preview(page, 'persons', [...others, ...people]), /不能导入 2\s+修改 1\s+新增 101/);
  await confirm(page, 'proposed');
  assert.match(await preview(page, 'persons', people), /待审批 101\s+没有可导入/);
  await office.approve();
  assert.match(await preview(page, 'persons', people), /无变化 101/);
  await page.goto('/people?unit=D1');
  await follow(page, '显示更多');
  assert.match(await page.innerText('main'), /102 人.*队员100.*孙丽/s);
  assert.equal(await page.locator('#people tbody tr').count(), 2);
}));

extra('import-as-custodian', (office) => office.aside(async () => {
  const page = await office.as('custodian');
  await preview(page, 'recorders', ['DSJ-801,,一中队,赵敏,', 'DSJ-802,,一中队,孙丽,']);
  await office.send('admin', '/recorders', { step: 'add', id: 'DSJ-802', org_unit: UNIT, issued_to: 'zhou.qiang' });
  await confirm(page, 'stopped');
  assert.match(await page.innerText('#preview'), /无变化 1.*周强 → 孙丽/s, 'what changed after the preview is shown again');
  await confirm(page, 'done');
  for (const [title, parties, verdict] of [['占道', '甲=当事人;乙=证人', /新增 1/], ['占道经营', '甲=当事人', /修改 1/]]) {
    assert.match(await preview(page, 'cases', [`导入801号,处罚,一中队,${title},,110421;110422,${parties},李娜,`]), RegExp(verdict));
    await confirm(page, 'done');
  }
  const day = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  const lines = ['导入801号', '没有的案件'].map((it) => `110421,${day} 08:00,${day} 09:00,${it},,`);
  assert.match(await preview(page, 'dispatch', lines), /请核对案号.*赵敏.*08:00/s);
  await office.inspect(page, 'import-dispatch');
  await confirm(page, 'done');
  await tab(page, '采集站');
  assert.match(await page.innerText('#rules'), /赵敏.*导入801号.*李娜/s);
}));
