// Faults of the gateway and the browser, and attacks on links and sessions.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import vm from 'node:vm';

import {
  IN_CASE, custos, custosAll, custosProgram, decodedFrames, entries, expectFrame, ffmpeg, killServer, launch, newPage, origin,
  registerAgency, repository, run, seek, signIn, sparePort, startServer, step, until, upload, watch, words,
} from './harness.mjs';

await startServer();
const [browser] = await Promise.all([
  launch(),
  registerAgency(),
  // Larger than what a browser reads ahead.
  ffmpeg(words('-f lavfi -i testsrc2=s=320x240:r=10:d=60 -c:v libx264 -preset ultrafast -g 10 -b:v 5M -minrate 5M -maxrate 5M -bufsize 5M -nal-hrd cbr video.mp4')),
]);
const [video, frames] = await Promise.all([upload('video.mp4', IN_CASE), decodedFrames('video.mp4')]);
const content = fs.readFileSync('video.mp4');
const link = (person, evidence, options = '--purpose review') => custos(person, words(`link create ${evidence} ${options}`));
const bytesOf = async (response) => Buffer.from(await (await response).arrayBuffer());
const statusOf = async (...args) => {
  const response = await fetch(...args);
  await response.body?.cancel();
  return response.status;
};
const problem = (page, name) => page.locator(`.screen[data-problem=${name}]`).waitFor();

await step('a link is one view with any number of ranges', async () => {
  const { url, id } = await link('li.na', video);
  const { headers } = await fetch(url, { method: 'HEAD' });
  const { blake3 } = await custos('li.na', 'show', video);
  assert.deepEqual(['content-type', 'content-length', 'etag', 'accept-ranges'].map((it) => headers.get(it)),
    ['video/mp4', `${content.length}`, `"${blake3}"`, 'bytes']);
  assert((await run('curl', '--silent', '--fail', url)).equals(content));
  for (const [range, start, end] of [['0-0', 0, 1], ['8388600-9000000', 8388600, 9000001], ['-5', content.length - 5, content.length]]) {
    const response = await fetch(url, { headers: { range: `bytes=${range}` } });
    assert.deepEqual([response.status, response.headers.get('content-range')], [206, `bytes ${start}-${end - 1}/${content.length}`]);
    assert((await bytesOf(response)).equals(content.subarray(start, end)));
  }
  const past = await fetch(url, { headers: { range: `bytes=${content.length}-` } });
  assert.deepEqual([past.status, past.headers.get('content-range')], [416, `bytes */${content.length}`]);
  assert.equal((await entries(video, 'viewed')).length, 1);

  for (const altered of [url.replace(/(?<=links\/)./, (it) => (it === 'A' ? 'B' : 'A')), `${origin}/links/${id}/content`]) {
    assert.equal(await statusOf(altered), 403);
  }
  const running = await fetch(url);
  assert.deepEqual((await custosAll('li.na', 'link', 'ls')).map((it) => it.id), [id]);
  await custos('li.na', 'link', 'revoke', id);
  // On a busy machine, it can expire before the response.
  const short = await until('a short link is created', () => link('li.na', video, '--purpose review --valid-for 1s')
    .catch((error) => assert.match(error.message, /has expired/)));
  await until('a link expires', async () => await statusOf(short.url) === 403);
  assert.equal(await statusOf(url), 403);
  await assert.rejects(running.arrayBuffer(), 'a running download ends');
});

