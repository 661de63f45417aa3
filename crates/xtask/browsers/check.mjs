// Holds scripts, styles and pages to the oldest browsers that `.config/browsers.json` names, and prints what these lack.

import fs from 'node:fs';
import path from 'node:path';
import { scriptUses } from './scripts.mjs';
import { styleUses } from './styles.mjs';
import { isKnown, lacking } from './support.mjs';

/** @typedef {import('./support.mjs').Use} Use */
/**
 * @typedef {object} Settings
 * @property {import('./support.mjs').Versions} oldest
 * @property {string[]} folders
 * @property {string[]} statedIn files that tell people the versions
 * @property {{ features: string[], in: string, because: string }[]} exceptions `in` is a pattern for paths
 */

/** @type {(file: string) => string} */
const read = (file) => fs.readFileSync(file, 'utf8');
/** @type {(file: string) => string} */
const scriptPath = (file) => path.resolve(file.replace(/(?<!\.js)$/, '.js'));

/** @type {(file: string, extension: string, element: RegExp) => string} The code of one language, with spaces in place of the rest. */
function codeOf(file, extension, element) {
  if (!file.endsWith('.html')) return file.endsWith(extension) ? read(file) : '';
  return [...read(file).matchAll(element)].reduce((code, it) => code.padEnd(it.index + it[0].indexOf('>') + 1) + it[1], '');
}

/** @type {(page: string) => Use[]} */
function markupUses(page) {
  const markup = page.replace(/(?<=<script[^>]*>).*?(?=<\/script>)/gs, (it) => ' '.repeat(it.length));
  return [...markup.matchAll(/<([a-z]\w*)([^<>]*)>/g)].flatMap(({ 1: tag, 2: rest, index: offset }) => {
    const element = `html.elements.${tag}`;
    const names = rest.replace(/\{[{%].*?[%}]\}/gs, ' ').replace(/\btype="([\w-]+)"/, 'type_$1').replace(/"[^"]*"/g, '').match(/[\w-]+/g) ?? [];
    return [[element], ...names.map((it) => [`${element}.${it}`, `html.global_attributes.${it}`])].map((features) => ({ features, offset }));
  });
}

/** @type {Settings} */
const { oldest, folders, statedIn, exceptions } = JSON.parse(read('.config/browsers.json'));
const files = folders.flatMap((folder) => fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((it) => path.join(folder, it)))
  .filter((it) => /\.(js|css|html)$/.test(it));
const usesOfScript = scriptUses(new Map(files.map((it) => [scriptPath(it), codeOf(it, '.js', /<script(?![^>]*json)[^>]*>(.*?)<\/script>/gs)])));
const allowed = exceptions.flatMap((it) => it.features.map((feature) => ({ feature, paths: it.in, isUsed: false })));
const faults = new Set();

for (const file of files) {
  const text = read(file);
  const uses = [usesOfScript(scriptPath(file)), styleUses(codeOf(file, '.css', /<style[^>]*>(.*?)<\/style>/gs)), file.endsWith('.html') ? markupUses(text) : []];
  for (const use of uses.flat()) {
    const features = use.features.filter(isKnown);
    if (features.length === 0 || features.some((it) => lacking(it, oldest).length === 0)) continue;
    const exception = allowed.find((it) => file.match(it.paths) && features.some((feature) => `${feature}.`.startsWith(`${it.feature}.`)));
    if (exception) exception.isUsed = true;
    else faults.add(`${file}:${text.slice(0, use.offset).split('\n').length}: ${features[0]} is not in ${lacking(features[0], oldest).join(', ')}`);
  }
}
for (const { feature, paths } of allowed.filter((it) => !it.isUsed)) faults.add(`the exception for ${feature} in ${paths} is unused`);
for (const file of statedIn) {
  for (const [browser, version] of Object.entries(oldest)) {
    const name = browser.split('_')[0];
    const stated = [...read(file).matchAll(new RegExp(`${name} (\\d+(?:\\.\\d+)?)`, 'gi'))];
    if (stated.length === 0 || stated.some((it) => Number(it[1]) !== version)) faults.add(`${file} must name version ${version} of ${name}, and no other`);
  }
}
for (const fault of faults) console.log(fault);
process.exitCode = faults.size > 0 ? 1 : 0;
