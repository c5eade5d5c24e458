// ESLint's recommended rules. The console's page consists of modules for a browser, and the manual's site has scripts for one.
// All other code runs in Node.js.
// tests/runner/checkers.py provides the two packages through NODE_PATH.
const js = require('@eslint/js');
const globals = require('globals');

const page = 'server/console/page/**';
const site = 'scripts/website/static/**';

module.exports = [
  js.configs.recommended,
  {files: [`${page}/*.js`], languageOptions: {sourceType: 'module', globals: globals.browser}},
  {files: [`${site}/*.js`], languageOptions: {sourceType: 'script', globals: globals.browser}},
  {ignores: [page, site], languageOptions: {globals: globals.node}},
];
