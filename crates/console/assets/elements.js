// Finds and shows parts of a page.

/**
 * Returns an element that the template is known to have.
 * @template {Element} T
 * @param {string} selector
 * @param {new () => T} type
 * @param {ParentNode} root
 */
export function find(selector, type, root = document) {
  const element = root.querySelector(selector);
  if (element instanceof type) return element;
  throw new Error(`the page lacks ${selector}`);
}

/**
 * Shows the parts whose `data-for` names a state, and hides the others.
 * @param {Element} root
 * @param {string} state
 */
export function showState(root, state) {
  root.setAttribute('data-state', state);
  for (const part of root.querySelectorAll('[data-for]')) {
    part.toggleAttribute('hidden', !part.matches(`[data-for~="${state}"]`));
  }
}
