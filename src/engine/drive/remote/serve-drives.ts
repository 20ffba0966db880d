/**
 * The server side of remote drives: runs other nodes' calls on this node's drives.
 *
 * A write is a transaction that is staged (made durable, but invisible), committed, and settled (cleaned up).
 */
import { pause, StorageError, sharedMemory } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { HIGHWAY_HASH_SIZE } from '../../../shared/hash/index.js';
import {
  DataResponse,
  DeferrableResponse,
  type Caller,
  type IncomingCall,
  type PeerService,
} from '../../../shared/net/index.js';
import type { DataReader, Drive, DriveState, ShardWriter, StageResult } from '../drive.js';
import {
  PLAIN_CALLS,
  SHARD_BYTES_MAX,
  type DriveAddress,
  type PartPayload,
  type PlainCall,
  type ReaderPayload,
  type ReadPayload,
  type ReservePayload,
  type StatefulResponse,
  type WalkItem,
  type WalkPayload,
} from './remote-calls.js';
import type { DriveEvent } from '../record.js';
import type { Measured, SweepOptions } from '../space.js';

export interface ServedDrives {
  /** This node's drive at a path, once it has one. */
  find(path: string): Drive | undefined;
  /**
   * Opens the drive's directory again without an ID, to inspect what is mounted there. It serves callers that send no
   * ID while the disk at that path is not the one that this node's drive instance expects.
   */
  openUnattached(path: string): Drive;
}

/** How often drive states are polled for subscribers. */
const POLL_MS = 500;
/** How long a drive from `openUnattached` stays open for its caller's next call. */
const UNATTACHED_IDLE_MS = 5000;

/** Registers the operations of drives. */
export function serveDrives(service: PeerService, drives: ServedDrives): void {
  const host = new DriveHost(drives);
  for (const name of PLAIN_CALLS) service.handle(`drive.${name}`, (call) => host.plain(name, call));
  service.handle('drive.attach', ({ payload }) => host.attach(payload as DriveAddress));
  service.handle('drive.reserveData', (call) => host.reserveData(call));
  service.handle('drive.abandon', (call) => host.abandon(call));
  service.handle('drive.note', ({ payload }) => {
    const [path, id, event] = payload as readonly [...DriveAddress, DriveEvent];
    host.owned([path, id]).note?.(event);
  });
  service.handle('drive.writePart', (call) => host.part(call, (file, { data }) => file.write(data)));
  service.handle('drive.closePart', (call) => host.part(call, (file) => file.close()));
  service.handle('drive.abortPart', (call) => host.part(call, (file) => file.abort()));
  service.handle('drive.openData', (call) => host.openData(call));
  service.handle('drive.readData', (call) => host.readData(call));
  service.handle('drive.closeData', (call) => host.closeData(call));
  service.handleStream('drive.walk', async (stream, { payload, signal }) => {
    const [path, id, volume, options] = payload as WalkPayload;
    const reports: Measured[] = [];
    const onMeasured = (measured: Measured): void => void reports.push(measured);
    for await (const batch of host.owned([path, id]).walk(volume, { ...options, signal, onMeasured })) {
      for (const report of reports.splice(0)) await stream.send(report);
      const item: WalkItem = batch.map(({ key, isPrefix, meta }) => [
        key,
        isPrefix ? null : (meta ?? new Uint8Array(0)),
      ]);
      await stream.send(item);
    }
    for (const report of reports) await stream.send(report);
  });
  service.handleStream('drive.sweep', async (stream, { payload, signal }) => {
    const [path, id, options] = payload as readonly [...DriveAddress, SweepOptions];
    for await (const step of host.owned([path, id]).sweep(options)) {
      signal.throwIfAborted();
      await stream.send(step);
    }
  });
  service.handleStream('drive.states', async (stream, { payload, signal }) => {
    const address = payload as DriveAddress;
    let lastSent: DriveState | undefined;
    while (!signal.aborted) {
      const { state } = host.owned(address);
      if (state !== lastSent) await stream.send(state);
      lastSent = state;
      await pause(POLL_MS, signal);
    }
  });
}

