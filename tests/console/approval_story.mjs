// An office approves without a terminal: first in the console of its single server, then with the
// approval page. The compromised gateway is played by altering what passes between it and the browser.

import assert from 'node:assert/strict';

import { enrol, signIn } from './accounts.mjs';
import { approveAll, carryRequest, closed, fillIn, go, makeKey, sendSignature, sign, signOutside } from './approving.mjs';
import { inspect, isLong, newPage, screenshots, step } from './harness.mjs';

/** @typedef {import('./approving.mjs').Page} Page */
/**
 * @typedef {object} Office
 * @property {unknown} browser
 * @property {Record<string, Page>} pages
 * @property {Record<string, import('./accounts.mjs').Account>} accounts
 * @property {Record<string, import('./approving.mjs').Key>} keys
 * @property {string} item The path of the page of an item.
 */

/** @type {(page: Page, name: string) => Promise<unknown>} */
export const look = async (page, name) => (isLong || screenshots) && inspect(page, name);
/** @type {(page: Page, text: RegExp) => Promise<void>} */
export const told = (page, text) => page.locator('#notice, .failure:visible').filter({ hasText: text }).first().waitFor();

/**
 * Signs with the key of the session, as a false console could. Returns the code of the rejection.
 * @type {(page: Page, action: string, fields: Record<string, string>) => Promise<string | undefined>}
 */
export const signedBySession = (page, action, fields) => page.evaluate(async (/** @type {[string, object]} */ [action, fields]) => {
  const main = /** @type {HTMLScriptElement} */ (document.querySelector('script[type=module]'));
  const { act } = await import(main.src.replace('main.js', 'session.js'));
  return (await act(action, { ...fields, request_id: crypto.randomUUID() }).catch((/** @type {Error} */ failure) => failure)).code;
}, [action, fields]);

/**
 * Replaces fields of the requests that the page posts during an action.
 * @type {(page: Page, fields: Record<string, string>, action: () => Promise<unknown>) => Promise<void>}
 */
async function altering(page, fields, action) {
  await page.route('**', (/** @type {any} */ route) => {
    const sent = route.request().postData();
    const altered = new URLSearchParams({ ...Object.fromEntries(new URLSearchParams(sent ?? '')), ...fields });
    return route.continue(sent ? { postData: altered.toString() } : {});
  });
  await action();
  await page.unroute('**');
}

/** @type {(office: Office, id: string, link: string) => Promise<void>} */
async function join(office, id, link) {
  office.pages[id] = await newPage(office.browser, { locale: id === 'bob' || id === 'zheng' ? 'zh-CN' : 'en-GB' });
  office.accounts[id] = await enrol(office.pages[id], link, { method: 'passkey', id });
}

/** @type {(office: Office, id: string, title: string, role: string) => Promise<void>} */
async function invite(office, id, title, role) {
  const { pages: { ann }, keys } = office;
  await go(ann, '/people');
  await fillIn(ann, 'invite', { title, id, role });
  if (keys.ann) assert.match(await signOutside(ann, keys.ann), new RegExp(`Invite a person\\s+Name\\s+${title}`));
  await join(office, id, await ann.locator('#invitation[open] [readonly]').inputValue());
}

/** @type {(page: Page) => Promise<string>} */
async function firstWaiting(page) {
  await go(page, '/approvals');
  return page.locator('.request').first().getAttribute('id');
}

/** @type {(office: Office) => Promise<void>} */
async function requestRelease({ pages: { wu }, item }) {
  await go(wu, item);
  await fillIn(wu, 'release', { reason: 'The judgment is final' });
  await wu.getByText('Release requested', { exact: true }).first().waitFor();
}

/** @type {(office: Office) => Promise<void>} */
async function expectReleased({ pages: { zheng }, item }) {
  await closed(zheng);
  await go(zheng, item);
  assert.match(await zheng.innerText('main'), /south-gate/);
  assert.equal(await zheng.locator('[data-opens=release]').count(), 0);
}

