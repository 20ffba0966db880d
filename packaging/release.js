/** `npm run release`: turns the build in dist/ into the files of a release. Usage: release.js [DIRECTORY] */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import bundles from '../bin/bundles.js';
import { ROOT } from './bundler.js';
import { buildDeb } from './deb.js';
import { buildExecutable, nodeLicense, requireSelfContainedNode } from './executable.js';
import { licensesOf, SEPARATOR } from './licenses.js';

const folder = resolve(process.argv[2] ?? join(ROOT, 'release'));
process.chdir(ROOT);
// The modes of the directories in the Debian package.
process.umask(0o022);
const work = mkdtempSync(join(tmpdir(), 'mts-release-'));
const releaseFiles = () => readdirSync(folder).filter((name) => /^(?:mts[-_]|THIRD-PARTY-LICENSES$)/.test(name));
try {
  requireSelfContainedNode();
  const licenses = [
    nodeLicense(),
    licensesOf(bundles.NATIVE.map((name) => `node_modules/${name}`)),
    readFileSync('dist/bundles/LICENSES', 'utf8'),
  ].join(SEPARATOR);
  mkdirSync(folder, { recursive: true });
  for (const name of releaseFiles()) rmSync(join(folder, name));
  writeFileSync(join(folder, 'THIRD-PARTY-LICENSES'), licenses);

  const packed = execFileSync('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', folder]);
  const files = Object.values(JSON.parse(packed))[0].files.map(({ path }) => path);
  const executable = join(folder, `mts-linux-${process.arch}`);
  await buildExecutable(executable, files, work);
  buildDeb(folder, executable, licenses, join(work, 'deb'));

  const names = releaseFiles().sort();
  const sha256 = (name) =>
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex');
  writeFileSync(join(folder, 'SHA256SUMS'), names.map((name) => `${sha256(name)}  ${name}\n`).join(''));
  for (const name of names)
    process.stdout.write(`${(statSync(join(folder, name)).size / 1e6).toFixed(1).padStart(6)} MB  ${name}\n`);
} catch (error) {
  process.stderr.write(`The release failed: ${error.message}\n`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true });
}
