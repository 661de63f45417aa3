// Drives the Chromium in Qt WebEngine through the DevTools protocol. Playwright and Puppeteer need a newer one.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { driver, repository, screenshots, sparePort, until } from '../harness.mjs';

// Returns the only page. A script error fails the test. Downloads go to the working directory.
export async function openChromium(version) {
  const env = {
    HOME: process.cwd(), XDG_RUNTIME_DIR: path.resolve(fs.mkdtempSync('runtime-')),
    LANG: 'en_GB.UTF-8', TZ: 'Asia/Shanghai', PYTHONUTF8: '1', QT_QPA_PLATFORM: 'offscreen', QT_QUICK_BACKEND: 'software',
    QTWEBENGINE_REMOTE_DEBUGGING: `127.0.0.1:${sparePort}`,
    // The sandbox of these versions does not know the system calls of a current glibc.
    QTWEBENGINE_CHROMIUM_FLAGS: '--no-sandbox --disable-gpu --disable-background-networking',
  };
  const child = spawn(`${process.env[`CUSTOS_CHROMIUM_${version}_DIR`]}/python`, [`${repository}/tests/console/old_chromium/window.py`, process.cwd()],
    { env, stdio: ['pipe', 'inherit', 'inherit'] });
  child.on('exit', () => assert.fail('the browser has ended'));
  process.on('exit', () => child.kill('SIGKILL'));
  const target = await until('the browser has a page', () => fetch(`http://127.0.0.1:${sparePort}/json`).then(async (it) => (await it.json())[0], () => null));
  const socket = new (driver('ws'))(target.webSocketDebuggerUrl);
  await once(socket, 'open');
  socket.on('message', (text) => {
    const { id, method, params, result } = JSON.parse(text);
    if (!page.toleratesErrors) assert.notEqual(method, 'Runtime.exceptionThrown', JSON.stringify(params));
    socket.emit(method ?? `reply ${id}`, result);
  });
  const next = async (name) => (await once(socket, name, { signal: AbortSignal.timeout(120_000) }))[0];
  let sent = 0;
  const send = (method, params) => {
    socket.send(JSON.stringify({ id: ++sent, method, params }));
    return next(`reply ${sent}`);
  };
  const page = {
    toleratesErrors: false,
    // Returns nothing while the browser changes the page.
    async evaluate(action, ...values) {
      const reply = await send('Runtime.evaluate', { expression: `(${action})(...${JSON.stringify(values)})`, awaitPromise: true, returnByValue: true, userGesture: true });
      assert(!reply?.exceptionDetails, reply?.result.description);
      return reply?.result.value;
    },
    goto: (url) => Promise.all([next('Page.loadEventFired'), send('Page.navigate', { url: url.startsWith('/') ? pathToFileURL(url).href : url })]),
    isShown: (selector) => page.evaluate((it) => [...document.querySelectorAll(it)].some((element) => element.offsetHeight > 0), selector),
    waitFor: (selector) => until(`${selector} is shown`, () => page.isShown(selector))
      .catch(async (error) => assert.fail(`${error.message}\n${await page.text('body')}`)),
    text: (selector) => page.evaluate((it) => document.querySelector(it).innerText, selector),
    click: (selector) => page.evaluate((it) => document.querySelector(it).click(), selector),
    fill: (selector, text) => page.evaluate((it, value) => Object.assign(document.querySelector(it), { value }).dispatchEvent(new Event('input', { bubbles: true })), selector, text),
    choose(selector, file) {
      child.stdin.write(`${path.resolve(file)}\n`);
      return page.evaluate((it) => new Promise((resolve) => {
        document.querySelector(it).addEventListener('change', () => resolve(), { once: true });
        document.querySelector(it).click();
      }), selector);
    },
    async savePicture(name) {
      if (screenshots) fs.writeFileSync(`${screenshots}/chromium-${version}-${name}.png`, (await send('Page.captureScreenshot')).data, 'base64');
    },
  };
  await Promise.all([send('Runtime.enable'), send('Page.enable')]);
  assert.match(await page.evaluate(() => navigator.userAgent), new RegExp(`Chrome/${version}\\.`));
  return page;
}

// Returns `valid`, or the name of the fault that a verifier finds in a package or a receipt.
export async function verify(page, verifier, keys, chosen) {
  await page.goto(path.resolve(verifier));
  assert(!await page.isShown('#unsupported'));
  await page.choose('#keys', keys);
  await page.choose(fs.statSync(chosen).isDirectory() ? '#package' : '#receipt', chosen);
  return verdictOf(page);
}

export async function verdictOf(page) {
  await page.waitFor('#result[data-state]');
  const { fault, state } = await page.evaluate(() => ({ ...document.getElementById('result').dataset }));
  return fault ?? state;
}
