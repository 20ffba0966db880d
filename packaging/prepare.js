/**
 * npm runs this in a checkout: after `npm ci`, before `npm pack`, and in its clone for an installation from a git URL.
 * It is JavaScript, because that clone may have no packages yet that could run TypeScript.
 */
import { execSync } from 'node:child_process';
import { cpSync, existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';

const { env } = process;

// The settings of a global installation would apply to the commands below.
const localEnv = Object.fromEntries(
  Object.entries(env).filter(([name]) => !/^npm_config_(?:global|location)$/i.test(name)),
);
// On Windows, npm is a batch file, which needs a shell.
const npm = (...args) => execSync(`npm ${args.join(' ')}`, { env: localEnv, stdio: ['ignore', 2, 2] });

/**
 * To install the clone's dependencies, npm runs `npm install` in it with the user's settings. With `--global`, that
 * installs nothing there, and replaces the package's future directory with a link to the clone, which npm then deletes.
 */
function undoGlobalLink() {
  const target = join(
    env.npm_config_global_prefix ?? '',
    process.platform === 'win32' ? '' : 'lib',
    'node_modules/mts',
  );
  if (!lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink()) return;
  if (!existsSync(target) || realpathSync(target) !== realpathSync('.')) return;
  unlinkSync(target);
  mkdirSync(target);
  // The dependencies that npm had already unpacked were deleted with the directory.
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  for (const [path, { dev }] of Object.entries(packages))
    if (!dev && existsSync(path)) cpSync(path, join(target, path), { recursive: true });
}

if (basename(process.cwd()).startsWith('git-clone')) {
  // npm runs this twice; the first time is part of that `npm install`.
  if (env._PACOTE_NO_PREPARE_ === undefined) {
    if (!existsSync('node_modules/esbuild')) npm('ci', '--ignore-scripts', '--include=dev', '--include=optional');
    undoGlobalLink();
    // An installation needs no compiled modules, and oclif.manifest.json is committed.
    npm('run', 'build:package');
  }
} else if (
  env.npm_config_ignore_scripts !== 'true' &&
  !(env.npm_command === 'exec' && existsSync('dist/bundles/main.js'))
) {
  // npm 10 runs this script even with --ignore-scripts, and `npx mts` runs it every time.
  npm('run', 'build');
}
