// Watching, samples, findings and statistics.

import assert from 'node:assert/strict';
import { submit, until } from '../harness.mjs';
import { bug, job } from './list.mjs';
import { UNIT, click, countOf, tab } from './office.mjs';

job('watch', async (office) => {
  await office.upload('officer', office.video(), { location: '西河码头' });
  const page = await office.as('custodian');
  await page.getByRole('searchbox').fill('西河码头');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: '西河码头' }).first().click();
  await page.locator('#purpose input').fill('核对录像');
  await page.keyboard.press('Enter');
  await page.locator('.is-verified:visible').waitFor();
  await until('the video plays', () => page.evaluate(() => Number(document.querySelector('video')?.currentTime) > 0));
  await office.inspect(page, 'watch');
  assert.doesNotMatch(await page.locator('main').innerText(), /\d UTC|[0-9a-f]{64}/);
  await page.locator('#log time').first().click();
  assert.match(await page.locator('#log time').first().innerText(), /UTC/);
});

job('sample', async (office) => {
  await office.upload('officer', office.video(), { location: '东门早市' });
  const page = await office.as('head');
  await tab(page, '抽查');
  await click(page, '随机抽取');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('抽取方式').selectOption('按条数');
  await dialog.getByLabel('数量').fill('1');
  await dialog.getByLabel('期间').selectOption('本月至今');
  await submit(page, {}, '抽取');
  await page.getByRole('row', { name: `${UNIT} 吴刚` }).waitFor();
  await office.inspect(page, 'reviews');
  await page.locator('#samples td.main a').first().click();
  await page.getByRole('heading', { name: '抽取依据' }).waitFor();
  await office.inspect(page, 'sample');

  const reviewer = await office.as('auditor');
  assert(await countOf(reviewer, '待审查的抽查录像') > 0);
  await click(reviewer, /待审查的抽查录像/);
  await click(reviewer, '开始审查');
  await reviewer.locator('#verdict').waitFor();
  await office.inspect(reviewer, 'review');
});

job('reply', async (office) => {
  const id = '南城罚〔2026〕901号';
  await office.openCase(id);
  const before = await countOf(await office.as('officer'), '待我答复的问题');
  await office.send('reviewer', 'open-finding', { case: id, rule: 'R5', text: '现场录像中断一分钟', responsible: 'zhao.min' });
  const page = await office.as('officer', '/');
  assert.equal(await countOf(page, '待我答复的问题'), before + 1);
  await click(page, /待我答复的问题/);
  await click(page, '现场录像中断一分钟');
  await page.waitForURL(/findings/);
  await click(page, '答复');
  const reply = '记录仪电量耗尽。\n已领取备用电池。';
  await submit(page, { 情况说明: reply }, '提交');
  await page.getByText('答复人 赵敏').waitFor();
  assert.equal(await page.locator('#course p').last().innerText(), reply.replace('\n', ' '));
  await office.inspect(page, 'finding');
  await tab(page, '首页');
  assert.equal(await countOf(page, '待我答复的问题'), before);
});

job('statistics', async (office) => {
  await office.upload('partner', office.video(), { location: '北站广场' });
  const page = await office.as('head');
  await tab(page, '统计');
  await click(page, '今年');
  await page.waitForURL(/this-year/);
  await click(page, UNIT);
  const row = page.getByRole('row', { name: /孙丽/ });
  await row.waitFor();
  await office.inspect(page, 'statistics');
  await row.locator('[data-label=证据数] a').click();
  await page.getByRole('link', { name: '北站广场' }).first().waitFor();
  await office.inspect(page, 'counted');
  await page.goBack();
  await click(page, '考核报告');
  await page.getByRole('button', { name: '打印' }).waitFor();
  await office.inspect(page, 'assessment');
});

bug(10, async (office) => {
  const page = await office.as('head', `/statistics?unit=${UNIT}`);
  const period = page.getByLabel('期间');
  await period.fill('2026年13月');
  await click(page, '查询');
  await page.getByRole('alert').getByText('无法识别此期间').waitFor();
  await page.locator('[name=period][aria-invalid=true]:focus').waitFor();
  assert.equal(await period.inputValue(), '2026年13月');
  await office.inspect(page, 'statistics-error');
  await period.fill('2026年12月');
  await click(page, '查询');
  await page.getByText(`部门 ${UNIT} · 2026-12`).waitFor();
});
