/**
 * Ensures one server per drive. A claim is a socket in Linux's abstract namespace, named after the device and inode of
 * the drive's directory: links and bind mounts share the name, copies do not, the kernel releases it on exit, and no
 * file system is kept busy. Processes in different network namespaces (containers) do not see each other's sockets, so
 * a file on the drive also names its server. A server that finds another's file there creates a knock file, which the
 * other server removes if it is still running.
 */
import { randomUUID } from 'node:crypto';
import { readFile, readlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import { isProcessRunning, isStorageError, UsageError, type Log } from '../../base/index.js';
import { SYSTEM_VOLUME } from '../../format/index.js';
import { KNOCK_PATH, type Drive } from '../drive.js';

const NOTE_PATH = 'mts/served-by.json';
/** Servers check for the knock file every two seconds. */
const KNOCK_LIMIT_MS = 5000;
const KNOCK_PAUSE_MS = 200;
const ASK_LIMIT_MS = 1000;

/** Identifies the server that uses a drive. */
interface Note {
  readonly token: string;
  readonly host: string;
  readonly process: number;
  /** The kernel's boot ID. */
  readonly boot: string;
  /** The network namespace: processes in the same one see each other's sockets. */
  readonly network: string;
}

interface Held {
  readonly name: string;
  readonly socket: Server | undefined;
  isMarked: boolean;
}

export class DriveClaims {
  /** By the drive's endpoint. */
  readonly #held = new Map<string, Held>();
  readonly #self = describeSelf();

  constructor(private readonly log: Log) {}

  /** Throws a UsageError if another server uses the drive. Idempotent; if the disk was swapped, claims the new one. */
  async take(drive: Drive): Promise<void> {
    const { deviceId, folderInode } = await drive.info();
    const name = `\0mts-drive-${deviceId}-${folderInode}`;
    if (this.#held.get(drive.endpoint)?.name === name) return;
    await this.#drop(drive.endpoint);
    const socket = process.platform === 'linux' ? await claim(name) : undefined;
    if (process.platform === 'linux' && socket === undefined) throw inUse(drive, await holderOf(name));
    this.#held.set(drive.endpoint, { name, socket, isMarked: false });
    const note = await readNote(drive);
    if (note === undefined || isGone(note, await this.#self)) return;
    this.log.info(
      `drive ${drive.endpoint} was last used by a server on ${note.host}; checking whether that server is still ` +
        'running',
      {
        drive: drive.endpoint,
      },
    );
    if (!(await isAnswered(drive))) return;
    await this.#drop(drive.endpoint);
    throw inUse(drive, `process ${note.process} on ${note.host}`);
  }

  /** Writes `NOTE_PATH` on a claimed drive that has its ID. A full or read-only drive goes without. */
  async mark(drive: Drive): Promise<void> {
    const held = this.#held.get(drive.endpoint);
    if (held === undefined || held.isMarked) return;
    held.isMarked = true;
    const bytes = Buffer.from(JSON.stringify(await this.#self));
    await drive.writeFile(SYSTEM_VOLUME, NOTE_PATH, bytes).catch(ignoreFailure);
  }

  /** Removes the knock file, which shows another server that the drive is in use. */
  async answer(drive: Drive): Promise<void> {
    if (this.#held.has(drive.endpoint)) await drive.remove(SYSTEM_VOLUME, KNOCK_PATH).catch(ignoreFailure);
  }

  async release(drives: readonly Drive[]): Promise<void> {
    await Promise.all(
      drives.map(async (drive) => {
        if (!this.#held.has(drive.endpoint)) return;
        if (drive.state === 'online') await drive.remove(SYSTEM_VOLUME, NOTE_PATH).catch(ignoreFailure);
        await this.#drop(drive.endpoint);
      }),
    );
  }

  async #drop(endpoint: string): Promise<void> {
    const socket = this.#held.get(endpoint)?.socket;
    this.#held.delete(endpoint);
    if (socket !== undefined) await new Promise((resolve) => socket.close(resolve));
  }
}

async function describeSelf(): Promise<Note> {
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
    const socket = connect(name).setEncoding('utf8').setTimeout(ASK_LIMIT_MS);
    let text = '';
    socket.on('data', (piece: string) => (text += piece));
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(text === '' ? 'another process' : text));
  });
}

async function readNote(drive: Drive): Promise<Note | undefined> {
  try {
    const note = JSON.parse(Buffer.from(await drive.readFile(SYSTEM_VOLUME, NOTE_PATH)).toString('utf8')) as Note;
    return typeof note === 'object' ? note : undefined;
  } catch (error) {
    if (isStorageError(error) || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** True if the note's server has certainly exited: it would still hold the socket, or the machine has rebooted. */
function isGone(note: Note, self: Note): boolean {
  if (self.network !== '' && note.boot === self.boot) return note.network === self.network;
  return note.host === self.host && (self.network !== '' || !isProcessRunning(note.process));
}

/** Creates the knock file and returns whether a server removed it. False on a drive that no server can write to. */
async function isAnswered(drive: Drive): Promise<boolean> {
  try {
    await drive.writeFile(SYSTEM_VOLUME, KNOCK_PATH, new Uint8Array());
    for (let waitedMs = 0; waitedMs < KNOCK_LIMIT_MS; waitedMs += KNOCK_PAUSE_MS) {
      await sleep(KNOCK_PAUSE_MS);
      if (!(await isThere(drive))) return true;
    }
    await drive.remove(SYSTEM_VOLUME, KNOCK_PATH);
    return false;
  } catch (error) {
    ignoreFailure(error);
    return false;
  }
}

async function isThere(drive: Drive): Promise<boolean> {
  try {
    await drive.readFile(SYSTEM_VOLUME, KNOCK_PATH);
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
