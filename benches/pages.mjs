// Measures every page and picker of the console for each role. README.md has the command.
//
// It follows the links from each home page, so a new page is measured without a change here.
// It fails if a page misses its target or answers with an error.

import { execFile, spawn } from 'node:child_process';
import crypto from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';

const PAGE_MS_MAX = 200;
const YEAR_MS_MAX = 1000;
const INDEX_SECONDS_MAX = 3600;
/** The last day that the generator has filled. */
const DAYS_AHEAD = 375;
const KINDS_MAX = 150;
/** A kind of page is given up once its requests have taken this many times its target for each round. */
const PATIENCE = 1.5;
/** Name, role and unit. The last one finds few of its own among the records of the agency. */
const PEOPLE = [
  ['officer-7', 'officer', ''],
  ...['custodian', 'unit-head', 'auditor', 'administrator'].map((role) => [role, role, 'city']),
  ['squad-head', 'unit-head', 'squad-7'],
];

const { positionals: [data], values: options } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '20' }, only: { type: 'string', default: '' } },
});
const programs = process.env.CUSTOS_BIN_DIR;
if (!programs || !fs.existsSync(`${data}/ledger`)) {
  console.error('usage: CUSTOS_BIN_DIR=DIR node benches/pages.mjs DATA [--rounds 20] [--only PATTERN]');
  console.error('`custos-bench statistics --generate DATA` makes the data.');
  process.exit(2);
}

/** @param {number} days */
const day = (days) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
const YEAR = `period=${day(-1)}..${day(364)}`;
const MONTH = `period=${day(330)}..${day(360)}`;

// What people type, and no link leads to. Each is requested by the roles that have the page in front.
const TYPED = [
  ...['case', 'person', 'officer', 'unit', 'recorder', 'station'].flatMap((kind) =>
    ['', '1', '王', '12-34'].map((text) => ['/', `/pick?kind=${kind}&text=${text}`])),
  ...['patrol', '王建伟', '占道', '42'].map((text) => ['/search', `/search?text=${text}`]),
  ...['占道', '王建伟', '17'].map((text) => ['/cases', `/cases?text=${text}`]),
  ['/people', '/people?name=王'],
  ['/log', '/log?person=administrator'],
  ['/log', '/log?kind=reviewed'],
  ...[YEAR, MONTH].flatMap((period) =>
    [`/statistics?${period}`, `/statistics?${period}&by=officer`, `/assessment?${period}`].map((it) => ['/statistics', it])),
];

/**
 * @param {string} person
 * @param {string} command
 */
async function custos(person, command) {
  const args = ['--config', `${data}/${person}.toml`, '--json', ...command.split(' ')];
  return (await promisify(execFile)(`${programs}/custos`, args)).stdout;
}

/**
 * Signs in as a browser does, and returns a function that requests a page.
 * @param {string} person
 */
