/** Builds the Debian package: the executable, the systemd unit, its settings and shell completion. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { completionScripts } from '../src/cli/framework/command/completion-scripts.js';
import { replaceExactly } from './bundle/rewrites.js';
import type { Component } from './inventory/components.js';
import { licenseFile, sbomFile } from './inventory/documents.js';
import { manifestIn, ROOT } from './project.js';

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };

/** Writes the package to `folder`. @param work a directory that does not exist yet */
export function buildDeb(folder: string, executable: string, components: readonly Component[], work: string): void {
  const { version, description } = manifestIn(ROOT);
  const architecture = ARCHITECTURES[process.arch];
  if (architecture === undefined) throw new Error(`There is no Debian package for ${process.arch}.`);
  let size = 0;
  const add = (path: string, contents: string | Buffer, mode = 0o644): void => {
    mkdirSync(dirname(join(work, path)), { recursive: true });
    writeFileSync(join(work, path), contents);
    chmodSync(join(work, path), mode);
    size += contents.length;
  };
  add('usr/bin/mts', readFileSync(executable), 0o755);
  add(
    'usr/lib/systemd/system/mts.service',
    replaceExactly(readFileSync('deploy/mts.service', 'utf8'), '/usr/local/bin/', '/usr/bin/'),
  );
  // postinst creates /etc/default/mts from this file, with a password.
  add('usr/share/mts/mts.default', readFileSync('deploy/mts.default'));
  add('usr/share/bash-completion/completions/mts', completionScripts.bash);
  // zsh runs this file as the completion function, which then replaces itself.
  const zshFunction = /^_mts\(\) \{$.*?^\}$/ms.exec(completionScripts.zsh)?.[0];
  if (zshFunction === undefined) throw new Error('The zsh completion script no longer defines _mts.');
  add('usr/share/zsh/vendor-completions/_mts', `#compdef mts\n${zshFunction}\n_mts "$@"\n`);
  add(
    'usr/share/doc/mts/copyright',
    `${readFileSync('LICENSE', 'utf8')}\nThird-party software:\n\n${licenseFile(components)}`,
  );
  add('usr/share/doc/mts/sbom.cdx.json', sbomFile(components));
  add('usr/share/doc/mts/CHANGELOG.md', readFileSync('CHANGELOG.md'));
  for (const script of ['postinst', 'prerm', 'postrm'])
    add(`DEBIAN/${script}`, readFileSync(`packaging/debian/${script}`), 0o755);
  add(
    'DEBIAN/control',
    `Package: mts
Version: ${version.replace('-', '~')}
Architecture: ${architecture}
Maintainer: ${process.env['DEBEMAIL'] ?? 'The mts project'}
Installed-Size: ${Math.ceil(size / 1024)}
Depends: libc6 (>= 2.28), libgcc-s1, libstdc++6, passwd
Recommends: ca-certificates
Section: net
Priority: optional
Description: ${description}
`,
  );
  const target = join(folder, `mts_${version}_${architecture}.deb`);
  // Every supported version of dpkg reads gzip.
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', work, target], { stdio: 'pipe' });
}
