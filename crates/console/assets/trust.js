// Says whether this browser trusts the certificate, and opens the instructions for its system.

import { find, showState } from './elements.js';
import { startWorker } from './verification.js';

const system = ['Android', 'iPhone', 'Windows', 'Firefox', 'Mac', 'Linux'].find((it) => navigator.userAgent.includes(it));
document.querySelector(`[data-system=${system}]`)?.setAttribute('open', '');
startWorker().then((state) => showState(find('#trust', HTMLElement), state));
