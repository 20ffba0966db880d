'use strict';
// Hides Node.js from the operators of a process that mts owns. It runs before the bundles load, which takes a while.
const { writeFileSync } = require('node:fs');

/** @param name what `pgrep` and `ps -C` look for, instead of `node` or `MainThread` */
function prepareProcess(name) {
  // Log rotation scripts send this signal, on which Node.js would open a debugger without authentication.
  process.on('SIGUSR1', () => {});
  // Deprecations concern the developers of mts, not its users.
  process.noDeprecation ||= true;
  if (process.platform !== 'linux') return;
  try {
    // `process.title` would also replace the command line.
    writeFileSync('/proc/self/comm', name, { flag: 'r+' });
  } catch {
    // /proc is missing or read-only.
  }
}

const prepareWorkerProcess = () => prepareProcess('mts-worker');

module.exports = { prepareProcess, prepareWorkerProcess };
