/** `npm run release -- [--windows NODE_EXE] [DIRECTORY]` turns the build in dist/ into the files of a release. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../src/base/error-text.js';
import { buildDeb } from './deb.js';
import { buildExecutable } from './executable/build.js';
import { ownRuntime, windowsRuntime, type Runtime } from './executable/runtime.js';
import { BUNDLED_COMPONENTS, type Component } from './inventory/components.js';
import { licenseFile, sbomFile } from './inventory/documents.js';
import { readJson, ROOT } from './project.js';

const releaseFiles = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => /^(?:mts[-_]|sbom-.*\.cdx\.json$|THIRD-PARTY-LICENSES$)/.test(name))
    .sort();

/** Writes the npm package, and returns its files. */
function pack(folder: string): string[] {
  const output = execFileSync('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', folder]).toString();
  const packed = JSON.parse(output) as Record<string, { readonly files: readonly { readonly path: string }[] }>;
  return Object.values(packed).flatMap(({ files }) => files.map(({ path }) => path));
}

async function release(folder: string, runtimes: readonly Runtime[], work: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  for (const name of releaseFiles(folder)) rmSync(join(folder, name));
  const files = pack(folder);
  const bundled = readJson(BUNDLED_COMPONENTS) as Component[];
  const all: Component[] = [];
  for (const runtime of runtimes) {
    const isWindows = runtime.target === 'windows-x64';
    const executable = join(folder, `mts-${runtime.target}${isWindows ? '.exe' : ''}`);
    const added = await buildExecutable(executable, runtime, files, mkdtempSync(join(work, 'executable-')));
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
