// Shows photos and PDF files. Stored bytes only ever become an image, or a file of the type PDF, so
// they cannot run a script in this origin, whatever they are.

import { find } from './elements.js';
import { Picture } from './picture.js';

// A PDF is verified as a whole before it is shown.
const PDF_BYTES_MAX = 512 << 20;

/** @type {WeakMap<HTMLElement, AbortController>} */
const openViews = new WeakMap();

/**
 * Shows a file in a screen of the player. Returns false if it cannot.
 * @param {HTMLElement} screen
 * @param {string} url
 * @param {{ type: string, size: number }} file
 */
export async function showDocument(screen, url, file) {
  const closing = new AbortController();
  openViews.set(screen, closing);
  const tools = find('.viewer-tools', HTMLElement, screen);
  const fullScreen = find('[data-tool=full]', HTMLElement, tools);
  fullScreen.hidden = !document.fullscreenEnabled;
  fullScreen.onclick = () => (document.fullscreenElement ? document.exitFullscreen() : screen.requestFullscreen());
  try {
    if (file.type.startsWith('image/')) await showPicture(screen, tools, url, closing.signal);
    else if (file.size <= PDF_BYTES_MAX && await isPdf(url)) await showPdf(screen, tools, url, closing.signal);
  } catch {
    return false;
  }
  return screen.dataset.document !== undefined;
}

/** @param {HTMLElement} screen whose access has ended */
export function closeDocument(screen) {
  openViews.get(screen)?.abort();
  screen.querySelector('.document')?.remove();
  delete screen.dataset.document;
}

/** @typedef {(screen: HTMLElement, tools: HTMLElement, url: string, signal: AbortSignal) => Promise<void>} Show */

/** @type {Show} */
async function showPicture(screen, tools, url, signal) {
  const image = Object.assign(new Image(), { alt: tools.dataset.title, draggable: false });
  await new Promise((onload, onerror) => { Object.assign(image, { onload, onerror, src: url }); });
  signal.throwIfAborted();
  screen.dataset.document = 'picture';
  find('.picture', HTMLElement, screen).append(new Picture(image, tools).frame);
}

/** @param {string} url */
async function isPdf(url) {
  const start = await fetch(url, { headers: { range: 'bytes=0-1023' } });
  return start.ok && (await start.text()).includes('%PDF-');
}

/** @type {Show} */
async function showPdf(screen, tools, url, signal) {
  const response = await fetch(url, { signal });
  if (!response.ok) return;
  const address = URL.createObjectURL(new Blob([await response.blob()], { type: 'application/pdf' }));
  signal.addEventListener('abort', () => URL.revokeObjectURL(address));
  // Phones have no viewer for a frame, or show only the first page in it.
  if (!(navigator.pdfViewerEnabled ?? !navigator.userAgent.includes('Android')) || /iPhone|iPad/.test(navigator.userAgent)) {
    Object.assign(find('a', HTMLAnchorElement, tools), { href: address, download: `${screen.dataset.evidence}.pdf` });
    screen.dataset.document = 'saved';
    return;
  }
  const properties = { className: 'document', title: tools.dataset.title, src: `${address}#navpanes=0&view=FitH` };
  screen.dataset.document = 'pdf';
  find('.picture', HTMLElement, screen).append(Object.assign(document.createElement('iframe'), properties));
}
