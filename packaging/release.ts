/** `npm run release -- [--windows NODE_EXE] [DIRECTORY]` turns the build in dist/ into the files of a release. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../src/shared/base/error-text.js';
import { buildDeb } from './deb.js';
import { buildExecutable } from './executable/build.js';
import { ownRuntime, windowsRuntime, type Runtime } from './executable/runtime.js';
import { checkTransfers } from './executable/transfer-check.js';
import { BUNDLED_COMPONENTS, type Component } from './inventory/components.js';
import { licenseFile, sbomFile } from './inventory/documents.js';
import { readJson, RELEASE_NODE_VERSION, ROOT } from './project.js';

const releaseFiles = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => /^(?:mts[-_]|sbom-.*\.cdx\.json$|THIRD-PARTY-LICENSES$|SHA256SUMS$)/.test(name))
    .sort();

/** Writes the npm package, and returns its files. */
function pack(folder: string): string[] {
  const output = execFileSync('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', folder]).toString();
  const packed = JSON.parse(output) as Record<string, { readonly files: readonly { readonly path: string }[] }>;
  return Object.values(packed).flatMap(({ files }) => files.map(({ path }) => path));
}

async function writeFiles(folder: string, runtimes: readonly Runtime[], work: string): Promise<void> {
  const files = pack(folder);
  const bundled = readJson(BUNDLED_COMPONENTS) as Component[];
  const all: Component[] = [];
  for (const runtime of runtimes) {
    const isWindows = runtime.target === 'windows-x64';
    const executable = join(folder, `mts-${runtime.target}${isWindows ? '.exe' : ''}`);
    const added = await buildExecutable(executable, runtime, files, mkdtempSync(join(work, 'executable-')));
    if (!isWindows) await checkTransfers(executable, mkdtempSync(join(work, 'check-')));
    const components = [...bundled, ...added];
    writeFileSync(join(folder, `sbom-${runtime.target}.cdx.json`), sbomFile(components));
    if (!isWindows) buildDeb(folder, executable, components, join(work, 'deb'));
    all.push(...components);
  }
  writeFileSync(join(folder, 'THIRD-PARTY-LICENSES'), licenseFile(all));

  let sums = '';
  for (const name of releaseFiles(folder)) {
    const bytes = readFileSync(join(folder, name));
    sums += `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`;
    process.stdout.write(`${(bytes.length / 1e6).toFixed(1).padStart(6)} MB  ${name}\n`);
  }
  writeFileSync(join(folder, 'SHA256SUMS'), sums);
}

/** The files appear in `folder` only when all are built and checked. */
async function release(folder: string, runtimes: readonly Runtime[], work: string): Promise<void> {
  // It is not below `work`, which may be on another file system or on one that is mounted with noexec.
  const staging = join(folder, '.unchecked');
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging, { recursive: true });
  for (const name of releaseFiles(folder)) rmSync(join(folder, name));
  try {
    await writeFiles(staging, runtimes, work);
    for (const name of releaseFiles(staging)) renameSync(join(staging, name), join(folder, name));
  } finally {
    rmSync(staging, { recursive: true });
  }
  for (const { target, component } of runtimes)
    if (component.version !== RELEASE_NODE_VERSION)
      process.stderr.write(
        `Warning: mts-${target} contains Node.js ${component.version}. ` +
          `Publish only executables of Node.js ${RELEASE_NODE_VERSION}, the tested version in .node-version.\n`,
      );
}

const work = mkdtempSync(join(tmpdir(), 'mts-release-'));
try {
  const { values, positionals } = parseArgs({ options: { windows: { type: 'string' } }, allowPositionals: true });
  if (positionals.length > 1) throw new Error('Usage: npm run release -- [--windows NODE_EXE] [DIRECTORY]');
  const folder = resolve(positionals[0] ?? join(ROOT, 'release'));
  const runtimes = [ownRuntime(), ...(values.windows === undefined ? [] : [windowsRuntime(resolve(values.windows))])];
  process.chdir(ROOT);
  // The modes of the directories in the Debian package.
  process.umask(0o022);
  await release(folder, runtimes, work);
} catch (error) {
  process.stderr.write(`The release failed: ${errorMessage(error)}\n`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true });
}
