// `cargo xtask lint` installs these modules, and names their directory in NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.serviceworker } } },
  // Tests run in Node.js, and pass functions to a browser.
  { files: ["**/*.mjs", "**/*.cjs"], languageOptions: { globals: globals.node } },
];
