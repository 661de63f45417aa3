// Dialogs, and forms that are sent without leaving the page, so that a player goes on.

import { act, request, text } from './session.js';
import { inputValue, localize } from './times.js';

const DAY_MS = 86_400_000;
let noticeTimer;

export function notify(message) {
  const notice = document.getElementById('notice');
  notice.textContent = message;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => { notice.textContent = ''; }, 8000);
}

// Replaces the parts of the page that have `data-region` with their current state.
export async function refresh(options) {
  const response = await request(location.href, options);
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  for (const region of document.querySelectorAll('[data-region]')) {
    const current = page.getElementById(region.id);
    if (!current) continue;
    localize(current);
    const [before, after] = [region, current].map((it) => it.querySelectorAll('details'));
    if (before.length === after.length) after.forEach((it, at) => { it.open = before[at].open; });
    if (current.innerHTML !== region.innerHTML) region.replaceChildren(...current.childNodes);
  }
  document.dispatchEvent(new Event('refreshed'));
}

function clearFailure(form) {
  form.querySelector('.failure')?.replaceChildren();
  for (const field of form.querySelectorAll('[aria-invalid]')) field.removeAttribute('aria-invalid');
}

/**
 * Marks the control for a field of a command, such as `person.org_unit`, and returns its label.
 * @type {(form: HTMLFormElement, field?: string) => string | undefined}
 */
function markField(form, field) {
  const names = [field, field?.split('.').pop().replace(/_ms$/, '')];
  const named = names.map((name) => [...form.elements].find((it) => name && it.name === name)).find(Boolean);
  const control = named?.closest('record-picker')?.querySelector('[role=combobox]') ?? named;
  control?.closest('details')?.setAttribute('open', '');
  control?.setAttribute('aria-invalid', 'true');
  control?.focus();
  return control?.labels?.[0]?.firstChild.textContent;
}

// The ledger explains in English. Where the message suffices, that is one click away, as the rule always is.
function details(failure, label) {
  const small = (textContent) => Object.assign(document.createElement('small'), { lang: 'en', textContent });
  const whole = (failure.detail ?? '').replace(`${failure.field}:`, (name) => (label ? `${label}:` : name));
  const isShown = document.documentElement.lang === 'en' && !failure.isExplained;
  const [, folded, shown] = whole.match(isShown ? /^(?:(rejected by rule \w+): )?(.*)/s : /(.*)/s);
  const fold = document.createElement('details');
  fold.append(Object.assign(document.createElement('summary'), { textContent: text('details') }), small(folded));
  return [shown && small(shown), folded && fold].filter(Boolean);
}

export function showFailure(form, failure) {
  clearFailure(form);
  if (failure.name === 'AbortError' && !failure.message) return;
  // The message of an error of the browser itself is English.
  if (failure instanceof TypeError || (failure instanceof DOMException && /^[ -~]*$/.test(failure.message) && document.documentElement.lang !== 'en')) {
    failure = { message: text('browser-failed'), detail: failure.message };
  }
  const output = form.querySelector('.failure');
  const more = details(failure, markField(form, failure.field));
  if (failure.code === 'SIGNED_OUT') more.push(' ', Object.assign(document.createElement('a'), { href: '/sign-in', textContent: text('sign-in-again') }));
  if (output) output.replaceChildren(failure.message, ...more);
  else notify(failure.message);
}

export function openDialog(id, values = {}) {
  const dialog = document.getElementById(id);
  const form = dialog.querySelector('form');
  form.reset();
  clearFailure(form);
  delete form.dataset.requestId;
  for (const input of form.querySelectorAll('[data-days-ahead]')) {
    input.value = inputValue(new Date(Date.now() + input.dataset.daysAhead * DAY_MS));
  }
  for (const [name, value] of Object.entries(values)) {
    for (const field of form.querySelectorAll(`[name="${name}"]`)) {
      field.value = field.type === 'datetime-local' ? inputValue(new Date(value)) : value;
    }
  }
  for (const input of form.querySelectorAll('.pair [type=datetime-local]')) input.closest('.pair').classList.add('with-time');
  dialog.showModal();
}

// Returns the fields that are not empty, with local times as instants.
function fieldsOf(form, submitter) {
  const fields = new URLSearchParams();
  for (const [name, value] of new FormData(form)) {
    const isTime = form.elements[name].type === 'datetime-local';
    if (value) fields.append(name, isTime ? new Date(value).toISOString() : value);
  }
  if (submitter?.name) fields.set(submitter.name, submitter.value);
  return fields;
}

