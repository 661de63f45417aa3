// Invitations and accounts on a server of `custosd init`. CUSTOS_LINK is the link that it has printed,
// and CUSTOS_INVITER the configuration of an administrator with a certificate, without `.toml`.

import assert from 'node:assert/strict';
import { choosePassword, enrol, nextCode, plugInSecurityKey, signIn, signOut } from './accounts.mjs';
import { approveAll } from './approving.mjs';
import { custos, custosAll, inspect, isLong, launch, newPage, step, until, words } from './harness.mjs';

/** @typedef {import('./accounts.mjs').Page} Page */

const { CUSTOS_LINK: firstLink = '', CUSTOS_INVITER: inviter } = process.env;
const { origin } = new URL(firstLink);
const browser = await launch();
const [office, desk] = [await newPage(browser), await newPage(browser, { locale: 'zh-CN' })];

/** @type {(options: string) => Promise<string>} */
const invite = async (options) => (await custos(inviter, words(`person invite ${options}`))).url;
/** @type {(id: string) => Promise<any>} */
const statusOf = async (id) => (await custosAll(inviter, 'person', 'accounts')).find((it) => it.person.id === id);
/** @type {(page: Page, name: string) => Promise<unknown>} */
const look = async (page, name) => isLong && inspect(page, name);

/** @param {string} link */
async function expectEnded(link) {
  await desk.goto('about:blank');
  await desk.goto(link);
  await desk.getByText('此邀请已被使用、已过期或已被取消').waitFor();
}

/**
 * Signs in, and sends the same request again.
 * @param {import('./accounts.mjs').Account} account
 */
async function signInAndReplay(account) {
  const [sent] = await Promise.all([desk.waitForRequest('**/sign-in/account'), signIn(desk, account)]);
  const headers = { 'x-custos-csrf': 'none', accept: 'application/json' };
  const replayed = await fetch(sent.url(), { method: 'POST', headers, body: sent.postData() });
  assert.deepEqual([(await replayed.json()).code, replayed.headers.get('set-cookie')], ['SIGNATURE_INVALID', null]);
}

/**
 * @param {string} name of the button
 * @param {() => Promise<unknown>} [fill]
 */
async function change(name, fill) {
  await desk.goto(`${origin}/account`);
  await desk.getByRole('button', { name }).click();
  await fill?.();
  await Promise.all([desk.waitForEvent('load'), desk.locator('#change .primary').click()]);
}

await step('the first link makes one administrator', async () => {
  await office.goto(firstLink);
  await office.getByLabel('Full name').waitFor();
  await look(office, 'invitation');
  await enrol(office, firstLink, { method: 'passkey', id: 'wang.fei', title: 'Wang Fei 王飞' });
  await expectEnded(firstLink);
});

const brief = await invite('li.na --role custodian --unit market --valid-for 1s');
const officer = await step('an officer enrols a passkey, which counts when a second administrator approves', async () => {
  const link = await invite('zhao.min --role officer --unit market --certificate-no 110421');
  const account = await enrol(desk, link, { method: 'passkey' });
  await look(desk, 'check-code');
  await expectEnded(link);
  await assert.rejects(custos(inviter, 'approve', (await statusOf(account.id)).change, '--yes'), /another administrator/);
  await assert.rejects(signIn(desk, account), new RegExp(`尚待另一位管理员确认.*${account.checkCode}`));
  await approveAll(office, undefined, account.checkCode);
  await signIn(desk, account);
  return account;
});

await step('signing out clears all tabs, and a sign-in cannot be replayed', async () => {
  const tab = await desk.context().newPage();
  await tab.goto(`${origin}/search`);
  await signOut(desk);
  await tab.locator('#with-password').waitFor();
  await tab.close();
  await look(desk, 'sign-in');
  await signInAndReplay(officer);
});

await step('the officer adds a password, and signs in with it', async () => {
  await change('设置密码', () => choosePassword(desk, officer));
  await look(desk, 'account');
  await signOut(desk);
  await signInAndReplay({ ...officer, method: 'password' });
});

const replaced = await step('two administrators replace lost credentials with a password', async () => {
  const account = await enrol(desk, await invite('zhao.min'));
  await approveAll(office, undefined, account.checkCode);
  await assert.rejects(signIn(desk, officer), /此通行密钥无效/);
  await signIn(desk, account);
  return account;
});

await step('an invitation expires', async () => {
  const body = new URLSearchParams({ secret: new URL(brief).hash.slice(1) });
  await until('it has expired', async () => !(await fetch(`${origin}/invitation`, { method: 'POST', body })).ok);
  await expectEnded(brief);
});

if (isLong) {
  await step('the officer changes credentials', async () => {
    await plugInSecurityKey(desk);
    await change('添加通行密钥', async () => {
      await desk.getByLabel('当前密码').fill(replaced.password);
      await desk.locator('#change [name=code]').fill(await nextCode(replaced.app));
    });
    await change('更换密码和身份验证器', async () => {
      await desk.locator('.app svg').waitFor();
      await look(desk, 'new-password');
      await choosePassword(desk, replaced);
    });
    replaced.password = '门前三棵树 and 7 boats';
    await change('修改密码', async () => {
      for (const field of await desk.getByLabel('新密码').all()) await field.fill(replaced.password);
    });
    await change('删除通行密钥');
    assert.deepEqual((await statusOf(replaced.id)).passkeys, []);
    await signOut(desk);
    await signIn(desk, replaced);
  });

  await step('a page that was left open goes when its session has ended', async () => {
    await desk.clock.install();
    await desk.goto(`${origin}/search`);
    await desk.context().clearCookies();
    await desk.clock.fastForward('32:00');
    await desk.locator('#with-password').waitFor();
  });

  await step('at an IP address there are only passwords, and guesses are limited', async () => {
    const [page, address] = [await newPage(browser), origin.replace('localhost', '127.0.0.1')];
    await page.goto((await invite('li.na --role custodian --unit market')).replace(origin, address));
    await page.getByText('Passkeys are not available').waitFor();
    await page.getByLabel('User name').press('Enter');
    await choosePassword(page, { ...replaced, password: 'li.na12345678' });
    await page.keyboard.press('Enter');
    await page.getByText('easy to guess').waitFor();
    await look(page, 'enrol-password');
    const guess = () => signIn(page, { ...replaced, origin: address, password: 'a guess' }, '123456');
    for (let count = 0; count < 5; count++) await assert.rejects(guess(), /password or code is wrong/);
    await assert.rejects(guess(), /too many wrong attempts.* \d\d:\d\d/);
    assert.equal((await statusOf(replaced.id)).failures, 5);
  });
}

await browser.close();
