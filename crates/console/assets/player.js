// Plays one or several videos on one clock. `position` is in seconds from the earliest start.

import { clipFromCopy } from './copy.js';
import { continues, notify, openDialog, showFailure } from './forms.js';
import { startReview } from './review.js';
import { Screen } from './screen.js';
import { text } from './session.js';
import { startSprites } from './sprite.js';
import { saveStill } from './still.js';
import { formatPosition, localTime, otherZone, parsePosition } from './times.js';
import { drawTrack } from './track.js';

const TICK_MS = 50;
// A smaller drift is corrected with the speed, and a larger one with a jump.
const DRIFT_SECONDS_MAX = 0.4;
const CLIP_SECONDS_DEFAULT = 30;
// Less than any frame lasts.
const FRAME_SEARCH_SECONDS = 1 / 61;
// The overlay has the time of the server, which the viewer cannot set.
const CLOCK_OFFSET_MS = Number(document.body.dataset.now) - Date.now();
const TIMED_SCREENS = '.screen[data-kind=video]:not([data-document]), .screen[data-kind=audio]:not([data-document])';

const element = (id) => document.getElementById(id);
const clamp = (value, low, high) => Math.min(Math.max(value, low), high);
const once = (target, name, ms) => new Promise((resolve) => {
  target.addEventListener(name, resolve, { once: true });
  setTimeout(resolve, ms);
});

class Player {
  position = 0;
  isPlaying = false;
  marks = {};

  constructor(root) {
    this.root = root;
    this.screens = [...root.querySelectorAll('.screen')].map((it) => new Screen(it));
    // Its sound is heard, and notes, frames and stills refer to it.
    [this.selected] = this.screens;
    const starts = this.screens.map((it) => it.capturedMs).filter((it) => it !== null);
    this.epochMs = starts.length ? Math.min(...starts) : null;
    for (const screen of this.screens) this.#add(screen);
    this.#connectControls();
    this.#connectNotes();
    this.#goToFragment();
    this.#start();
    this.tickedAt = performance.now();
    setInterval(() => this.#tick(), TICK_MS);
  }

  get duration() {
    return Math.max(...this.screens.map((it) => it.offset + it.duration));
  }

  // The position in the selected evidence.
  get moment() {
    const { offset, start, duration } = this.selected;
    return start + clamp(this.position - offset, 0, duration);
  }

  seek(position) {
    this.position = clamp(position, 0, this.duration || Infinity);
    for (const screen of this.#ready()) screen.time = this.position - screen.offset;
    this.#tick();
  }

  play(isPlaying) {
    if (isPlaying && this.duration > 0 && this.position >= this.duration - 0.05) this.seek(0);
    this.isPlaying = isPlaying;
    this.#tick();
  }

  #ready() {
    return this.screens.filter((it) => it.state === 'ready' && it.video.readyState > 0);
  }

  #add(screen) {
    const claimed = screen.capturedMs === null ? 0 : (screen.capturedMs - this.epochMs) / 1000;
    screen.offset = claimed;
    screen.lane = element('lanes').appendChild(document.createElement('div'));
    const onFrame = (_, frame) => {
      screen.frameTime = frame.mediaTime - screen.first;
      screen.video.dispatchEvent(new Event('frame'));
      screen.video.requestVideoFrameCallback(onFrame);
    };
    screen.video.requestVideoFrameCallback?.(onFrame);
    screen.video.addEventListener('click', () => this.play(!this.isPlaying));
    screen.element.addEventListener('statechange', () => {
      if (screen.state === 'ready' && Math.abs(screen.time - this.position + screen.offset) > 0.001) {
        screen.time = this.position - screen.offset;
      }
      if (this.screens.every((it) => it.state === 'stopped')) this.isPlaying = false;
      if (screen.state === 'ready' || screen.element.dataset.problem === 'unsupported') this.#showTrack(screen);
      this.#tick();
    });
    screen.element.querySelector('[name=selected]')?.addEventListener('change', () => {
      this.selected = screen;
    });
    screen.element.querySelector('[name=shift]')?.addEventListener('change', ({ target }) => {
      screen.offset = claimed + (Number(target.value) || 0);
      this.seek(this.position);
    });
    const link = screen.element.querySelector('a[data-opens-evidence]');
    link?.addEventListener('click', () => {
      link.hash = `t=${(screen.start + clamp(this.position - screen.offset, 0, screen.duration)).toFixed(3)}`;
    });
  }

