// The buttons and fields of the editor. `main.js` presses a button when its `data-key` is typed.

import { find, showState } from './elements.js';
import { notify } from './forms.js';
import { player } from './player.js';
import { SAME_MOMENT_MS, boxAt, isTrack, keyFrameAt, kindOf, placed } from './redaction_masks.js';
import { announce, button, text } from './redaction_workspace.js';
import { formatPosition, parsePosition } from './times.js';

/**
 * @import { Mask } from './redaction_masks.js'
 * @import { Workspace } from './redaction_workspace.js'
 */

const FIRST_SPAN_MS = 2000;
// A mask is played with this much before and after it.
const REPLAY_MARGIN_MS = 1500;

const form = find('#chosen', HTMLFormElement);
const toPlayer = () => player.root.focus({ preventScroll: true });

/** @type {(work: Workspace, id: string, action: (mask: Mask) => void) => void} */
function onChosen(work, id, action) {
  button(id).onclick = () => {
    if (work.chosen) action(work.chosen);
  };
}

/** @param {Workspace} work */
function connectMasks(work) {
  for (const kind of /** @type {const} */ (['picture', 'mute'])) {
    button(`add-${kind}`).onclick = () => {
      work.seek(work.now);
      work.put(work.timed(work.create(kind), work.now, work.now + FIRST_SPAN_MS));
      notify(text('span-added'));
    };
  }
  onChosen(work, 'switch', (mask) => work.put({ ...mask, off: !mask.off }));
  onChosen(work, 'remove', (mask) => {
    // The second person must learn of everybody who stays visible.
    if (isTrack(mask)) work.put({ ...mask, off: true });
    else work.draft.change({ removed: [mask.id] });
    toPlayer();
  });
  const select = find('select', HTMLSelectElement, form);
  select.onchange = () => {
    work.reason = select.value;
    if (work.chosen) work.put({ ...work.chosen, reason: select.value });
  };
  onChosen(work, 'to-reason', () => select.focus());
  for (const id of ['for-all', 'for-everybody']) {
    onChosen(work, id, (mask) => work.draft.change({ changed: work.masks.filter((it) => kindOf(it) === kindOf(mask)).map((it) => ({ ...it, reason: mask.reason })) }));
  }
  const label = find('#label', HTMLInputElement);
  const typed = () => label.value.replace(/\p{Cc}/gu, ' ').trim() || null;
  label.oninput = () => work.draft.change({ label: typed() }, label);

  work.addEventListener('change', () => {
    const { chosen, draft } = work;
    if (typed() !== draft.current.label) label.value = draft.current.label ?? '';
    form.hidden = !chosen;
    if (!chosen) return;
    showState(form, kindOf(chosen));
    find('#chosen-name', HTMLElement).textContent = work.name(chosen);
    select.value = chosen.reason;
  });
}

/** @param {Workspace} work */
function connectTimes(work) {
  const failure = find('.failure', HTMLElement, form);
  /** @type {(mask: Mask, start: number, end: number, problem: string) => void} */
  const retime = (mask, start, end, problem) => {
    const isValid = start >= 0 && start < end && start < work.until && end > work.from;
    if (isValid) work.put(work.timed(mask, start, end));
    failure.textContent = isValid ? '' : text(problem);
  };
  onChosen(work, 'start-here', (mask) => retime(mask, work.now, work.endOf(mask), 'wrong-order'));
  onChosen(work, 'end-here', (mask) => retime(mask, mask.start_ms, work.now, 'wrong-order'));
  const fields = ['start', 'end'].map((it) => find(`[name=${it}]`, HTMLInputElement, form));
  for (const field of fields) {
    field.onfocus = () => field.select();
    field.onchange = () => {
      const [start, end] = fields.map((it) => Math.round(1000 * parsePosition(it.value.normalize('NFKC').replace('。', '.'))));
      if (work.chosen) retime(work.chosen, start, end, 'wrong-time');
    };
  }
  let shown = '';
  work.addEventListener('change', () => {
    const { chosen } = work;
    const times = chosen ? [chosen.start_ms, work.endOf(chosen)] : [];
    // Other changes must not replace what is being typed.
    if (shown === `${chosen?.id} ${times}`) return;
    shown = `${chosen?.id} ${times}`;
    times.forEach((ms, at) => { fields[at].value = formatPosition(ms / 1000, 3); });
    failure.textContent = '';
  });
}

