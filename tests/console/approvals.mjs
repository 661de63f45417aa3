// Approvals on a server that `custosd init` has set up, and that then requires the approval page.
// The environment has its link, its endpoint and its offline directory, and the variables of its clock.

import assert from 'node:assert/strict';
import { X509Certificate, createHash } from 'node:crypto';
import fs from 'node:fs';

import { signIn } from './accounts.mjs';
import { afterGrowth, beforeGrowth, look, showFalseFacts, signedBySession, told } from './approval_story.mjs';
import { APPROVAL_PAGE, approvalPage, approveAll, carryRequest, closed, fillIn, go, sign, signOutside } from './approving.mjs';
import { isLong, killServer, launch, run, startServer, step, until, words } from './harness.mjs';

const { CUSTOS_LINK = '', KEEP, ENDPOINT, CLOCK = '[]' } = process.env;
const browser = await launch();
// Only the programs that start from now on get this clock.
if (isLong) Object.assign(process.env, Object.fromEntries(JSON.parse(CLOCK)));
const serve = () => startServer(['run', '--config', 'server/custosd.toml']);
await serve();
const office = await beforeGrowth(browser, CUSTOS_LINK);
const { pages, accounts, keys } = office;
const { ann, bob, li, wu, zheng } = pages;

await step('a release is rejected, and the office changes to the approval page', async () => {
  assert.equal(await signedBySession(wu, 'release', { hold: 'H2', reason: 'Early' }), undefined);
  await go(zheng, '/approvals');
  await fillIn(zheng, 'reject-hold', { reason: '仍在上诉期内' });
  await zheng.getByText('没有待审批的事项').waitFor();
  await fillIn(ann, 'require-page');
  await closed(ann);
  await approveAll(bob);
});
await afterGrowth(office);

async function misusePage() {
  const tab = await approvalPage(ann, 'show');
  await tab.setInputFiles('#show-file', keys.ann.file);
  await tab.fill('#show-passphrase', keys.ann.passphrase);
  await tab.click('#show button');
  await tab.waitForSelector('#card');
  assert.equal(await tab.textContent('#key-code'), keys.ann.code);
  await look(tab, 'approve-card');
  await approvalPage(ann, 'make');
  for (const [first, second, error] of [['123456789012', '123456789012', 'too easy'], ['four green teapots', 'four green teapot', 'differ']]) {
    await tab.fill('#new-passphrase', first);
    await tab.fill('#repeated', second);
    await tab.click('#make button');
    await told(tab, new RegExp(error));
  }
  await approvalPage(ann);
  await tab.fill('#request', 'custos-request-1:eyJh');
  await told(tab, /not a whole request/);
  assert.deepEqual(await tab.evaluate(async () => [localStorage.length, await indexedDB.databases()]), [0, []]);

  await li.route('**/approve.html', (/** @type {any} */ route) => route.fulfill({ contentType: 'text/html', body: fs.readFileSync(APPROVAL_PAGE) }));
  await go(li, '/approve.html');
  await li.waitForSelector('#served');
  assert(await li.isHidden('main'));
}

async function changePolicy() {
  await go(ann, '/units');
  await ann.fill('#agency [name=title]', '南门市场监管所');
  await ann.selectOption('#agency [name=zone]', '360');
  await ann.click('#agency .primary');
  const tab = await carryRequest(ann);
  assert.match(await tab.innerText('#requests'), /These are 2 requests.*ahead of UTC\s+360\s+until now: 480/s);
  await look(tab, 'approve-policy');
  assert.equal(await sign(tab, { ...keys.ann, passphrase: 'another one' }), '');
  await told(tab, /passphrase is wrong/);
  assert.equal(await sign(tab, { ...keys.ann, file: `${KEEP}/ca.pem` }), '');
  await told(tab, /not a key file/);
  await signOutside(ann, keys.ann);
  await go(bob, '/approvals');
  await look(bob, 'approvals-policy');
  await approveAll(bob, keys.bob);

  await fillIn(ann, 'add-unit', { title: 'East' });
  await signOutside(ann, keys.ann);
  await go(bob, '/approvals');
  await fillIn(bob, 'reject-change', { reason: '不需要' });
  await signOutside(bob, keys.bob);
  await bob.getByText('没有待审批的事项').waitFor();
}

/** @param {number} days */
async function stopUntil(days) {
  await killServer();
  fs.writeFileSync('clock', `+${days}d`);
  await serve();
  for (const name of ['ann', 'zheng']) {
    await signIn(pages[name], accounts[name]);
    await go(pages[name], '/approvals');
    await look(pages[name], 'approvals-clock');
    await fillIn(pages[name], 'confirm-clock', { reason: 'The time is right' });
    await signOutside(pages[name], keys[name]);
    await closed(pages[name]);
  }
}

async function destroy() {
  for (const name of ['ann', 'bob', 'wu', 'zheng']) await signIn(pages[name], accounts[name]);
  /** @type {(text: string) => Promise<unknown>} */
  const custos = (text) => run(process.argv[3], words(text));
  await custos(`ca issue li --role custodian --dir ${KEEP} --endpoint ${ENDPOINT}`);
  const spki = new X509Certificate(fs.readFileSync(`${KEEP}/li.pem`)).publicKey.export({ type: 'spki', format: 'der' });
  const key = `sha256:${createHash('sha256').update(spki).digest('hex')}`;
  await go(ann, '/approvals/keys');
  await fillIn(ann, 'register-key', { holder: 'li', key });
  await signOutside(ann, keys.ann, key);
  await approveAll(bob, keys.bob, key);
  await until('the server has renewed its certificate', () => custos(`--config ${KEEP}/li.toml ls`).catch(() => false));
  await custos(`--config ${KEEP}/li.toml dispose propose ${office.item.split('/').pop()} --reason expired`);

  assert.equal(await signedBySession(wu, 'approve-disposition', { disposition: 'D1', reason: 'Checked' }), 'SIGNATURE_REQUIRED');
  for (const name of ['wu', 'zheng']) {
    await go(pages[name], '/approvals');
    await look(pages[name], 'approvals-destruction');
    await fillIn(pages[name], 'approve-disposition', { reason: 'Checked' });
    if (name === 'zheng') await showFalseFacts(zheng, keys.zheng, 'south-gate.txt');
    assert.match(await signOutside(pages[name], keys[name]), /D1.*expired.*south-gate\.txt/s);
  }
  await zheng.getByText('销毁时间不早于').waitFor();
  await fillIn(zheng, 'cancel-disposition', { reason: '收到投诉' });
  await zheng.getByText('没有待审批的事项').waitFor();
}

async function revoke() {
  await go(ann, '/approvals/keys');
  await ann.click('[data-holder=wu]');
  await ann.fill('#revoke-key [name=reason]', 'Lost');
  await ann.click('#revoke-key .primary');
  assert.match(await signOutside(ann, keys.ann), /Revoke a key\s+Holder\s+wu/);
  await ann.waitForSelector('[data-holder=wu]', { state: 'detached' });
}

if (isLong) {
  await step('the page explains mistakes, and works only as a file', misusePage);
  await step('several changes are signed together, and one is rejected', changePolicy);
  // The first outage after a seal does not count for its retention.
  for (const days of [2, 1200]) await step('two people confirm the clock', () => stopUntil(days));
  await step('a destruction is approved with its items, and cancelled', destroy);
  await step('a lost key is revoked', revoke);
}
await browser.close();
await killServer();
