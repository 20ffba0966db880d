/** Builds the Debian package: the executable, the systemd unit, its settings and shell completion. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { completionScripts } from '../dist/src/view/cli/completion-scripts.js';

const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' };

/** Writes the package to `folder`. @param work a directory that does not exist yet */
export function buildDeb(folder, executable, licenses, work) {
  const { version, description } = JSON.parse(readFileSync('package.json', 'utf8'));
  const architecture = ARCHITECTURES[process.arch];
  if (architecture === undefined) throw new Error(`There is no Debian package for ${process.arch}.`);
  let size = 0;
  const add = (path, contents, mode = 0o644) => {
    mkdirSync(dirname(join(work, path)), { recursive: true });
    writeFileSync(join(work, path), contents);
    chmodSync(join(work, path), mode);
    size += contents.length;
  };
  add('usr/bin/mts', readFileSync(executable), 0o755);
  add(
    'usr/lib/systemd/system/mts.service',
    readFileSync('deploy/mts.service', 'utf8').replaceAll('/usr/local/bin/', '/usr/bin/'),
  );
  add('etc/default/mts', readFileSync('deploy/mts.default'), 0o600);
  add('usr/share/bash-completion/completions/mts', completionScripts.bash);
  // zsh runs this file as the completion function, which then replaces itself.
  const zshFunction = /^_mts\(\) \{$.*?^\}$/ms.exec(completionScripts.zsh)[0];
  add('usr/share/zsh/vendor-completions/_mts', `#compdef mts\n${zshFunction}\n_mts "$@"\n`);
  add('usr/share/doc/mts/copyright', `${readFileSync('LICENSE', 'utf8')}\nThird-party software:\n\n${licenses}`);
  add('usr/share/doc/mts/CHANGELOG.md', readFileSync('CHANGELOG.md'));
  for (const script of ['postinst', 'prerm', 'postrm'])
    add(`DEBIAN/${script}`, readFileSync(`packaging/debian/${script}`), 0o755);
  add('DEBIAN/conffiles', '/etc/default/mts\n');
  add(
    'DEBIAN/control',
    `Package: mts
Version: ${version.replace('-', '~')}
Architecture: ${architecture}
Maintainer: ${process.env.DEBEMAIL ?? 'The mts project'}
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
