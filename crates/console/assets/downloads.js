// Starts the download that a form has prepared. The browser itself streams it to the disk.

document.addEventListener('performed', (event) => {
  const href = /** @type {CustomEvent} */ (event).detail.result.download;
  if (href) Object.assign(document.createElement('a'), { href, download: '' }).click();
}, { capture: true });

export {};
