// The key of this browser, and requests that prove its possession.

const PROOF_RENEWAL_MS = 60_000;
const IDLE_MS = 30 * 60_000;
const signOuts = new BroadcastChannel('sign-out');
const { now, proofCookie, csrf } = document.body.dataset;
let clockOffset = Number(now) - Date.now();
let provenAt = -Infinity;

// A failed request. `code` is absent if the server did not respond.
export class Failure extends Error {
  constructor({ code, message, detail, field, metadata, is_explained: isExplained }, status) {
    super(message ?? text('offline'));
    Object.assign(this, { code, detail, field, metadata, isExplained, isFinal: status < 500 && status !== 429 });
  }
}

// Returns a text of the page in its language.
export function text(name) {
  return document.querySelector(`#texts [data-text="${name}"]`).textContent;
}

function done(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

async function keys(use) {
  const opening = indexedDB.open('custos');
  opening.onupgradeneeded = () => opening.result.createObjectStore('keys');
  const database = await done(opening);
  const transaction = database.transaction('keys', 'readwrite');
  const committed = new Promise((resolve) => { transaction.oncomplete = resolve; });
  const result = await done(use(transaction.objectStore('keys')));
  await committed;
  database.close();
  return result;
}

function hex(buffer) {
  return Array.from(new Uint8Array(buffer), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

function sign(key, message) {
  return crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, key, new TextEncoder().encode(message));
}

async function proofBy(key) {
  const time = Date.now() + clockOffset;
  return `${time}.${hex(await sign(key, `custos session ${time}`))}`;
}

// Sets the cookie that proves the key. Returns false if this browser has none.
export async function prove() {
  const key = await keys((store) => store.get('session'));
  if (!key) return false;
  const secure = proofCookie.startsWith('__Host-') ? '; Secure' : '';
  document.cookie = `${proofCookie}=${await proofBy(key)}; Path=/; SameSite=Lax${secure}`;
  provenAt = Date.now();
  return true;
}

export async function keepProven() {
  if (csrf && Math.abs(Date.now() - provenAt) > PROOF_RENEWAL_MS) await prove();
}

export function base64url(buffer) {
  const base64 = btoa(String.fromCharCode(...new Uint8Array(buffer)));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

export function newPair() {
  return crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign']);
}

export async function signIn(link) {
  await startSession(await newPair(), { link });
}

// Leaves for the provider of single sign-on. The nonce binds its token to a new key of this browser.
export async function beginSignOn() {
  const { url } = await (await request('/sign-on')).json();
  const pair = await newPair();
  const [state, verifier] = [0, 1].map(() => hex(crypto.getRandomValues(new Uint8Array(32))));
  await keys((store) => store.put({ pair, state, verifier }, 'sign-on'));
  const hash = async (bytes) => base64url(await crypto.subtle.digest('SHA-256', bytes));
  const nonce = await hash(await crypto.subtle.exportKey('raw', pair.publicKey));
  const challenge = await hash(new TextEncoder().encode(verifier));
  location.assign(`${url}&${new URLSearchParams({ state, nonce, code_challenge: challenge })}`);
}

// `response` is the query with which the provider has sent the browser back.
export async function completeSignOn(response) {
  const begun = await keys((store) => store.get('sign-on'));
  const isOwn = begun && begun.state === response.get('state');
  if (!isOwn || !response.get('code')) {
    const detail = isOwn ? response.get('error_description') ?? response.get('error') : undefined;
    throw new Failure({ code: 'SIGN_ON', message: document.getElementById('sign-in').dataset.failed, detail }, 403);
  }
  await keys((store) => store.delete('sign-on'));
  await startSession(begun.pair, { code: response.get('code'), verifier: begun.verifier });
}

export async function publicKeyOf(pair) {
  return hex(await crypto.subtle.exportKey('raw', pair.publicKey));
}

export async function startSession(pair, fields, path = '/sign-in') {
  const result = await post(path, { ...fields, key: await publicKeyOf(pair), proof: await proofBy(pair.privateKey) });
  // An enrolment that waits for approval has no session.
  if (result.check_code) return result;
  await keys((store) => store.put(pair.privateKey, 'session'));
  await prove();
  sessionStorage.clear();
  return result;
}

// On a shared computer, no tab may go on showing records after its session has ended.
export function leaveWhenSignedOut() {
  const leave = () => location.replace('/sign-in');
  const check = () => request('/account', { isBackground: true }).catch(({ code }) => code === 'SIGNED_OUT' && leave());
  signOuts.onmessage = leave;
  addEventListener('pageshow', (event) => event.persisted && check());
  let usedAt = Date.now();
  for (const name of ['pointerdown', 'keydown']) addEventListener(name, () => { usedAt = Date.now(); });
  setInterval(() => Date.now() - usedAt > IDLE_MS && check(), 60_000);
}

// Returns a successful response, or throws a `Failure`. A request in the background does not keep
// the session from becoming idle.
export async function request(url, options) {
  try {
    return await attempt(url, options);
  } catch (failure) {
    if (failure.code !== 'PROOF_MISSING' || !csrf) throw failure;
    // The clock of the server or of this machine can have been set since the page was loaded.
    const html = await (await attempt('/sign-in', { isBackground: true })).text();
    clockOffset = Number(new DOMParser().parseFromString(html, 'text/html').body.dataset.now) - Date.now();
    if (!await prove()) throw failure;
    return attempt(url, options);
  }
}

async function attempt(url, { isBackground, headers, timeout = 60_000, ...options } = {}) {
  await keepProven();
  headers = { accept: 'application/json', ...headers };
  if (isBackground) headers['x-custos-background'] = '1';
  let response;
  try {
    response = await fetch(url, { ...options, headers, signal: AbortSignal.timeout(timeout) });
  } catch {
    throw new Failure({});
  }
  if (response.ok) return response;
  const failure = await response.json().catch(() => null);
  throw failure ? new Failure(failure, response.status) : new Failure({});
}

export async function post(url, fields) {
  const headers = { 'x-custos-csrf': csrf ?? 'none' };
  return (await request(url, { method: 'POST', headers, body: new URLSearchParams(fields) })).json();
}

// Performs an action, or posts to a path. If that needs signatures, the server first returns the texts
// to sign. Forms also pass `signOutside`, which gets those that a session may not make.
export async function act(name, fields, signOutside) {
  const url = name.startsWith('/') ? name : `/actions/${name}`;
  const send = (field) => post(url, [...new URLSearchParams(fields), field]);
  const result = await send(['sign', signOutside ? 'anywhere' : '1']);
  if (name === 'sign-out') {
    await keys((store) => store.delete('session'));
    signOuts.postMessage(null);
  }
  if (result.sign_outside) return signOutside(result.sign_outside, (text) => send(['approval', text]));
  if (!result.sign) return result;
  const key = await keys((store) => store.get('session'));
  const signed = result.sign.split(' ').map(async (text) => `${text}.${base64url(await sign(key, text))}`);
  return send(['signature', (await Promise.all(signed)).join(' ')]);
}
