/** The packages with a native add-on, which npm would install beside mts. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'esbuild';
import { bundlePackages } from '../bundle/bundler.js';
import { replaceExactly } from '../bundle/rewrites.js';
import { readJson } from '../project.js';
import type { Runtime } from './runtime.js';

const PLATFORMS = {
  'linux-x64': { rust: 'x86_64-unknown-linux-gnu', napi: 'linux-x64-gnu' },
  'linux-arm64': { rust: 'aarch64-unknown-linux-gnu', napi: 'linux-arm64-gnu' },
  'windows-x64': { rust: 'x86_64-pc-windows-msvc', napi: 'win32-x64-msvc' },
} as const;

const HASHER = 'node_modules/highwayhasher/dist/node';

interface Lockfile {
  readonly packages: Readonly<Record<string, { readonly version: string; readonly integrity: string }>>;
}

/** The add-on of a package. That of another platform is downloaded to `work` and checked against package-lock.json. */
export function addonFile(name: string, target: Runtime['target'], work: string): string {
  const { rust, napi } = PLATFORMS[target];
  if (name === 'highwayhasher') return `${HASHER}/${name}-${rust}.node`;
  const { packages } = readJson('package-lock.json') as Lockfile;
  const locked = Object.entries(packages).find(([path]) => path.endsWith(`/${name}-${napi}`));
  if (locked === undefined) throw new Error(`package-lock.json has no add-on of ${name} for ${target}.`);
  const [folder, { version, integrity }] = locked;
  const file = `${name}.${napi}.node`;
  if (existsSync(folder)) return join(folder, file);

  const specifier = `${folder.replace(/^.*node_modules\//, '')}@${version}`;
  const cwd = mkdtempSync(join(work, 'addon-'));
  const pack = ['pack', '--loglevel=error', '--prefer-offline', specifier];
  const input = readFileSync(join(cwd, execFileSync('npm', pack, { cwd, encoding: 'utf8' }).trim()));
  if (`sha512-${createHash('sha512').update(input).digest('base64')}` !== integrity)
    throw new Error(`${specifier} does not match its checksum in package-lock.json.`);
  execFileSync('tar', ['-xzf', '-', `package/${file}`], { cwd, input });
  return join(cwd, 'package', file);
}

/** A bundle of the package that loads its add-on from the asset `NAME.node`. */
export async function addonBundle(name: string): Promise<string> {
  const addon = `((module) => (process.dlopen(module, $root + '/${name}.node'), module.exports))({ exports: {} })`;
  // The other packages export their add-on's functions unchanged.
  const contents =
    name === 'highwayhasher'
      ? replaceExactly(
          readFileSync(`${HASHER}/index_node.cjs`, 'utf8'),
          'require(`./${MODULE_NAME}-${getTriple()}.node`)',
          addon,
        )
      : `module.exports = ${addon};`;
  const plugin: Plugin = {
    name: 'native-package',
    setup(build) {
      build.onResolve({ filter: new RegExp(`^${name}$`) }, () => ({ path: name, namespace: 'native' }));
      build.onLoad({ filter: /./, namespace: 'native' }, () => ({ contents }));
    },
  };
  return (await bundlePackages([{ path: name, kind: 'require-call' }], [plugin])).text;
}
