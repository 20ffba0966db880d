'use strict';
// npm runs this after an install.
// In a project, it links `minio` next to `mts`, for npm scripts. As a `bin` of the
// package, `minio` would also be installed globally and replace a real MinIO.
const { existsSync, realpathSync, symlinkSync } = require('node:fs');
const { join, relative } = require('node:path');

// If the package is a symlink to a directory, only the environment identifies the project.
const project = process.env.npm_config_local_prefix ?? process.env.INIT_CWD ?? '.';
for (const commands of [join(__dirname, '../../.bin'), join(project, 'node_modules/.bin')]) {
  const isOurs = existsSync(join(commands, 'mts')) && realpathSync(join(commands, 'mts')) === join(__dirname, 'run.js');
  if (isOurs && !existsSync(join(commands, 'minio'))) {
    symlinkSync(relative(realpathSync(commands), join(__dirname, 'minio.js')), join(commands, 'minio'));
  }
}

// Code caches depend on the version of Node.js, so the package has none. In a checkout, whose bundles may be those of
// another commit, the build follows and writes them.
const has = (path) => existsSync(join(__dirname, '..', path));
if (has('dist/bundles') && !has('packaging')) require('./bundles.js').writeCaches();
