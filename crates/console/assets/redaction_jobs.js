// Follows the search for faces and the rendering, and leads from the editor to the submission.

import { find, showState } from './elements.js';
import { openDialog, showFailure } from './forms.js';
import { player } from './player.js';
import { drawFace, readFaces } from './redaction_faces.js';
import { changesOf, isPerson, isTrack, kindOf } from './redaction_masks.js';
import { button, text } from './redaction_workspace.js';
import { post, request } from './session.js';

/**
 * @import { Failure } from './redaction_draft.js'
 * @typedef {{ state: string, percent: number, code: string, detail: string, text: string }} Job
 * @typedef {{ state: string, revision: number, has_proposals: boolean, detection: Job | null, rendering: Job | null }} Progress
 */

const CHECK_MS = 700;
const HINDERED_CHECK_MS = 3000;

/** @param {Job | null} job */
const isUnderWay = (job) => job?.state === 'running' || (job?.state === 'queued' && job.code !== 'no-worker');

/** @type {(form: HTMLElement, job: Job | null) => void} */
function showJob(form, job) {
  const [status, bar] = [find('[data-job=text]', HTMLElement, form), find('progress', HTMLProgressElement, form)];
  if (status.textContent !== (job?.text ?? '')) status.textContent = job?.text ?? '';
  status.classList.toggle('alert', !isUnderWay(job));
  Object.assign(bar, { hidden: !isUnderWay(job), value: job?.percent ?? 0 });
  find('details', HTMLElement, form).hidden = !job?.detail;
  find('[data-job=detail]', HTMLElement, form).textContent = job?.detail ?? '';
}

/** @type {(url: string, message?: string) => void} */
function leave(url, message) {
  sessionStorage.setItem(message ? 'notice' : 'continues', message ?? 'true');
  location.assign(url);
}

export class Jobs {
  #work;
  #detection = find('#detection', HTMLFormElement);
  #rendering = find('#rendering', HTMLFormElement);
  #dialog = find('#render form', HTMLFormElement);
  /** @type {Progress | undefined} */
  #progress;
  #hasFaces = false;
  /** @type {{ then: string, revision: number } | undefined} What follows the rendering. */
  #wish;
  /** The draft that the dialog has summed up. */
  #confirmed;
  /** @type {(value?: unknown) => void} */
  #wake = () => {};

  /** @param {import('./redaction_workspace.js').Workspace} work */
  constructor(work) {
    this.#work = work;
    this.#confirmed = work.draft.current;
    button('finish').onclick = () => {
      player.play(false);
      openDialog('render');
      this.#sumUp();
    };
    this.#onSubmit(this.#dialog, (then) => this.#render(then));
    this.#onSubmit(this.#detection, async () => { this.#progress = await post(work.url, { step: 'detect' }); });
    player.root.addEventListener('statechange', () => this.#wake());
    work.draft.addEventListener('state', () => this.#show());
    this.#follow();
  }

  get #lacksFaces() {
    return !this.#hasFaces && Boolean(this.#progress?.detection || this.#progress?.has_proposals);
  }

  get #isOpened() {
    return this.#work.screen.state !== 'closed';
  }

