// The people of an office before and after its server grows. `tests/tests/cluster/growth.rs` does the
// growing between the files `prepared` and `grown`.

import fs from 'node:fs';
import { setTimeout } from 'node:timers/promises';

import { afterGrowth, beforeGrowth } from './approval_story.mjs';
import { launch } from './harness.mjs';

const browser = await launch();
const office = await beforeGrowth(browser, process.env.CUSTOS_LINK);
fs.writeFileSync('prepared', '');
while (!fs.existsSync('grown')) await setTimeout(200);
await afterGrowth(office);
await browser.close();
