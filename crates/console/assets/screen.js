// One video of a player: its link, its verification, and its recovery from interruptions.

import { canPlay, feed } from './playlist.js';
import { act, request } from './session.js';
import { startVerification } from './verification.js';

// The browser has data for minutes ahead, so only the page can stop it when the access ends.
const CHECK_MS = 400;
// Errors at one position after which the recording counts as damaged.
const ERRORS_MAX = 3;

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const verification = startVerification();

// The state is `closed`, `loading`, `ready` or `stopped`.
export class Screen {
  constructor(element) {
    const { evidence, blake3, kind, grant, link, captured, start, duration } = element.dataset;
    Object.assign(this, { element, evidence, blake3, kind, grant, link, state: 'closed' });
    this.video = element.querySelector('video');
    // Seconds: where the file starts in the evidence, its first timestamp, and its length.
    [this.start, this.first, this.duration] = [start / 1000, 0, duration / 1000];
    this.capturedMs = captured ? Number(captured) + Number(start) : null;
    // The parts that have arrived, as pairs of seconds.
    this.received = [];
    this.video.addEventListener('loadeddata', () => this.#onLoaded());
    this.video.addEventListener('error', () => this.#onError());
    navigator.serviceWorker?.addEventListener('message', ({ data }) => {
      if (data.secret !== this.secret) return;
      element.querySelector('[data-offset]').textContent = data.offset;
      this.stop(data.problem);
    });
    if (element.dataset.permitted !== 'true') this.stop('not-permitted');
  }

  get time() {
    return this.video.currentTime - this.first;
  }

  set time(seconds) {
    this.video.currentTime = this.first + Math.min(Math.max(seconds, 0), this.duration);
  }

  get #storageKey() {
    return `link ${this.evidence} ${this.grant}`;
  }

  // Continues the view of this tab, if there is one. Returns whether it has.
  async resume() {
    const secret = this.link || sessionStorage.getItem(this.#storageKey);
    if (!secret || this.state !== 'closed') return false;
    this.secret = secret;
    if (!this.link && !await this.#check().catch(() => false)) return false;
    this.#start();
    return true;
  }

  // Starts a view, which the custody log records.
  async open(purpose) {
    if (this.state !== 'closed') return;
    const { evidence, grant } = this;
    this.secret = (await act('view', { evidence, grant, purpose })).secret;
    sessionStorage.setItem(this.#storageKey, this.secret);
    this.#start();
  }

  async json(name) {
    return (await request(`/links/${this.secret}/${name}`)).json();
  }

  stop(problem) {
    if (this.state === 'stopped') return;
    this.#show('stopped', problem);
    this.received = [];
    this.feeding?.abort();
    this.video.removeAttribute('src');
    this.video.load();
    this.element.querySelector('img')?.remove();
  }

  // Remembers what the browser has received. With a worker, it has received nothing unverified.
  noteReceived() {
    const { buffered } = this.video;
    const parts = Array.from({ length: buffered.length }, (_, at) =>
      [buffered.start(at) - this.first, buffered.end(at) - this.first]);
    const merged = [];
    for (const [from, to] of [...this.received, ...parts].sort((a, b) => a[0] - b[0])) {
      const last = merged.at(-1);
      if (last && from <= last[1]) last[1] = Math.max(last[1], to);
      else merged.push([from, to]);
    }
    this.received = merged;
    if (this.video.webkitAudioDecodedByteCount > 0) this.element.dataset.silent = false;
  }

  #show(state, problem = '') {
    this.state = state;
    Object.assign(this.element.dataset, { state, problem });
    for (const message of this.element.querySelectorAll('[data-for]')) {
      message.hidden = !message.dataset.for.split(' ').includes(problem || state);
    }
    this.element.dispatchEvent(new Event('statechange', { bubbles: true }));
  }

  async #start() {
    this.#show('loading');
    this.#watch();
    while (!this.layout && this.state === 'loading') {
      try {
        this.layout = await this.json('layout');
      } catch (failure) {
        if (failure.code === 'integrity') this.stop('unreadable');
        await sleep(CHECK_MS);
      }
    }
    this.element.dataset.worker = await verification;
    this.isVerified = this.element.dataset.worker === 'running';
    if (this.state !== 'loading') return;
    this.element.dataset.verified = this.isVerified;
    const base = this.isVerified ? `/verified/${this.blake3}/${this.secret}/` : `/links/${this.secret}/`;
    this.url = `${base}content`;
    this.usesPlaylist = canPlay(this.layout);
    if (this.layout.type.startsWith('image/')) this.#showImage();
    else if (['video', 'audio'].includes(this.kind)) this.#load();
    else this.stop('unsupported');
  }

  #load() {
    this.feeding?.abort();
    this.feeding = new AbortController();
    // Firefox counts from the first timestamp of a file, and others from 0.
    this.first = 'mozHasAudio' in this.video ? 0 : this.layout.first_ms / 1000;
    if (!this.usesPlaylist) {
      this.video.src = this.url;
      return;
    }
    feed(this.video, this.url, this.layout, this.feeding.signal, (first) => {
      this.first = first;
      this.time = 0;
    });
  }

  #showImage() {
    const image = Object.assign(new Image(), { alt: this.video.ariaLabel, src: this.url });
    image.onload = () => this.state === 'loading' && this.#show('ready');
    image.onerror = () => this.stop('unsupported');
    this.video.after(image);
  }

  #onLoaded() {
    if (this.state !== 'loading') return;
    // Without a decoder for the picture, some browsers play the sound and report no error.
    if (this.kind === 'video' && this.video.videoWidth === 0) {
      this.stop('unsupported');
      return;
    }
    const stated = this.video.duration - this.first;
    if (!this.duration && Number.isFinite(stated)) this.duration = stated;
    // The same holds for the sound.
    const isSilent = this.video.mozHasAudio === false || this.video.webkitAudioDecodedByteCount === 0;
    this.element.dataset.silent = isSilent && this.layout.has_audio;
    this.hasPlayed = true;
    this.#show('ready');
  }

  async #onError() {
    if (this.state === 'stopped') return;
    const position = Math.floor(this.video.currentTime);
    this.#show('loading');
    let isInterrupted = Date.now() - this.offlineAt < 2000;
    while (this.state === 'loading' && !await this.#check().catch(() => false)) {
      isInterrupted = true;
      await sleep(CHECK_MS);
    }
    if (this.state !== 'loading') return;
    const isUnsupported = !isInterrupted && !this.hasPlayed && !this.usesPlaylist;
    // The browser may play the file directly.
    if (!isInterrupted && !this.hasPlayed) this.usesPlaylist = false;
    if (!isInterrupted && this.hasPlayed) {
      this.errors = position === this.errorPosition ? this.errors + 1 : 1;
      this.errorPosition = position;
    }
    if (this.errors >= ERRORS_MAX) this.stop('damaged');
    else if (isUnsupported) this.stop('unsupported');
    else this.#load();
  }

  // Returns whether the link is valid. Throws if that is unknown.
  async #check() {
    try {
      await request(`/links/${this.secret}/status`, { isBackground: this.video.paused, timeout: 5000 });
      return true;
    } catch (failure) {
      if (failure.isFinal) return false;
      this.offlineAt = Date.now();
      throw failure;
    }
  }

  async #watch() {
    while (this.state !== 'stopped') {
      await sleep(CHECK_MS);
      const isValid = await this.#check().catch(() => null);
      this.element.dataset.offline = isValid === null;
      if (isValid === false) this.stop('ended');
    }
  }
}