async function signIn(person) {
  const link = new URL(JSON.parse(await custos(`tls/${person}`, 'login')).url);
  const { publicKey, privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const proof = () => {
    const time = Date.now() + DAYS_AHEAD * 86_400_000;
    const signature = crypto.sign('sha256', Buffer.from(`custos session ${time}`), { key: privateKey, dsaEncoding: 'ieee-p1363' });
    return `${time}.${signature.toString('hex')}`;
  };
  const key = publicKey.export({ type: 'spki', format: 'der' }).subarray(-65).toString('hex');
  const body = new URLSearchParams({ key, proof: proof(), link: link.hash.slice(1) });
  const answer = await fetch(`${link.origin}/sign-in`, { method: 'POST', body, headers: { 'x-custos-csrf': '1' } });
  if (!answer.ok) throw new Error(`${person} cannot sign in: ${await answer.text()}`);
  const [session] = answer.headers.getSetCookie()[0].split(';');
  return async (/** @type {string} */ path) => {
    const headers = { cookie: `${session}; custos-proof-${link.port}=${proof()}`, 'accept-language': 'zh-CN' };
    const started = performance.now();
    const page = await fetch(link.origin + path, { headers });
    return { status: page.status, text: await page.text(), ms: performance.now() - started };
  };
}

/**
 * Returns what the addresses of one kind of page have in common.
 * @param {string} address
 */
function kindOf(address) {
  const { pathname, searchParams } = new URL(address, 'http://console');
  const path = pathname.replace(/\/[^/]*\d[^/]*/g, '/ID');
  if (path === '/statistics/records') return path;
  const fields = [...searchParams].map(([name, value]) => (['kind', 'list'].includes(name) ? `${name}=${value}` : name));
  const period = address.includes(YEAR) || /period=(this|last)-year/.test(address) ? '(year)' : address.includes(MONTH) ? '(month)' : '';
  return [path, ...new Set(fields.sort()), period].join(' ').trim();
}

/**
 * Prints the times of all pages of a person, and returns how many kinds miss their target.
 * @param {string} person
 */
async function measure(person) {
  const get = await signIn(person);
  /** @type {Map<string, Set<string>>} */
  const kinds = new Map();
  const add = (/** @type {string} */ address) => {
    const kind = kindOf(address);
    kinds.set(kind, (kinds.get(kind) ?? new Set()).add(address));
  };
  add('/');
  for (const [kind, [first]] of kinds) {
    if (kinds.size > KINDS_MAX) throw new Error(`the links lead to more than ${KINDS_MAX} kinds of pages`);
    TYPED.filter(([page]) => page === kind).forEach(([, address]) => add(address));
    // The links of a filtered page only combine filters.
    if (kind.includes(' ') && !['/case id', '/statistics period (month)'].includes(kind)) continue;
    for (const [tag, address] of (await get(first)).text.matchAll(/<a [^>]*?href="(\/[^"]*)[^>]*>/g)) {
      if (!/ download|\.(csv|zip|crt|html)\b/.test(tag)) add(address.replaceAll(/&(amp|#38);/g, '&').split('#')[0]);
    }
  }
  let misses = 0;
  for (const [kind, [...addresses]] of kinds) {
    if (!new RegExp(options.only).test(`${person} ${kind}`)) continue;
    const [rounds, answers] = [Number(options.rounds), /** @type {{ ms: number, status: number }[]} */ ([])];
    const target = kind.endsWith('(year)') ? YEAR_MS_MAX : PAGE_MS_MAX;
    const deadline = performance.now() + PATIENCE * rounds * target;
    for (let round = 0; round < rounds && performance.now() < deadline; round++) {
      answers.push(await get(addresses[Math.floor((round * addresses.length) / rounds)]));
    }
    const times = answers.map((it) => it.ms).sort((a, b) => a - b);
    const [p50, p95] = [0.5, 0.95].map((it) => Math.round(times[Math.ceil(it * times.length) - 1]));
    const failure = answers.find((it) => it.status !== 200);
    const isSlow = p95 >= target || answers.length < rounds;
    console.log([person, p50, p95, kind, failure ? `STATUS ${failure.status}` : isSlow ? 'SLOW' : ''].join('\t'));
    if (failure || isSlow) misses += 1;
  }
  return misses;
}

const start = ['dev', '--data', data, `--days-ahead=${DAYS_AHEAD}`, '--listen=127.0.0.1:0', '--console=127.0.0.1:0'];
const server = spawn(`${programs}/custosd`, start, {
  stdio: ['ignore', 'pipe', fs.openSync(`${data}/custosd.log`, 'w')],
  env: { ...process.env, CUSTOS_MEDIA: 'off' },
});
process.on('exit', () => server.kill());
for await (const line of createInterface(/** @type {import('node:stream').Readable} */ (server.stdout))) {
  if (line.startsWith('console ')) break;
}
for (let seconds = 0; ; seconds += 5) {
  try {
    await custos('client', 'find --limit=1');
    break;
  } catch (error) {
    if (server.exitCode !== null || seconds > INDEX_SECONDS_MAX) throw error;
    await sleep(5000);
  }
}

const endpoint = fs.readFileSync(`${data}/client.toml`, 'utf8').match(/https:[^"']+/)?.[0];
console.log(['person', 'p50 ms', 'p95 ms', 'page and fields'].join('\t'));
let misses = 0;
for (const [person, role, unit] of PEOPLE) {
  const isKnown = await custos('client', `person show ${person}`).catch(() => '');
  if (!isKnown) await custos('client', `person add ${person} --role=${role} --unit=${unit} --clearance=privacy`);
  const config = `${data}/tls/${person}.toml`;
  // An earlier run had another port.
  if (fs.existsSync(config)) fs.writeFileSync(config, fs.readFileSync(config, 'utf8').replace(/https:[^"']+/, String(endpoint)));
  else await custos('client', `ca issue ${person} --role=${role} --dir=${data}/tls --endpoint=${endpoint}`);
  misses += await measure(person);
}
console.log(`${misses} kinds of pages miss their target`);
server.kill();
await once(server, 'exit');
process.exitCode = misses > 0 ? 1 : 0;