/** Calls whose first argument is a transaction and that take over responsibility for its part files. */
const ENDS_WRITING: ReadonlySet<PlainCall> = new Set<PlainCall>(['stage', 'commitPart', 'settle']);

type Transactions = Map<Drive, Set<string>>;

function add(transactions: Transactions, drive: Drive, transaction: string): void {
  const known = transactions.get(drive);
  if (known === undefined) transactions.set(drive, new Set([transaction]));
  else known.add(transaction);
}

/** The transactions and files that one connection has open. The session ends when the connection closes. */
interface Session {
  /** Transactions with part files, until they are staged or settled; by drive. */
  readonly unstaged: Transactions;
  /** Staged transactions, until they are settled. */
  readonly staged: Transactions;
  readonly writers: Map<number, PartFile>;
  readonly readers: Map<number, { readonly drive: Drive; readonly reader: DataReader; readonly isSecret: boolean }>;
}

class PartFile {
  position = 0;
  readonly transaction: string;
  readonly #writer: ShardWriter;

  constructor(
    readonly drive: Drive,
    [, , , transaction, dataDir, partNumber]: PartPayload,
    private readonly forget: () => void,
  ) {
    this.transaction = transaction;
    this.#writer = drive.createPart(transaction, dataDir, partNumber);
  }

  write(data: Uint8Array): Promise<void> {
    this.position += data.length;
    return this.#writer.write([data]);
  }

  close(): Promise<void> {
    this.forget();
    return this.#writer.close();
  }

  abort(): Promise<void> {
    this.forget();
    return this.#writer.abort();
  }
}

class DriveHost {
  readonly #sessions = new WeakMap<Caller, Session>();
  readonly #unattached = new Map<string, { readonly drive: Drive; uses: number; timer: NodeJS.Timeout | undefined }>();

  constructor(private readonly drives: ServedDrives) {}

  /** Returns this node's drive; throws unless it has the ID that the caller expects. */
  owned([path, id]: DriveAddress): Drive {
    const drive = this.drives.find(path);
    if (drive === undefined)
      throw new StorageError('drive-not-found', `drive ${path} is not in use on this node`, { drive: path });
    // If the drive has no ID yet, the calling node was faster than this node in reading a quorum of format.json files
    // at startup. Accept the ID that it sent; this node's own startup will confirm the ID or report the mismatch.
    if (drive.id === undefined && id !== null) drive.attach(id);
    if (drive.id !== (id ?? undefined))
      throw new StorageError(
        'drive-foreign',
        `drive ${path} has the ID ${drive.id ?? '(unformatted)'}, expected ${id ?? 'none'}`,
        { drive: path },
      );
    return drive;
  }

  async plain(name: PlainCall, { payload, caller }: IncomingCall): Promise<unknown> {
    const [path, id, ...args] = payload as readonly [...DriveAddress, ...unknown[]];
    if (id !== null && ENDS_WRITING.has(name)) return this.#afterWriting(name, this.owned([path, id]), args, caller);
    if (id !== null) return withState(this.owned([path, id]), (drive) => invoke(drive, name, args));
    const own = this.drives.find(path);
    // The caller sent no ID. Use this node's own instance of the drive if it has no ID either, or is online. Use it for
    // a faulty drive too: that drive may hang, and a newly opened instance would hang as well. In any other state the
    // disk may have been swapped, so open the directory again.
    if (own?.id === undefined || own.state === 'online' || own.state === 'faulty')
      return withState(own ?? this.owned([path, id]), (drive) => invoke(drive, name, args));
    return this.#withUnattached(path, (drive) => withState(drive, () => invoke(drive, name, args)));
  }

