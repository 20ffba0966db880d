'use strict';
// Entry point of `require('mts')`. Jest runs tests in its own context, with other globals and its own `require`. The
// server runs in Node's main context.
const { getBuiltinModule } = require('node:vm').runInThisContext('process');
module.exports = getBuiltinModule('node:module').createRequire(__filename)('./bundles.js').load('main').library;