/** @param {Workspace} work */
function connectKeyFrames(work) {
  /** @param {{ at_ms: number }} [frame] */
  const goTo = (frame) => {
    player.play(false);
    if (frame) work.seek(frame.at_ms);
  };
  onChosen(work, 'previous-key', (mask) => goTo(mask.key_frames?.filter((it) => it.at_ms < work.now - SAME_MOMENT_MS).at(-1)));
  onChosen(work, 'next-key', (mask) => goTo(mask.key_frames?.find((it) => it.at_ms > work.now + SAME_MOMENT_MS)));
  onChosen(work, 'key-frame', (mask) => {
    const [{ now, originalSize }, here] = [work, keyFrameAt(mask, work.now)];
    work.put(here ? { ...mask, key_frames: mask.key_frames?.filter((it) => it !== here) } : placed(mask, now, boxAt(mask, now, originalSize), originalSize));
  });
  const show = () => {
    const { chosen, now } = work;
    const [frames, here] = [chosen?.key_frames ?? [], chosen && !player.isPlaying && keyFrameAt(chosen, now)];
    find('#key-frames', HTMLElement).textContent = `${here ? frames.indexOf(here) + 1 : '–'} / ${frames.length}`;
    const isLast = frames.length === (chosen && keyFrameAt(chosen, now) ? 1 : 0);
    Object.assign(button('key-frame'), { textContent: text(here ? 'remove-key' : 'add-key'), disabled: isLast });
  };
  for (const name of ['change', 'moment']) work.addEventListener(name, show);
}

/**
 * Pauses at the end of the redacted part, and after a mask that is played.
 * @param {Workspace} work
 */
function connectPlayback(work) {
  let [last, replayEnd] = [0, Infinity];
  onChosen(work, 'replay', (mask) => {
    work.seek(mask.start_ms - REPLAY_MARGIN_MS);
    replayEnd = work.endOf(mask) + REPLAY_MARGIN_MS;
    player.play(true);
  });
  work.addEventListener('moment', () => {
    const [{ now }, end] = [work, Math.min(replayEnd, work.until)];
    const hasPassed = player.isPlaying && last < end && end <= now;
    last = now;
    if (hasPassed || !player.isPlaying) replayEnd = Infinity;
    if (hasPassed) player.play(false);
  });
}

/** @param {Workspace} work */
function connectKeys(work) {
  for (const name of /** @type {const} */ (['undo', 'redo'])) {
    button(name).onclick = () => {
      work.draft[name]();
      announce(text(`${name}ne`));
    };
  }
  work.addEventListener('change', () => {
    button('undo').disabled = work.draft.past.length === 0;
    button('redo').disabled = work.draft.future.length === 0;
    // The key of a tool that does not apply must do nothing.
    const { kind, hasSound } = work.root.dataset;
    button('add-area').disabled = kind === 'audio';
    button('add-picture').disabled = kind !== 'video';
    button('add-mute').disabled = kind === 'photo' || hasSound !== 'true';
    for (const id of ['start-here', 'end-here', 'replay']) button(id).disabled = kind === 'photo';
  });
  document.addEventListener('keydown', (event) => {
    const isTyping = document.activeElement?.matches('input:not([type=checkbox]):not([type=range])');
    if (isTyping || document.querySelector('dialog[open]')) return;
    const [key, isCommand] = [event.key.toLowerCase(), event.ctrlKey || event.metaKey];
    if (isCommand && ['z', 'y'].includes(key)) button(key === 'z' && !event.shiftKey ? 'undo' : 'redo').click();
    else if (!isCommand && work.isTimed && key.startsWith('page')) work.seek(work.now + (key === 'pageup' ? -1000 : 1000));
    else if (key === 'backspace') button('remove').click();
    else return;
    event.preventDefault();
  });
  // After a click, the space bar must play, and not switch the same mask again.
  work.root.addEventListener('click', ({ detail }) => setTimeout(() => {
    if (detail > 0 && document.activeElement?.matches('button, [type=checkbox]') && document.activeElement.closest('#tools, #panel')) toPlayer();
  }));
}

/** @param {Workspace} work */
export function startTools(work) {
  form.onsubmit = (event) => event.preventDefault();
  for (const connect of [connectMasks, connectTimes, connectKeyFrames, connectPlayback, connectKeys]) connect(work);
}