/** @type {(office: Office) => Promise<void>} */
async function placeHold({ pages: { li }, item }) {
  await go(li, item);
  await fillIn(li, 'hold', { reason: 'litigation', text: 'Appeal of the stall owner' });
  await closed(li);
}

/**
 * Starts at the link of `custosd init`. Afterwards, two administrators and an auditor have keys, and an item is held.
 * @type {(browser: unknown, link: string) => Promise<Office>}
 */
export async function beforeGrowth(browser, link) {
  /** @type {Office} */
  const office = { browser, pages: {}, accounts: {}, keys: {}, item: '' };
  const { pages, accounts, keys } = office;
  await step('the office enrols', async () => {
    await join(office, 'ann', link);
    await invite(office, 'bob', '鲍波', 'administrator');
    await invite(office, 'li', '李娜', 'custodian');
    await invite(office, 'wu', '吴刚', 'unit-head');
    await invite(office, 'zheng', '郑华', 'auditor');
  });
  const { ann, bob, li, wu, zheng } = pages;

  await step('in the console, a change needs a second administrator', async () => {
    const changes = await firstWaiting(ann);
    assert.equal(await ann.locator('button[name=changes]').count(), 0);
    assert.equal(await signedBySession(ann, '/approvals', { changes }), 'SELF_APPROVAL');
    await approveAll(bob);
    for (const id of ['li', 'wu', 'zheng']) await signIn(pages[id], accounts[id]);
  });

  await step('in the console, the release of a hold needs a second person', async () => {
    await go(li, '/upload');
    await li.setInputFiles('#upload [type=file]', { name: 'south-gate.txt', mimeType: 'text/plain', buffer: Buffer.from('A statement.') });
    await li.click('#start');
    office.item = await li.locator('[data-does=open]:visible').getAttribute('href');
    await placeHold(office);
    await requestRelease(office);
    assert.equal(await signedBySession(wu, 'release', { hold: 'H1', reason: 'Again' }), 'SELF_APPROVAL');
    await go(zheng, '/approvals');
    await look(zheng, 'approvals-hold');
    await fillIn(zheng, 'approve-hold', { reason: '同意' });
    await expectReleased(office);
    await placeHold(office);
  });

  await step('people register keys, without which they would be locked out', async () => {
    await go(ann, '/approvals/keys');
    await fillIn(ann, 'require-page');
    await told(ann, /Two administrators must have an approval key/);
    await ann.keyboard.press('Escape');
    for (const holder of ['ann', 'bob', 'zheng']) {
      keys[holder] = await makeKey(pages[holder], holder);
      await fillIn(ann, 'register-key', { holder, key: keys[holder].id });
      await closed(ann);
    }
    await approveAll(bob);
  });
  return office;
}

