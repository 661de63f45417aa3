// A cluster with an agency, a browser, and what the scripts in this directory share.
// Arguments: custosd, custos, the directory with the modules that drive browsers, three free ports.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

const programs = process.env.CUSTOS_BIN_DIR;
export const [custosd = `${programs}/custosd`, custosProgram = `${programs}/custos`] = process.argv.slice(2);
const [drivers = process.env.CUSTOS_BROWSER_DIR, apiPort, consolePort, sparePortText] = process.argv.slice(4);
export const ports = [apiPort, consolePort, sparePortText];
export const driver = createRequire(path.join(drivers, 'package.json'));
export const origin = `http://localhost:${consolePort}`;
export const sparePort = Number(sparePortText);
export const repository = path.resolve(path.dirname(new URL(import.meta.url).pathname), '../..');
export const isLong = Boolean(process.env.CUSTOS_TEST_LONG);
const WAIT_MS = Number(process.env.CUSTOS_WAIT_MS ?? 60_000);

export async function run(program, ...args) {
  const options = { encoding: 'buffer', maxBuffer: 1 << 28, env: { ...process.env, HOME: process.cwd() } };
  return (await promisify(execFile)(program, args.flat(), options)).stdout;
}

export const words = (text) => text.trim().split(/\s+/);
export const ffmpeg = (...args) => run('ffmpeg', words('-nostdin -v error -y'), ...args);

