// Opens the form that starts a redaction, with today's date and the part that is marked in the player.

import { find } from './elements.js';
import { openDialog } from './forms.js';
import { player } from './player.js';
import { formatPosition } from './times.js';

find('#start-redaction', HTMLElement).addEventListener('click', () => {
  player.play(false);
  const marks = /** @type {{ start?: number, end?: number }} */ (player.marks);
  const [start, end] = [marks.start, marks.end].map((it) => (it === undefined ? '' : formatPosition(it, 1)));
  // The server reads the day in the zone of the agency.
  const { now, utcOffset = 0 } = document.body.dataset;
  const today = new Date(Number(now) + performance.now() + Number(utcOffset) * 60_000).toISOString().slice(0, 10);
  openDialog('redact', { start, end, arrived_at: today });
});
