/** Finds a process of mts or MinIO that serves a directory. */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '../../../shared/base/index.js';
import { drivesByPool, parseDriveArguments } from '../../../engine/cluster/index.js';
import { parseListenAddress, systemHosts } from '../../../shared/net/index.js';
import { serverSetup, withEnvironmentFile } from '../format/server-setup.js';
import { identityOf } from './same-directory.js';

/** A running server formats and heals the drives in its arguments itself, so they must not be changed under it. */
export async function refuseRunningServer(path: string): Promise<void> {
  const wanted = await identityOf(path);
  if (wanted === undefined) return;
  const pids = (await readdir('/proc').catch((): string[] => [])).filter((name) => /^\d+$/.test(name));
  for (const pid of pids) {
    const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => ''))
      .split('\0')
      .filter((word) => word !== '');
    const at = words.indexOf('server');
    if (at < 0 || !words.slice(0, at).some((word) => /(?:^|\/)(?:minio|mts|run\.js|minio\.js)$/.test(word))) continue;
    const cwd = await readlink(`/proc/${pid}/cwd`).catch(() => '/');
    const drives = await foldersOf(pid, words.slice(at + 1));
    // A server in a container has other directories under the same paths. Without access to its view, this one is assumed.
    const root = (await identityOf(`/proc/${pid}/root/`)) === undefined ? '' : `/proc/${pid}/root`;
    const served = await Promise.all(
      drives.map((drive) => identityOf(root + (drive.startsWith('/') ? drive : join(cwd, drive)))),
    );
    if (served.includes(wanted))
      throw new UsageError(
        `${path} is in use by a running server (process ${pid})`,
        'the server formats and heals an empty drive automatically (see `mts cluster status`); to rebuild it ' +
          'manually, stop the server first',
      );
  }
}

/** The directories that a server process serves; empty if its arguments are invalid. */
async function foldersOf(pid: string, words: readonly string[]): Promise<readonly string[]> {
  const variables = await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => '');
  const pairs = variables.split('\0').map((entry) => entry.split(/=(.*)/s, 2) as [string, string]);
  try {
    const { drives, address } = await serverSetup(words, await withEnvironmentFile(Object.fromEntries(pairs)));
    if (!drives.some((drive) => drive.includes('://'))) return drivesByPool(drives).flat();
    const hosts = await hostsOf(pid);
    const { pools } = await parseDriveArguments(drives, { listen: parseListenAddress(address), hosts });
    return pools.flatMap((pool) => pool.drives.flatMap(({ path, node }) => (node?.isThisNode === false ? [] : path)));
  } catch {
    return [];
  }
}

/** A process in another network namespace has addresses of its own, and so is another node of the layout. */
async function hostsOf(pid: string): Promise<typeof systemHosts> {
  const [own, its] = await Promise.all(['self', pid].map((each) => readlink(`/proc/${each}/ns/net`).catch(() => '')));
  if (its === '' || its === own) return systemHosts;
  const read = (file: string): Promise<string> => readFile(`/proc/${pid}/net/${file}`, 'utf8').catch(() => '');
  const addresses: string[] = [
    ...((await read('fib_trie')).match(/[\d.]+(?=\n\s+\/32 host LOCAL)/g) ?? []),
    ...((await read('if_inet6')).match(/^[\da-f]{32}/gm) ?? []).map((digits) =>
      new URL(`http://[${digits.replace(/.{4}(?!$)/g, '$&:')}]`).hostname.slice(1, -1),
    ),
  ];
  if (addresses.length === 0) return systemHosts;
  return { ...systemHosts, isOwnAddress: (address) => address.startsWith('127.') || addresses.includes(address) };
}
