// The pages for signing in with a credential, for an invitation, and for one's own account.

import { showFailure } from './forms.js';
import { base64url, newPair, post, publicKeyOf, startSession } from './session.js';

/** @typedef {Record<string, string>} Fields */

// WebAuthn needs a host name.
const hasPasskeys = 'PublicKeyCredential' in window && !/^[\d.]+$|^\[/.test(location.hostname);

/** @param {string} selector */
const one = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
/** @param {string} selector */
const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);
/** @param {string} name */
const input = (name) => /** @type {HTMLInputElement} */ (one(`.credentials [name=${name}]`));
/** @param {string} text */
const bytes = (text) => Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (it) => it.charCodeAt(0));

/**
 * Shows or hides groups of fields. Hidden ones are neither checked nor sent.
 * @param {Record<string, boolean>} groups
 */
function show(groups) {
  for (const [id, isShown] of Object.entries(groups)) Object.assign(one(`#${id}`), { hidden: !isShown, disabled: !isShown });
}

/**
 * @param {HTMLElement} form
 * @param {(fields: Fields, button?: string | null) => Promise<void>} action
 */
function onSubmit(form, action) {
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (form.ariaBusy === 'true') return;
    form.ariaBusy = 'true';
    form.querySelector('.failure')?.replaceChildren();
    try {
      const fields = Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (form)));
      await action(/** @type {Fields} */ (fields), event.submitter?.getAttribute('value'));
    } catch (error) {
      const failure = /** @type {Error & { metadata?: Fields }} */ (error);
      const { check_code: checkCode, until } = failure.metadata ?? {};
      if (checkCode) failure.message += ` ${checkCode}`;
      if (until) failure.message += ` ${new Date(until).toLocaleTimeString('en-GB')}`;
      showFailure(form, failure);
    } finally {
      form.ariaBusy = 'false';
    }
  });
}

/**
 * Returns the response of an authenticator as JSON.
 * @param {Promise<Credential | null>} ceremony
 * @param {string[]} members
 */
async function responseOf(ceremony, members) {
  const credential = /** @type {PublicKeyCredential} */ (await ceremony.catch((error) => {
    throw new Error(one(error.name === 'InvalidStateError' ? '#passkey-exists' : '#passkey-failed').textContent ?? '');
  }));
  const response = Object.fromEntries(members.map((it) => [it, base64url(Reflect.get(credential.response, it))]));
  return JSON.stringify({ rawId: credential.id, response });
}

/** @returns {PublicKeyCredentialDescriptor[]} those of the account page that work at this address */
function ownPasskeys() {
  const here = all('[data-passkey]').filter((it) => it.dataset.origin === location.origin);
  return here.map((it) => ({ type: 'public-key', id: bytes(it.dataset.passkey ?? '') }));
}

/**
 * @param {string} challenge
 * @param {string} name
 */
async function createPasskey(challenge, name) {
  const ceremony = navigator.credentials.create({
    publicKey: {
      challenge: bytes(challenge),
      rp: { name: 'Custos' },
      // With a constant ID, an attempt that fails later would overwrite a passkey that works.
      user: { id: crypto.getRandomValues(new Uint8Array(16)), name, displayName: name },
      pubKeyCredParams: [-7, -8, -257].map((alg) => ({ type: 'public-key', alg })),
      authenticatorSelection: { residentKey: 'required', requireResidentKey: true, userVerification: 'required' },
      excludeCredentials: ownPasskeys(),
    },
  });
  return { origin: location.origin, new_passkey: await responseOf(ceremony, ['clientDataJSON', 'attestationObject']) };
}

/** @param {string} challenge */
async function usePasskey(challenge) {
  const ceremony = navigator.credentials.get({
    publicKey: { challenge: bytes(challenge), userVerification: 'required', allowCredentials: ownPasskeys() },
  });
  return { passkey: await responseOf(ceremony, ['clientDataJSON', 'authenticatorData', 'signature']) };
}

// A page keeps its secret, because the app can have it already.
async function showNewApp() {
  if (input('totp_secret').value) return;
  const { secret, qr } = await post('/sign-in/app', { id: input('id').value });
  input('totp_secret').value = secret;
  one('.app code').textContent = secret.replace(/.{4}/g, '$& ');
  one('.app .qr').replaceChildren(new DOMParser().parseFromString(qr, 'image/svg+xml').documentElement);
}

