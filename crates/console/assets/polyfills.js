// Adds what the oldest supported browsers lack, as far as the console uses it. It runs before all modules
// of a page, and before the service worker. `.config/browsers.json` lists the same features.
{
  /** @type {(owner: object, methods: Record<string, (this: any, ...values: any[]) => unknown>) => void} */
  const add = (owner, methods) => {
    for (const [name, value] of Object.entries(methods)) {
      if (!(name in owner)) Object.defineProperty(owner, name, { value, writable: true, configurable: true });
    }
  };

  add(Array.prototype, {
    at(index) {
      return this[index < 0 ? this.length + index : index];
    },
    findLastIndex(matches) {
      let index = this.length - 1;
      while (index >= 0 && !matches(this[index], index, this)) index -= 1;
      return index;
    },
    findLast(matches) {
      return this[this.findLastIndex(matches)];
    },
  });

  add(AbortSignal, {
    timeout(ms) {
      const controller = new AbortController();
      setTimeout(() => controller.abort(), ms);
      return controller.signal;
    },
  });

  add(AbortSignal.prototype, {
    throwIfAborted() {
      if (this.aborted) throw new DOMException('The operation was aborted.', 'AbortError');
    },
  });

  add(crypto, {
    randomUUID() {
      const bytes = crypto.getRandomValues(new Uint8Array(16));
      // The version and the variant of RFC 9562.
      [bytes[6], bytes[8]] = [0x40 | (bytes[6] & 0x0f), 0x80 | (bytes[8] & 0x3f)];
      return Array.from(bytes, (it) => it.toString(16).padStart(2, '0')).join('').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
    },
  });

  for (const name of ['ariaBusy', 'ariaCurrent', 'ariaHidden', 'ariaLabel', 'ariaPressed', 'ariaValueText']) {
    if (typeof Element === 'undefined' || name in Element.prototype) continue;
    const attribute = name.replace('aria', 'aria-').toLowerCase();
    Object.defineProperty(Element.prototype, name, {
      get() {
        return this.getAttribute(attribute);
      },
      set(value) {
        if (value === null) this.removeAttribute(attribute);
        else this.setAttribute(attribute, value);
      },
    });
  }
}
