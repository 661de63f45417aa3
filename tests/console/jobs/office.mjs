// An office as `custosd init` makes it. All that follows happens in browsers, in Chinese.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { enrol, plugInSecurityKey, signIn } from '../accounts.mjs';
import { approveAll, closed, fillIn } from '../approving.mjs';
import { custosd, inspect, isLong, launch, newPage, ports, repository, run, screenshots, until, words } from '../harness.mjs';
import { foreignTexts } from '../language.mjs';

export { tab } from '../harness.mjs';

/** @typedef {any} Page a page or a locator of Playwright */
/** @typedef {keyof typeof PEOPLE} Who */
/** @typedef {{ name: string, mimeType: string, buffer: Buffer }} File */
/** @typedef {Record<string, string>} Fields */

// The office runs all roles that `custosd init` gives it.
delete process.env.CUSTOS_MEDIA;

export const AGENCY = '南城市场监管局';
export const UNIT = '一中队';
/** The setup ends when the second one enrols, who then approves the others. */
export const PEOPLE = {
  admin: { id: 'wang.fei', title: '王飞' },
  admin2: { id: 'liu.yang', title: '刘洋', role: 'administrator', org_unit: 'agency' },
  custodian: { id: 'li.na', title: '李娜', role: 'custodian', org_unit: UNIT, clearance: 'privacy' },
  officer: { id: 'zhao.min', title: '赵敏', role: 'officer', org_unit: UNIT, certificate_no: '110421' },
  partner: { id: 'sun.li', title: '孙丽', role: 'officer', org_unit: UNIT, certificate_no: '110422' },
  auxiliary: { id: 'zhou.qiang', title: '周强', role: 'auxiliary', org_unit: UNIT },
  head: { id: 'wu.gang', title: '吴刚', role: 'unit-head', org_unit: UNIT, clearance: 'state-secret' },
  reviewer: { id: 'he.jing', title: '何静', role: 'reviewer', org_unit: UNIT },
  auditor: { id: 'zheng.yi', title: '郑义', role: 'auditor', org_unit: 'agency', clearance: 'state-secret' },
};

/** @type {(scope: Page, name: string | RegExp) => Promise<void>} */
export const click = (scope, name) =>
  scope.getByRole('button', { name, exact: true }).or(scope.getByRole('link', { name, exact: true })).first().click();

/**
 * Returns a number of the home page.
 * @type {(page: Page, label: string) => Promise<number>}
 */
export const countOf = async (page, label) => parseInt(await page.locator('.counts a', { hasText: label }).innerText(), 10);

/** @returns {Promise<string>} */
async function freePort() {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {net.AddressInfo} */ (server.address());
  server.close();
  return String(port);
}

export class Office {
  origin = '';
  /** The directory of `custosd init`. */
  dir = path.resolve('server');
  /** @type {string[]} What fails the run at its end. */
  faults = [];
  /** @type {any} */
  browser;
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #server;
  /** @type {Record<string, { account: import('../accounts.mjs').Account, passkey: object }>} */
  #enrolled = {};
  #signIns = 0;
  /** @type {Map<Who, Page>} */
  #pages = new Map();
  /** @type {Set<Page>} The pages of the current step. */
  #used = new Set();

  /** @param {string} [kept] keeps a new office, so that later runs start from a copy of it */
  static async open(kept) {
    if (kept) {
      fs.rmSync(`${kept}/work`, { recursive: true, force: true });
      fs.mkdirSync(`${kept}/work`, { recursive: true });
      process.chdir(`${kept}/work`);
    }
    const office = new Office();
    process.on('exit', () => office.#server?.kill('SIGKILL'));
    process.on('SIGTERM', () => process.exit(1));
    office.browser = await launch();
    if (kept && fs.existsSync('../enrolled.json')) {
      office.#enrolled = JSON.parse(fs.readFileSync('../enrolled.json', 'utf8'));
      office.origin = office.#enrolled.admin.account.origin;
      await run('cp', words('-a --sparse=always ../server .'));
      await office.#start();
      return office;
    }
    await office.#setUp(await office.#init());
    if (kept) {
      await office.restart({}, () => run('cp', words('-a --sparse=always server ..')));
      fs.writeFileSync('../enrolled.json', JSON.stringify(office.#enrolled));
    }
    return office;
  }

  /** @returns {Promise<string>} the link of the first administrator */
  async #init() {
    const [api, web, metrics] = await Promise.all(ports.map((it) => it ?? freePort()));
    const options = `--yes --json --language zh --host localhost --service none --port ${api} --console-port ${web} --metrics-port ${metrics}`;
    const { link } = JSON.parse(String(await run(custosd, 'init', '--dir', this.dir, words(options))));
    this.origin = new URL(link).origin;
    await this.#start();
    return link;
  }

  /** @param {Fields} [env] */
  async #start(env) {
    const log = fs.openSync('custosd.log', 'a');
    const server = spawn(custosd, ['run', '--config', `${this.dir}/custosd.toml`], { stdio: ['ignore', 'pipe', log], env: { ...process.env, ...env } });
    this.#server = server;
    await until('the server is ready', () => {
      assert.equal(server.exitCode, null, `custosd has ended:\n${fs.readFileSync('custosd.log')}`);
      return server.stdout?.read();
    });
  }

  async #stop() {
    if (this.#server?.kill()) await once(this.#server, 'exit');
  }

  /** @param {string} link */
  async #setUp(link) {
    const admin = await this.#enrol('admin', link);
    await admin.waitForURL(/first-steps$/);
    if (isLong) {
      // The agency has no name yet.
      for (const name of ['people', 'units', 'log', 'first-steps']) await this.inspect(await this.as('admin', `/${name}`), `${name}-new`);
    }
    await admin.getByLabel('单位名称').fill(AGENCY);
    await admin.getByLabel('时区').selectOption('480');
    await click(admin, '保存');
    await admin.locator('#agency-state .tag.on').waitFor();
    await fillIn(admin, 'add-unit', { title: UNIT });
    await closed(admin);
    for (const who of /** @type {Who[]} */ (Object.keys(PEOPLE).slice(1))) await this.#enrol(who, await this.invite(PEOPLE[who]));
    await this.approve();
    await this.tidy();
  }

