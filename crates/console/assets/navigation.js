// The menus of the header. On a narrow display, one button opens all of them.

/** @param {Element} header */
export function startNavigation(header) {
  const button = header.querySelector('#menu');
  const menus = [...header.querySelectorAll('details')];
  const isExpanded = () => button?.getAttribute('aria-expanded') === 'true';
  /** @param {boolean} isOpen */
  const expand = (isOpen) => {
    button?.setAttribute('aria-expanded', String(isOpen));
    for (const menu of menus) menu.open = isOpen;
  };
  button?.addEventListener('click', () => expand(!isExpanded()));
  matchMedia('(max-width: 720px)').addEventListener('change', () => expand(false));
  for (const name of ['click', 'focusin']) {
    document.addEventListener(name, (event) => {
      for (const menu of menus) menu.open &&= isExpanded() || event.composedPath().includes(menu);
    });
  }
  document.addEventListener('keydown', (event) => {
    const opener = header.querySelector('#menu[aria-expanded=true], details[open] summary');
    if (event.key !== 'Escape' || !(opener instanceof HTMLElement)) return;
    expand(false);
    opener.focus();
  });
}
