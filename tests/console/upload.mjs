// Uploads in the browser, over a connection that fails.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import {
  custos, custosProgram, entries, inspect, isLong, launch, origin, registerAgency, run, signIn, sparePort, startServer, step, until, words,
} from './harness.mjs';

const MIB = 1 << 20;
// The link to the console stands still after `budget` bytes, and changes the next marked byte if `damages`.
const wire = { budget: Infinity, damages: false, sockets: new Set(), offsets: [] };
net.createServer((client) => {
  const server = net.connect(new URL(origin).port, '127.0.0.1');
  wire.sockets.add(client);
  for (const [one, other] of [[client, server], [server, client]]) one.on('error', () => {}).on('close', () => other.end());
  server.pipe(client);
  client.on('data', (data) => {
    const [offset, mark] = [/&offset=(\d+)\n/.exec(data.latin1Slice()), data.indexOf('MARK')];
    if (offset) wire.offsets.push(Number(offset[1]));
    if (wire.damages && mark >= 0) [data[mark], wire.damages] = [0, false];
    if (client.bytesRead > MIB && data.length > 4096 && (wire.budget -= data.length) < 0) client.pause();
    else server.write(data);
  });
}).listen(sparePort, '127.0.0.1');

function cutWire(budget) {
  for (const socket of wire.sockets) socket.destroy();
  wire.budget = budget;
}

await startServer();
const [browser] = await Promise.all([launch(), registerAgency()]);
const base = `http://localhost:${sparePort}`;
const page = await signIn(browser, 'zhao.min', { locale: 'zh-CN' }, base);
page.on('dialog', (leaving) => leaving.accept());
const row = (name, state) => page.locator(`#files > [data-state=${state}]`, { hasText: name });
const shown = (name, field, state = 'sealed') => row(name, state).locator(`[data-shows=${field}]`).textContent();
const choose = (name) => page.locator('[type=file]').setInputFiles(name);
const start = () => page.getByRole('button', { name: '开始上传' }).click();
const unfinished = () => page.evaluate(() => Object.values(localStorage).map((it) => JSON.parse(it).evidence));

async function upload(name, content) {
  if (content) fs.writeFileSync(name, content);
  await choose(name);
  await start();
}

async function expectSealed(name) {
  assert.equal(await shown(path.basename(name), 'sha256'), createHash('sha256').update(fs.readFileSync(name)).digest('hex'));
}

await step('an officer supplies a missing document from the page of its case', async () => {
  assert.deepEqual(await page.locator('header nav a').allTextContents(), ['首页', '检索', '案件', '上传', '待办', '调阅', '抽查', '统计']);
  await page.goto(`${base}/case?id=2026-0417`);
  await page.getByText('缺少文书：受理立案登记').getByRole('link').click();
  await page.waitForURL(/upload/);
  await page.getByLabel('执法人员').fill('110421，无此人');
  await upload('登记表.jpg', 'x');
  await page.getByText('有执法人员未登记').waitFor();
  await page.getByLabel('执法人员').fill('110421，Sun Li 孙丽');
  await start();
  const stored = await custos('li.na', 'show', await shown('登记表', 'evidence_id'));
  assert.deepEqual([stored.descriptor.kind, stored.descriptor.officers], ['document', ['110421', '110422']]);
  await page.getByRole('link', { name: '返回案件' }).click();
  await page.getByRole('link', { name: '登记表.jpg' }).waitFor();
  assert.equal(await page.getByText('缺少文书：受理立案登记').count(), 0);
});

await step('dropped files and folders are sealed once', async () => {
  await page.goto(`${base}/upload`);
  fs.mkdirSync('card/DCIM', { recursive: true });
  const sizes = { 'card/DCIM/a.mp4': 4 * MIB, 'card/b.wav': 4 * MIB + 1, 'c.pdf': 1025 };
  for (const [name, size] of Object.entries({ ...sizes, 'card/empty.txt': 0 })) fs.writeFileSync(name, randomBytes(size));
  const input = await page.context().newCDPSession(page);
  const data = { items: [], files: ['card', 'c.pdf'].map((it) => path.resolve(it)), dragOperationsMask: 1 };
  for (const type of ['dragEnter', 'dragOver', 'drop']) await input.send('Input.dispatchDragEvent', { type, x: 640, y: 160, data });
  await page.getByText('共 4 个文件').waitFor();
  await start();
  for (const name of Object.keys(sizes)) await expectSealed(name);
  await row('empty', 'failed').getByText('文件为空').waitFor();
  await upload('c.pdf');
  assert.equal(await shown('c.pdf', 'evidence_id', 'known'), await shown('c.pdf', 'evidence_id'));
});

