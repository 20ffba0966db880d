#!/usr/bin/env node
'use strict';
// CommonJS on purpose: an ES module would use the thread pool before its size is set.
if (process.argv[2] === 'server') refuseFewFiles();
require('./thread-pool.js').sizeThreadPool(process.argv.slice(2), process.env);

// Otherwise libraries run development checks: React does three times the work, and with `test`, which test suites that
// start a server set, a TypeScript compiler is loaded first.
process.env.NODE_ENV = 'production';
// npm checked the engine when it installed.
process.env.OCLIF_DISABLE_ENGINE_WARNING ??= '1';

const startedAs = (process.argv[1] ?? '').replace(/^.*\/|\.js$/g, '');
require('./process.js').prepareProcess(startedAs === 'run' ? 'mts' : startedAs);

// In a container the user often has no entry in /etc/passwd, where Node.js and the framework look if these are unset.
if (!process.env.HOME || !process.env.SHELL) {
  try {
    require('node:os').userInfo();
  } catch {
    process.env.HOME ||= '/';
    process.env.SHELL ||= '/bin/sh';
  }
}

/** Loading alone opens a hundred files at once, and would end in EMFILE. Node has raised the soft limit to the hard one by now. */
function refuseFewFiles() {
  const filesMin = 256;
  let limits = '';
  try {
    limits = require('node:fs').readFileSync('/proc/self/limits', 'utf8');
  } catch {
    return; // Not Linux.
  }
  const files = Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? filesMin);
  if (files >= filesMin) return;
  process.stderr.write(
    `mts: <ERROR> The open file limit is ${files}, but the server needs at least ${filesMin} (one per connection). ` +
      'Run `ulimit -n 65536` first (as root if the hard limit is lower), or set LimitNOFILE=65536 in the systemd unit.\n',
  );
  process.exit(1);
}

// Handled without the framework, which takes longer to load than this takes to run.
if (process.argv.length === 3 && ['--version', '-v', '-version'].includes(process.argv[2])) {
  process.stdout.write(
    `mts version ${require('../package.json').version} (node ${process.version}, ${process.platform}-${process.arch})\n`,
  );
} else {
  void run(process.argv.slice(2));
}

async function run(argv) {
  const { COMMANDS, load } = require('./bundles.js');
  const name = argv.find((text) => !text.startsWith('-'));
  const bundle = Object.keys(COMMANDS).find((key) => COMMANDS[key].includes(name));
  // Only the main bundle has the admin client, with which `--rewind` searches MinIO's drives for missing history.
  const needsMain = argv.some((text) => /^--?rewind(?:=|$)/.test(text));
  if (bundle !== undefined && !needsMain && (await (await load(bundle)).run(name, argv))) return;
  await load('main').run(argv);
}
