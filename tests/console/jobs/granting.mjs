// What the steps about grants, downloads and shared files have in common.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { run } from '../harness.mjs';
import { click } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */
/** @typedef {import('./office.mjs').Fields} Fields */

/** @type {(name: string, content: string | Buffer, mimeType?: string) => import('./office.mjs').File} */
export const file = (name, content, mimeType = 'application/octet-stream') => ({ name, mimeType, buffer: Buffer.from(content) });

/**
 * The custodian applies, and the unit head approves. Returns the ID of the grant.
 * @type {(office: Office, fields: Fields) => Promise<string>}
 */
export async function granted(office, fields) {
  const { message } = await office.send('custodian', 'apply', { scope: 'copy', purpose: '行政诉讼举证', ...fields });
  const [grant] = message.match(/G\d+/);
  await office.send('head', 'approve', { grant, reason: '同意' });
  return grant;
}

/**
 * Returns the page of an external party who has entered the code of a link.
 * @type {(office: Office, evidence: string, fields?: Fields) => Promise<Page>}
 */
export async function sharedWithParty(office, evidence, fields) {
  const grant = await granted(office, { evidence, scope: 'view', external: '1', name: '魏明', relationship: '当事人', ...fields });
  const { url, code } = await office.send('custodian', 'link', { grant, evidence });
  const page = await office.visitor();
  await page.goto(url);
  await page.getByLabel('提取码').fill(code);
  await click(page, '打开');
  await page.locator('.screen').waitFor();
  return page;
}

/**
 * Clicks a button or link, and saves its download in a new directory.
 * @type {(page: Page, button: string, scope?: Page) => Promise<{ name: string, saved: string, url: string }>}
 */
export async function download(page, button, scope = page) {
  const [started] = await Promise.all([page.waitForEvent('download'), click(scope, button)]);
  assert.equal(await started.failure(), null);
  const name = started.suggestedFilename();
  const saved = path.resolve(fs.mkdtempSync('download-'), name);
  await started.saveAs(saved);
  return { name, saved, url: started.url() };
}

/**
 * Downloads the package and the key file of the grant that a page shows. Python extracts the package,
 * and checks its checksums.
 * @param {Page} page
 */
export async function downloadPackage(page) {
  const [zip, keys] = [await download(page, '下载证据包'), await download(page, '下载公钥文件')];
  const extracted = path.resolve(fs.mkdtempSync('extracted-'));
  await run('python3', '-m', 'zipfile', '-e', zip.saved, extracted);
  const names = fs.readdirSync(extracted).sort();
  assert.match(names.join(' '), /^verify\.html verify\.py 证据包-G\d+ 请先阅读\.html$/);
  return { zip, keys: keys.saved, extracted, folder: path.join(extracted, names[2]) };
}