// Sends the fields to an action or a path, with the signatures that its commands need. It asks first if
// they stop grants or links, unless the field `warn` is empty.
export async function send(action, fields) {
  const all = new URLSearchParams(fields);
  if (!all.has('request_id')) all.set('request_id', crypto.randomUUID());
  if (!all.has('warn')) all.set('warn', '1');
  const result = await act(action, all, async (...args) => (await import('./sign_outside.js')).signOutside(...args, showFailure));
  if (!result.consequences) return result;
  await (await import('./consequences.js')).confirmConsequences(result.consequences);
  all.set('warn', '');
  return send(action, all);
}

function newSecret() {
  const base64 = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

async function perform(form, submitter) {
  if (form.ariaBusy === 'true') return;
  const { action } = form.dataset;
  if (!form.dataset.requestId) {
    for (const input of form.querySelectorAll('input[data-secret]')) input.value = newSecret();
  }
  const fields = fieldsOf(form, submitter);
  // If the outcome is unknown, the next attempt has the same ID and no second effect.
  fields.set('request_id', form.dataset.requestId ??= crypto.randomUUID());
  form.ariaBusy = 'true';
  let result;
  try {
    result = await send(action, fields);
  } catch (failure) {
    if (failure.isFinal) delete form.dataset.requestId;
    showFailure(form, failure);
    // Of several commands, the first ones can have taken effect.
    if (form.querySelector('[data-refreshes]')) refresh().catch(() => {});
    return;
  } finally {
    form.ariaBusy = 'false';
  }
  delete form.dataset.requestId;
  clearFailure(form);
  const next = result.next ?? form.dataset.next;
  if (next) {
    form.ariaBusy = 'true';
    sessionStorage.setItem('notice', result.message ?? '');
    sessionStorage.setItem('continues', true);
    location.replace(next);
    return;
  }
  form.closest('dialog')?.close();
  form.reset();
  form.dispatchEvent(new CustomEvent('performed', { detail: { result, fields } }));
  if (action === 'sign-out') {
    sessionStorage.clear();
    location.assign('/');
    return;
  }
  if (result.dialog) openDialog(result.dialog, result);
  else if (result.url) openDialog(result.code ? 'shared-link' : 'player-link', result);
  else notify(result.message);
  await refresh().catch((failure) => notify(failure.message));
}

function choosePeriod(form, daysAgo, days) {
  const midnight = (offset) => {
    const date = new Date();
    return inputValue(new Date(date.getFullYear(), date.getMonth(), date.getDate() + offset));
  };
  form.elements.since.value = daysAgo ? midnight(-daysAgo) : '';
  form.elements.until.value = days ? midnight(days - daysAgo) : '';
  form.requestSubmit();
}

async function copy(field) {
  field.select();
  await navigator.clipboard.writeText(field.value);
  field.form.querySelector('[role=status]').textContent = text('copied');
}

// Returns what the previous page of this tab has left for this one.
function take(name) {
  const value = sessionStorage.getItem(name);
  sessionStorage.removeItem(name);
  return value;
}

// The viewer has asked for this page as the next one of a queue. A link from elsewhere starts no view.
export let continues = false;

export function startForms() {
  // A browser that blocks storage has no session, and its pages say so.
  if (document.body.dataset.csrf) {
    continues = take('continues') !== null;
    notify(take('notice') ?? '');
  }
  for (const input of document.querySelectorAll('input[data-instant]')) {
    input.value = inputValue(new Date(input.dataset.instant));
  }
  for (const problem of document.querySelectorAll('form .failure[data-field]')) markField(problem.closest('form'), problem.dataset.field);
  document.addEventListener('submit', (event) => {
    const form = event.target;
    if (form.dataset.action) perform(form, event.submitter);
    else if (form.id === 'filters') location.assign(`/search?${fieldsOf(form)}`);
    else return;
    event.preventDefault();
  });
  document.addEventListener('click', (event) => {
    const button = event.target.closest('button');
    const { opens, prints, closes, copies, daysAgo, days, language, ...values } = button?.dataset ?? {};
    if (closes !== undefined) button.closest('dialog').close();
    if (opens) openDialog(opens, values);
    if (prints !== undefined) print();
    if (event.target.closest('[data-back]')) history.back();
    if (event.target.closest('[data-utc]') || (event.target.closest('time') && !event.target.closest('a, button'))) document.body.classList.toggle('utc');
    if (event.target.closest('[data-continues]')) sessionStorage.setItem('continues', true);
    if (copies) copy(button.form.elements[copies]);
    if (daysAgo !== undefined) choosePeriod(button.form, daysAgo, Number(days));
    if (language) {
      document.cookie = `custos-language=${language}; Path=/; Max-Age=31536000; SameSite=Lax`;
      location.reload();
    }
  });
}