// Runs `custos` as a person, and returns the objects that it prints.
export async function custosAll(person, ...args) {
  const config = person === 'developer' ? 'data/client.toml' : `${person}.toml`;
  const output = await run(custosProgram, '--config', config, '--json', ...args);
  return output.toString().split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

export const custos = async (...args) => (await custosAll(...args))[0];

export async function until(what, condition, limitMs = WAIT_MS) {
  const deadline = Date.now() + limitMs;
  for (;;) {
    const result = await condition();
    if (result) return result;
    assert(Date.now() < deadline, `waited in vain until ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

export async function step(name, action) {
  const started = Date.now();
  const result = await action();
  console.log(`ok ${name} (${Date.now() - started} ms)`);
  return result;
}

const pages = [];
process.on('uncaughtException', async (error) => {
  console.error(error.stack);
  for (const page of pages.filter((it) => !it.isClosed())) {
    const shown = await page.locator('dialog[open], [role=alert]:visible, #notice').allInnerTexts().catch(() => []);
    console.error(page.url(), shown.filter(Boolean).join('\n'));
  }
  process.exit(1);
});

// A media worker adds entries to the custody log. A script that needs one turns it on.
process.env.CUSTOS_MEDIA ??= 'off';

let server;
process.on('exit', () => server?.kill('SIGKILL'));

// Returns the link that `custosd dev` prints.
export async function startServer(args = words(`dev --data data --profile 2+1 --listen 127.0.0.1:${apiPort} --console 127.0.0.1:${consolePort}`)) {
  server = spawn(custosd, args, { stdio: ['ignore', 'pipe', fs.openSync('custosd.log', 'a')] });
  for await (const line of createInterface(server.stdout)) {
    if (line.startsWith('console ') || args[0] !== 'dev') return line.split(' ')[1];
  }
  assert.fail(`custosd has ended:\n${fs.readFileSync('custosd.log')}`);
}

export async function killServer() {
  server.kill('SIGKILL');
  await once(server, 'exit');
}

export async function registerAgency() {
  const developer = (text, ...args) => custos('developer', words(text), ...args);
  const person = (name, options, ...args) => developer(`person add ${name} --out ${name}.toml ${options}`, ...args);
  await developer('unit add market --title Market');
  // The first one writes the certificate of the authority.
  await person('li.na', '--role custodian --unit market --clearance privacy');
  await Promise.all([
    person('wu.gang', '--role unit-head --unit market --clearance state-secret'),
    person('zhao.min', '--role officer --unit market --certificate-no 110421 --title', 'Zhao Min 赵敏'),
    person('sun.li', '--role officer --unit market --certificate-no 110422 --title', 'Sun Li 孙丽'),
    person('chen.jie', '--role officer --unit market --certificate-no 110423 --title', 'Chen Jie 陈杰'),
    person('wang.fei', '--role administrator --unit market'),
  ]);
  await developer('case open 2026-0417 --case-type penalty --unit market --custodian li.na --officer 110421 --officer 110422',
    '--title', 'Stall in the road 占道经营', '--party', 'Wei Ming=respondent', '--location', 'South Gate Market 南门市场');
  await developer('case move 2026-0417 --to investigation');
}

export const IN_CASE = words('--case 2026-0417 --stage investigation');

export async function upload(file, ...args) {
  return (await custos('developer', 'put', file, ...args)).evidence_id;
}

export const entries = async (evidence, action) =>
  (await custosAll('developer', 'log', 'show', evidence)).filter((it) => it.action === action);

export function launch(...args) {
  return driver('playwright-core').chromium.launch({ executablePath: '/usr/bin/chromium', args });
}

// Returns a page in a browser of its own. A script error or a violation of the content security
// policy fails the test.
export async function newPage(browser, options) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, timezoneId: 'Asia/Shanghai', locale: 'en-GB', ...options });
  context.setDefaultTimeout(WAIT_MS);
  if (process.env.CUSTOS_ASSETS) {
    await context.route('**/assets/*/*', (route) => route.fulfill({ path: `${repository}/crates/console/assets/${path.basename(route.request().url())}` }));
  }
  const page = await context.newPage();
  pages.push(page);
  page.on('pageerror', (error) => assert.fail(error.stack));
  page.on('console', (message) => assert.doesNotMatch(message.text(), /Content.Security.Policy/i));
  return page;
}

export async function signIn(browser, person, options, base = origin) {
  const page = await newPage(browser, options);
  await page.goto((await custos(person, 'login')).url.replace(origin, base));
  await page.locator('body[data-csrf]').waitFor();
  await page.goto(new URL('/search', page.url()).href);
  return page;
}

// Follows a link of the header, also one in a menu.
export async function tab(page, name) {
  await page.waitForLoadState();
  const link = page.locator('header nav').getByRole('link', { name, exact: true, includeHidden: true });
  if (await page.locator('#menu[aria-expanded=false]').isVisible()) await page.click('#menu');
  if (!await link.isVisible()) await link.locator('xpath=ancestor::details/summary').click();
  await Promise.all([page.waitForEvent('load'), link.click()]);
}

// Opens evidence, and starts to watch it.
export async function watch(page, evidence, state = 'ready', purpose = 'review') {
  await page.goto(new URL(`/evidence/${evidence}`, page.url()).href);
  await page.locator('#purpose input').fill(purpose);
  await page.keyboard.press('Enter');
  await page.locator(`.screen[data-state=${state}]`).waitFor();
}

// Pauses at a position, and waits for its frame.
export async function seek(page, position) {
  await page.evaluate((position) => {
    if (document.getElementById('player').dataset.playing === 'true') document.getElementById('play').click();
    const timeline = document.getElementById('timeline');
    timeline.value = position;
    timeline.dispatchEvent(new Event('input'));
  }, position);
  await until('the player has the frame', () => page.evaluate(() => [...document.querySelectorAll('video')]
    .every((it) => !it.seeking && it.readyState >= 2) || document.querySelector('[data-state=stopped]') !== null));
}

// Both functions return a picture as 64 by 48 shades of grey.
export function shownFrame(page, number = 0, weights = [0.299, 0.587, 0.114]) {
  return page.evaluate(([number, [red, green, blue]]) => {
    const video = document.querySelectorAll('video')[number];
    const { videoWidth: width, videoHeight: height } = video;
    const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
    context.drawImage(video, 0, 0);
    const [{ data }, sums] = [context.getImageData(0, 0, width, height), Array(64 * 48).fill(0)];
    // A pixel can lie across the edge of two cells. Each gets the share that the pixel covers of it.
    const shares = (pixels, cells) => Array.from({ length: pixels }, (_, at) => {
      const [from, to] = [at * cells / pixels, (at + 1) * cells / pixels];
      const [cell, edge] = [Math.floor(from), Math.floor(from) + 1];
      return to > edge ? [[cell, edge - from], [edge, to - edge]] : [[cell, to - from]];
    });
    const [rows, columns] = [shares(height, 48), shares(width, 64)];
    for (let at = 0; at < width * height; at++) {
      const grey = red * data[4 * at] + green * data[4 * at + 1] + blue * data[4 * at + 2];
      for (const [row, high] of rows[Math.floor(at / width)]) {
        for (const [column, wide] of columns[at % width]) sums[row * 64 + column] += grey * high * wide;
      }
    }
    return sums;
  }, [number, weights]);
}

export async function decodedFrames(file, ...options) {
  const bytes = await ffmpeg('-i', file, options, words('-an -fps_mode passthrough -vf scale=64:48:flags=area -pix_fmt gray -f rawvideo -'));
  return Array.from({ length: bytes.length / (64 * 48) }, (_, at) => bytes.subarray(at * 64 * 48, (at + 1) * 64 * 48));
}

// Returns the number of the decoded frame that is most like a picture, or -1 if none is like it.
export function matchingFrame(picture, frames) {
  const errors = frames.map((frame) => frame.reduce((sum, value, at) => sum + (value - picture[at]) ** 2, 0) / frame.length);
  const least = Math.min(...errors);
  return least < 100 ? errors.indexOf(least) : -1;
}

export const expectFrame = (page, frames, expected, number) => until(`frame ${expected} is shown`,
  async () => matchingFrame(await shownFrame(page, number), frames) === expected);

export const screenshots = process.env.CUSTOS_SCREENSHOTS;
const axe = fs.readFileSync(driver.resolve('axe-core/axe.min.js'), 'utf8');

async function faultsOf(page, width) {
  const violations = await page.evaluate(async () => (await axe.run({ resultTypes: ['violations'], preload: false })).violations);
  const serious = violations.filter((it) => ['serious', 'critical'].includes(it.impact));
  const needed = await page.evaluate(() => document.documentElement.scrollWidth);
  return serious.map((it) => `${it.id}: ${it.nodes[0].html}`).concat(needed === width ? [] : `it is ${needed} pixels wide`);
}

async function savePicture(page, stem) {
  const isWhole = Boolean(process.env.CUSTOS_WHOLE_PAGES);
  const fullPage = isWhole && await page.locator('dialog[open]').count() === 0;
  await page.screenshot({ path: isWhole ? `${stem}.png` : 'screen.png', caret: 'initial', fullPage });
  if (!isWhole) await ffmpeg(words('-i screen.png -quality 85'), `${stem}.webp`);
}

// Checks a screen at both widths, and in both colour schemes.
export async function inspect(page, name) {
  await page.evaluate(() => { document.getElementById('notice')?.replaceChildren(); });
  await page.evaluate(axe);
  const faults = [];
  for (const [width, height] of [[390, 844], [1280, 800]]) {
    for (const colorScheme of ['dark', 'light']) {
      // Each check takes a second.
      if (!screenshots && (width === 390) !== (colorScheme === 'dark')) continue;
      await Promise.all([page.setViewportSize({ width, height }), page.emulateMedia({ colorScheme })]);
      if (screenshots) await savePicture(page, `${screenshots}/${name}-${width}-${colorScheme}`);
      faults.push(...(await faultsOf(page, width)).map((it) => `at ${width}, ${colorScheme}: ${it}`));
    }
  }
  assert(faults.length === 0, [`${name} has faults`, ...faults].join('\n  '));
}

export async function submit(page, fields, button) {
  const dialog = page.getByRole('dialog');
  for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label).first().fill(value);
  await dialog.getByRole('button', { name: button, exact: true }).click();
  await dialog.waitFor({ state: 'hidden' });
}
