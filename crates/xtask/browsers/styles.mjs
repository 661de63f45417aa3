// Finds the features that a style sheet uses.

import { load } from './packages.mjs';
import { descendantsOf } from './support.mjs';

const css = load('css-tree');
const TYPES = descendantsOf('css.types');

/** @type {(unit: string) => string} MDN lists some units in groups. */
function unitName(unit) {
  if (/^[dls]v/.test(unit)) return 'viewport_percentage_units_dynamic';
  return unit.startsWith('cq') ? 'container_query_length_units' : unit;
}

/** @type {(block: any, display: string) => boolean} */
const displays = (block, display) => block.children.some((/** @type {any} */ it) => it.property === 'display' && css.generate(it.value).endsWith(display));

/** @type {(node: any, within: any) => string[]} */
function featuresOf(node, { rule, block, declaration }) {
  const property = `css.properties.${declaration?.property}`;
  switch (node.type) {
    case 'Atrule': return [`css.at-rules.${node.name}`];
    case 'Feature': return [`css.at-rules.media.${node.name}`];
    case 'FeatureRange': return ['css.at-rules.media.range_syntax'];
    case 'Rule': return rule ? ['css.selectors.nesting'] : [];
    case 'Raw': return rule && node.value.includes('{') ? ['css.selectors.nesting'] : [];
    case 'Dimension': return [`css.types.length.${unitName(node.unit)}`];
    case 'Function': return TYPES.filter((it) => it.endsWith(`.${node.name}`));
    case 'Declaration': {
      const hasPrefixed = block?.children.some((/** @type {any} */ it) => it.property === `-webkit-${node.property}`);
      return hasPrefixed ? [] : [`css.properties.${node.property}`];
    }
    case 'Identifier': {
      if (!declaration || !block) return [];
      // Another rule can make the element a flex container.
      const inFlex = descendantsOf(property).filter((it) => it.endsWith(`.${node.name}_in_flex`) && !displays(block, 'grid'));
      return inFlex.length > 0 ? inFlex : [`${property}.${node.name}`];
    }
    case 'PseudoClassSelector':
    case 'PseudoElementSelector': {
      // A browser without lists in `:not` takes only one simple selector there.
      const negated = node.name === 'not' && node.children.first.children;
      return [`css.selectors.${node.name}${negated && (negated.size > 1 || negated.first.children.size > 1) ? '.selector_list' : ''}`];
    }
    default: return [];
  }
}

/** @type {(text: string) => import('./support.mjs').Use[]} */
export function styleUses(text) {
  /** @type {import('./support.mjs').Use[]} */
  const uses = [];
  css.walk(css.parse(text, { positions: true, parseCustomProperty: true }), /** @this {any} */ function (/** @type {any} */ node) {
    // A name with a prefix is meant for one browser.
    if (node.loc && !/^-/.test(node.name ?? node.property)) uses.push({ features: featuresOf(node, this), offset: node.loc.start.offset });
  });
  return uses;
}
