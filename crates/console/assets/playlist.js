// Feeds the segments of a playlist to a video element. Browsers that play HLS themselves do not
// accept the responses of a service worker for it.

import { keepProven } from './session.js';

const AHEAD_SECONDS = 20;
const BEHIND_SECONDS = 10;
// The profile does not matter: the browser reads it from the stream.
const CODECS = {
  h264: 'avc1.640028', hevc: 'hvc1.1.6.L120.90', vp9: 'vp09.00.10.08', av1: 'av01.0.08M.08',
  aac: 'mp4a.40.2', mp3: 'mp4a.69', opus: 'opus',
};

const event = (target, name) => new Promise((resolve) => target.addEventListener(name, resolve, { once: true }));
const typeOf = ({ type, codecs }) => `${type}; codecs="${codecs.map((it) => CODECS[it] ?? it)}"`;

export function canPlay(layout) {
  return Boolean(layout.playlist && window.MediaSource?.isTypeSupported(typeOf(layout)));
}

// Runs until `signal` is aborted or the video has an error. Calls `onStart` with the first
// timestamp of the file.
export async function feed(video, url, layout, signal, onStart) {
  const { header, boundaries, restarts = [] } = layout.playlist;
  const seconds = (number) => (boundaries[number][1] - boundaries[0][1]) / 1000;
  const count = boundaries.length - 1;
  const source = new MediaSource();
  video.src = URL.createObjectURL(source);
  await event(source, 'sourceopen');
  URL.revokeObjectURL(video.src);
  const buffer = source.addSourceBuffer(typeOf(layout));
  const change = (action) => {
    action();
    return event(buffer, 'updateend');
  };
  // The buffer has the segments from `oldest` to before `next`.
  let [first, oldest, next, needsHeader] = [null, 0, 0, true];
  const segmentAt = (time) => Math.max(0, boundaries.slice(0, count).findLastIndex((_, at) => seconds(at) <= time));
  const current = () => (first === null ? 0 : segmentAt(video.currentTime - first - 0.1));
  const hasJumped = () => current() < oldest || current() > next;

  // Returns false if the viewer has gone elsewhere meanwhile.
  const append = async (start, end) => {
    await keepProven();
    const response = await fetch(url, { headers: { range: `bytes=${start}-${end - 1}` }, signal });
    if (!response.ok) throw new Error(`status ${response.status}`);
    const reader = response.body.getReader();
    for (let read; !hasJumped() && !(read = await reader.read()).done;) {
      await change(() => buffer.appendBuffer(read.value));
      if (first === null && buffer.buffered.length > 0) {
        first = buffer.buffered.start(0);
        source.duration = Math.max(first + seconds(count), buffer.buffered.end(buffer.buffered.length - 1) + 1);
        onStart(first);
      }
    }
    reader.cancel();
    return !hasJumped();
  };

  while (!signal.aborted && !video.error) {
    try {
      if (hasJumped()) {
        await change(() => buffer.remove(0, Infinity));
        [oldest, next, needsHeader] = [current(), current(), true];
      }
      const kept = first === null ? 0 : segmentAt(video.currentTime - first - BEHIND_SECONDS);
      if (kept > oldest && next < count) {
        await change(() => buffer.remove(0, first + seconds(kept) - 0.1));
        oldest = kept;
      }
      if (next < count && (first === null || seconds(next) < video.currentTime - first + AHEAD_SECONDS)) {
        // Where the clock of the file has restarted, its times are moved behind the earlier ones.
        const shift = (restarts.findLast(([offset]) => offset <= boundaries[next][0])?.[1] ?? 0) / 1000;
        needsHeader ||= shift !== buffer.timestampOffset;
        if (needsHeader) buffer.abort();
        if (needsHeader) buffer.timestampOffset = shift;
        if (needsHeader && header) await append(...header);
        needsHeader = !await append(boundaries[next][0], boundaries[next + 1][0]);
        if (!needsHeader) next += 1;
        continue;
      }
      if (next === count && source.readyState === 'open') source.endOfStream();
    } catch {
      // The gateway does not respond, or the buffer is full. The segment starts again.
      needsHeader = true;
    }
    await new Promise((resolve) => setTimeout(resolve, needsHeader ? 500 : 50));
  }
}
