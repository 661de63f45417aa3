// One video of a player: its link, its verification, and its recovery from interruptions.

import { followCopy, isInEditor, prepareCopy } from './copy.js';
import { canPlay, feed } from './playlist.js';
import { Preview } from './preview.js';
import { act, post, request } from './session.js';
import { startVerification } from './verification.js';
import { closeDocument, showDocument } from './viewer.js';

// The browser has data for minutes ahead, so only the page can stop it when the access ends.
const CHECK_MS = 400;
// Errors at one position after which the recording counts as damaged.
const ERRORS_MAX = 3;
// A browser reports a little late that it decodes the sound.
const SOUND_MS = 1500;

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const verification = startVerification();

// The state is `closed`, `loading`, `ready` or `stopped`. The source is `original`, `preview` or `copy`.
export class Screen {
  constructor(element) {
    const { evidence, blake3, kind, grant, link, captured, start, duration } = element.dataset;
    Object.assign(this, { element, evidence, blake3, kind, grant, link, state: 'closed', wanted: 0 });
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
    element.querySelector('[data-retry]').addEventListener('click', () => this.#retry());
    if (element.dataset.permitted !== 'true') this.stop('not-permitted');
  }

  get time() {
    return this.video.currentTime - this.first;
  }

  set time(seconds) {
    this.video.currentTime = this.first + Math.min(Math.max(seconds, 0), this.duration);
  }

  get source() {
    return this.element.dataset.source;
  }

  // Whether every browser plays a clip of the original.
  get isPortable() {
    const { type, codecs = [] } = this.layout ?? {};
    return this.source === 'original' && codecs.length > 0 && type !== 'video/x-msvideo'
      && codecs.every((it) => /^(h264|vp8|vp9|av1|aac|mp3|opus|vorbis|flac)$/.test(it));
  }

  get #isRecording() {
    return ['video', 'audio'].includes(this.kind);
  }