  /** If the connection breaks, a transaction that is not staged yet is removed, and a staged one is left to recovery. */
  async #afterWriting(name: PlainCall, drive: Drive, args: readonly unknown[], caller: Caller): Promise<unknown> {
    const transaction = String(args[0]);
    const { unstaged, staged } = this.#session(caller);
    const wrote = unstaged.get(drive)?.delete(transaction) === true;
    staged.get(drive)?.delete(transaction);
    let isStaged = false;
    let isDone = false;
    try {
      const response = await withState(drive, () => invoke(drive, name, args));
      isStaged = name === 'stage' && (response[1] as StageResult).occupiedBy === undefined;
      isDone = name !== 'stage';
      return response;
    } finally {
      const isGone = caller.closed.aborted;
      if (isStaged && isGone) drive.abandon?.(transaction);
      else if (isStaged) add(staged, drive, transaction);
      else if (wrote && !isDone && isGone) await drive.settle(transaction).catch(() => undefined);
      else if (wrote && !isDone) add(unstaged, drive, transaction);
    }
  }

  reserveData({ payload, caller }: IncomingCall): Promise<unknown> {
    const [path, id, transaction, dataDir] = payload as ReservePayload;
    const drive = this.owned([path, id]);
    if (drive.reserveData === undefined)
      throw new StorageError('drive-not-found', `drive ${path} is not a drive of this node`, { drive: path });
    add(this.#session(caller).unstaged, drive, transaction);
    return withState(drive, async () => drive.reserveData?.(transaction, dataDir));
  }

  /**
   * Leaves a staged transaction to recovery. The calling node had forwarded it for one of its worker processes, which
   * has since disconnected.
   */
  abandon({ payload, caller }: IncomingCall): void {
    const [path, id, transaction] = payload as readonly [...DriveAddress, string];
    const drive = this.owned([path, id]);
    if (this.#session(caller).staged.get(drive)?.delete(transaction) === true) drive.abandon?.(transaction);
  }

  attach(address: DriveAddress): unknown {
    const drive = this.owned(address);
    if (drive.state !== 'online' && drive.id !== undefined) drive.attach(drive.id);
    return [drive.state, null];
  }

  part(call: IncomingCall, work: (file: PartFile, call: IncomingCall) => Promise<void>): Promise<unknown> {
    const payload = call.payload as PartPayload;
    const [path, id, number, , , , position] = payload;
    const drive = this.owned([path, id]);
    const { writers, unstaged } = this.#session(call.caller);
    let file = writers.get(number);
    if (file === undefined && position === 0) {
      file = new PartFile(drive, payload, () => writers.delete(number));
      writers.set(number, file);
      add(unstaged, drive, file.transaction);
    }
    if (file?.position !== position || file.drive !== drive) {
      throw new StorageError(
        'drive-faulty',
        `received part file data at offset ${position}, expected ${file?.position ?? 0}`,
        { drive: path },
      );
    }
    const open = file;
    return withState(drive, () => work(open, call));
  }

  openData({ payload, caller }: IncomingCall): unknown {
    const [path, id, number, volume, directory, dataDir, onlyPart, isUnawaited] = payload as ReaderPayload;
    const drive = this.owned([path, id]);
    this.#session(caller).readers.set(number, {
      drive,
      reader: drive.openData(volume, directory, dataDir, onlyPart ?? undefined),
      // Encrypt the data of system objects in transit. They can hold secret keys, and until 2021 MinIO stored even
      // small ones in part files.
      isSecret: volume === SYSTEM_VOLUME,
    });
    return isUnawaited === true ? new DeferrableResponse([drive.state, null]) : [drive.state, null];
  }

  async readData({ payload, caller }: IncomingCall): Promise<unknown> {
    const [path, id, number, partNumber, offset, length, pieceLengths] = payload as ReadPayload;
    const open = this.#session(caller).readers.get(number);
    if (open === undefined || open.drive !== this.owned([path, id]))
      throw new StorageError('drive-not-found', `drive ${path} was reopened`, { drive: path });
    if (!(length >= 0 && length <= SHARD_BYTES_MAX))
      throw new StorageError(
        'drive-faulty',
        `a read of ${length} bytes from a part file exceeds the limit of ${SHARD_BYTES_MAX}`,
        { drive: path },
      );
    const memory = sharedMemory.take(length);
    // If the read fails, the memory is deliberately not given back, because a hung call may still write into it.
    if (pieceLengths === undefined) await open.reader.read(partNumber, offset, memory);
    else await open.reader.readFrames(partNumber, offset, piecesOf(memory, pieceLengths, path));
    // The second value says that the frames were verified here. Without it, a caller of release 0.6 verifies them.
    const value = [open.drive.state, pieceLengths !== undefined];
    return new DataResponse(value, memory, () => sharedMemory.give(memory), open.isSecret);
  }

  closeData({ payload, caller }: IncomingCall): unknown {
    const [, , number] = payload as ReadPayload;
    const { readers } = this.#session(caller);
    const open = readers.get(number);
    readers.delete(number);
    open?.reader.close();
    return new DeferrableResponse([open?.drive.state ?? 'offline', null]);
  }

  #session(caller: Caller): Session {
    const known = this.#sessions.get(caller);
    if (known !== undefined) return known;
    const session: Session = { unstaged: new Map(), staged: new Map(), writers: new Map(), readers: new Map() };
    this.#sessions.set(caller, session);
    const end = (): void => {
      // Discard the part files that are not staged yet. A writer can stage them only on the connection that wrote them.
      const aborts = [...session.writers.values()].map((file) => file.abort());
      const drop = async (): Promise<void> => {
        await Promise.allSettled(aborts);
        for (const [drive, transactions] of session.unstaged)
          for (const transaction of transactions) await drive.settle(transaction).catch(() => undefined);
      };
      void drop();
      for (const [drive, transactions] of session.staged)
        for (const transaction of transactions) drive.abandon?.(transaction);
      for (const { reader } of session.readers.values()) reader.close();
      session.readers.clear();
    };
    if (caller.closed.aborted) end();
    else caller.closed.addEventListener('abort', end, { once: true });
    return session;
  }

  async #withUnattached<T>(path: string, work: (drive: Drive) => Promise<T>): Promise<T> {
    const unattached = this.#unattached.get(path) ?? {
      drive: this.drives.openUnattached(path),
      uses: 0,
      timer: undefined,
    };
    this.#unattached.set(path, unattached);
    clearTimeout(unattached.timer);
    unattached.uses++;
    try {
      return await work(unattached.drive);
    } finally {
      if (--unattached.uses === 0) {
        unattached.timer = setTimeout(() => {
          this.#unattached.delete(path);
          void unattached.drive.close();
        }, UNATTACHED_IDLE_MS);
        unattached.timer.unref();
      }
    }
  }
}

/** Divides `memory` into frames, each a bitrot hash and its data. Zeroes the hashes, and returns views of the data. */
function piecesOf(memory: Uint8Array, lengths: readonly number[], drive: string): Uint8Array[] {
  let at = 0;
  const pieces = lengths.map((length) => {
    memory.fill(0, at, (at += HIGHWAY_HASH_SIZE));
    return memory.subarray(at, (at += length));
  });
  if (at === memory.length) return pieces;
  throw new StorageError('drive-faulty', `a read of ${memory.length} bytes has frames of ${at} bytes`, { drive });
}

async function withState(drive: Drive, work: (drive: Drive) => Promise<unknown>): Promise<StatefulResponse> {
  const value = await work(drive);
  return [drive.state, value];
}

function invoke(drive: Drive, name: PlainCall, args: readonly unknown[]): Promise<unknown> {
  const methods = drive as unknown as Record<PlainCall, (...args: unknown[]) => Promise<unknown>>;
  // Omitted arguments arrive as null.
  return methods[name](...args.map((value) => value ?? undefined));
}
