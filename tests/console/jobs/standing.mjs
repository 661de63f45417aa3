// An approval covers what its approver saw: warnings before a change, suspended grants, and links.

import assert from 'node:assert/strict';
import { enrol, signIn } from '../accounts.mjs';
import { extra } from './list.mjs';
import { PEOPLE, click, countOf } from './office.mjs';
import { startRedaction } from './redacting.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */
/** @typedef {import('./office.mjs').Fields} Fields */
/** @typedef {{ evidence: string, grant: string, url: string, code: string }} Share */

/** @type {(page: Page, grant: string) => Page} */
const rowOf = (page, grant) => page.locator('.grants tr', { has: page.locator(`a[href="/grants/${grant}"]`) });

/** @type {(office: Office, who: import('./office.mjs').Who, fields: Fields) => Promise<string>} */
const apply = async (office, who, fields) => (await office.send(who, 'apply', { purpose: '听证', ...fields })).message.match(/G\d+/)[0];

/**
 * The custodian shares a new video with somebody outside.
 * @type {(office: Office, approval?: Fields) => Promise<Share>}
 */
async function share(office, approval) {
  const [evidence] = await office.upload('officer', office.video());
  const grant = await apply(office, 'custodian', { evidence, external: '1', name: '<魏明>', relationship: '当事人' });
  await office.send('head', 'approve', { grant, reason: '同意', ...approval });
  return { evidence, grant, ...await office.send('custodian', 'link', { grant, evidence }) };
}

/**
 * Returns the status with which a program gets the file.
 * @type {(office: Office, share: Share, headers?: Fields) => Promise<number>}
 */
async function fetched(office, { url, code }, headers) {
  const options = { headers: { authorization: `Basic ${btoa(`:${code}`)}`, ...headers } };
  return (await (await office.visitor()).request.get(`${url.replace('/share/', '/links/')}/content`, options)).status();
}

/** @type {(page: Page, button: string) => Promise<void>} */
async function giveReason(page, button) {
  await page.locator('dialog[open] [name=reason]').fill('已核对');
  await click(page.locator('dialog[open]'), button);
}

extra('classify-what-is-shared', async (office) => {
  const shared = await share(office);
  const head = await office.as('head', `/evidence/${shared.evidence}`);
  const warning = head.locator('#consequences');
  await rowOf(head, shared.grant).getByText('已批准').waitFor();
  await click(head, '定密');
  await head.getByRole('dialog').getByLabel('密级').selectOption('privacy');
  await giveReason(head, '确认');
  assert.match(await warning.innerText(), /1 项调阅授权和 1 个链接.*李娜 → <魏明>/s);
  await office.inspect(head, 'consequences');
  await click(warning, '取消');
  assert.equal(await fetched(office, shared), 200);
  await giveReason(head, '确认');
  await click(warning, '仍要继续');
  await rowOf(head, shared.grant).getByText('已暂停').waitFor();
  assert.equal(await fetched(office, shared), 403);

  const custodian = await office.as('custodian', '/');
  assert(await countOf(custodian, '我被暂停') > 0);
  await office.as('custodian', '/grants');
  assert.deepEqual(await rowOf(custodian, shared.grant).getByRole('button').allInnerTexts(), ['撤销调阅']);
  await office.inspect(custodian, 'grants-suspended');

  await assert.rejects(office.send('head', '/grants', { seen: `${shared.grant}:ordinary`, reason: '同意' }), /密级已被提高/);
  await click(rowOf(head, shared.grant), '重新批准');
  assert.match(await head.locator('#approve-again output').innerText(), /个人隐私 · 完整内容，未脱敏/);
  await giveReason(head, '批准');
  await rowOf(head, shared.grant).getByText('已批准').waitFor();
  assert.equal(await fetched(office, shared), 200);
});

