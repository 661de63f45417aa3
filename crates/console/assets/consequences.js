// Asks before a change that stops grants or links.

/**
 * @typedef {object} Consequences plain texts in the language of the page
 * @property {string} title
 * @property {string} summary
 * @property {[string, string][]} grants each with its cause
 * @property {string} advice
 * @property {string} cancel
 * @property {string} confirm
 */

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Partial<HTMLElementTagNameMap[T]>} properties
 * @param {(Node | string)[]} children
 */
function element(tag, properties, ...children) {
  const made = document.createElement(tag);
  Object.assign(made, properties);
  made.append(...children);
  return made;
}

/**
 * Waits for the person's answer. Throws an `AbortError` if the person cancels.
 * @param {Consequences} consequences
 */
export async function confirmConsequences({ title, summary, grants, advice, cancel, confirm }) {
  const rows = grants.map(([grant, cause]) => element('li', {}, grant, element('small', {}, cause)));
  const dialog = element('dialog', { id: 'consequences', ariaLabel: title }, element('form', { method: 'dialog' },
    element('h2', { tabIndex: -1, autofocus: true }, title),
    element('p', { className: 'alert' }, summary),
    element('ul', { className: 'entries' }, ...rows),
    element('p', { className: 'quiet' }, advice),
    element('footer', {}, element('button', {}, cancel), element('button', { className: 'primary', value: 'yes' }, confirm))));
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => { dialog.onclose = resolve; });
  dialog.remove();
  if (dialog.returnValue !== 'yes') throw new DOMException('', 'AbortError');
}