  get #storageKey() {
    return `link ${this.evidence} ${this.grant}`;
  }

  // Continues the view of this tab, if there is one. Returns whether it has.
  async resume() {
    const secret = this.link || sessionStorage.getItem(this.#storageKey);
    if (!secret || this.state !== 'closed') return false;
    this.secret = secret;
    if (!this.link && !await this.#check().catch(() => false)) {
      this.secret = undefined;
      return false;
    }
    this.#start();
    return true;
  }

  // Starts a view, which the custody log records.
  async open(purpose) {
    if (this.state !== 'closed') return;
    const { evidence, grant } = this;
    const copy = this.#isRecording || isInEditor ? await prepareCopy(evidence, grant) : { state: 'unrequested' };
    // The custody log must not have a view of something that nobody could see.
    if (copy.state === 'failed' && !document.getElementById('track')) {
      this.#explain(copy);
      this.stop(isInEditor ? 'unprepared' : 'unsupported');
      return;
    }
    this.needsCopy = copy.state !== 'unrequested';
    this.secret = (await act('view', { evidence, grant, purpose })).secret;
    sessionStorage.setItem(this.#storageKey, this.secret);
    this.#start();
  }

  async json(name) {
    return (await request(`/links/${this.secret}/${name}`)).json();
  }

  urlOf(hash, name) {
    const isVerified = this.element.dataset.worker === 'running';
    return `${isVerified ? `/verified/${hash}` : '/links'}/${this.secret}/${name}`;
  }

  stop(problem) {
    if (this.state === 'stopped') return;
    this.#show('stopped', problem);
    this.#unload();
    closeDocument(this.element);
  }

  #unload() {
    this.received = [];
    this.feeding?.abort();
    this.video.removeAttribute('src');
    this.video.load();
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
    this.element.dataset.waits = this.video.seeking || (this.video.readyState < 3 && !this.video.paused);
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
    const layout = await this.#layout('layout');
    this.element.dataset.worker = await verification;
    if (this.state !== 'loading') return;
    this.#choose(layout, this.blake3, 'content');
    if (isInEditor) this.#useCopy('unprepared');
    else if (layout.is_withheld || this.needsCopy) this.#useCopy(layout.is_withheld ? 'withheld' : 'unsupported');
    else if (this.#isRecording && !layout.type.startsWith('image/')) this.#load();
    else this.#showDocument();
  }

  async #showDocument() {
    if (await showDocument(this.element, this.url, this.layout)) {
      if (this.state === 'loading') this.#show('ready');
    } else if (this.kind === 'photo') {
      this.#useCopy('unsupported');
    } else {
      this.stop('unsupported');
    }
  }

  // Returns nothing if the screen has stopped.
  async #layout(name) {
    while (this.state !== 'stopped') {
      try {
        return await this.json(name);
      } catch (failure) {
        if (failure.code === 'integrity') this.stop('unreadable');
        await sleep(CHECK_MS);
      }
    }
    return undefined;
  }

  #choose(layout, hash, name) {
    Object.assign(this, { layout, url: this.urlOf(hash, name), usesPlaylist: canPlay(layout), hasPlayed: false, hasSound: layout.has_audio });
    this.#label(layout.derived ? 'copy' : 'original');
    this.element.dataset.reconstructed = layout.derived?.facts.times === 'reconstructed';
    // The worker knows better than the uploader whether there is a picture.
    if (layout.derived && layout.type.startsWith('audio/')) this.kind = 'audio';
    if (layout.derived && layout.type.startsWith('video/')) this.kind = 'video';
    if (layout.derived && layout.type.startsWith('image/')) this.kind = 'photo';
  }

  #label(source) {
    this.isVerified = source !== 'preview' && this.element.dataset.worker === 'running';
    Object.assign(this.element.dataset, { source, verified: this.isVerified });
    [this.errors, this.frameLength] = [0, undefined];
  }

  // Changes to the viewing copy, with a preview until it is sealed. If there can be none, it stops with
  // `problem`. Without a problem, the original goes on.
  async #useCopy(problem) {
    if (this.source !== 'original' || this.hasAskedForCopy) {
      if (problem) this.stop(problem);
      return;
    }
    this.hasAskedForCopy = true;
    const original = this.layout;
    for await (const copy of followCopy(this.secret)) {
      const layout = copy.state === 'sealed' && await this.#layout('copy-layout');
      if (this.state === 'stopped') return;
      for (const it of this.element.querySelectorAll('[data-percent]')) it.textContent = copy.percent ?? 0;
      if (layout) {
        this.#choose(layout, copy.blake3, 'copy-content');
        this.duration = layout.duration_ms / 1000 || this.duration;
      } else if (copy.state === 'failed') {
        this.#explain(copy);
        if (problem) this.stop(problem);
        if (problem || this.source === 'original') return;
        this.#choose(original, this.blake3, 'content');
      } else if (this.source === 'original' && this.#isRecording) {
        this.#label('preview');
      } else {
        continue;
      }
      this.#show('loading');
      this.#unload();
      if (this.#isRecording) this.#load();
      else this.#showDocument();
    }
  }

  #explain({ code, reason }) {
    this.element.querySelector('[data-reason]').textContent = reason;
    this.element.dataset.retries = code !== 'unavailable';
  }

  async #retry() {
    const base = this.secret ? `/links/${this.secret}` : `/evidence/${this.evidence}`;
    // The new page shows what has come of it.
    await post(`${base}/viewing-copy`, { grant: this.grant, retry: 1 }).catch(() => {});
    location.reload();
  }

  // A browser without media sources waits for the sealed copy.
  #loadPreview() {
    this.first = 0;
    if (!window.MediaSource) return;
    new Preview(this.video, `/links/${this.secret}/preview`, (head) => {
      this.duration = head.duration_ms / 1000;
      this.hasSound = head.type.includes('mp4a');
      this.element.dataset.reconstructed = head.is_reconstructed;
    }).feed(this.wanted, this.feeding.signal);
  }

  #load() {
    this.feeding?.abort();
    this.feeding = new AbortController();
    if (this.source === 'preview') {
      this.#loadPreview();
      return;
    }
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

  #onLoaded() {
    if (this.state !== 'loading') return;
    // Without a decoder for the picture, some browsers play the sound and report no error.
    if (this.kind === 'video' && this.video.videoWidth === 0 && this.source !== 'preview') {
      this.#useCopy('unsupported');
      return;
    }
    const stated = this.video.duration - this.first;
    if (!this.duration && Number.isFinite(stated)) this.duration = stated;
    // The same holds for the sound.
    const isSilent = this.video.mozHasAudio === false || this.video.webkitAudioDecodedByteCount === 0;
    this.element.dataset.silent = isSilent && Boolean(this.layout.has_audio);
    setTimeout(() => {
      this.noteReceived();
      if (this.state === 'ready' && this.element.dataset.silent === 'true' && !this.isPortable) this.#useCopy();
    }, SOUND_MS);
    this.hasPlayed = true;
    this.#show('ready');
  }

  async #onError() {
    if (this.state === 'stopped') return;
    const [position, { source }] = [Math.floor(this.video.currentTime), this];
    this.#show('loading');
    let isInterrupted = Date.now() - this.offlineAt < 2000;
    while (this.state === 'loading' && !await this.#check().catch(() => false)) {
      isInterrupted = true;
      await sleep(CHECK_MS);
    }
    if (this.state !== 'loading' || this.source !== source) return;
    if (source === 'preview') {
      // After that, the sealed copy follows.
      if (++this.errors < ERRORS_MAX) this.#load();
      return;
    }
    const isUnsupported = !isInterrupted && !this.hasPlayed && !this.usesPlaylist;
    // The browser may play the file directly.
    if (!isInterrupted && !this.hasPlayed) this.usesPlaylist = false;
    if (!isInterrupted && this.hasPlayed) {
      this.errors = position === this.errorPosition ? this.errors + 1 : 1;
      this.errorPosition = position;
    }
    if (this.errors >= ERRORS_MAX) this.#useCopy('damaged');
    else if (isUnsupported) this.#useCopy('unsupported');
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