/**
 * Sends fields with a new key of this browser.
 * @param {string} path
 * @param {(challenges: Fields) => Fields | Promise<Fields>} fieldsFor
 * @returns {Promise<Fields>}
 */
async function begin(path, fieldsFor) {
  const pair = await newPair();
  const challenges = await post('/sign-in/challenges', { key: await publicKeyOf(pair) });
  return startSession(pair, { ...await fieldsFor(challenges), time: challenges.time }, path);
}

function startSignIn() {
  for (const form of all('#with-passkey, #with-password')) {
    onSubmit(form, async (fields) => {
      const next = location.origin + (sessionStorage.getItem('wanted') ?? '/');
      await begin('/sign-in/account', (challenges) => (fields.id ? fields : usePasskey(challenges.sign_in)));
      location.replace(next);
    });
  }
  one('#with-password').hidden = false;
}

/** @param {HTMLElement} form */
async function startInvitation(form) {
  const secret = location.hash.slice(1);
  addEventListener('hashchange', () => location.reload());
  const { person } = await post('/invitation', { secret });
  if (person) {
    Object.assign(input('id'), { value: person.id, readOnly: true });
    one('#invited strong').textContent = `${person.title ?? person.id} · ${person.role}`;
  }
  /** @param {boolean} isChosen */
  const choosePassword = (isChosen) => {
    show({ methods: !isChosen, chosen: isChosen, finish: isChosen });
    // The Enter key presses the first button that submits.
    for (const button of all('#methods button')) button.setAttribute('type', button.offsetParent ? 'submit' : 'button');
  };
  one('#back').addEventListener('click', () => choosePassword(false));
  onSubmit(form, async (fields, button) => {
    if (button === 'password') {
      await showNewApp();
      choosePassword(true);
      input('new_password').focus();
      return;
    }
    const result = await begin('/invitation/enrol', async ({ register }) => (
      { ...fields, secret, ...button === 'passkey' && await createPasskey(register, fields.id) }));
    if (!result.check_code) return location.replace('/');
    history.replaceState(null, '', '/sign-in');
    form.remove();
    one('#check-code').textContent = result.check_code;
    one('#inviter').textContent = result.inviter;
    one('#user-name').textContent = fields.id;
    show({ waiting: true });
    one('#waiting').focus();
  });
  show({ first: !person, named: true, invited: Boolean(person) });
  choosePassword(false);
}

/** @param {HTMLFormElement} form */
function startAccount(form) {
  const confirmation = /** @type {HTMLSelectElement} */ (one('#confirmation'));
  if (!(hasPasskeys && ownPasskeys().length) && confirmation.length > 1) confirmation.remove(0);
  const update = () => show({ current: confirmation.value === 'password' });
  confirmation.addEventListener('change', update);
  let [change, remove] = ['', ''];
  for (const button of all('[data-change]')) {
    button.addEventListener('click', () => {
      [change, remove] = [button.dataset.change ?? '', button.getAttribute('value') ?? ''];
      form.reset();
      form.querySelector('.failure')?.replaceChildren();
      one('#change-title').textContent = button.textContent;
      show({ chosen: ['password', 'app'].includes(change), app: change === 'app' });
      update();
      form.closest('dialog')?.showModal();
      if (change === 'app') showNewApp().catch((failure) => showFailure(form, failure));
    });
  }
  onSubmit(form, async (fields) => {
    const challenges = await post('/sign-in/challenges', { key: form.dataset.sessionKey });
    const proof = confirmation.value === 'passkey' && await usePasskey(challenges.change);
    const added = change === 'passkey' && await createPasskey(challenges.register, fields.id);
    const { message } = await post('/account', { ...fields, ...proof, ...added, remove, time: challenges.time });
    sessionStorage.setItem('notice', message);
    location.reload();
  });
}

for (const part of all(hasPasskeys ? '[data-with-passkeys]' : '[data-without-passkeys]')) part.hidden = false;
if (one('#with-password')) startSignIn();
if (one('#enrol')) startInvitation(one('#enrol')).catch((failure) => showFailure(one('#enrol'), failure));
if (one('#change')) startAccount(/** @type {HTMLFormElement} */ (one('#change')));