/** @type {(office: Office) => Promise<void>} */
export async function afterGrowth(office) {
  const { pages, accounts, keys } = office;
  const { ann, bob, wu, zheng } = pages;

  await step('a gateway cannot register its own key in the place of a new one', async () => {
    keys.wu = await makeKey(wu, 'wu');
    await go(ann, '/approvals/keys');
    await look(ann, 'approval-keys');
    const fields = { holder: 'wu', key: keys.wu.id };
    assert.equal(await signedBySession(ann, '/approvals/keys', { step: 'register', ...fields }), 'SIGNATURE_REQUIRED');
    await altering(ann, { key: `sha256:${'6'.repeat(64)}` }, async () => {
      await fillIn(ann, 'register-key', fields);
      const tab = await carryRequest(ann);
      assert.equal(await sign(tab, keys.ann, keys.wu.code), '');
      await told(tab, /the key was replaced/);
      await look(tab, 'approve-key');
    });
    await go(ann, '/approvals/keys');
    await fillIn(ann, 'register-key', fields);
    await signOutside(ann, keys.ann, keys.wu.code.toLowerCase());
    await approveAll(bob, keys.bob, keys.wu.code);
  });

  await step('a person is added with the page, and not by one administrator', async () => {
    await invite(office, 'qian', '钱伟', 'reviewer');
    const changes = await firstWaiting(bob);
    await look(bob, 'approvals-person');
    const code = accounts.qian.checkCode ?? '';
    assert.equal(await signedBySession(bob, '/approvals', { changes, check_code: code }), 'SIGNATURE_REQUIRED');
    await go(ann, '/approvals');
    // The console does not offer her this button.
    await ann.locator('.request form').evaluate((/** @type {Element} */ form, /** @type {string} */ value) => {
      form.appendChild(Object.assign(document.createElement('button'), { name: 'changes', value })).click();
    }, changes);
    await signOutside(ann, keys.ann);
    await told(ann, /Another person must/);
    // She finds the browser of the other administrator open.
    await bob.fill('[name=check_code]', code);
    await bob.click('button[name=changes]');
    await signOutside(bob, keys.ann);
    await told(bob, /此密钥未登记在您名下/);
    await look(bob, 'sign-outside');
    const shown = await signOutside(bob, keys.bob);
    assert.match(shown, new RegExp(`允许人员登录.*钱伟.*审查员.*${accounts.qian.checkCode}`, 's'));
    await signIn(pages.qian, accounts.qian);
  });

  await step('a hold is released with the page, and an altered request is detected', async () => {
    await requestRelease(office);
    await fillIn(wu, 'release', { reason: 'I approve my own request' });
    await signOutside(wu, keys.wu);
    await told(wu, /Another person must/);
    assert.equal(await signedBySession(zheng, 'release', { hold: 'H2', reason: '同意' }), 'SIGNATURE_REQUIRED');
    await go(zheng, '/approvals');
    await fillIn(zheng, 'approve-hold', { reason: '同意' });
    await showFalseFacts(zheng, keys.zheng, 'south-gate.txt');
    const tab = await carryRequest(zheng);
    assert.match(await tab.innerText('#requests'), /解除保全.*H2.*复议诉讼.*Appeal of the stall owner.*south-gate\.txt/s);
    await look(tab, 'approve-hold');
    const signature = await sign(tab, keys.zheng);
    await sendSignature(zheng, signature.slice(0, -9));
    await told(zheng, /不是本次请求的完整签名/);
    await altering(zheng, { reason: 'Altered', request_id: crypto.randomUUID() }, () => sendSignature(zheng, signature));
    await told(zheng, /服务器可能已被篡改/);
    await sendSignature(zheng, signature);
    await expectReleased(office);
  });
}

/**
 * The gateway lies about the file that the open request concerns, in each way that it can.
 * @type {(page: Page, key: import('./approving.mjs').Key, fileName: string) => Promise<void>}
 */
export async function showFalseFacts(page, key, fileName) {
  const tab = await carryRequest(page);
  const [prefix, encoded] = (await tab.inputValue('#request')).split(':');
  const batch = JSON.parse(Buffer.from(encoded, 'base64').toString());
  const [request, facts] = [JSON.parse(batch.requests[0].request), batch.requests[0].facts.replace(fileName, 'harmless.txt')];
  /** @type {(request: object, facts?: string) => Promise<void>} */
  const paste = (request, facts) => {
    const altered = JSON.stringify({ ...batch, requests: [{ request: JSON.stringify(request), facts }] });
    return tab.fill('#request', `${prefix}:${Buffer.from(altered).toString('base64')}`);
  };
  const hidden = { command: 'update_policy', request_sha256: '0'.repeat(64) };
  for (const lie of [[request, facts], [{ ...request, facts_sha256: undefined }], [hidden], [{ command: 'sign_in' }]]) {
    await paste(lie[0], lie[1]);
    await told(tab, /不能签/);
    assert(await tab.isHidden('#sign-button'));
  }
  const hash = Buffer.from(await crypto.subtle.digest('SHA-256', Buffer.from(facts))).toString('hex');
  await paste({ ...request, facts_sha256: hash }, facts);
  await sendSignature(page, await sign(tab, key));
  await told(page, /服务器可能已被篡改/);
}
