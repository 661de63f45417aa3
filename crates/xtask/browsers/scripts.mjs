// Finds the features that scripts use. TypeScript says to which interface a member belongs.

import { load } from './packages.mjs';
import { childrenOf, descendantsOf, isKnown } from './support.mjs';

/** @typedef {import('./support.mjs').Use} Use */

const ts = load('typescript');
const Kind = ts.SyntaxKind;
const NAMESPACES = ['api', 'javascript.builtins', 'javascript.builtins.Intl'];
// A value without a type is taken for one of these. Other interfaces share too many names with our own objects.
const COMMON = /\.(Array|TypedArray|ArrayBuffer|String|Set|Map|Promise|(HTML(Dialog|Form|Input|Media|Video)?)?Element|Document|Navigator|AbortSignal)\./;

/** @type {Map<string, string[]>} The members of all interfaces, by their names. */
const MEMBERS = new Map();
for (const feature of NAMESPACES.flatMap(childrenOf).flatMap(childrenOf)) {
  const name = feature.slice(feature.lastIndexOf('.') + 1);
  MEMBERS.set(name, [...MEMBERS.get(name) ?? [], feature]);
}

/** @type {(node: any, pattern: RegExp) => boolean} */
const isPattern = (node, pattern) => (ts.isRegularExpressionLiteral(node) && pattern.test(node.text))
  || (ts.isNewExpression(node) && node.expression.text === 'RegExp' && pattern.test(node.getText()));

