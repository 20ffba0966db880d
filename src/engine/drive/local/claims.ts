/**
 * Ensures one server per drive. A claim is a socket in Linux's abstract namespace, named after the device and inode of
 * the drive's directory. Links and bind mounts share the name, and copies do not. The kernel releases the socket on
 * exit, and it keeps no file system busy.
 *
 * Processes in different network namespaces (containers) do not see each other's sockets, so a file on the drive also
 * names the server that uses the drive, its owner. A server that finds another owner in that file creates a liveness
 * probe file, which the owner removes if it is still running.
 */
import { randomUUID } from 'node:crypto';
import { readFile, readlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import { isProcessRunning, isStorageError, UsageError, type Log } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { LIVENESS_PROBE_PATH, type Drive } from '../drive.js';

const OWNER_PATH = 'mts/served-by.json';
/** Servers check for the liveness probe file every two seconds. */
const PROBE_TIMEOUT_MS = 5000;
const PROBE_INTERVAL_MS = 200;
const QUERY_TIMEOUT_MS = 1000;

/** Identifies the server that uses a drive. */
interface OwnerRecord {
  readonly token: string;
  readonly host: string;
  readonly process: number;
  /** The kernel's boot ID. */
  readonly boot: string;
  /** The network namespace: processes in the same one see each other's sockets. */
  readonly network: string;
}

interface Claim {
  readonly name: string;
  readonly socket: Server | undefined;
  isOwnerRecorded: boolean;
}

export class DriveClaims {
  /** By the drive's endpoint. */
  readonly #claims = new Map<string, Claim>();
  readonly #self = describeSelf();

  constructor(private readonly log: Log) {}

  /** Throws a UsageError if another server uses the drive. Idempotent; if the disk was swapped, claims the new one. */
  async acquire(drive: Drive): Promise<void> {
    const { deviceId, folderInode } = await drive.info();
    const name = `\0mts-drive-${deviceId}-${folderInode}`;
    if (this.#claims.get(drive.endpoint)?.name === name) return;
    await this.#drop(drive.endpoint);
    const socket = process.platform === 'linux' ? await claim(name) : undefined;
    if (process.platform === 'linux' && socket === undefined) throw inUse(drive, await holderOf(name));
    this.#claims.set(drive.endpoint, { name, socket, isOwnerRecorded: false });
    const owner = await readOwner(drive);
    if (owner === undefined || hasExited(owner, await this.#self)) return;
    this.log.info(
      `drive ${drive.endpoint} was last used by a server on ${owner.host}; checking whether that server is still ` +
        'running',
      {
        drive: drive.endpoint,
      },
    );
    if (!(await respondsToProbe(drive))) return;
    await this.#drop(drive.endpoint);
    throw inUse(drive, `process ${owner.process} on ${owner.host}`);
  }

  /** Records this server in `OWNER_PATH` on a claimed, formatted drive. Failures, such as a full drive, are ignored. */
  async recordOwner(drive: Drive): Promise<void> {
    const held = this.#claims.get(drive.endpoint);
    if (held === undefined || held.isOwnerRecorded) return;
    held.isOwnerRecorded = true;
    const bytes = Buffer.from(JSON.stringify(await this.#self));
    await drive.writeFile(SYSTEM_VOLUME, OWNER_PATH, bytes).catch(ignoreFailure);
  }

  /** Removes the liveness probe file, which shows another server that the drive is in use. */
  async respondToProbe(drive: Drive): Promise<void> {
    if (this.#claims.has(drive.endpoint)) await drive.remove(SYSTEM_VOLUME, LIVENESS_PROBE_PATH).catch(ignoreFailure);
  }

  async release(drives: readonly Drive[]): Promise<void> {
    await Promise.all(
      drives.map(async (drive) => {
        if (!this.#claims.has(drive.endpoint)) return;
        if (drive.state === 'online') await drive.remove(SYSTEM_VOLUME, OWNER_PATH).catch(ignoreFailure);
        await this.#drop(drive.endpoint);
      }),
    );
  }

  async #drop(endpoint: string): Promise<void> {
    const socket = this.#claims.get(endpoint)?.socket;
    this.#claims.delete(endpoint);
    if (socket !== undefined) await new Promise((resolve) => socket.close(resolve));
  }
}

async function describeSelf(): Promise<OwnerRecord> {
  const [boot, network] = await Promise.all([
    readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => ''),
    readlink('/proc/self/ns/net').catch(() => ''),
  ]);
  return { token: randomUUID(), host: hostname(), process: process.pid, boot: boot.trim(), network };
}

/** Returns undefined if the name is already bound. */
function claim(name: string): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.end(`process ${process.pid}`);
    });
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else reject(error);
    });
    server.listen({ path: name, exclusive: true }, () => resolve(server.unref()));
  });
}

async function holderOf(name: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(name).setEncoding('utf8').setTimeout(QUERY_TIMEOUT_MS);
    let text = '';
    socket.on('data', (piece: string) => (text += piece));
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(text === '' ? 'another process' : text));
  });
}

async function readOwner(drive: Drive): Promise<OwnerRecord | undefined> {
  try {
    const owner = JSON.parse(
      Buffer.from(await drive.readFile(SYSTEM_VOLUME, OWNER_PATH)).toString('utf8'),
    ) as OwnerRecord;
    return typeof owner === 'object' ? owner : undefined;
  } catch (error) {
    if (isStorageError(error) || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * True if the recorded owner has certainly exited. On Linux, call it only after binding the drive's socket: an owner in
 * the same network namespace would still hold that socket if it were running. An owner with this host name and another
 * boot ID ended with a reboot. Without /proc, the owner's process ID is checked instead.
 */
function hasExited(owner: OwnerRecord, self: OwnerRecord): boolean {
  if (self.network !== '' && owner.boot === self.boot) return owner.network === self.network;
  return owner.host === self.host && (self.network !== '' || !isProcessRunning(owner.process));
}

/** Creates the liveness probe file and returns whether a server removed it. False on a drive that no server can write to. */
async function respondsToProbe(drive: Drive): Promise<boolean> {
  try {
    await drive.writeFile(SYSTEM_VOLUME, LIVENESS_PROBE_PATH, new Uint8Array());
    for (let waitedMs = 0; waitedMs < PROBE_TIMEOUT_MS; waitedMs += PROBE_INTERVAL_MS) {
      await sleep(PROBE_INTERVAL_MS);
      if (!(await probeExists(drive))) return true;
    }
    await drive.remove(SYSTEM_VOLUME, LIVENESS_PROBE_PATH);
    return false;
  } catch (error) {
    ignoreFailure(error);
    return false;
  }
}

async function probeExists(drive: Drive): Promise<boolean> {
  try {
    await drive.readFile(SYSTEM_VOLUME, LIVENESS_PROBE_PATH);
    return true;
  } catch (error) {
    if (isStorageError(error, 'file-not-found')) return false;
    throw error;
  }
}

function ignoreFailure(error: unknown): void {
  if (!isStorageError(error)) throw error;
}

function inUse({ endpoint }: Drive, who: string): UsageError {
  return new UsageError(
    `drive ${endpoint} is already in use by ${who}`,
    "two servers on one drive would overwrite each other's data: stop the other server, use other drives, or " +
      'start with --read-only',
  );
}
