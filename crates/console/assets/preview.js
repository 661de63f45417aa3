// Feeds a video element with previews: half a minute at a time, from wherever the viewer is.

import { keepProven } from './session.js';

/** @typedef {{ type: string, duration_ms: number, until_ms: number, is_reconstructed: boolean }} Head */

const AHEAD_SECONDS = 20;
const BEHIND_SECONDS = 60;
// A running preview reaches a position this close sooner than a new one would.
const NEAR_SECONDS = 2;
const CHECK_MS = 50;
const RETRY_MS = 500;
// After so many previews in a row that the decoder has failed on, only a seek tries again.
const FAILURES_MAX = 3;

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @type {(target: EventTarget, name: string) => Promise<Event>} */
const event = (target, name) => new Promise((resolve) => target.addEventListener(name, resolve, { once: true }));

export class Preview {
  #source = new MediaSource();
  /** @type {SourceBuffer | undefined} */
  #buffer;
  #request = new AbortController();
  // Seconds. All from `#from` to `#next` has arrived.
  #from = 0;
  #next = 0;
  #duration = Infinity;
  #failures = 0;
  #hasJumped = false;

  /**
   * @param {HTMLVideoElement} video
   * @param {string} url
   * @param {(head: Head) => void} onHead
   */
  constructor(video, url, onHead) {
    this.video = video;
    this.url = url;
    this.onHead = onHead;
  }

  /**
   * Runs until `signal` is aborted or the video has an error.
   * @param {number} start
   * @param {AbortSignal} signal
   */
  async feed(start, signal) {
    const { video } = this;
    const url = video.src = URL.createObjectURL(this.#source);
    await event(this.#source, 'sourceopen');
    URL.revokeObjectURL(url);
    video.currentTime = this.#from = this.#next = start;
    if (signal.aborted) return;
    const onSeeking = () => this.#onSeeking();
    video.addEventListener('seeking', onSeeking);
    signal.addEventListener('abort', () => {
      video.removeEventListener('seeking', onSeeking);
      this.#request.abort();
    });
    while (!signal.aborted && !video.error) {
      if (this.#hasJumped) {
        // A viewer who drags along the timeline must not start a decoder at each step.
        this.#hasJumped = false;
        await sleep(2 * CHECK_MS);
      } else if (this.#failures < FAILURES_MAX && this.#next < Math.min(this.#duration, video.currentTime + AHEAD_SECONDS * video.playbackRate)) {
        await this.#fetchNext().catch(() => this.#hasJumped || sleep(RETRY_MS));
      } else {
        await sleep(CHECK_MS);
      }
    }
  }

  #onSeeking() {
    const time = this.video.currentTime;
    if (this.#from - 0.001 <= time && time <= this.#next + NEAR_SECONDS) return;
    this.#request.abort();
    [this.#from, this.#next, this.#failures, this.#hasJumped] = [time, Math.min(time, this.#duration - 0.001), 0, true];
  }

  async #fetchNext() {
    const { signal } = this.#request = new AbortController();
    await keepProven();
    const response = await fetch(`${this.url}?from=${Math.round(this.#next * 1000)}`, { signal, headers: { accept: 'application/json' } });
    // The worker is absent or busy, which says nothing about the file.
    if (![429, 503].includes(response.status)) this.#failures += 1;
    if (!response.ok || !response.body) throw new Error(`status ${response.status}`);
    /** @type {Head} */
    const head = JSON.parse(response.headers.get('x-custos-preview') ?? '');
    if (!this.#buffer) {
      this.#source.duration = this.#duration = head.duration_ms / 1000;
      this.#buffer = this.#source.addSourceBuffer(head.type);
      this.onHead(head);
    }
    const [buffer, reader] = [this.#buffer, response.body.getReader()];
    /** @param {() => void} action */
    const change = async (action) => {
      action();
      await event(buffer, 'updateend');
      signal.throwIfAborted();
    };
    const kept = this.video.currentTime - BEHIND_SECONDS;
    if (this.#from === this.#next) {
      await change(() => buffer.remove(0, Infinity));
    } else if (kept > this.#from) {
      this.#from = kept + 2 * NEAR_SECONDS;
      await change(() => buffer.remove(0, kept));
    }
    // The last preview can have ended in the middle of a fragment.
    if (this.#source.readyState === 'open') buffer.abort();
    for (let read = await reader.read(); !read.done; read = await reader.read()) {
      const bytes = read.value;
      await change(() => buffer.appendBuffer(bytes));
      const { buffered } = buffer;
      if (buffered.length === 0) continue;
      this.#from = Math.min(this.#from, buffered.start(0));
      this.#next = Math.max(this.#next, buffered.end(buffered.length - 1));
    }
    [this.#next, this.#failures] = [head.until_ms / 1000, 0];
    if (this.#next >= this.#duration) this.#source.endOfStream();
  }
}
