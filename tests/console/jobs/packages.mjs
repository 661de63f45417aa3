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
  await head.getByLabel('当事人到场').check();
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

/**
 * Returns all text of a package, with the private parts of its entries.
 * @type {(folder: string) => string}
 */
function disclosedBy(folder) {
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((it) => /\.(txt|html)$/.test(it));
  const text = names.map((it) => fs.readFileSync(path.join(folder, it), 'utf8')).join('\n');
  return text.replace(/^entry \S+ (\S+)/gm, (_, secret) => Buffer.from(secret, 'base64').toString());
}

extra('package-notes', async (office) => {
  const [evidence] = await office.upload('custodian', office.video('夜市巡查.mp4'));
  for (const text of ['举报人钱某，电话 5550100', '<b>摊位</b>占道']) await office.send('custodian', 'note', { evidence, text });
  await sharedWithParty(office, evidence, { purpose: '供魏明查阅' });
  const clip = await granted(office, { evidence, start: '0', end: '0.5', purpose: '提供给保险公司' });
  const page = await office.as('custodian', `/grants/${clip}`);
  assert.deepEqual(disclosedBy((await downloadPackage(page)).folder).match(/举报人|占道|魏明/g), null);
  await page.getByText('证据包不含备注').waitFor();

  const [grant] = (await office.send('custodian', 'apply', { evidence, scope: 'copy', purpose: '夜市案举证' })).message.match(/G\d+/);
  const head = await office.as('head', `/grants/${grant}`);
  await click(head, '批准');
  await head.getByLabel('<b>摊位</b>占道').check();
  assert.equal(await head.getByLabel('举报人钱某').isChecked(), false);
  await office.inspect(head, 'approve-notes');
  await submit(head, { 理由: '同意' }, '批准');
  await page.goto(`/grants/${grant}`);
  await page.getByText('<b>摊位</b>占道').waitFor();
  await office.inspect(page, 'package-with-notes');
  const received = await downloadPackage(page);
  assert.deepEqual([...new Set(disclosedBy(received.folder).match(/举报人|占道|魏明|保险公司/g))], ['占道']);
  await verify(office, received);

  await head.locator('#grant').getByLabel('占道').uncheck();
  await office.inspect(head, 'choose-notes');
  await click(head, '保存选择');
  await head.locator('#grant [name=notes][checked]').waitFor({ state: 'detached' });
  assert.doesNotMatch(disclosedBy((await downloadPackage(page)).folder), /占道/);
  await page.goto(`/evidence/${evidence}`);
  await page.locator('#note').getByText('包括管理员和其他部门').waitFor();
  await office.inspect(page, 'note-readers');
});

extra('package-first-filing', async (office) => {
  const id = '南城罚〔2026〕53号';
  await office.openCase(id);
  const [evidence] = await office.upload('custodian', file('询问记录.txt', '询问'), { classification: 'privacy' });
  await office.send('custodian', 'assign', { evidence, case: id, stage: 'initiation' });
  await office.send('custodian', 'classify', { evidence, classification: 'ordinary', reason: '不涉及隐私' });
  const received = await downloadPackage(await office.as('custodian', `/grants/${await granted(office, { case: id })}`));
  const shown = await (await verify(office, received)).innerText('#result');
  for (const text of [shown, disclosedBy(received.folder)]) {
    assert.deepEqual([...new Set(text.match(/变更过|其后有更正|申请降低密级/g))], ['申请降低密级']);
  }
  // The request must not stay in the work lists of other steps.
  await office.send('head', 'classify', { evidence, classification: 'ordinary', reason: '同意' });
});

extra('package-incomplete', async (office) => {
  const id = '南城罚〔2026〕54号';
  await office.openCase(id);
  const [, evidence] = await office.upload('custodian', [file('甲.txt', '甲'), file('乙.txt', '乙')], { case: id, stage: 'initiation' });
  await office.send('head', 'classify', { evidence, classification: 'state-secret', reason: '涉密' });
  const page = await office.as('custodian', `/grants/${await granted(office, { case: id })}`);
  assert.match(await page.innerText('main'), /不是本案的全部证据。未予提供的证据数：1.*下载证据包\s*证据数： 1/s);
  await office.inspect(page, 'package-incomplete');
  assert.match(disclosedBy((await downloadPackage(page)).folder), /随附 1 项，未予提供 1 项/);
  await page.goto(`/case?id=${id}`);
  assert.match(await page.innerText('#unlisted'), /数量：1$/);
  await office.inspect(page, 'case-unlisted');
  assert.equal(await (await office.as('head', `/case?id=${id}`)).locator('#unlisted').count(), 0);
});

extra('package-active-files', async (office) => {
  const id = '南城罚〔2026〕55号';
  await office.openCase(id);
  const names = ['网页.html', '图.SVG', '脚本.py', '材料.zip', '监控.dav', '伪装.txt'];
  const files = names.map((it) => file(it, `<!doctype html><script>document.title = 'ran'</script>${it}`));
  await office.upload('custodian', files, { case: id, stage: 'initiation' });
  const received = await downloadPackage(await office.as('custodian', `/grants/${await granted(office, { case: id })}`));
  const stored = fs.readdirSync(received.folder, { recursive: true }).join(' ').match(/(?<=content\.)\w+/g);
  assert.deepEqual(stored?.sort(), ['bin', 'bin', 'bin', 'dav', 'txt', 'zip']);
  const court = await verify(office, received);
  await court.goBack();
  assert.deepEqual(await court.locator('table a').allInnerTexts(), ['伪装.txt']);
  assert.equal(await court.getByText('此文件不设链接').count(), 5);
  await office.inspect(court, 'package-active-files');
  await click(court, '伪装.txt');
  await court.getByText('document.title').waitFor();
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
