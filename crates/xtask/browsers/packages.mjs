// The packages of npm that `cargo xtask lint` installs. It names their directory in NODE_PATH.

import { createRequire } from 'node:module';

export const load = createRequire(import.meta.url);
