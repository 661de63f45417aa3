// Bundles the library for Ed25519 with its licences, and checks that the verifier has exactly these bytes.
// With `--write`, it puts them there instead. `script_lints.rs` pins the versions.

import fs from 'node:fs';
import path from 'node:path';
import { load } from './packages.mjs';

const PAGE = 'docs/verifiers/verify.html';
const ELEMENT = /(?<=<script id="noble">\n).*?(?=<\/script>)/s;
const EXPORTS = `
  export { ed25519 } from '@noble/curves/ed25519.js';
  export { bytesToNumberLE } from '@noble/curves/utils.js';
  export { sha512 } from '@noble/hashes/sha2.js';`;
const modules = path.resolve(process.env.NODE_PATH ?? 'node_modules');

/** @param {string} name */
function noticeOf(name) {
  const [manifest, licence] = ['package.json', 'LICENSE'].map((it) => fs.readFileSync(path.join(modules, name, it), 'utf8'));
  const { version, license, homepage } = JSON.parse(manifest);
  // `package/licences.rs` reads these comments.
  return `/*! ${name} ${version} ${license} ${homepage}\n${licence.trim()}\n*/\n`;
}

const { outputFiles: [bundle] } = load('esbuild').buildSync({
  stdin: { contents: EXPORTS, resolveDir: modules },
  bundle: true, globalName: 'noble', target: 'es2020', minify: true, lineLimit: 140, legalComments: 'none', write: false,
});
const library = `// \`cargo xtask verifier\` generates this script from two packages of npm, and \`cargo xtask lint\` compares it with them.
${noticeOf('@noble/curves')}${noticeOf('@noble/hashes')}${bundle.text}`;
const page = fs.readFileSync(PAGE, 'utf8');
if (process.argv.includes('--write')) {
  fs.writeFileSync(PAGE, page.replace(ELEMENT, () => library));
} else if (ELEMENT.exec(page)?.[0] !== library) {
  console.log(`${PAGE} does not have the pinned library; run \`cargo xtask verifier\``);
  process.exitCode = 1;
}
