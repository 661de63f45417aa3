// Copies and packages: from the application to the court that verifies them.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { custosProgram, repository, run, submit } from '../harness.mjs';
import { download, downloadPackage, file, granted, sharedWithParty } from './granting.mjs';
import { bug, extra, job } from './list.mjs';
import { AGENCY, click, tab } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */

/**
 * Verifies a package with all three verifiers, and returns the page of the one for browsers.
 * @type {(office: Office, received: Awaited<ReturnType<typeof downloadPackage>>) => Promise<Page>}
 */
async function verify(office, { keys, extracted, folder }) {
  await run(custosProgram, 'verify', folder, '--keys', keys);
  await run(`${process.env.CUSTOS_PYTHON_DIR}/python`, `${extracted}/verify.py`, folder, '--keys', keys);
  const page = await office.visitor();
  await page.goto(pathToFileURL(`${extracted}/请先阅读.html`).href);
  await page.getByText(AGENCY).waitFor();
  await click(page, 'verify.html');
  await page.getByLabel('选择公钥文件').setInputFiles(keys);
  await page.getByLabel('选择证据包文件夹').setInputFiles(folder);
  assert.equal(await page.locator('#verdict h2').innerText(), '✓ 证据包核验通过');
  return page;
}

/** @type {(page: Page, url: string, headers?: object) => Promise<[number, string]>} */
const fetched = (page, url, headers) => page.evaluate(async (/** @type {[string, HeadersInit]} */ [url, headers]) => {
  const response = await fetch(url, { headers });
  return [response.status, await response.text()];
}, [url, headers]);

/** @type {(office: Office, evidence: string) => Promise<number>} */
const copiesOf = async (office, evidence) =>
  (await office.as('head', `/evidence/${evidence}`)).locator('td.main', { hasText: /^\s*复制/ }).count();

job('package', async (office) => {
  const id = '南城罚〔2026〕51号';
  await office.openCase(id);
  const files = [office.video('现场检查.mp4'), file('询问笔录.docx', randomBytes(5 << 20))];
  const [video] = await office.upload('custodian', files, { case: id, stage: 'initiation' });
  await office.send('custodian', 'note', { evidence: video, text: '当事人到场' });
  const page = await office.as('custodian', `/case?id=${id}`);
  await click(page, '申请导出');
  await submit(page, { 用途: '提交南城区法院' }, '提交申请');
  const head = await office.as('head', '/grants');
  await click(head.getByRole('row', { name: id }), '批准');
  await submit(head, { 理由: '同意' }, '批准');
  await tab(page, '调阅');
  await click(page.getByRole('row', { name: id }), '证据包');
  await page.getByRole('link', { name: '询问笔录.docx' }).waitFor();
  await office.inspect(page, 'package');

  const received = await downloadPackage(page);
  assert.match(received.zip.name, /^南城罚〔2026〕51号-证据包-G\d+\.zip$/);
  assert.equal(await page.locator('#fingerprint').textContent(), createHash('sha256').update(fs.readFileSync(received.keys)).digest('hex'));
  const court = await verify(office, received);
  await court.getByText(`证据包包含案件 ${id} 的全部证据`).waitFor();
  await court.goBack();
  await office.inspect(court, 'package-instructions');
  for (const { name, buffer } of files) {
    const href = await court.getByRole('link', { name }).getAttribute('href');
    assert(fs.readFileSync(path.join(received.extracted, href)).equals(buffer), name);
  }
  assert.match(fs.readFileSync(`${received.folder}/cover.html`, 'utf8'), /当事人到场/);
  assert.equal(await copiesOf(office, video), 1);
});

extra('a selection that needs two grants is one package', async (office) => {
  const files = Array.from({ length: 65 }, (_, at) => file(`票据${at}.txt`, `票据 ${at}`));
  await office.upload('custodian', files, { location: '北站票据室' });
  const page = await office.as('custodian', '/search?text=北站票据室');
  await page.getByLabel('全选本页').check();
  await click(page, /选择全部/);
  await click(page, '导出所选');
  await page.getByRole('dialog').getByLabel('用途').fill('复议举证');
  await click(page.getByRole('dialog'), '确认');
  const link = page.locator('#bulk-links a', { hasText: /G\d+\D+G\d+/ });
  const grants = (await link.innerText()).match(/G\d+/g);
  for (const grant of grants) await office.send('head', 'approve', { grant, reason: '同意' });
  await link.click();
  await page.getByText('证据数： 65').waitFor();
  await page.goto(`/grants/${grants[0]}`);
  await click(page, /合并为一个证据包/);
  await page.getByText('证据数： 65').waitFor();
  const court = await verify(office, await downloadPackage(page));
  await court.getByRole('heading', { name: '证据 65' }).waitFor();
});