  /** @type {(form: HTMLFormElement, action: (choice: string) => Promise<void>) => void} */
  #onSubmit(form, action) {
    form.onsubmit = async (event) => {
      event.preventDefault();
      if (form.ariaBusy === 'true') return;
      form.ariaBusy = 'true';
      await action(event.submitter?.getAttribute('value') ?? '').catch((failure) => showFailure(form, failure));
      form.ariaBusy = 'false';
      this.#show();
      this.#wake();
    };
  }

  /** Asks the server only while something is expected of it. */
  async #follow() {
    for (;;) {
      const woken = new Promise((resolve) => { this.#wake = resolve; });
      const form = this.#wish ? this.#rendering : this.#detection;
      let delay = HINDERED_CHECK_MS;
      try {
        const { detection, rendering } = await this.#check();
        find('.failure', HTMLElement, form).replaceChildren();
        if ([detection, rendering].some(isUnderWay)) delay = CHECK_MS;
        else if (!this.#wish && [detection, rendering].every((it) => !it || ['done', 'failed'].includes(it.state))) delay = 0;
      } catch (failure) {
        showFailure(form, failure);
        if (/** @type {Failure} */ (failure).isFinal) [delay, this.#wish] = [0, undefined];
      }
      this.#show();
      if (delay) setTimeout(this.#wake, delay);
      await woken;
    }
  }

  async #check() {
    const [{ url, draft }, wish] = [this.#work, this.#wish];
    /** @type {Progress} */
    const progress = this.#progress = await (await request(`${url}/progress`, { isBackground: !wish })).json();
    if (progress.has_proposals && !this.#hasFaces && this.#isOpened) await this.#takeFaces();
    if (progress.revision > draft.revision && draft.state === 'saved') await draft.catchUp();
    if (!wish || wish !== this.#wish) return progress;
    if (progress.revision !== wish.revision || changesOf(this.#confirmed, draft.current)) {
      showState(this.#rendering, 'outdated');
    } else if (progress.state === 'rendering' || !await draft.save()) {
      return progress;
    } else if (progress.state === 'rendered' && wish.then === 'submit') {
      const { next, message } = await post(url, { step: 'submit', revision: wish.revision });
      leave(next, message);
    } else if (progress.state !== 'draft') {
      leave(`${url}/copy`);
    }
    this.#wish = undefined;
    return progress;
  }

  async #takeFaces() {
    const work = this.#work;
    work.faces = await readFaces(work.url);
    this.#hasFaces = true;
    work.draft.propose(work.proposed.filter((it) => !isPerson(it)));
    // A unit head who only looks must not become an editor, who could not release.
    if (work.root.dataset.mayRelease !== 'true') work.draft.saveSoon();
  }

  #detectionState() {
    const job = this.#progress?.detection;
    if (this.#hasFaces) return this.#work.proposed.every(isPerson) ? 'none' : 'found';
    if (!job) return this.#lacksFaces && !this.#isOpened ? 'closed' : '';
    if (job.state === 'failed') return 'failed';
    return isUnderWay(job) ? 'waiting' : 'hindered';
  }

  #show() {
    const [progress, form] = [this.#progress, this.#rendering];
    this.#detection.hidden = false;
    showJob(this.#detection, progress?.detection ?? null);
    showState(this.#detection, this.#detectionState());

    const isCurrent = progress?.revision === this.#work.draft.revision;
    const job = isCurrent && progress.rendering?.state !== 'done' ? progress.rendering : null;
    // A copy that was sent back needs changes, and no invitation to submit it.
    const isRendered = isCurrent && progress.state === 'rendered' && !document.getElementById('returned');
    const state = this.#wish?.then ?? (form.dataset.state === 'outdated' ? 'outdated' : isRendered ? 'rendered' : '');
    showJob(form, job);
    showState(form, state);
    form.hidden = !job && !state && !form.querySelector('.failure:not(:empty)');
    button('finish').disabled = !progress || !this.#isOpened || Boolean(this.#wish);
  }

  #sumUp() {
    const [work, form] = [this.#work, this.#dialog];
    this.#confirmed = work.draft.current;
    const counts = ['face', 'person', 'area', 'picture', 'mute'].flatMap((kind) => {
      const { length } = work.masks.filter((it) => kindOf(it) === kind && !it.off);
      return length > 0 ? `${text(kind)} × ${length}` : [];
    });
    find('output', HTMLElement, form).textContent = counts.join('\n');
    find('#nothing-withheld', HTMLElement).hidden = counts.length > 0;
    const visible = work.masks.filter((it) => isTrack(it) && it.off).map((mask) => {
      const [item, canvas] = [document.createElement('li'), document.createElement('canvas')];
      drawFace(canvas, work.faces.get(mask.id));
      item.append(canvas, work.name(mask));
      return item;
    });
    find('.faces', HTMLElement, form).replaceChildren(...visible);
    for (const part of form.querySelectorAll('.if-visible')) part.toggleAttribute('hidden', visible.length === 0);
    Object.assign(find('#by-hand', HTMLElement), { hidden: !this.#lacksFaces, disabled: !this.#lacksFaces });
  }

  /** @param {string} then `watch` or `submit` */
  async #render(then) {
    const { draft, url } = this.#work;
    await draft.catchUp();
    if (!await draft.save()) throw new Error(text('not-saved'));
    if (changesOf(this.#confirmed, draft.current)) {
      this.#sumUp();
      throw new Error(text('changed'));
    }
    const { revision } = draft;
    this.#progress = await post(url, { step: 'render', revision, by_hand: new FormData(this.#dialog).get('by_hand') ?? '' });
    this.#wish = { then, revision };
    find('#render', HTMLDialogElement).close();
    scrollTo(0, 0);
  }
}