await step('the verifier accepts each range, and no changed or withheld byte', async () => {
  const context = vm.createContext({});
  vm.runInContext(fs.readFileSync(`${repository}/crates/console/assets/blake3.js`, 'utf8'), context);
  await Promise.all([1, 1024, 1025, 65_536, 65_537, 3 * 65_536 + 64, 9_000_000].map(async (size) => {
    const bytes = randomBytes(size);
    fs.writeFileSync(`${size}.bin`, bytes);
    const { evidence_id, blake3 } = await custos('developer', 'put', `${size}.bin`);
    const { url } = await link('developer', evidence_id);
    for (const [start, end] of [[0, 1], [size - 1, size], [Math.max(0, size - 700_000), size], [size >> 1, Math.min(size, (size >> 1) + 2000)]]) {
      const proof = await bytesOf(fetch(url.replace('content', `proof?start=${start}&end=${end}`)));
      const verify = (proof) => context.verifyRange(proof, blake3, size, start, end);
      assert(bytes.subarray(start, end).equals(verify(proof)), `${size}: ${start}..${end}`);
      const flipped = [0, 40, proof.length >> 1, proof.length - 1].filter((at) => at < proof.length)
        .map((at) => Buffer.from(proof).fill(proof[at] ^ 1, at, at + 1));
      for (const wrong of [...flipped, proof.subarray(0, -1), Buffer.concat([proof, Buffer.alloc(1)])]) {
        assert.throws(() => verify(wrong), /does not match/);
      }
    }
  }));
});

