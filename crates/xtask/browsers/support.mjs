// Answers from MDN's browser-compat-data. A feature is a path in it, such as `api.Crypto.randomUUID`.

import { load } from './packages.mjs';

/** @typedef {Record<string, number>} Versions The oldest version of each browser. */
/**
 * A place in a file that needs a feature. If the code leaves open which one, any of `features` suffices.
 * @typedef {{ features: string[], offset: number }} Use
 */

const DATA = load('@mdn/browser-compat-data');

/** @type {(feature: string) => any} */
const entryOf = (feature) => feature.split('.').reduce((it, name) => (it && Object.hasOwn(it, name) ? it[name] : undefined), DATA);

/** @type {(feature: string) => boolean} */
export const isKnown = (feature) => Boolean(entryOf(feature)?.__compat);

/** @type {(feature: string) => string[]} */
export const childrenOf = (feature) => Object.keys(entryOf(feature) ?? {}).filter((it) => it !== '__compat').map((it) => `${feature}.${it}`);

/** @type {(feature: string) => string[]} */
export const descendantsOf = (feature) => childrenOf(feature).flatMap((it) => [it, ...descendantsOf(it)]);

/**
 * Names the browsers that lack a feature. A partial implementation counts, but not one with a prefix or behind a flag.
 * @type {(feature: string, versions: Versions) => string[]}
 */
export function lacking(feature, versions) {
  /** @type {(version: unknown) => number} */
  const number = (version) => parseFloat(String(version).replace('≤', ''));
  return Object.entries(versions).flatMap(([browser, version]) => {
    const ranges = [entryOf(feature).__compat.support[browser]].flat().filter((it) => !it.flags && !it.prefix && !it.alternative_name);
    const isSupported = ranges.some((it) => number(it.version_added) <= version && !(number(it.version_removed) <= version));
    return isSupported ? [] : [`${DATA.browsers[browser].name} ${version}`];
  });
}
