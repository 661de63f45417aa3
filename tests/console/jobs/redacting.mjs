// What the steps about redaction have in common.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { ffmpeg, until, words } from '../harness.mjs';
import { click } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */

/** A worker shares the processors with the browsers. */
export const SLOW = { timeout: 300_000 };

/** @type {(page: Page, keys: string) => Promise<void>} */
export async function press(page, keys) {
  for (const key of words(keys)) await page.keyboard.press(key);
}

/** @type {(page: Page, seconds: number) => Promise<void>} */
export async function goTo(page, seconds) {
  await page.locator('#controls:not([disabled])').waitFor();
  await press(page, `g ${[...String(seconds)].join(' ')} Enter`);
  await until('the frame is there', () => page.locator('video').evaluate((it, seconds) => !it.seeking && Math.abs(it.currentTime - seconds) < 0.01, seconds));
}

/**
 * Drags between two points, which are shares of an element.
 * @type {(page: Page, selector: string, from: number[], to: number[]) => Promise<void>}
 */
export async function drag(page, selector, from, to) {
  await page.locator(selector).scrollIntoViewIfNeeded();
  const { x, y, width, height } = await page.locator(selector).boundingBox();
  await page.mouse.move(x + from[0] * width, y + from[1] * height);
  await page.mouse.down();
  await page.mouse.move(x + to[0] * width, y + to[1] * height, { steps: 3 });
  await page.mouse.up();
}

/** @type {(actual: number[], expected: number[], tolerance: number) => void} */
export function assertNear(actual, expected, tolerance) {
  assert(actual.length === expected.length && actual.every((it, at) => Math.abs(it - expected[at]) <= tolerance), `${actual} is not ${expected}`);
}

/**
 * Waits for the editor, and opens the evidence if the page asks for that.
 * @param {Page} page
 */
export async function editing(page) {
  await page.waitForURL(/redactions\/RD\d+$/);
  await page.locator('#purpose:visible, #tools:not([disabled])').first().waitFor(SLOW);
  await page.locator('#purpose').evaluate((it) => it.hidden || it.requestSubmit());
  await page.locator('#tools:not([disabled])').waitFor(SLOW);
  return new URL(page.url()).pathname;
}

/** @type {(office: Office, evidence: string) => Promise<Page>} */
export async function startRedaction(office, evidence) {
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await click(page, '脱敏后提供');
  await page.fill('#redact [name=name]', '魏明');
  await page.fill('#redact [name=purpose]', '陈述申辩');
  await click(page, '开始脱敏');
  await editing(page);
  return page;
}

/**
 * Returns the masks that the server has, once the page calls them saved.
 * @type {(page: Page, kind?: string) => Promise<any[]>}
 */
export async function saved(page, kind) {
  await page.locator('#saving[data-state=saved]').waitFor();
  const { draft } = await page.evaluate(async () => (await fetch(`${location.pathname}/draft`)).json());
  return draft.masks.filter((it) => !kind || it.kind === kind);
}

/** @param {Page} page of the editor */
export async function submitCopy(page) {
  await click(page, '生成副本并提交');
  await click(page, '生成并提交复核');
  await page.getByText('正在等待未参与脱敏的部门负责人复核').waitFor(SLOW);
}

/** @type {(page: Page, file: string) => Promise<void>} */
export async function renderAndWatch(page, file) {
  await click(page, '生成副本并提交');
  await click(page, '生成后先查看');
  await page.waitForURL(/copy$/, SLOW);
  await saveShown(page, file);
}

/** @param {Page} page of the copy, while it plays */
export async function releaseCopy(page) {
  await page.getByText('已完整查看。').waitFor();
  await click(page, '放行');
  await click(page.locator('#release-copy'), '放行');
  await page.getByText('已放行，待交付').first().waitFor();
}

/**
 * Makes the link on the page of a released copy, and returns the page of its recipient.
 * @type {(office: Office, holder: Page) => Promise<Page>}
 */
export async function deliver(office, holder) {
  await click(holder, '生成链接');
  const page = await office.visitor();
  await page.goto(await holder.inputValue('#shared-link[open] [name=url]'));
  await page.getByLabel('提取码').fill(await holder.inputValue('#shared-link [name=code]'));
  await click(holder, '关闭');
  await click(page, '打开');
  await page.getByText('这是脱敏副本。').waitFor();
  await page.locator('.screen[data-state=ready] .is-copy', { hasText: '脱敏副本' }).waitFor();
  return page;
}

/** @type {(page: Page, url: string, method?: string) => Promise<{ status: number, body: Buffer }>} */
export async function fetched(page, url, method = 'GET') {
  const [status, text] = await page.evaluate(async ([url, method]) => {
    const response = await fetch(url, { method });
    return [response.status, btoa(Array.from(new Uint8Array(await response.arrayBuffer()), (it) => String.fromCharCode(it)).join(''))];
  }, [url, method]);
  return { status, body: Buffer.from(text, 'base64') };
}

/**
 * Saves the file that the player of a page shows.
 * @type {(page: Page, file: string) => Promise<Buffer>}
 */
export async function saveShown(page, file) {
  const source = await page.locator('.screen[data-state=ready]').evaluate(({ dataset }) =>
    dataset.link || sessionStorage.getItem(`link ${dataset.evidence} ${dataset.grant}`));
  const { status, body } = await fetched(page, `/links/${source}/content`);
  assert.equal(status, 200);
  fs.writeFileSync(file, body);
  return body;
}

/**
 * Whether the 16 by 16 pixels around a point are black.
 * @type {(file: string, seconds: number, x: number, y: number) => Promise<boolean>}
 */
export async function isBlack(file, seconds, x, y) {
  const pixels = await ffmpeg(words(`-i ${file} -ss ${seconds} -frames:v 1 -vf crop=16:16:${x - 8}:${y - 8} -pix_fmt gray -f rawvideo -`));
  assert.equal(pixels.length, 256);
  return pixels.every((it) => it < 20);
}

/** @type {(file: string, from: number, to: number) => Promise<boolean>} */
export async function isSilent(file, from, to) {
  const samples = await ffmpeg(words(`-i ${file} -ss ${from} -to ${to} -ac 1 -f u8 -`));
  assert(samples.length > 0);
  return samples.every((it) => Math.abs(it - 128) <= 1);
}
