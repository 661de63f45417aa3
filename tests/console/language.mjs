// Finds what a reader of Chinese should not meet on a page.

/** Names of products, keys and units, which Chinese also writes in Latin letters. */
const LOAN_WORDS = `Custos English Chrome Edge Firefox Safari Windows macOS Linux Android iOS iPhone iPad Excel Word Python Cookie
  https ffplay mpv curl Ctrl Shift Esc KiB MiB GiB TiB`.split(/\s+/);
/** Terms that mislead, or that another term has replaced. */
const AVOIDED = /监管日志|保管日志|监管链|(?:申请|批准|驳回|撤销|该)许可|阶段|集群|账本|槽位|分片|领导者/g;
const LONG_ID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b[0-9a-f]{64}\b/g;
const RULE_NUMBER = /\bR\d\d?\b/g;

/**
 * Runs in the page. Returns its texts, also those of closed dialogs and of hidden states, but not
 * those that are folded away or marked as data.
 * @returns {string[]}
 */
function readTexts() {
  const skipped = 'script, style, noscript, code, kbd, textarea, [translate=no], details:not([open], .menu) > :not(summary)';
  const shown = [...document.querySelectorAll('title, body *')].filter((it) => !it.closest(skipped));
  return shown.flatMap((element) => [
    ...[...element.childNodes].filter((it) => it instanceof Text).map((it) => it.textContent ?? ''),
    ...['title', 'placeholder', 'aria-label', 'alt', 'data-label'].map((it) => element.getAttribute(it) ?? ''),
  ]);
}

/**
 * Returns the English words of a text. Addresses, file names, serial numbers and abbreviations are none.
 * @type {(text: string) => string[]}
 */
export function englishWords(text) {
  const tokens = text.replace(/https?:\/\/\S+|\{\w*\}/g, ' ').match(/[\w.-]+/g) ?? [];
  const isData = (/** @type {string} */ it) => /\d|\.(avi|mov|mkv|ts|dav|webm|wav|jpe?g|png|heic|svg|pdf|txt|csv|xlsx|docx|zip|tar|html|json|crt|bin|py)$/.test(it);
  return tokens.filter((it) => /[A-Za-z][a-z]/.test(it) && !isData(it) && !LOAN_WORDS.includes(it));
}

/**
 * Returns the texts of a Chinese page that have English, an avoided term, a hash or a rule number.
 * @type {(page: any) => Promise<string[]>}
 */
export async function foreignTexts(page) {
  /** @type {string[]} */
  const texts = await page.evaluate(readTexts);
  const isForeign = (/** @type {string} */ text) => englishWords(text).length > 0 || [AVOIDED, LONG_ID, RULE_NUMBER].some((it) => text.match(it));
  return [...new Set(texts.filter(isForeign).map((it) => it.trim()))];
}