job('verify-package', async (office) => {
  const id = '南城罚〔2026〕52号';
  await office.openCase(id);
  const [evidence] = await office.upload('officer', office.video());
  await office.send('officer', 'assign', { evidence, case: id, stage: 'initiation' });
  await office.send('custodian', 'hold', { evidence, reason: 'litigation' });
  const received = await downloadPackage(await office.as('custodian', `/grants/${await granted(office, { evidence })}`));
  const court = await verify(office, received);
  await office.inspect(court, 'verifier');
  const history = await court.locator('table').innerText();
  for (const term of ['（执法人员）', '处罚', '环节：启动受理', '复议诉讼', '归入案件', '批准调阅', '保管记录']) assert(history.includes(term), term);
  assert.deepEqual(history.replace(/zhao\.min|li\.na|wu\.gang|wang\.fei|setup/g, '').match(/[a-z]{2,}/g), null, 'only user names are in Latin letters');

  fs.appendFileSync(`${received.folder}/data/${evidence}/content.mp4`, '改');
  await court.reload();
  await court.getByLabel('选择公钥文件').setInputFiles(received.keys);
  await court.getByLabel('选择证据包文件夹').setInputFiles(received.folder);
  await court.getByText('✗ 核验未通过').waitFor();
  await office.inspect(court, 'verifier-invalid');
});

job('approve', async (office) => {
  const [evidence] = await office.upload('officer', office.video('待批录像.mp4'));
  const page = await office.as('partner', `/evidence/${evidence}`);
  await click(page, '申请调阅');
  await submit(page, { 用途: '协办案件' }, '提交申请');
  const head = await office.as('head');
  await head.locator('main a[href^="/grants"]').first().click();
  const row = head.getByRole('row', { name: '协办案件' });
  assert.match(await row.innerText(), /孙丽.*待批录像\.mp4/s);
  await office.inspect(head, 'grants');
  await click(row, '批准');
  await submit(head, { 理由: '同意' }, '批准');
  await row.getByText('已批准').waitFor();
  await page.reload();
  await click(page, '查阅');
  await page.locator('.screen[data-state=ready]').waitFor();
  assert.equal(await page.getByRole('button', { name: '下载文件' }).count(), 0, 'the grant is for viewing');
});

bug(3, async (office) => {
  const [evidence] = await office.upload('custodian', file('送达记录.txt', '0123456789'));
  const grant = await granted(office, { evidence });
  const page = await office.as('custodian', `/evidence/${evidence}`);
  const { saved, url } = await download(page, '下载文件');
  assert.equal(fs.readFileSync(saved, 'utf8'), '0123456789');
  assert.deepEqual(await fetched(page, url, { range: 'bytes=7-' }), [206, '789'], 'an interrupted download continues');
  assert.equal((await fetched(page, url.replace('request_id=', 'request_id=0')))[0], 403, 'a URL alone makes no copy');
  assert.equal((await fetched(await office.as('head'), url))[0], 403, 'the URL is for one session');
  assert.equal(await copiesOf(office, evidence), 1);

  await assert.rejects(office.send('head', '/copies', { grants: grant, evidence }), /another person/);
  await assert.rejects(office.send('custodian', '/copies', { grants: await granted(office, { evidence, scope: 'view' }), evidence }), /not copy/);
  await office.send('head', 'revoke', { grant, reason: '不再需要' });
  assert.match((await fetched(page, url, { accept: 'application/json' }))[1], /GRANT_INACTIVE/);
});

bug(4, async (office) => {
  const name = '现场笔录（第 1 份）.docx';
  const [evidence] = await office.upload('custodian', file(name, '笔录'));
  await granted(office, { evidence });
  const page = await office.as('custodian', '/grants');
  assert.equal((await download(page, '下载文件', page.getByRole('row', { name }))).name, name);
  // The original name can name people.
  assert.equal((await download(await sharedWithParty(office, evidence), '下载文件')).name, `${evidence}.docx`);
});

bug(13, async (office) => {
  const golden = `${repository}/crates/verify/tests/golden`;
  const folder = fs.mkdtempSync('received-');
  fs.writeFileSync('padding', randomBytes(5 << 20));
  await run('tar', '-cf', `${folder}/package.tar`, 'padding', '-C', golden, 'package');
  await run('python3', '-m', 'zipfile', '-c', 'package.zip', `${golden}/package`);
  const page = await office.visitor();
  for (const [field, chosen] of [['#receipt', `${folder}/package.tar`], ['#receipt', 'package.zip'], ['#package', folder]]) {
    await page.goto(pathToFileURL(`${repository}/docs/verifiers/verify.html`).href);
    await page.setInputFiles('#keys', `${golden}/keys`);
    await page.setInputFiles(field, chosen);
    assert.match(await page.locator('[data-state] #verdict').innerText(), /无法完成核验.*请先解压/s);
    const [red, green] = (await page.locator('h2').evaluate((/** @type {Element} */ it) => getComputedStyle(it).color)).match(/\d+/g).map(Number);
    assert(red <= green, 'the advice does not look like a forgery');
  }
  await office.inspect(page, 'verifier-archive');
});

bug(15, async (office) => {
  const [evidence] = await office.upload('custodian', office.video('南门巡查.mp4'));
  const grant = await granted(office, { evidence, start: '0', end: '0.5' });
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await page.getByText('为截取片段读取索引').waitFor();
  const clip = await download(page, '下载文件');
  assert.equal(clip.name, '南门巡查-片段.mp4');
  await page.goto(`/grants/${grant}`);
  const received = await downloadPackage(page);
  assert(fs.readFileSync(clip.saved).equals(fs.readFileSync(`${received.folder}/data/${evidence}/clip.mp4`)));
  const court = await verify(office, received);
  await court.getByText('为截取片段读取索引').waitFor();
  await office.inspect(court, 'verifier-clip');
});