  /** @type {(who: Who, link: string) => Promise<Page>} */
  async #enrol(who, link) {
    const page = await this.visitor();
    const account = await enrol(page, link, { method: 'passkey', ...PEOPLE[who] });
    const { credentials: [passkey] } = await (await plugInSecurityKey(page))('getCredentials');
    this.#enrolled[who] = { account, passkey };
    if (!account.checkCode) this.#pages.set(who, page);
    return page;
  }

  /**
   * Returns the link for a new person.
   * @type {(person: Fields) => Promise<string>}
   */
  async invite(person) {
    return (await this.send('admin', '/people/invite', { clearance: 'ordinary', ...person, secret: randomBytes(24).toString('hex') })).secret;
  }

  /**
   * Returns a page without a session, which closes at the end of the step.
   * @type {(options?: object) => Promise<Page>}
   */
  async visitor(options) {
    const page = await newPage(this.browser, { locale: 'zh-CN', baseURL: this.origin, ...options });
    page.context().on('request', (/** @type {{ url(): string }} */ request) => {
      if (/^http/.test(request.url()) && !request.url().startsWith(this.origin)) this.faults.push(`a page has requested ${request.url()}`);
    });
    this.#used.add(page);
    return page;
  }

  /**
   * Returns the page of a person who has signed in. In each step, it starts at the home page.
   * @type {(who: Who, url?: string) => Promise<Page>}
   */
  async as(who, url) {
    if (!this.#pages.has(who)) {
      const [page, { account, passkey }] = [await this.visitor(), this.#enrolled[who]];
      // A server rejects a passkey whose counter does not grow.
      const signCount = 1000 * ++this.#signIns;
      await (await plugInSecurityKey(page))('addCredential', { credential: { ...passkey, signCount } });
      await signIn(page, account);
      this.#pages.set(who, page);
    }
    const page = this.#pages.get(who);
    if (url || !this.#used.has(page)) await page.goto(url ?? '/');
    this.#used.add(page);
    return page;
  }

  /**
   * Sends the fields of a form without filling it in or confirming it. Steps prepare their data with it.
   * @type {(who: Who, action: string, fields: Fields | string[][]) => Promise<any>}
   */
  async send(who, action, fields) {
    return (await this.as(who)).evaluate(async (/** @type {[string, Fields]} */ [action, fields]) => {
      const main = document.querySelector('script[src$="/main.js"]')?.getAttribute('src') ?? '';
      const { send } = await import(main.replace('main.js', 'forms.js'));
      return send(action, [...new URLSearchParams(fields), ['warn', '']]).catch((/** @type {any} */ it) => Promise.reject(new Error(`${action}: ${it.message} ${it.detail}`)));
    }, [action, fields]);
  }

  /**
   * Returns a short video with H.264. No other has the same bytes.
   * @type {(name?: string) => File}
   */
  video(name = '执法记录.mp4') {
    const clip = fs.readFileSync(`${repository}/crates/media/tests/files/clip.mp4`);
    return { name, mimeType: 'video/mp4', buffer: Buffer.concat([clip, Buffer.from('\0\0\0\x18free'), randomBytes(16)]) };
  }

  /**
   * Uploads files with the named fields of the form, and returns their evidence IDs.
   * @type {(who: Who, files: File | File[] | string | string[], fields?: Fields) => Promise<string[]>}
   */
  async upload(who, files, fields = {}) {
    const page = await this.as(who, '/upload');
    await page.locator('#upload [type=file]').first().setInputFiles(files);
    for (const [name, value] of Object.entries(fields)) {
      await page.locator(`#upload [name=${name}]`).evaluate((/** @type {HTMLInputElement} */ it, /** @type {string} */ value) => { it.value = value; }, value);
    }
    await page.click('#start');
    const sealed = page.locator('#files > :is([data-state=sealed], [data-state=known])');
    await until('all files are sealed', async () => {
      assert.deepEqual(await page.locator('#files > [data-state=failed], #upload .failure:visible').allInnerTexts(), []);
      return await sealed.count() === [files].flat().length;
    });
    return sealed.locator('[data-shows=evidence_id]').allTextContents();
  }

  /** @type {(id: string, fields?: Fields) => Promise<void>} */
  async openCase(id, fields) {
    const usual = { title: '占道经营', case_type: 'penalty', org_unit: UNIT, custodian: 'li.na', officers: '110421,110422' };
    const { officers, ...others } = { id, ...usual, ...fields };
    await this.send('custodian', '/cases/open', [...Object.entries(others), ...officers.split(',').map((it) => ['officers', it])]);
  }

  /** The second administrator approves all changes. */
  async approve() {
    await approveAll(await this.as('admin2'));
  }

  /**
   * Starts the server again. With other variables, such as those of a false clock, everybody signs in again.
   * @type {(env?: Fields, whileStopped?: () => unknown) => Promise<void>}
   */
  async restart(env = {}, whileStopped = () => {}) {
    await this.#stop();
    try {
      await whileStopped();
    } finally {
      await this.#start(env);
    }
    if (Object.keys(env).length > 0) await this.forgetSessions();
  }

  /**
   * Runs a part of a step that moves the clock or breaks something, and then undoes all that it has done.
   * @param {() => Promise<unknown>} action
   */
  async aside(action) {
    await this.restart({}, () => run('cp', words('-a --sparse=always server before')));
    try {
      await action();
    } catch (error) {
      await this.describePages('aside');
      throw error;
    } finally {
      await this.forgetSessions();
      await this.restart({}, () => {
        fs.rmSync(this.dir, { recursive: true });
        fs.renameSync('before', this.dir);
      });
    }
  }

  /** @param {number} days by which libfaketime sets the clock of the server ahead of the real one */
  async setClockAhead(days) {
    const library = `/usr/lib/${os.machine()}-linux-gnu/faketime/libfaketimeMT.so.1`;
    assert(fs.existsSync(library), 'libfaketime is installed');
    await this.restart({ LD_PRELOAD: library, FAKETIME: `+${days}d`, FAKETIME_DONT_FAKE_MONOTONIC: '1' });
  }

  async forgetSessions() {
    await Promise.all([...this.#pages.values()].map((it) => it.context().close()));
    this.#pages.clear();
  }

  /**
   * Checks the language of a page. A text is reported for the first page that has it.
   * @type {(page: Page, name: string) => Promise<void>}
   */
  async read(page, name) {
    await page.waitForLoadState();
    for (const text of await foreignTexts(page)) {
      const fault = `is not plain Chinese: ${text}`;
      if (!this.faults.some((it) => it.endsWith(fault))) this.faults.push(`${name} ${fault}`);
    }
  }

  /**
   * Checks language and width, and in the long run also accessibility.
   * @type {(page: Page, name: string) => Promise<void>}
   */
  async inspect(page, name) {
    await this.read(page, name);
    const size = page.viewportSize();
    if (isLong || screenshots) {
      await inspect(page, `zh-${name}`).catch((error) => this.faults.push(error.message));
    } else {
      await page.setViewportSize({ width: 390, height: 844 });
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      if (width > 390) this.faults.push(`${name} is ${width} pixels wide`);
    }
    await page.setViewportSize(size);
  }

  /** @param {string} name of the step that has failed */
  async describePages(name) {
    for (const [at, page] of [...this.#used].filter((it) => !it.isClosed()).entries()) {
      const shown = await page.locator('h1, [role=alert]:visible, #notice').allTextContents().catch(() => []);
      console.error(`  ${name}-${at}.png`, decodeURI(page.url()), shown.join(' '));
      await page.screenshot({ path: `${name}-${at}.png`, caret: 'initial' }).catch(() => {});
    }
  }

  /** Stops the players and timers of a step. */
  async tidy() {
    const kept = new Set(this.#pages.values());
    const open = [...this.#used].filter((it) => !it.isClosed());
    await Promise.all(open.map((it) => (kept.has(it) ? it.goto('about:blank').catch(() => {}) : it.context().close())));
    this.#used.clear();
  }

  async close() {
    await this.browser.close();
    await this.#stop();
  }
}