extra('replace-an-approver', (office) => office.aside(async () => {
  const shares = [await share(office), await share(office)];
  const admin = await office.as('admin', '/people');
  await click(admin.locator('tr', { hasText: PEOPLE.head.title }), '重新邀请');
  await click(admin, '生成链接');
  const warning = await admin.locator('#consequences .alert').innerText();
  const [grants, links] = warning.match(/替换此人现有的账号.*?(\d+) 项调阅授权和 (\d+) 个链接/).slice(1).map(Number);
  assert(grants >= 2 && links >= 2, warning);
  await click(admin, '仍要继续');
  const head = await office.visitor();
  const account = await enrol(head, await admin.locator('#invitation[open] [name=secret]').inputValue(), { method: 'passkey' });

  const second = await office.as('admin2', '/approvals');
  const request = second.locator('.request', { hasText: warning });
  await request.getByLabel('校验码').fill(account.checkCode);
  await office.inspect(second, 'approvals-replacement');
  await click(request, '批准');
  await click(second, '仍要继续');
  await second.getByText('已批准并生效').waitFor();
  assert.equal(await fetched(office, shares[0]), 403);

  await signIn(head, account);
  assert(await countOf(head, '待我审批的调阅申请') >= 2);
  await head.goto('/grants');
  await rowOf(head, shares[0].grant).getByText('批准人的账号或密钥已更换').waitFor();
  await office.inspect(head, 'grants-to-approve-again');
  await click(head, '全部重新批准');
  await giveReason(head, '批准');
  await head.getByText('已重新批准').waitFor();
  for (const shared of shares) assert.equal(await fetched(office, shared), 200);
}));

extra('give-up-a-redaction', async (office) => {
  const [evidence, other] = await office.upload('officer', [office.video(), office.video('第二段.mp4')]);
  const fields = { evidence, name: '魏明', relationship: '当事人', purpose: '听证', scope: 'view', start: '0:00.2', end: '0:00.8' };
  const { next } = await office.send('custodian', '/redactions', fields);
  await office.send('custodian', next, { step: 'cancel', reason: '需遮挡的人太多' });
  const grant = await (await office.as('custodian', `${next}/copy`)).locator('.grants td a').first().innerText();
  await assert.rejects(office.send('head', 'approve', { grant, reason: '同意' }), /须先完成脱敏/);
  const head = await office.as('head', '/grants');
  assert.match(await rowOf(head, grant).innerText(), /仅限脱敏后提供 0:00\.2.*脱敏已放弃.*需遮挡的人太多/s);
  assert.equal(await rowOf(head, grant).getByRole('button', { name: '批准' }).count(), 0);
  await office.inspect(head, 'grants-given-up');
  await office.send('head', 'deny', { grant, reason: '无法脱敏' });

  const editor = await startRedaction(office, other);
  await click(editor, '放弃脱敏');
  await office.inspect(editor, 'redaction-give-up');
  await giveReason(editor, '放弃');
  await editor.locator('.grants').getByText('已撤销').waitFor();
});

extra('count-each-code', async (office) => {
  const shared = await share(office, { max_uses: '4' });
  const enter = async () => {
    const page = await office.visitor();
    await page.goto(shared.url);
    await page.getByLabel('提取码').fill(shared.code);
    await click(page, '打开');
    return page;
  };
  const first = await enter();
  await first.locator('.screen').waitFor();
  const [seek, statuses] = [{ range: 'bytes=9-' }, []];
  for (const headers of [seek, seek, seek, {}, {}, {}]) statuses.push(await fetched(office, shared, headers));
  assert.deepEqual(statuses, [206, 206, 206, 200, 200, 403], 'a player is one use, and so is each download');
  const late = await enter();
  await late.getByText('可使用次数已用完').waitFor();
  await office.inspect(late, 'share-used-up');
  await first.reload();
  await first.locator('.screen').waitFor();
  const head = await office.as('head', `/evidence/${shared.evidence}`);
  assert.equal(await head.locator('#log').getByText(/来源地址 (127\.0\.0\.1|::1)/).count(), 4);
});

extra('no-link-without-a-code', async (office) => {
  const [secret] = await office.upload('custodian', office.video(), { classification: 'privacy' });
  await assert.rejects(office.send('head', 'link', { evidence: secret, purpose: '复核' }), /管理规则不允许/);
  assert.equal(await (await office.as('head', `/evidence/${secret}`)).getByRole('button', { name: '用其他程序打开' }).count(), 0);
  const [evidence] = await office.upload('custodian', office.video());
  const grant = await apply(office, 'officer', { evidence });
  await office.send('head', 'approve', { grant, reason: '同意', max_uses: '1' });
  await assert.rejects(office.send('officer', 'link', { evidence, grant, purpose: '复核' }), /管理规则不允许/);
});

extra('apply-for-a-classified-case', async (office) => {
  const id = '南城罚〔2026〕917号';
  const answer = () => apply(office, 'reviewer', { case: id }).catch((/** @type {Error} */ it) => it.message);
  const invented = await answer();
  await office.openCase(id, { classification: 'privacy' });
  assert.equal(await answer(), invented);
  const grant = await apply(office, 'custodian', { case: id });
  await rowOf(await office.as('head', '/grants'), grant).getByText('密级：个人隐私').waitFor();
  await office.send('head', 'deny', { grant, reason: '无需调阅' });
});
