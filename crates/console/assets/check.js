// Says what the browser lacks. It is written so that old browsers can run it.
(function () {
  var present = {
    recent: 'noModule' in document.createElement('script') && 'HTMLDialogElement' in window &&
      'AbortSignal' in window && 'timeout' in AbortSignal,
    secure: window.isSecureContext !== false,
    storage: false
  };
  try {
    present.storage = Boolean(window.indexedDB && window.sessionStorage && navigator.cookieEnabled);
  } catch (denied) {
    // The settings of the browser forbid it.
  }
  for (var feature in present) {
    document.getElementById('lacks-' + feature).hidden = present[feature];
  }
})();
