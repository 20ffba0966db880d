/** Scripts that run programs in a mount namespace of their own, so that this machine stays unchanged. Needs root. */
import { execFileSync } from 'node:child_process';
import { chownSync, cpSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const NOBODY = 65534;

function writeScript(file: string, lines: readonly string[]): string {
  writeFileSync(file, `#!/bin/sh\nexec unshare --mount sh -ec '${lines.join('\n')}' sh "$@"\n`, { mode: 0o755 });
  return file;
}

interface BareRoot {
  /** The directory that programs see as /data. */
  readonly data: string;
  /** A script that runs the executable under this name, as a user without a name, home directory or shell. */
  readonly program: (name: 'mts' | 'minio' | 'mc') => string;
}

/** A root file system with only the executable and the C and C++ libraries. Only /data and /tmp are writable. */
export function inBareRoot(folder: string, executable: string, tmpOption: 'exec' | 'noexec'): BareRoot {
  const [root, data] = [join(folder, 'root'), join(folder, 'data')];
  for (const path of ['bin', 'data', 'dev', 'proc', 'tmp']) mkdirSync(join(root, path), { recursive: true });
  mkdirSync(data);
  chownSync(data, NOBODY, NOBODY);
  for (const file of ['bin/mts', 'dev/null']) writeFileSync(join(root, file), '');
  for (const name of ['minio', 'mc']) symlinkSync('mts', join(root, 'bin', name));
  const libraries = execFileSync('ldd', [executable], { encoding: 'utf8' }).match(/\/\S+/g) ?? [];
  // Add-ons link to librt, which Node.js does not.
  const librt = libraries.find((path) => path.endsWith('/libc.so.6'))!.replace('libc.so.6', 'librt.so.1');
  for (const library of [...libraries, librt]) cpSync(realpathSync(library), join(root, library));
  for (const name of ['mts', 'minio', 'mc'])
    writeScript(join(folder, name), [
      `mount --bind -o ro ${root} ${root}`,
      `mount --bind -o ro ${executable} ${root}/bin/mts`,
      `mount --bind ${data} ${root}/data`,
      `mount --bind /dev/null ${root}/dev/null`,
      `mount -t proc proc ${root}/proc`,
      `mount -t tmpfs -o ${tmpOption} tmpfs ${root}/tmp`,
      'unset TMPDIR HOME SHELL',
      `exec chroot --userspec ${NOBODY}:${NOBODY} ${root} /bin/${name} "$@"`,
    ]);
  return { data, program: (name) => join(folder, name) };
}
