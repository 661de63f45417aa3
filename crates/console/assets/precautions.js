// Remembers in this browser which questions of First steps are ticked.

for (const box of document.querySelectorAll('#precautions input:enabled')) {
  if (!(box instanceof HTMLInputElement)) continue;
  const key = `precaution ${box.name}`;
  box.checked = localStorage.getItem(key) === 'true';
  box.addEventListener('change', () => localStorage.setItem(key, String(box.checked)));
}