await step('a share discloses nothing without its code, and only its clip with it', async () => {
  const grant = await custos('li.na', words(`grant apply --scope view --evidence ${video} --clip 0:20.5-0:22 --purpose hearing --for Wei --relationship party`));
  await assert.rejects(link('li.na', video, `--grant ${grant.id}`), /pending/);
  await custos('wu.gang', words(`grant approve ${grant.id} --reason entitled`));
  await assert.rejects(link('zhao.min', video, `--grant ${grant.id}`), /another person/);
  await assert.rejects(link('li.na', video, `--grant ${grant.id} --bytes 0-99999`), /exceeds/);
  const { url, code } = await link('li.na', video, `--grant ${grant.id}`);
  const base = url.replace('/share/', '/links/');
  const [{ start, end }] = grant.clip.ranges;
  for (const name of ['content', 'layout', 'track', 'playlist.m3u8', `proof?start=${start}&end=${start + 1}`]) {
    assert.equal(await statusOf(`${base}/${name}`), 401, name);
  }
  const clip = await decodedFrames(`${base.replace('//', `//any:${code}@`)}/content`);
  assert.deepEqual(clip, frames.slice(200, 220));
  const withCode = (code) => ({ headers: { authorization: `Basic ${btoa(`:${code}`)}` } });
  for (const [from, to] of [[0, 1], [start - 1, start + 1], [end - 1, end + 1]]) {
    assert.equal(await statusOf(`${base}/proof?start=${from}&end=${to}`, withCode(code)), 403);
  }
  const edge = await bytesOf(fetch(`${base}/proof?start=${end - 1}&end=${end}`, withCode(code)));
  assert(edge.length < 1024 + 64 * 32 + 24 * 64, 'the rest of the frame is withheld');
  for (const [guess, status] of [[() => 'typo', 200], [(attempt) => `guess${attempt}`, 403]]) {
    for (let attempt = 0; attempt < 10; attempt++) await statusOf(`${base}/content`, withCode(guess(attempt)));
    assert.equal(await statusOf(`${base}/content`, withCode(code)), status);
  }
  assert.equal((await custosAll('li.na', 'link', 'ls')).filter((it) => it.blocked).length, 1);
  assert.match((await entries(video, 'viewed')).at(-1).detail, /^recipient Wei,/);
});

await step('positions after the end are rejected, and cause no view', async () => {
  const views = (await entries(video, 'viewed')).length;
  await assert.rejects(custos('li.na', words(`note add ${video} --at 99:00:00 --text late`)), /the recording ends/);
  await assert.rejects(custos('li.na', words(`grant apply --scope view --evidence ${video} --clip 5:00-6:00 --purpose test`)), /after the end/);
  assert.equal((await entries(video, 'viewed')).length, views);
});

const page = await signIn(browser, 'li.na');
await step('text and files of uploaders run no code', async () => {
  const attack = '<img src=x onerror=alert(1)>"\'\u202e';
  fs.writeFileSync('page.html', '<script>alert(1)</script>');
  const evidence = await upload('page.html', IN_CASE, '--media-type', 'text/html', '--location', attack, '--note', attack);
  await custos('li.na', 'note', 'add', evidence, '--text', attack);
  for (const path of [`evidence/${evidence}`, `search?text=${encodeURIComponent(attack)}`, 'case?id=2026-0417', `case?id=${attack}`]) {
    await page.goto(`${origin}/${path}`);
    assert.equal(await page.locator('img').count(), 0, path);
    assert.ok(!(await page.content()).includes('\u202e'), `${path} has a character that reverses text`);
  }
  const { headers } = await fetch((await link('li.na', evidence)).url);
  assert.deepEqual([headers.get('content-type'), headers.get('x-content-type-options')], ['application/octet-stream', 'nosniff']);
});

await step('a session needs its key, and its forms need its token', async () => {
  await watch(page, video);
  const cookies = await page.context().cookies();
  const header = (list) => list.map((it) => `${it.name}=${it.value}`).join('; ');
  const session = cookies.filter((it) => it.httpOnly);
  const source = (await page.locator('video').getAttribute('src')).replace(/verified\/\w+/, 'links');
  const other = await signIn(browser, 'li.na');
  const otherCookies = await other.context().cookies();
  assert.equal(await statusOf(origin + source, { headers: { cookie: header(cookies) } }), 200);
  for (const list of [[], session, otherCookies, [...session, ...otherCookies.filter((it) => !it.httpOnly)]]) {
    assert.equal(await statusOf(origin + source, { headers: { cookie: header(list) } }), 401);
  }
  const hold = (token) => statusOf(`${origin}/actions/hold`, {
    method: 'POST',
    headers: { cookie: header(cookies), ...token && { 'x-custos-csrf': token } },
    body: new URLSearchParams({ evidence: video, reason: 'complaint', request_id: randomUUID() }),
  });
  const tokenOf = (page) => page.evaluate(() => document.body.dataset.csrf);
  assert.deepEqual([await hold(), await hold(await tokenOf(other)), await hold(await tokenOf(page))], [403, 403, 200]);

  // The browser that has the key replaces a proof that has expired. A thief of the cookie cannot.
  await other.goto('about:blank');
  await other.context().clearCookies({ name: /proof/ });
  await other.goto(`${origin}/tasks`);
  await other.getByRole('heading', { name: 'Tasks' }).waitFor();
  assert.equal(await other.evaluate(() => new Promise((resolve) => {
    indexedDB.open('custos').onsuccess = ({ target }) => {
      target.result.transaction('keys').objectStore('keys').get('session').onsuccess = (event) => resolve(event.target.result.extractable);
    };
  })), false);
  const thief = await newPage(browser);
  await thief.context().addCookies(session);
  await thief.goto(`${origin}/tasks`);
  await thief.getByRole('heading', { name: 'You are not signed in.' }).waitFor();

  // A cookie that was set before does not become the session, and a link works once.
  await thief.context().addCookies([{ ...session[0], value: 'chosen' }]);
  const { url } = await custos('wang.fei', 'login');
  await thief.goto(url);
  await thief.waitForURL(`${origin}/`);
  assert(!header(await thief.context().cookies()).includes('chosen'));
  await thief.goto(`${origin}/evidence/${video}`);
  await problem(thief, 'not-permitted');
  assert.deepEqual(await thief.locator('main button:visible:enabled').allInnerTexts(), [], 'an administrator may do nothing');
  await other.goto(url);
  await other.getByRole('button', { name: 'Sign in with the new link' }).click();
  await other.getByText('has expired or was revoked').waitFor();

  await other.goto(`${origin}/search`);
  await other.getByRole('button', { name: 'li.na' }).click();
  await other.getByRole('button', { name: 'Sign out everywhere' }).click();
  await problem(page, 'ended');
  // A page that is closed while it navigates can stay open for ever.
  await other.locator('body:not([data-csrf])').waitFor();
  await Promise.all([page, other, thief].map((it) => it.context().close()));
});

await step('a flipped byte stops the player before it is shown', async () => {
  const offset = content.length >> 1;
  // It acts as a gateway that serves one wrong byte in the middle of the file.
  const gateway = http.createServer((request, response) => {
    request.pipe(http.request(origin + request.url, { method: request.method, headers: request.headers }, async (upstream) => {
      const body = Buffer.concat(await upstream.toArray());
      const [, start, end] = /proof\?start=(\d+)&end=(\d+)/.exec(request.url) ?? [];
      if (start <= offset && offset < end) body[offset - start] ^= 1;
      response.writeHead(upstream.statusCode, upstream.headers).end(body);
    }));
  });
  await once(gateway.listen(sparePort, '127.0.0.1'), 'listening');
  const page = await signIn(browser, 'li.na', {}, `http://localhost:${sparePort}`);
  await watch(page, video);
  await seek(page, 30);
  await page.getByText('Stopped: the data differs from the sealed evidence.').waitFor();
  assert(Math.abs(await page.locator('[data-offset]').innerText() - offset) < 2 * 65_536);
  assert.deepEqual(await page.evaluate(() => document.querySelector('video').readyState), 0);
  await page.close();
});

await step('a browser says what it lacks', async () => {
  const { url } = await custos('li.na', 'login');
  const withoutScripts = await newPage(browser, { javaScriptEnabled: false });
  await withoutScripts.goto(url);
  assert.match(await withoutScripts.locator('main').innerText(), /Scripts are off/);
  const old = await newPage(browser);
  await old.addInitScript(() => { delete window.HTMLDialogElement; });
  await old.goto(`${origin}/sign-in`);
  await old.getByText('This browser is too old').waitFor();
  await Promise.all([withoutScripts, old].map((it) => it.close()));
});

await step('the player works without what old browsers and iPhones lack', async () => {
  const page = await signIn(browser, 'li.na');
  await page.addInitScript(() => {
    for (const name of Object.keys(Element.prototype).filter((it) => it.startsWith('aria'))) delete Element.prototype[name];
    for (const name of ['at', 'findLast', 'findLastIndex']) delete Array.prototype[name];
    delete AbortSignal.timeout;
    delete Crypto.prototype.randomUUID;
    delete Document.prototype.fullscreenEnabled;
  });
  await watch(page, video);
  await page.click('#mute');
  assert.equal(await page.getAttribute('#mute', 'aria-pressed'), 'true');
  assert.equal(await page.locator('#full-screen, #lacks-recent:visible').count(), 0);
  assert.deepEqual(await page.evaluate(() => [[1, 2, 3].findLast((it) => it < 3), [1].findLastIndex(() => false), [1, 2].at(-1)]), [2, -1, 2]);
  await page.close();
});

const [verified, unverified] = [await signIn(browser, 'li.na'), await signIn(browser, 'wu.gang')];
await step('players go on after the gateway was killed, with and without a service worker', async () => {
  await unverified.addInitScript(() => { delete Navigator.prototype.serviceWorker; });
  const pages = [verified, unverified];
  await Promise.all(pages.map((it) => watch(it, video)));
  await verified.getByText('✓ Verified').waitFor();
  await unverified.getByText('Not verified: this browser runs no service worker').waitFor();
  assert.equal(await unverified.locator('#lanes .verified').count(), 0);
  const views = (await entries(video, 'viewed')).length;
  await killServer();
  for (const page of pages) {
    await page.getByText('Reconnecting…').waitFor();
    assert(await page.evaluate(() => document.querySelector('video').buffered.end(0) < 50), 'it needs the gateway');
    await page.locator('#timeline').evaluate((it) => { it.value = 50; it.dispatchEvent(new Event('input')); });
  }
  await startServer();
  for (const page of pages) {
    await until('it plays', () => page.evaluate(() => document.querySelector('video').currentTime > 50.5));
    await seek(page, 55.05);
    await expectFrame(page, frames, 550);
  }
  assert.equal((await entries(video, 'viewed')).length, views);
});

await step('the player stops when the clearance ends', async () => {
  await seek(verified, 1);
  await verified.keyboard.press('Space');
  await custos('wu.gang', words(`evidence classify ${video} --to state-secret --reason secret`));
  const classified = Date.now();
  await verified.waitForFunction(() => document.querySelector('video').readyState === 0, null, { polling: 20 });
  console.log(`stopped after ${Date.now() - classified} ms`);
  await problem(verified, 'ended');
  assert.equal(await unverified.locator('.screen').getAttribute('data-state'), 'ready');
  const grantsOf = async (person) => (await custosAll(person, 'grant', 'ls')).length;
  assert.deepEqual([await grantsOf('chen.jie'), await grantsOf('li.na'), await grantsOf('wu.gang')], [0, 1, 1], 'grants are classified too');
});

await step('the command line shows a suspended grant, and approves it again', async () => {
  fs.writeFileSync('statement.txt', 'a statement');
  const evidence = await upload('statement.txt', IN_CASE);
  const { id } = await custos('li.na', words(`grant apply --scope copy --evidence ${evidence} --purpose court`));
  const approved = await custos('wu.gang', words(`grant approve ${id} --reason entitled`));
  await custos('wu.gang', words(`evidence classify ${evidence} --to privacy --reason minor`));
  const obstacle = { cause: 'classification-raised', is_void: false, is_partial: false };
  assert.deepEqual(await custos('li.na', 'grant', 'show', id), { ...approved, obstacle });
  assert.match(String(await run(custosProgram, words('--config li.na.toml grant ls'))), /suspended, because the classification/);
  const copy = () => custos('li.na', words(`get ${evidence} --grant ${id} --scope copy -o statement-copy.txt`));
  await assert.rejects(copy(), /is suspended/);
  await custos('wu.gang', words(`grant approve ${id} --reason checked`));
  await copy();
});

await step('a configured gateway has TLS, and shows the tiles of the agency', async () => {
  await killServer();
  const { port } = new URL(origin);
  const listen = /https:\/\/([^"]+)/.exec(fs.readFileSync('data/client.toml', 'utf8'))[1].replace('localhost', '127.0.0.1');
  fs.writeFileSync('data/custosd.toml', `roles = ["ledger", "storage", "gateway"]
    data_dir = "."
    listen = "${listen}"
    profile = "2+1"
    key_file = "keys/kek"
    disks = ["disks/0", "disks/1", "disks/2"]
    node.name = "dev"
    tls = { ca = "tls/ca.pem", certificate = "tls/server.pem", key = "tls/server.key.pem" }
    [console]
    listen = "127.0.0.1:${port}"
    url = "https://localhost:${port}"
    certificate = "tls/server.pem"
    key = "tls/server.key.pem"
    tile_url = "https://localhost:${sparePort}/{z}/{x}/{y}.png"`);
  await startServer(words('run --config data/custosd.toml'));
  const route = await upload(`${repository}/crates/media/tests/files/route.mp4`);
  assert.deepEqual(await run('curl', '--silent', '--fail', '--cacert', 'data/tls/ca.pem', (await link('li.na', route)).url),
    fs.readFileSync(`${repository}/crates/media/tests/files/route.mp4`));
  const trusting = await launch('--ignore-certificate-errors');
  const page = await signIn(trusting, 'li.na');
  assert((await page.context().cookies()).every((it) => it.secure && it.name.startsWith('__Host-')));
  const tile = page.waitForRequest(new RegExp(`:${sparePort}/\\d+/\\d+/\\d+.png`));
  await watch(page, route);
  await page.getByText('✓ Verified').waitFor();
  await tile;
  await trusting.close();
});

await browser.close();
process.exit();