await step('an upload continues after a lost connection and after a reload', async () => {
  // Whether the gateway has a durable chunk yet depends on its speed, so each try sends a little more than one.
  const interruptUntilBeyond = (offset) => until(`the upload continues beyond ${offset}`, () => {
    if (wire.offsets.at(-1) > offset) return true;
    if (wire.budget < 0) cutWire(9 * MIB);
    return false;
  });
  wire.budget = 9 * MIB;
  await page.getByLabel('地点').fill('南门市场');
  await upload('long.mp4', randomBytes(26 * MIB));
  await interruptUntilBeyond(0);
  await inspect(page, 'upload');
  const [opened] = await unfinished();
  await page.reload();
  await row('long', 'interrupted').waitFor();
  cutWire(Infinity);
  wire.offsets = [];
  await choose('long.mp4');
  await expectSealed('long.mp4');
  assert(wire.offsets[0] >= 8 * MIB, `continued at ${wire.offsets}`);
  assert.equal(await shown('long', 'evidence_id'), opened);
  assert.equal((await custos('li.na', 'show', opened)).descriptor.location, '南门市场');
  assert.deepEqual(await unfinished(), []);
});

await step('a cancelled upload is aborted, and can be repeated', async () => {
  await page.route('**/upload', (route) => (route.request().method() === 'PUT' ? route.abort() : route.continue()));
  await upload('wrong.mp4', 'wrong');
  const opened = await until('the upload is open', async () => (await unfinished())[0]);
  await page.getByRole('button', { name: '取消' }).click();
  await until('it is aborted', async () => (await entries(opened, 'upload-aborted')).length);
  await page.unrouteAll();
  await upload('wrong.mp4');
  await expectSealed('wrong.mp4');
});

await step('a changed byte and a wrong receipt are detected', async () => {
  wire.damages = true;
  await upload('damaged.txt', 'MARK'.repeat(100));
  await row('damaged', 'mismatch').getByRole('button', { name: '重试' }).click();
  await expectSealed('damaged.txt');
  await page.route('**/upload', async (route) => {
    const json = await (await route.fetch()).json();
    if (json.receipt) json.receipt.blake3 = '0'.repeat(64);
    await route.fulfill({ json });
  });
  await upload('wrong.mp4');
  await row('wrong', 'mismatch').waitFor();
  await page.unrouteAll();
});

// benches/large_file.mjs measures the memory that these two steps need.
if (isLong) await step('a file of more than 4 GiB is sealed', async () => {
  fs.writeFileSync('huge.mp4', randomBytes(MIB));
  fs.truncateSync('huge.mp4', 4096 * MIB);
  fs.appendFileSync('huge.mp4', randomBytes(1000));
  await page.goto((await custos('li.na', 'login')).url);
  await page.locator('#sign-in button').click();
  await page.getByRole('link', { name: '上传', exact: true }).click();
  await page.waitForURL(/upload/);
  await upload('huge.mp4');
  while (['chosen', 'queued', 'hashing', 'sending', 'sealing'].includes(await page.locator('#files > li').getAttribute('data-state'))) {
    await page.waitForTimeout(500);
  }
  assert.equal(await shown('huge', 'sha256'), (await run('sha256sum', 'huge.mp4')).toString().slice(0, 64));
});

if (isLong) await step('another program extracts its package', async () => {
  const { id } = await custos('li.na', words(`grant apply --scope copy --purpose court --evidence ${await shown('huge', 'evidence_id')}`));
  await custos('wu.gang', words(`grant approve ${id} --reason due`));
  await page.goto(`${origin}/grants/${id}`);
  const download = async (/** @type {string} */ name) => (await Promise.all([page.waitForEvent('download'), page.getByText(name).click()]))[0].path();
  const zip = await download('下载证据包');
  await run('python3', '-m', 'zipfile', '-e', zip, 'court');
  // Java reads its standard input with ZipInputStream, and checks each size and checksum.
  assert.match(String(await run('sh', '-c', 'jar t < "$0"', zip)), /^verify\.py$/m);
  fs.rmSync(zip);
  await run(custosProgram, 'verify', `court/证据包-${id}`, '--keys', await download('下载公钥文件'));
  fs.rmSync('court', { recursive: true });
});

await browser.close();
process.exit();
