// Selects evidence, and sends an action for it in batches. The browser leads, because it signs each command.

import { find, showState } from './elements.js';
import { notify, refresh, send, showFailure } from './forms.js';
import { request } from './session.js';

/**
 * @typedef {{ id: string, title: string, unit: string, case?: string }} Item
 * @typedef {{ failed: Record<string, string>, notice?: string, record?: { kind: string, id: string, name: string } }} Outcome
 */

const SELECTED_MAX = 100_000;
const CASES_MAX = 256;
const GRANTS_OF_PAGE_MAX = 100;
const table = find('#selection', HTMLFormElement);
const report = find('#bulk-report', HTMLDialogElement);
const { selectedText = '', counts = '', tooMany = '' } = report.dataset;
/** @type {Map<string, Item>} It can have items of other pages. */
const selected = new Map();
let isListing = false;
/** @type {HTMLInputElement | undefined} */
let lastClicked;

const boxes = () => [...table.querySelectorAll('input')].filter((it) => it.name === 'evidence');
/** @param {string} name */
const part = (name) => find(`#bulk-${name}`, HTMLElement);
/** @type {(href: string, textContent: string) => HTMLAnchorElement} */
const link = (href, textContent) => Object.assign(document.createElement('a'), { href, textContent });

/** @type {(box: HTMLInputElement, isSelected: boolean) => void} */
function select(box, isSelected) {
  if (isSelected) selected.set(box.value, { id: box.value, title: box.dataset.title ?? '', case: box.dataset.case, unit: box.closest('tr')?.dataset.unit ?? '' });
  else selected.delete(box.value);
}

function showSelection() {
  const [all, { size }] = [boxes(), selected];
  if (all.length === 0) return;
  for (const box of all) {
    box.checked = selected.has(box.value);
    box.closest('tr')?.classList.toggle('selected', box.checked);
  }
  const checked = all.every((it) => it.checked);
  Object.assign(find('#select-page', HTMLInputElement), { checked, indeterminate: size > 0 && !checked });
  for (const line of document.querySelectorAll('#selected, [data-selected]')) line.textContent = size ? selectedText.replace('{}', String(size)) : '';
  for (const button of table.querySelectorAll('[data-opens]')) button.toggleAttribute('disabled', size === 0 || isListing);
  // The page of a case leads here to add evidence to it.
  table.querySelector('[data-opens=bulk-assign]')?.setAttribute('data-case', new URLSearchParams(location.search).get('into') ?? '');
  const videos = table.querySelectorAll('[data-video]:checked').length;
  find('#compare', HTMLButtonElement).disabled = videos !== size || size < 2 || size > 4;
  const whole = table.querySelector('#select-result');
  whole?.toggleAttribute('hidden', Number(whole.getAttribute('data-total')) === all.length);
}

/**
 * Lists the result now, so that the action includes nothing that arrives after the person has seen the count.
 * @param {DOMStringMap} result
 */
async function selectResult({ search, total }) {
  const query = new URLSearchParams(search);
  query.delete('after');
  isListing = true;
  selected.clear();
  try {
    do {
      if (Math.max(Number(total), selected.size) > SELECTED_MAX) throw new Error(tooMany.replace('{}', String(SELECTED_MAX)));
      showSelection();
      const { items, next } = await (await request(`/bulk?${query}`)).json();
      for (const item of items) selected.set(item.id, item);
      query.set('after', next ?? '');
    } while (query.get('after'));
  } catch (failure) {
    selected.clear();
    notify(/** @type {Error} */ (failure).message);
  }
  isListing = false;
  showSelection();
}

async function warnOfOpenCases() {
  part('open-cases').textContent = '';
  const cases = [...new Set([...selected.values()].flatMap((it) => it.case || []))].slice(0, CASES_MAX);
  const { warning } = await send('/bulk/open-cases', cases.map((it) => ['case', it])).catch((failure) => ({ warning: failure.message }));
  part('open-cases').textContent = warning;
}

/** One action on the selection. A batch keeps its request ID, so that sending it again has no second effect. */
class Run {
  /** @type {{ requestId: string, items: Item[] }[]} */
  #batches = [];
  #counts = { all: selected.size, done: 0, failed: 0 };
  /** @type {NonNullable<Outcome['record']>[]} */
  #records = [];
  #isStopping = false;

