// Approves as people do: in the console of a single server, or with the approval page.

import assert from 'node:assert/strict';
import path from 'node:path';
import { checkCodes } from './accounts.mjs';

/** @typedef {any} Page A page of Playwright, which is installed without its types. */
/** @typedef {{ name: string, file: string, passphrase: string, id: string, code: string }} Key */

export const APPROVAL_PAGE = new URL('../../docs/verifiers/approve.html', import.meta.url);
/** @type {WeakMap<Page, Page>} */
const tabs = new WeakMap();

/** @type {(page: Page, url: string) => Promise<void>} */
export const go = (page, url) => page.goto(new URL(url, page.url()).href);

/**
 * Returns the approval page, in a second tab of the person's browser.
 * @type {(page: Page, form?: string) => Promise<Page>}
 */
export async function approvalPage(page, form = 'sign') {
  if (!tabs.has(page)) {
    const tab = await page.context().newPage();
    tab.on('pageerror', (/** @type {Error} */ error) => assert.fail(error.stack));
    tab.on('request', (/** @type {{ url(): string }} */ request) => assert.match(request.url(), /^(file|blob):/));
    await tab.goto(APPROVAL_PAGE.href);
    tabs.set(page, tab);
  }
  await tabs.get(page).click(`[data-tab=${form}]`);
  return tabs.get(page);
}

/** @type {(page: Page, name: string) => Promise<Key>} */
export async function makeKey(page, name) {
  const [tab, passphrase] = [await approvalPage(page, 'make'), `${name} keeps 四 green teapots`];
  await tab.fill('#user', name);
  await tab.fill('#new-passphrase', passphrase);
  await tab.fill('#repeated', passphrase);
  const [download] = await Promise.all([tab.waitForEvent('download'), tab.click('#make button')]);
  await tab.waitForSelector('#card');
  const [id, code] = [await tab.inputValue('#key-id'), await tab.textContent('#key-code')];
  const file = path.resolve(code, download.suggestedFilename());
  await download.saveAs(file);
  return { name, file, passphrase, id, code };
}

/**
 * Pastes the request that the console shows into the approval page, and returns that.
 * @type {(page: Page) => Promise<Page>}
 */
export async function carryRequest(page) {
  const request = await page.inputValue('#sign-outside [name=request]');
  const tab = await approvalPage(page);
  await tab.fill('#request', request);
  await tab.waitForSelector('#review:visible, #notice:visible');
  return tab;
}

/**
 * Returns the signature, or an empty text if the page refuses. `code` is that of a new key.
 * @type {(tab: Page, key: Key, code?: string) => Promise<string>}
 */
export async function sign(tab, key, code) {
  if (code) await tab.fill('#requests input', code);
  await tab.setInputFiles('#sign-file', key.file);
  await tab.fill('#sign-passphrase', key.passphrase);
  await tab.click('#sign-button');
  await tab.waitForSelector('#signed:visible, #notice:visible');
  return tab.inputValue('#signature');
}

/** @type {(page: Page, signature: string) => Promise<void>} */
export async function sendSignature(page, signature) {
  assert(signature, 'the approval page has signed');
  await page.fill('#sign-outside [name=approval]', signature);
  await page.click('#sign-outside .primary');
  await page.waitForSelector('#sign-outside [aria-busy=true]', { state: 'detached' });
}

/**
 * Goes to the approval page and back. Returns what that has shown.
 * @type {(page: Page, key: Key, code?: string) => Promise<string>}
 */
export async function signOutside(page, key, code) {
  const tab = await carryRequest(page);
  const shown = await tab.innerText('#requests');
  await sendSignature(page, await sign(tab, key, code));
  return shown;
}

/**
 * Approves the changes that others have proposed. On a cluster, that needs a key.
 * @type {(page: Page, key?: Key, code?: string) => Promise<void>}
 */
export async function approveAll(page, key, code) {
  await go(page, '/approvals');
  const buttons = page.locator('button[name=changes]');
  do {
    const request = page.locator(`#${await buttons.first().getAttribute('value')}`);
    const isEnrolment = await request.locator('[name=check_code]').count() > 0;
    if (isEnrolment) await request.locator('[name=check_code]').fill(checkCodes.get(await request.locator('dd[translate=no]').innerText()));
    if (!isEnrolment && await page.isVisible('[data-opens=approve-all]')) {
      await page.click('[data-opens=approve-all]');
      await page.click('#approve-all .primary');
    } else {
      await buttons.first().click();
    }
    if (key) await signOutside(page, key, code);
    await request.waitFor({ state: 'detached' });
  } while (await buttons.count() > 0);
}

/**
 * Opens a dialog, fills in its fields by their names, and sends it.
 * @type {(page: Page, dialog: string, fields?: Record<string, string>) => Promise<void>}
 */
export async function fillIn(page, dialog, fields = {}) {
  await page.locator(`[data-opens=${dialog}]`).first().click();
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`#${dialog} [name=${name}]`);
    await (await page.locator(`#${dialog} select[name=${name}]`).count() ? field.selectOption(value) : field.fill(value));
  }
  await page.click(`#${dialog} .primary`);
}

/** @type {(page: Page) => Promise<void>} */
export const closed = (page) => page.waitForFunction(() => !document.querySelector('dialog[open]'));
