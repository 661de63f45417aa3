// Starts what a page needs.

import { refresh, showFailure, startForms } from './forms.js';
import { startNavigation } from './navigation.js';
import { beginSignOn, completeSignOn, keepProven, leaveWhenSignedOut, prove, signIn } from './session.js';
import { localize } from './times.js';

const element = (id) => document.getElementById(id);

function startSignIn(form) {
  const link = location.hash.slice(1);
  const response = new URLSearchParams(location.search);
  const isStarted = Boolean(link) || response.has('state');
  history.replaceState(null, '', location.pathname);
  addEventListener('hashchange', () => location.reload());
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    try {
      const wanted = sessionStorage.getItem('wanted') ?? '/';
      await (link ? signIn(link) : completeSignOn(response));
      location.replace(location.origin + (link ? '/' : wanted));
    } catch (failure) {
      showFailure(form, failure);
      element('signing-in').hidden = true;
      element('how-to-sign-in').hidden = false;
    }
  });
  element('sign-on')?.addEventListener('submit', (event) => {
    event.preventDefault();
    beginSignOn().catch((failure) => showFailure(event.target, failure));
  });
  element('signing-in').hidden = !isStarted;
  element('how-to-sign-in').hidden = isStarted;
  if (isStarted && !(link && form.querySelector('button'))) form.requestSubmit();
}

// The proof of the session is too old. A new one is tried once.
async function resume() {
  const isRepeated = Date.now() - sessionStorage.getItem('resumed') < 5000;
  sessionStorage.setItem('resumed', Date.now());
  if (!isRepeated && await prove()) location.reload();
  else document.querySelector('main > .message').classList.remove('waiting');
}

// A control with `data-key` is used with that key.
function onKey(event) {
  const { target } = event;
  const isTyping = target.matches('textarea, select, input:not([type=range]):not([type=checkbox])');
  if (isTyping && event.key === 'Escape' && !event.isComposing) target.blur();
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  if (document.querySelector('dialog[open]')) return;
  if (event.key === ' ' && target.matches('button, summary, [type=checkbox]')) return;
  const key = event.key === ' ' ? 'space' : event.key.toLowerCase();
  const control = [...document.querySelectorAll('[data-key]')].find((it) => it.dataset.key === key);
  // A key that is held must not give several verdicts.
  if (!control || control.disabled || (event.repeat && control.id === 'pass')) return;
  event.preventDefault();
  if (control.matches('input, textarea')) control.focus();
  else control.click();
}

// The arrow keys move between the rows of a table.
function moveInTable(event) {
  const row = event.target.closest('tbody tr');
  const next = { ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling }[event.key];
  const link = next?.querySelector('a');
  if (!link) return;
  event.preventDefault();
  link.focus();
}

localize(document);
startForms();
startNavigation(document.querySelector('header'));
document.addEventListener('keydown', onKey);
document.addEventListener('keydown', moveInTable);
keepProven();
setInterval(keepProven, 15_000);
if (element('sign-in')) startSignIn(element('sign-in'));
if (document.body.dataset.csrf) leaveWhenSignedOut();
if (element('SIGNED_OUT') && location.pathname === '/') location.replace('/sign-in');
element('to-sign-in')?.addEventListener('click', () => sessionStorage.setItem('wanted', location.pathname + location.search));
if (element('PROOF_MISSING')) resume();
if (element('outdated')) {
  const update = async () => {
    const isCurrent = await refresh({ isBackground: true }).then(() => true, () => false);
    element('outdated').hidden = isCurrent;
    setTimeout(update, 5000);
  };
  setTimeout(update, 5000);
}