  /** @param {HTMLFormElement} form */
  constructor(form) {
    this.form = form;
    this.fields = [...new FormData(form)].map(([name, value]) => [name, String(value)]);
    /** @type {Map<string, Item[]>} The batch of each unit that is not full yet. */
    const open = new Map();
    for (const item of selected.values()) {
      const unit = 'byUnit' in form.dataset ? item.unit : '';
      const items = open.get(unit) ?? [];
      if (items.push(item) === 1) this.#batches.push({ requestId: crypto.randomUUID(), items });
      open.set(unit, items.length < Number(form.dataset.batch) ? items : []);
    }
    part('report-title').textContent = find('h2', HTMLElement, form).textContent;
    for (const name of ['notice', 'links', 'failures']) part(name).replaceChildren();
    part('continue').onclick = () => this.proceed();
    part('stop').onclick = report.onclose = () => { this.#isStopping = true; };
    report.oncancel = (event) => report.dataset.state === 'running' && event.preventDefault();
    form.closest('dialog')?.close();
    report.showModal();
  }

  async proceed() {
    this.#isStopping = false;
    find('.failure', HTMLElement, report).replaceChildren();
    this.#show('running');
    try {
      while (this.#batches.length > 0 && !this.#isStopping) await this.#sendBatch();
    } catch (failure) {
      const { isFinal, name } = /** @type {Error & { isFinal?: boolean }} */ (failure);
      if (this.#isUntouched && (isFinal || name === 'AbortError')) {
        this.#show('ended');
        report.close();
        this.form.closest('dialog')?.showModal();
        showFailure(this.form, failure);
        return;
      }
      showFailure(find('form', HTMLFormElement, report), failure);
    }
    await refresh().catch(showSelection);
    this.#show(this.#batches.length > 0 ? 'stopped' : 'ended');
    if (this.#counts.done === this.#counts.all && !part('notice').textContent) {
      report.close();
      notify(part('counts').textContent);
    } else {
      if (!report.open) report.showModal();
      find('footer button:not([hidden])', HTMLElement, report).focus();
    }
  }

  get #isUntouched() {
    return this.#counts.done + this.#counts.failed === 0;
  }

  async #sendBatch() {
    const [{ requestId, items }] = this.#batches;
    const own = [['request_id', requestId], ['first', this.#isUntouched ? '1' : ''], ...items.map((it) => ['evidence', it.id])];
    /** @type {Outcome} */
    const { failed, notice, record } = await send(`/bulk/${this.form.dataset.bulk}`, [...this.fields, ...own]);
    this.#batches.shift();
    for (const { id, title } of items) {
      this.#counts[failed[id] ? 'failed' : 'done']++;
      if (failed[id]) {
        const reason = Object.assign(document.createElement('small'), { className: 'alert', textContent: failed[id] });
        part('failures').appendChild(document.createElement('li')).append(Object.assign(link(`/evidence/${id}`, title), { target: '_blank' }), reason);
      } else {
        // What has failed stays selected for another attempt.
        selected.delete(id);
      }
    }
    if (notice) part('notice').textContent = notice;
    if (record) this.#records.push(record);
    this.#show('running');
  }

  /** @param {string} state */
  #show(state) {
    const { all, done, failed } = this.#counts;
    showState(report, state);
    Object.assign(find('progress', HTMLProgressElement, report), { max: all, value: done + failed });
    part('counts').textContent = Object.entries(this.#counts).reduce((text, [name, count]) => text.replace(`{${name}}`, String(count)), counts);
    // The page of several grants downloads them as one package.
    const [records, size] = [this.#records, this.#records[0]?.kind === 'grant' ? GRANTS_OF_PAGE_MAX : 1];
    part('links').replaceChildren(...records.flatMap(({ kind, name }, at) => {
      const ids = records.slice(at, at + size).map((it) => it.id);
      return at % size ? [] : link(`/${kind}s/${ids.join('+')}`, `${name} ${ids.join(', ')}`);
    }));
  }
}

table.addEventListener('click', ({ target, shiftKey }) => {
  if (target instanceof HTMLElement && target.id === 'select-result' && !isListing) selectResult(target.dataset);
  if (target instanceof HTMLElement && target.dataset.opens === 'bulk-destroy') warnOfOpenCases();
  if (!(target instanceof HTMLInputElement)) return;
  let changed = boxes();
  if (target.id === 'select-page') {
    selected.clear();
  } else {
    const ends = [target, shiftKey && lastClicked?.isConnected ? lastClicked : target].map((it) => changed.indexOf(it));
    changed = changed.slice(Math.min(...ends), Math.max(...ends) + 1);
    lastClicked = target;
  }
  for (const box of changed) select(box, target.checked);
  showSelection();
});
document.addEventListener('submit', (event) => {
  if (!(event.target instanceof HTMLFormElement && event.target.dataset.bulk)) return;
  event.preventDefault();
  if (report.dataset.state !== 'running') new Run(event.target).proceed();
});
document.addEventListener('refreshed', showSelection);
addEventListener('beforeunload', (event) => report.dataset.state === 'running' && event.preventDefault());
// Boxes can have been checked before this script was loaded.
for (const box of boxes()) select(box, box.checked || table.querySelector('#select-page:checked') !== null);
showSelection();
