/** The Node.js binary of which an executable is a copy. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Component } from '../inventory/components.js';

export interface Runtime {
  readonly target: 'linux-x64' | 'linux-arm64' | 'windows-x64';
  readonly binary: Buffer;
  readonly component: Component;
  /** Runs a Node.js of the same version. */
  readonly run: (args: readonly string[]) => void;
}

const runOwn: Runtime['run'] = (args) => void execFileSync(process.execPath, args, { stdio: 'pipe' });

/** Throws if a copy of this Node.js would not run on another machine. */
export function ownRuntime(): Runtime {
  const { platform, arch, execPath } = process;
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64'))
    throw new Error('A release can be built only on Linux, on x86-64 or arm64.');
  const shared = Object.entries(process.config.variables)
    .filter(([name, value]) => name.startsWith('node_shared') && String(value) === 'true')
    .map(([name]) => name.replace('node_shared_', '').replace('node_shared', 'libnode'));
  if (shared.length > 0)
    throw new Error(
      `${execPath} needs shared libraries (${shared.join(', ')}), so a copy of it would not run elsewhere. ` +
        'Build the release with Node.js from nodejs.org or from the `node` container image.',
    );
  const component = nodeComponent(process.versions.node, ownLicense());
  return { target: `linux-${arch}`, binary: readFileSync(execPath), component, run: runOwn };
}

export function windowsRuntime(file: string): Runtime {
  const binary = readFileSync(file);
  const at = binary.indexOf('/win-x64/node.lib');
  const version = /\/v(\d+\.\d+\.\d+)$/.exec(binary.toString('latin1', at - 16, at))?.[1];
  if (binary.toString('latin1', 0, 2) !== 'MZ' || version === undefined)
    throw new Error(`${file} is not the node.exe of a Node.js release for x86-64.`);
  const isSameVersion = version === process.versions.node;
  const license = join(dirname(file), 'LICENSE');
  if (!existsSync(license) && !isSameVersion)
    process.stderr.write(`${license} is missing; using the licence of Node.js ${process.versions.node} instead.\n`);
  const runInWine: Runtime['run'] = (args) => {
    try {
      execFileSync('wine', [file, ...args], {
        stdio: 'ignore',
        env: { ...process.env, NODE_SKIP_PLATFORM_CHECK: '1' },
      });
    } catch (cause) {
      throw new Error(`Wine is missing or cannot run ${file}. Build with Node.js ${version}, which needs no Wine.`, {
        cause,
      });
    }
  };
  return {
    target: 'windows-x64',
    binary: withoutSignature(binary),
    component: nodeComponent(version, existsSync(license) ? license : ownLicense()),
    run: isSameVersion ? runOwn : runInWine,
  };
}

/** The Authenticode signature, at the end of the file, would be invalid and would prevent a new one. */
function withoutSignature(binary: Buffer): Buffer {
  // The certificate table's entry in the PE32+ optional header, which follows 24 bytes of other headers.
  const entry = binary.readUInt32LE(0x3c) + 24 + 144;
  const start = binary.readUInt32LE(entry);
  return start === 0 ? binary : binary.fill(0, entry, entry + 8).subarray(0, start);
}

function ownLicense(): string {
  const files = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/nodejs/copyright'].map(
    (file) => join(dirname(process.execPath), '..', file),
  );
  const file = files.find(existsSync);
  if (file === undefined)
    throw new Error(`The licence of Node.js must be distributed, but is none of ${files.join(', ')}.`);
  return file;
}

const nodeComponent = (version: string, licenseFile: string): Component => ({
  name: 'Node.js',
  version,
  purl: `pkg:generic/node@${version}`,
  cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  license: 'MIT',
  licenseText: readFileSync(licenseFile, 'utf8').trim(),
});
