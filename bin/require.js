'use strict';
// Entry point of `require('mts')`. Jest runs tests in its own context, whose `require` and `import()` cannot load ES
// modules. Node's own `require` can, and is available in Node's main context.
const { getBuiltinModule } = require('node:vm').runInThisContext('process');
module.exports = getBuiltinModule('node:module').createRequire(__filename)('../dist/src/index.js');