/** @type {Record<string, (node: any) => unknown>} The syntax that is newer than ES2020, and lookbehind. */
const SYNTAX = {
  'operators.await.top_level': (it) => (ts.isAwaitExpression(it) || it.awaitModifier) && !ts.findAncestor(it, ts.isFunctionLike),
  'operators.logical_and_assignment': (it) => it.kind === Kind.AmpersandAmpersandEqualsToken,
  'operators.logical_or_assignment': (it) => it.kind === Kind.BarBarEqualsToken,
  'operators.nullish_coalescing_assignment': (it) => it.kind === Kind.QuestionQuestionEqualsToken,
  'operators.import.options_parameter': (it) => it.expression?.kind === Kind.ImportKeyword && it.arguments.length > 1,
  'classes.public_class_fields': ts.isPropertyDeclaration,
  'classes.private_class_fields': ts.isPrivateIdentifier,
  'classes.private_class_fields_in': (it) => ts.isPrivateIdentifier(it) && ts.isBinaryExpression(it.parent),
  'classes.private_class_methods': (it) => ts.isPrivateIdentifier(it) && ts.isFunctionLike(it.parent),
  'classes.static.initialization_blocks': ts.isClassStaticBlockDeclaration,
  'statements.import.import_attributes': ts.isImportAttributes,
  'statements.using': (it) => ts.isVariableDeclarationList(it) && it.flags & ts.NodeFlags.Using,
  'regular_expressions.lookbehind_assertion': (it) => isPattern(it, /\(\?<[=!]/),
  'regular_expressions.modifier': (it) => isPattern(it, /\(\?[ims-]+:/),
  'builtins.RegExp.hasIndices': (it) => isPattern(it, /\/\w*d\w*$/),
  'builtins.RegExp.unicodeSets': (it) => isPattern(it, /\/\w*v\w*$/),
};

/** @type {(symbol: any) => boolean} */
const isOurs = (symbol) => Boolean(symbol) && !symbol.declarations?.some((/** @type {any} */ it) => it.getSourceFile().isDeclarationFile);

/** @type {(type: any) => string[]} The names that MDN has for a type and for its ancestors. */
function interfacesOf(type) {
  if (type.types) return type.types.flatMap(interfacesOf);
  const name = (type.symbol?.name ?? '').replace(/^Readonly|Constructor$/, '').replace(/^IteratorObject$/, 'Iterator');
  return [name, ...(/\dArray$/.test(name) ? ['TypedArray'] : []), ...((type.target ?? type).getBaseTypes() ?? []).flatMap(interfacesOf)];
}

/** @type {(checker: any, owner: any, name: string) => string[]} */
function memberFeatures(checker, owner, name) {
  if (isKnown(`api.${owner.text}.${name}_static`)) return [`api.${owner.text}.${name}_static`];
  if (['window', 'self', 'globalThis'].includes(owner.text)) return globalFeatures(name);
  const candidates = MEMBERS.get(name) ?? MEMBERS.get(name.replace(/^on(.+)/, '$1_event'));
  if (!candidates) return [];
  const type = checker.getApparentType(checker.getTypeAtLocation(owner));
  if (isOurs(type.getProperty(name)) || type.getStringIndexType() || owner.name?.text === 'dataset') return [];
  const exact = interfacesOf(type).flatMap((it) => candidates.filter((feature) => feature.split('.').at(-2) === it));
  if (exact.length > 0) return exact;
  const isPlausible = type.getProperty(name) || candidates.some((it) => COMMON.test(it));
  return isPlausible ? candidates : [];
}

/** @type {(name: string) => string[]} */
const globalFeatures = (name) => ['api', 'api.Window', 'javascript.builtins'].map((it) => `${it}.${name}`).filter(isKnown);

/** @type {(features: string[], call: any) => string[][]} What the options, algorithms and events in a call need. */
function argumentFeatures(features, call) {
  const details = features.flatMap((it) => descendantsOf(ts.isNewExpression(call) ? `${it}.${it.split('.').at(-1)}` : it));
  /** @type {(name: string) => string[]} */
  const named = (name) => details.filter((it) => [name.toLowerCase(), `options_${name}_parameter`, `init_${name}_parameter`].some((end) => it.endsWith(`.${end}`)));
  const listens = features.some((it) => it.endsWith('.addEventListener')) || call.expression.text === 'addEventListener';
  return (call.arguments ?? []).flatMap((/** @type {any} */ argument) => {
    if (ts.isStringLiteral(argument)) return [listens ? MEMBERS.get(`${argument.text}_event`) ?? [] : named(argument.text)];
    return (argument.properties ?? []).flatMap((/** @type {any} */ it) => [it.name?.text, it.initializer?.text].filter(Boolean).map(named));
  });
}

/** @type {(checker: any, node: any) => string[][]} */
function featuresOf(checker, node) {
  const { parent } = node;
  const found = Object.keys(SYNTAX).filter((it) => SYNTAX[it](node)).map((it) => [`javascript.${it}`]);
  /** @type {string[]} */
  let named = [];
  if (ts.isPropertyAccessExpression(node)) {
    named = memberFeatures(checker, node.expression, node.name.text);
  } else if (ts.isBindingElement(node) && ts.isObjectBindingPattern(parent) && parent.parent.initializer) {
    named = memberFeatures(checker, parent.parent.initializer, (node.propertyName ?? node.name).text ?? '');
  } else if (ts.isIdentifier(node) && parent.name !== node && parent.propertyName !== node) {
    named = globalFeatures(node.text).filter(() => !isOurs(checker.getSymbolAtLocation(node)));
  } else if (ts.isObjectLiteralElement(node) && /^aria[A-Z]/.test(node.name?.text ?? '')) {
    // Such an object is assigned to an element.
    named = MEMBERS.get(node.name.text) ?? [];
  } else if (ts.isStringLiteralLike(node) || ts.isTemplateLiteralToken(node)) {
    for (const [, name] of node.text.matchAll(/:([a-z-]+)/g)) found.push([`css.selectors.${name}`]);
    if (/:not\([^)]*,/.test(node.text)) found.push(['css.selectors.not.selector_list']);
  }
  const isCalled = parent?.expression === node && ts.isCallOrNewExpression(parent);
  return [...found, named, ...(isCalled ? argumentFeatures(named, parent) : [])];
}

/** @type {(node: any, all?: any[]) => any[]} */
function nodesOf(node, all = []) {
  all.push(node);
  node.forEachChild((/** @type {any} */ it) => { nodesOf(it, all); });
  return all;
}

/**
 * @param {Map<string, string>} scripts texts by their absolute paths, which end in `.js`
 * @returns {(path: string) => Use[]}
 */
export function scriptUses(scripts) {
  const options = { allowJs: true, target: ts.ScriptTarget.ESNext, module: ts.ModuleKind.Preserve, moduleDetection: ts.ModuleDetectionKind.Force, types: [] };
  const host = ts.createCompilerHost(options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeInfo;
  host.readFile = (/** @type {string} */ path) => scripts.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...scripts.keys()], options, host);
  const checker = program.getTypeChecker();
  return (path) => {
    const nodes = nodesOf(program.getSourceFile(path));
    return nodes.flatMap((node) => featuresOf(checker, node).filter((it) => it.length > 0)
      .map((features) => ({ features, offset: (node.name ?? node).getStart() })));
  };
}