  async #start() {
    const form = element('purpose');
    await Promise.all(this.screens.map((it) => it.resume()));
    const closed = this.screens.find((it) => it.state === 'closed');
    if (!form || !closed) return;
    closed.element.prepend(form);
    const { purpose } = form.elements;
    const given = (element('review') ?? element('redaction'))?.dataset.purpose;
    purpose.value ||= given ?? sessionStorage.getItem('purpose') ?? '';
    form.hidden = false;
    const isWriting = element('note')?.contains(document.activeElement);
    if (!isWriting) (purpose.value ? form.querySelector('button') : purpose).focus({ preventScroll: true });
    form.addEventListener('submit', async (event) => {
      event.preventDefault();
      if (form.ariaBusy === 'true') return;
      form.ariaBusy = 'true';
      try {
        for (const screen of this.screens) await screen.open(purpose.value);
        if (!given) sessionStorage.setItem('purpose', purpose.value);
        form.hidden = true;
        this.root.focus({ preventScroll: true });
        this.play(true);
      } catch (failure) {
        showFailure(form, failure);
      } finally {
        form.ariaBusy = 'false';
      }
    });
    if (given && continues) form.requestSubmit();
  }

  // `#t=65` is a moment of the first evidence, and `#t=65,95` a clip.
  #goToFragment() {
    const [, from, to] = /^#t=([\d.]+)(?:,([\d.]+))?$/.exec(location.hash) ?? [];
    const { offset, start } = this.screens[0];
    if (to) this.marks = { start: Number(from), end: Number(to) };
    // Side by side starts where all videos have a picture.
    const common = Math.max(...this.screens.map((it) => it.offset));
    const overlap = this.screens.every((it) => common < it.offset + it.duration) ? common : 0;
    this.seek(from ? offset + Number(from) - start : overlap);
  }

  #connectControls() {
    const on = (id, action) => element(id)?.addEventListener('click', action);
    const changeSpeed = (steps) => {
      const speed = element('speed');
      speed.selectedIndex = clamp(speed.selectedIndex + steps, 0, speed.length - 1);
    };
    on('play', () => this.play(!this.isPlaying));
    on('back', () => this.seek(this.position - 5));
    on('forward', () => this.seek(this.position + 5));
    on('previous-frame', () => this.#step(-1));
    on('next-frame', () => this.#step(1));
    on('slower', () => changeSpeed(-1));
    on('faster', () => changeSpeed(1));
    on('mute', ({ currentTarget }) => { currentTarget.ariaPressed = currentTarget.ariaPressed !== 'true'; });
    // An iPhone can enlarge only the bare video, without the overlay that names the viewer.
    if (!document.fullscreenEnabled) element('full-screen')?.remove();
    on('full-screen', () => (document.fullscreenElement ? document.exitFullscreen() : this.root.requestFullscreen()));
    on('still', () => {
      if (this.#ready().includes(this.selected)) saveStill(this.selected).then(() => notify(text('still-saved')));
    });
    on('mark-in', () => {
      this.marks = { start: this.moment, end: this.marks.end > this.moment ? this.marks.end : undefined };
    });
    on('mark-out', () => {
      this.marks = { start: this.marks.start < this.moment ? this.marks.start : 0, end: this.moment };
    });
    on('share', () => {
      this.play(false);
      const end = this.selected.start + this.selected.duration;
      const from = this.marks.start ?? (this.moment < end - 1 ? this.moment : 0);
      const to = this.marks.end ?? Math.min(end, from + CLIP_SECONDS_DEFAULT);
      openDialog('share-dialog', { start: formatPosition(from, 1), end: formatPosition(to, 1) });
      const screen = this.selected;
      if (screen.secret && !screen.isPortable) clipFromCopy(element('share-dialog').querySelector('form'), screen);
    });
    element('timeline').addEventListener('input', ({ target }) => this.seek(Number(target.value)));
    element('position').addEventListener('focus', ({ target }) => target.select());
    element('position').addEventListener('change', ({ target }) => {
      const position = parsePosition(target.value);
      this.root.focus({ preventScroll: true });
      if (position >= 0) this.seek(position);
    });
    addEventListener('hashchange', () => this.#goToFragment());
    document.addEventListener('click', ({ target }) => {
      const note = target.closest('[data-seek]');
      if (note) this.seek(this.#positionOf(note));
      if (note?.dataset.plays !== undefined) this.play(true);
      const link = target.closest('a[data-keeps-moment]');
      if (link && this.position > 0) link.hash = `t=${this.moment.toFixed(3)}`;
      const external = target.closest('[data-external]');
      if (!external) return;
      const { evidence, grant } = (external.closest('.screen') ?? this.selected.element).dataset;
      openDialog('external-player', { evidence, grant, purpose: sessionStorage.getItem('purpose') ?? '' });
    });
  }

  #positionOf(note) {
    const { offset, start } = this.screens.find((it) => it.evidence === note.dataset.evidence) ?? this.selected;
    return offset + note.dataset.seek / 1000 - start;
  }

  #connectNotes() {
    const form = element('note');
    if (!form) return;
    const { text: input, position, evidence } = form.elements;
    // A note can be begun before this script has arrived, or be restored by the browser.
    evidence.value ||= this.selected.evidence;
    input.addEventListener('focus', () => {
      this.play(false);
      if (input.value) return;
      evidence.value = this.selected.evidence;
      position.value = this.#ready().includes(this.selected) ? formatPosition(this.moment, 3) : '';
    });
    input.addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
      event.preventDefault();
      form.requestSubmit();
    });
    // Enter may have saved the note already.
    form.querySelector('button').addEventListener('click', (event) => { if (!input.value) event.preventDefault(); });
    form.addEventListener('performed', () => this.root.focus({ preventScroll: true }));
  }

  // Moves by one frame. Files do not state the times of their frames to scripts, so it searches.
  async #step(direction) {
    const screen = this.selected;
    // A key that is pressed during a step is not lost.
    this.nextStep = this.isStepping && direction;
    if (this.isStepping || !this.#ready().includes(screen)) return;
    this.isStepping = true;
    this.play(false);
    const shown = screen.frameTime;
    const goTo = async (time) => {
      const presented = once(screen.video, 'frame', 2000);
      this.seek(screen.offset + time);
      await once(screen.video, 'seeked', 2000);
      await Promise.race([presented, once(screen.video, 'frame', 60)]);
    };
    if (shown === undefined) await goTo(screen.time + direction / 25);
    else if (direction < 0) await goTo(shown - 0.002);
    else {
      let distance = screen.frameLength ?? FRAME_SEARCH_SECONDS;
      for (; screen.frameTime <= shown && shown + distance < screen.duration; distance += FRAME_SEARCH_SECONDS) {
        await goTo(shown + distance + 0.001);
        if (distance > 2 || this.isPlaying) break;
      }
      if (screen.frameTime > shown) screen.frameLength = Math.min(screen.frameLength ?? 1, screen.frameTime - shown);
    }
    this.isStepping = false;
    if (this.nextStep) this.#step(this.nextStep);
  }

  async #showTrack(screen) {
    const figure = element('track');
    if (!figure || !screen.secret || figure.dataset.requested) return;
    figure.dataset.requested = true;
    drawTrack(figure, await screen.json('track').catch(() => []));
  }

  #tick() {
    element('controls').toggleAttribute('hidden', !this.root.querySelector(TIMED_SCREENS));
    const now = performance.now();
    const [speed, elapsed] = [Number(element('speed').value), (now - (this.tickedAt ?? now)) / 1000];
    this.tickedAt = now;
    const covers = (it) => it.offset <= this.position + 0.001 && this.position < it.offset + it.duration;
    const active = this.#ready().filter((it) => covers(it) && !it.video.ended);
    const leader = active.includes(this.selected) ? this.selected : active[0];
    const isWaiting = this.screens.some((it) => it.state === 'loading')
      || (active.length > 1 && active.some((it) => it.video.seeking || it.video.readyState < 3));
    if (leader) this.position = leader.offset + leader.time;
    // No video covers this time.
    else if (this.isPlaying && !isWaiting) this.position = Math.min(this.duration, this.position + elapsed * speed);
    if (!leader && !isWaiting && this.position >= this.duration) this.isPlaying = false;

    for (const screen of this.#ready()) {
      const { video } = screen;
      const runs = this.isPlaying && !isWaiting && active.includes(screen);
      const drift = screen === leader ? 0 : screen.offset + screen.time - this.position;
      if (active.includes(screen) && !video.seeking && Math.abs(drift) > (this.isPlaying ? DRIFT_SECONDS_MAX : 0.02)) {
        screen.time = this.position - screen.offset;
      }
      const rate = speed * (Math.abs(drift) < 0.015 ? 1 : 1 - Math.sign(drift) * (Math.abs(drift) > 0.1 ? 0.2 : 0.05));
      if (video.playbackRate !== rate) video.playbackRate = rate;
      video.muted = screen !== this.selected || element('mute').ariaPressed === 'true';
      if (runs && video.paused) {
        video.play().catch((error) => { if (error.name === 'NotAllowedError') this.isPlaying = false; });
      }
      if (!runs && !video.paused) video.pause();
      const isOutside = this.position < screen.offset - 0.1 || this.position > screen.offset + screen.duration + 0.1;
      screen.element.dataset.outside = isOutside;
      screen.noteReceived();
    }
    this.#draw();
  }

  #draw() {
    const { position, duration } = this;
    const setText = (id, value) => { if (element(id).textContent !== value) element(id).textContent = value; };
    this.root.dataset.playing = this.isPlaying;
    element('controls').disabled = this.#ready().length === 0;
    Object.assign(element('timeline'), { max: duration, value: position, ariaValueText: formatPosition(position) });
    if (document.activeElement !== element('position')) {
      element('position').value = formatPosition(position, this.isPlaying ? 1 : 3);
    }
    setText('duration', formatPosition(duration));
    setText('clock', this.epochMs === null ? '' : localTime(new Date(this.epochMs + position * 1000)));
    if (element('marks')) {
      const { start, end } = this.marks;
      setText('marks', start === undefined ? '' : `${formatPosition(start, 1)} – ${end ? formatPosition(end, 1) : ''}`);
    }

    if (this.announced !== this.moment) this.root.dispatchEvent(new CustomEvent('moment', { detail: this.announced = this.moment }));

    const date = new Date(Date.now() + CLOCK_OFFSET_MS);
    const now = localTime(date) + otherZone(date);
    const notes = [...document.querySelectorAll('[data-seek]')];
    for (const screen of this.screens) {
      const { offset, start } = screen;
      screen.wanted = clamp(position - offset, 0, screen.duration || Infinity);
      const overlay = screen.element.querySelector('.overlay').dataset;
      if (overlay.time !== now) overlay.time = now;
      const parts = [['extent', 0, screen.duration]];
      parts.push(...screen.received.map((it) => [screen.isVerified ? 'verified' : 'unverified', ...it]));
      if (this.marks.start !== undefined && screen === this.screens[0]) {
        parts.push(['clip', this.marks.start - start, (this.marks.end ?? this.marks.start) - start]);
      }
      for (const { dataset } of notes.filter((it) => it.dataset.evidence === screen.evidence)) {
        parts.push(['moment', dataset.seek / 1000 - start, dataset.seek / 1000 - start]);
      }
      const percent = (seconds) => clamp((offset + seconds) / duration * 100 || 0, 0, 100).toFixed(1);
      const spans = parts.map(([name, from, to]) => [name, percent(from), percent(to)]);
      if (screen.drawn === String(spans)) continue;
      screen.drawn = String(spans);
      screen.lane.replaceChildren(...spans.map(([className, from, to]) => {
        const span = Object.assign(document.createElement('span'), { className });
        Object.assign(span.style, { left: `${from}%`, width: `${to - from}%` });
        return span;
      }));
    }
  }
}

export const player = new Player(element('player'));
startSprites(player);
if (element('review')) startReview(player);
