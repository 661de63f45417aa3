// Says what the browser lacks. It is written so that old browsers can run it.
(function () {
  var present = {
    // The first three came with Chrome 86, Firefox 102 and Safari 16, in this order.
    recent: 'replaceChildren' in document && 'TransformStream' in window && 'requestSubmit' in HTMLFormElement.prototype &&
      'HTMLDialogElement' in window,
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
