// Single sign-on with a real provider, for `tests/tests/keys.py`, which has set the policy.

import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';

import { custos, custosAll, driver, launch, newPage, origin, sparePort, step, until } from './harness.mjs';

const { default: Provider } = await import(driver.resolve('oidc-provider'));
const issuer = `http://127.0.0.1:${sparePort}`;
const secret = `${randomUUID()} +%`;
fs.writeFileSync('client-secret', `${secret}\n`);
const GROUPS = { li: ['staff', 'records'], sun: ['staff', 'records'], nobody: ['patrol'] };
let provider;
let account;

// Replaces the provider with one that has a new key.
function startProvider(kid, alg, ...key) {
  const jwk = generateKeyPairSync(...key).privateKey.export({ format: 'jwk' });
  provider = new Provider(issuer, {
    jwks: { keys: [{ ...jwk, kid }] },
    clients: [{
      client_id: 'custos', client_secret: secret, id_token_signed_response_alg: alg,
      redirect_uris: [`${origin}/sign-in`], backchannel_logout_uri: `http://127.0.0.1:${new URL(origin).port}/sign-on/logout`,
    }],
    cookies: { keys: [secret] },
    pkce: { required: () => true },
    claims: { profile: ['preferred_username', 'groups'] },
    conformIdTokenClaims: false,
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, preferred_username: sub.slice(8), groups: GROUPS[sub.slice(8)] }) }),
    // Its own pages load fonts from elsewhere.
    renderError: (context, error) => { context.body = error; },
    features: {
      devInteractions: { enabled: false },
      backchannelLogout: { enabled: true },
      rpInitiatedLogout: {
        logoutSource: (context, form) => { context.body = `<!doctype html>${form}<button form="op.logoutForm" name="logout" value="yes">Sign out</button>`; },
        postLogoutSuccessSource: (context) => { context.body = 'Signed out'; },
      },
    },
  });
  const isKnown = async () => (await custosAll('keys/zheng', 'log', 'show')).some((it) => JSON.stringify(it).includes(kid));
  return until(`the ledger has the key ${kid}`, isKnown);
}

http.createServer(async (request, response) => {
  if (!provider) return response.writeHead(503).end();
  if (!request.url.startsWith('/interaction/')) return provider.callback()(request, response);
  if (!account) return provider.interactionFinished(request, response, { error: 'access_denied', error_description: 'wrong password' });
  const accountId = `account-${account}`;
  const grant = new provider.Grant({ accountId, clientId: 'custos' });
  grant.addOIDCScope('openid profile');
  return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}).listen(sparePort, '127.0.0.1').unref();

const [browser] = await Promise.all([launch(), startProvider('first-key', 'RS256', 'rsa', { modulusLength: 2048 })]);

async function signOn(name) {
  account = name;
  const page = await newPage(browser);
  await page.goto(`${origin}/search`);
  await page.getByRole('link', { name: 'Sign in' }).click();
  await page.getByRole('button', { name: 'agency account' }).waitFor();
  if (process.env.CUSTOS_SCREENSHOT) await page.screenshot({ path: process.env.CUSTOS_SCREENSHOT });
  await page.getByRole('button', { name: 'agency account' }).click();
  return page;
}

async function signedOn(name) {
  const page = await signOn(name);
  await page.waitForURL(`${origin}/search`);
  assert(await isSignedIn(page));
  return page;
}

const isSignedIn = async (page) => (await page.goto(`${origin}/search`)).ok();
const fails = (page, text) => page.locator('#sign-in [role=alert]', { hasText: text }).waitFor();

await step('the directory and the groups must both allow it', async () => {
  await fails(await signOn('sun'), 'maps to officer');
  await fails(await signOn('nobody'), 'not a registered person');
  const page = await signOn(undefined);
  await fails(page, 'wrong password');
  await page.goto(`${origin}/sign-in?code=of-an-attacker&state=${'0'.repeat(64)}`);
  await fails(page, 'not completed');
});

await step('signing out at the provider ends all sessions', async () => {
  const pages = [await signedOn('li'), await signedOn('li')];
  const forged = await fetch(`${origin}/sign-on/logout`, { method: 'POST', body: 'logout_token=e30.e30.AA' });
  assert.equal(forged.status, 400);
  assert(await isSignedIn(pages[1]));
  await pages[0].goto(`${issuer}/session/end`);
  await pages[0].getByRole('button').click();
  await pages[0].getByText('Signed out').waitFor();
  for (const page of pages) assert(!await isSignedIn(page));
});

await step('the provider changes its key', async () => {
  await startProvider('second-key', 'ES256', 'ec', { namedCurve: 'P-256' });
  const page = await signedOn('li');
  await custos('keys/li', 'logout');
  assert(!await isSignedIn(page));
});

await browser.close();
