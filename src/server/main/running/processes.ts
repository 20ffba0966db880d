/** Finds and inspects MinIO and mts server processes through Linux's /proc. On other systems, none are found. */
import { readdirSync, readFileSync } from 'node:fs';
import { readFile, readlink, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';

import { systemHosts } from '../../../shared/net/index.js';
import type { Environment } from '../settings/index.js';
import { variablesIn } from '../../../shared/service/index.js';

export interface ServerProcess {
  readonly pid: string;
  /** False for mts under any name, and for wrappers such as sudo. */
  readonly isMinio: boolean;
  /** The command line after `server`. */
  readonly words: readonly string[];
}

const MINIO_NAME = /minio|silo/i;
const SERVER_PROGRAM = /(?:^|\/)(?:minio|mts|run\.js|minio\.js)$/;
/** The unit of the start time in /proc/PID/stat. */
const TICK_MS = 10;

/**
 * Reads synchronously, for files that the kernel serves without waiting. Thousands of asynchronous reads would delay a
 * start.
 */
function readAtOnce(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

export const readOfProcess = (pid: string, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');

/** A field of /proc/PID/stat, numbered as in proc(5). */
function statField(pid: string, number: number): string {
  const text = readAtOnce(`/proc/${pid}/stat`);
  return text.slice(text.lastIndexOf(')') + 2).split(' ')[number - 3] ?? '';
}

/** All processes except this one and its ancestors, which can be wrappers with the same arguments. */
export function otherProcesses(): string[] {
  const own = new Set<string>();
  for (
    let pid = readAtOnce('/proc/self/stat').split(' ')[0] ?? '';
    pid !== '' && !own.has(pid);
    pid = statField(pid, 4)
  )
    own.add(pid);
  try {
    return own.size === 0 ? [] : readdirSync('/proc').filter((name) => /^\d+$/.test(name) && !own.has(name));
  } catch {
    return [];
  }
}

/**
 * True for a real MinIO, or its fork Silo. The process name is not enough, because mts and shell scripts can be named
 * `minio` too, and another user's executable cannot be read. So this also checks for a Go program: only Go's runtime
 * catches the highest real-time signals, and /proc shows the caught signals (SigCgt) to every user.
 */
export const isMinio = (pid: string): boolean =>
  MINIO_NAME.test(readAtOnce(`/proc/${pid}/comm`)) && /^SigCgt:\s+[7f]f/m.test(readAtOnce(`/proc/${pid}/status`));

/** Undefined if the process is not a MinIO or mts server, or is a zombie, whose command line is empty. */
export async function serverProcess(pid: string): Promise<ServerProcess | undefined> {
  const words = (await readOfProcess(pid, 'cmdline')).split('\0').filter((word) => word !== '');
  const at = words.indexOf('server');
  if (at < 0) return undefined;
  const found = { pid, isMinio: isMinio(pid), words: words.slice(at + 1) };
  return found.isMinio || words.slice(0, at).some((word) => SERVER_PROGRAM.test(word)) ? found : undefined;
}

/**
 * A process's environment variables, including those in its MINIO_CONFIG_ENV_FILE. `isCertain` is false if either
 * cannot be read, or if that file was edited after the process started.
 */
export async function variablesOf(
  pid: string,
): Promise<{ readonly variables: Environment; readonly isCertain: boolean }> {
  const text = await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => undefined);
  if (text === undefined) return { variables: {}, isCertain: false };
  const variables = Object.fromEntries(text.split('\0').map((entry) => entry.split(/=(.*)/s, 2) as [string, string]));
  const path = variables['MINIO_CONFIG_ENV_FILE'];
  if (!path) return { variables, isCertain: true };
  const file = `/proc/${pid}/${isAbsolute(path) ? 'root' : 'cwd'}/${path}`;
  const startedMs = Date.now() - parseFloat(readAtOnce('/proc/uptime')) * 1000 + Number(statField(pid, 22)) * TICK_MS;
  try {
    const isCertain = (await stat(file)).ctimeMs < startedMs + 1000;
    return { variables: { ...variables, ...variablesIn(await readFile(file, 'utf8'), path) }, isCertain };
  } catch {
    // MinIO's container image sets the path `config.env` even if there is no such file, so that one may be missing.
    return { variables, isCertain: path === 'config.env' };
  }
}

/**
 * Host name resolution, and the test for local addresses, as seen by the process. A process in another network
 * namespace has its own addresses, so it is another node of a cluster: different drive URLs are local to it.
 */
export async function hostsOf(pid: string): Promise<typeof systemHosts> {
  const [own, its] = await Promise.all(['self', pid].map((each) => readlink(`/proc/${each}/ns/net`).catch(() => each)));
  if (its === own) return systemHosts;
  const addresses: string[] = [
    ...((await readOfProcess(pid, 'net/fib_trie')).match(/[\d.]+(?=\n\s+\/32 host LOCAL)/g) ?? []),
    ...((await readOfProcess(pid, 'net/if_inet6')).match(/^[\da-f]{32}/gm) ?? []).map((digits) =>
      new URL(`http://[${digits.replace(/.{4}(?!$)/g, '$&:')}]`).hostname.slice(1, -1),
    ),
  ];
  if (addresses.length === 0) return systemHosts;
  return { ...systemHosts, isOwnAddress: (address) => address.startsWith('127.') || addresses.includes(address) };
}
