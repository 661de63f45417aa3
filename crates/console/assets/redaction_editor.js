// Starts the editor of a redaction (`docs/guides/redacting.md`), and shows whether its work is saved.

import { find, showState } from './elements.js';
import { notify, showFailure } from './forms.js';
import { player } from './player.js';
import { SavedDraft } from './redaction_draft.js';
import { Jobs } from './redaction_jobs.js';
import { startList } from './redaction_list.js';
import { Stage } from './redaction_stage.js';
import { startTools } from './redaction_tools.js';
import { Tracks } from './redaction_tracks.js';
import { Words } from './redaction_words.js';
import { Workspace, button } from './redaction_workspace.js';
import { request } from './session.js';

const RETRY_MS = 2000;
const root = find('#redaction', HTMLElement);

async function loadDraft() {
  const { id, editor } = root.dataset;
  const [url, original] = [`/redactions/${id}/draft`, find('.screen', HTMLElement).dataset.evidence];
  for (;;) {
    const stored = await request(url, { isBackground: true }).then((it) => it.json()).catch((failure) => notify(failure.message));
    if (stored) return new SavedDraft(url, `redaction ${original} ${id} ${editor}`, stored);
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** @param {SavedDraft} draft */
function showSaving(draft) {
  const rejection = find('#unsaved form', HTMLFormElement);
  const show = () => {
    for (const id of ['#saving', '#unsaved']) showState(find(id, HTMLElement), draft.state);
    if (draft.state === 'rejected') showFailure(rejection, draft.failure);
  };
  draft.addEventListener('state', show);
  show();
  button('keep-both').onclick = () => draft.resolve('both');
  button('take-theirs').onclick = () => draft.resolve('theirs');
  rejection.onsubmit = (event) => {
    event.preventDefault();
    draft.save();
  };
}

/**
 * Nothing can be changed, and no word is read, before the custody log has a view.
 * @param {Workspace} work
 */
function unlockWhenShown(work) {
  const unlock = () => {
    if (work.screen.state !== 'ready') return;
    work.removeEventListener('change', unlock);
    player.play(false);
    if (!location.hash) work.seek(work.from);
    if (work.from > 0 || root.dataset.until) player.marks = { start: work.from / 1000, end: work.until / 1000 };
    for (const id of ['#tools', '#panel']) find(id, HTMLFieldSetElement).disabled = false;
    if (work.isTimed && root.dataset.hasSound === 'true') new Words(work);
  };
  work.addEventListener('change', unlock);
}

loadDraft().then((draft) => {
  const work = new Workspace(root, draft);
  showSaving(work.draft);
  startList(work);
  startTools(work);
  new Stage(work);
  new Tracks(work);
  new Jobs(work);
  unlockWhenShown(work);
  work.update();
});
