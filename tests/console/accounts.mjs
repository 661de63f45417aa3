// Enrols and signs in as a person does, with a virtual security key or an authenticator app.

import { createHmac } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';

/** @typedef {any} Page a page of Playwright */
/** @typedef {{ secret: string, step: number }} App its key, and the time step of its last code */
/** @typedef {{ id: string, method: string, origin: string, password: string, app: App, checkCode?: string }} Account */

/** @type {Map<string, string>} What each person would tell an administrator who asks. */
export const checkCodes = new Map();

const STEP_MS = 30_000;
const securityKeys = new WeakMap();

/**
 * @param {Page} page
 * @returns {Promise<(method: string, parameters?: object) => Promise<any>>} sends a command to the key
 */
export async function plugInSecurityKey(page) {
  if (securityKeys.has(page)) return securityKeys.get(page);
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('WebAuthn.enable');
  const options = { protocol: 'ctap2', transport: 'usb', hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  const key = await devTools.send('WebAuthn.addVirtualAuthenticator', { options });
  securityKeys.set(page, (/** @type {string} */ method, parameters = {}) => devTools.send(`WebAuthn.${method}`, { ...key, ...parameters }));
  return securityKeys.get(page);
}

/**
 * Returns a code that was not used. A server also accepts that of the next step, which saves a wait.
 * @param {App} app
 */
export async function nextCode(app) {
  await setTimeout(Math.max(0, app.step * STEP_MS + 100 - Date.now()));
  app.step = Math.max(app.step + 1, Math.floor(Date.now() / STEP_MS));
  const bits = [...app.secret].reduce((sum, it) => sum * 32n + BigInt('ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(it)), 0n);
  const key = Buffer.from(bits.toString(16).padStart(40, '0'), 'hex');
  const hash = createHmac('sha1', key).update(app.step.toString(16).padStart(16, '0'), 'hex').digest();
  return String((hash.readUInt32BE(hash[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

/**
 * Fills in a new password, and sets the app up with the key that the page shows.
 * @param {Page} page
 * @param {Account} account
 */
export async function choosePassword(page, account) {
  await page.locator('.app svg').waitFor();
  account.app = { secret: (await page.locator('.app code').innerText()).replace(/\s/g, ''), step: 0 };
  for (const name of ['new_password', 'repeated']) await page.locator(`[name=${name}]`).fill(account.password);
  await page.locator('[name=new_code]').fill(await nextCode(account.app));
}

/**
 * Waits for a session or a check code, and fails with the error that the page shows instead.
 * @param {Page} page
 */
async function outcome(page) {
  const failure = '.credentials .failure:visible';
  await page.locator(`body[data-csrf], #check-code:visible, ${failure}`).first().waitFor();
  const [shown] = await page.locator(failure).allTextContents();
  if (shown) throw new Error(shown);
  await page.waitForLoadState();
}

/**
 * @param {Page} page
 * @param {string} link
 * @param {{ method?: string, id?: string, title?: string }} options `id` and `title` are for the first administrator
 * @returns {Promise<Account>}
 */
export async function enrol(page, link, { method = 'password', id, title } = {}) {
  await page.goto('about:blank');
  await page.goto(link);
  await page.locator('#methods').waitFor();
  const name = page.locator('#enrol [name=id]');
  if (await name.isEditable()) {
    await page.locator('#enrol [name=title]').fill(title ?? id);
    await name.fill(id);
  }
  const { origin } = new URL(link);
  const account = { id: await name.inputValue(), method, origin, password: 'river lamp 42 tea', app: { secret: '', step: 0 } };
  if (method === 'passkey') await plugInSecurityKey(page);
  await page.locator(`#methods [value=${method}]`).click();
  if (method === 'password') {
    await choosePassword(page, account);
    await page.locator('#finish .primary').click();
  }
  await outcome(page);
  const [checkCode] = await page.locator('#check-code').allInnerTexts();
  checkCodes.set(account.id, checkCode);
  return { ...account, checkCode };
}

/**
 * @param {Page} page
 * @param {Account} account
 * @param {string} [code] replaces the app's
 */
export async function signIn(page, { id, method, origin, password, app }, code) {
  await page.goto(`${origin}/sign-in`);
  const fields = method === 'password' ? { id, password, code: code ?? await nextCode(app) } : {};
  for (const [name, value] of Object.entries(fields)) await page.locator(`#with-password [name=${name}]`).fill(value);
  await page.locator(`#with-${method} button`).click();
  await outcome(page);
}

/** @param {Page} page */
export async function signOut(page) {
  await page.locator('[data-opens=account]').click();
  await page.locator('#account .primary').click();
  await page.locator('#with-password').waitFor();
}
