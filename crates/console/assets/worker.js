
// The service worker. It answers requests for /verified/HASH/SECRET/content with bytes that it has
// verified against HASH. The server has no such path, so a player cannot bypass it unnoticed.
// In the same way, `copy-content` and `sprite-content` are derived files of the link.
// The server puts blake3.js in front of this file.

const FRAME_BYTES = 64 << 10;
const READ_BYTES_MAX = 1 << 20;
// Players ask for the rest of a file, and some would read it all at once.
const RESPONSE_BYTES_MAX = 16 << 20;
// The time that a gateway has to start again.
const RETRY_MS_MAX = 60_000;
const FILES_MAX = 64;

const files = new Map();

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));
// A page that was reloaded without its cache starts without a worker.
self.addEventListener('message', (event) => event.waitUntil(self.clients.claim()));
self.addEventListener('fetch', (event) => {
  const url = new URL(event.request.url);
  const [, prefix, hash, secret, name = ''] = url.pathname.split('/');
  if (prefix !== 'verified' || url.origin !== location.origin) return;
  const key = `${hash}/${secret}/${name}`;
  if (!files.has(key)) files.set(key, new VerifiedFile(hash, secret, /^(copy|sprite)-/.exec(name)?.[0] ?? ''));
  if (files.size > FILES_MAX) files.delete(files.keys().next().value);
  event.respondWith(files.get(key).respond(event.request));
});

class Refused extends Error {
  constructor(code) {
    super(code);
    this.code = code;
  }
}

class VerifiedFile {
  constructor(hash, secret, prefix) {
    Object.assign(this, { hash, secret, prefix });
  }

  async respond(request) {
    try {
      this.layout ??= JSON.parse(new TextDecoder().decode(await this.download('layout')));
      return await this.content(request.headers.get('range'));
    } catch (error) {
      await this.report(error);
      return Response.error();
    }
  }

  async content(range) {
    const { size, type } = this.layout;
    const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(range) ?? [];
    let start = Number(first ?? 0);
    let end = last ? Math.min(size, Number(last) + 1) : size;
    if (first && !last) end = Math.min(end, start + RESPONSE_BYTES_MAX);
    if (start >= end) {
      return new Response(null, { status: 416, headers: { 'content-range': `bytes */${size}` } });
    }
    const headers = {
      'content-type': type,
      'content-length': end - start,
      'accept-ranges': 'bytes',
      'x-content-type-options': 'nosniff',
      'content-security-policy': "default-src 'none'",
    };
    if (first) headers['content-range'] = `bytes ${start}-${end - 1}/${size}`;
    let length = FRAME_BYTES;
    const pull = async (stream) => {
      try {
        const bytes = await this.read(start, Math.min(end, start + length));
        [start, length] = [start + bytes.length, Math.min(READ_BYTES_MAX, 4 * length)];
        stream.enqueue(bytes);
        if (start === end) stream.close();
      } catch (error) {
        await this.report(error);
        throw error;
      }
    };
    // Players abandon most responses, so nothing is read ahead.
    const body = new ReadableStream({ pull }, { highWaterMark: 0 });
    return new Response(body, { status: first ? 206 : 200, headers });
  }

  // Returns verified bytes of the file from `start` on. They can end before `end`.
  async read(start, end) {
    const { header_size, header_blake3, evidence_size, ranges } = this.layout;
    if (start < header_size) {
      // The gateway generates the header of a clip, so it has a hash of its own.
      this.header ??= await this.download('content', { range: `bytes=0-${header_size - 1}` });
      expectHash(hashFile(this.header), parseHash(header_blake3), 0);
      return this.header.slice(start, end);
    }
    let skipped = start - header_size;
    for (const [from, to] of ranges) {
      if (skipped < to - from) {
        const [first, last] = [from + skipped, Math.min(to, from + skipped + end - start)];
        const proof = await this.download(`proof?start=${first}&end=${last}`);
        return verifyRange(proof, this.hash, evidence_size, first, last);
      }
      skipped -= to - from;
    }
    throw new Mismatch(start);
  }

  async download(name, headers) {
    const deadline = Date.now() + RETRY_MS_MAX;
    for (;;) {
      try {
        const response = await fetch(`/links/${this.secret}/${this.prefix}${name}`, {
          headers: { accept: 'application/json', 'x-custos-background': '1', ...headers },
          signal: AbortSignal.timeout(RETRY_MS_MAX),
        });
        if (response.ok) return new Uint8Array(await response.arrayBuffer());
        const { code } = await response.json();
        // The page renews the proof of its session.
        if (![429, 503].includes(response.status) && code !== 'PROOF_MISSING') throw new Refused(code);
      } catch (error) {
        if (error instanceof Refused) throw error;
      }
      if (Date.now() > deadline) throw new Error('the gateway does not respond');
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }

  // Players retry for ever, so their page must stop them.
  async report(error) {
    const problem = error instanceof Mismatch ? 'mismatch' : error.code === 'integrity' && 'unreadable';
    // The recording plays without its sprite.
    if (!problem || this.prefix === 'sprite-') return;
    this.header = null;
    for (const client of await self.clients.matchAll()) {
      client.postMessage({ secret: this.secret, problem, offset: error.offset });
    }
  }
}
