/** A wrapper around a drive that injects faults on request: errors, delays, hangs, flipped bits and truncated reads. */
import { StorageError, totalLength, type DriveErrorCode } from '../../../src/shared/base/index.js';
import { FrameTargets } from '../../../src/engine/drive/frame.js';
import type {
  ChangedName,
  CommitOptions,
  DataReader,
  Drive,
  DriveInfo,
  DriveState,
  FrameRun,
  ListStagedOptions,
  MissedChanges,
  ShardWriter,
  StagedTransaction,
  StageResult,
  VersionChange,
  ListedVolume,
  ListVolumesOptions,
  VolumeInfo,
  WalkEntry,
  WalkOptions,
  ReadMetaOptions,
} from '../../../src/engine/drive/index.js';

/** Calls that can go wrong. The three `part...` are a ShardWriter's, `readData` is a DataReader's. */
export type FaultyCall =
  | 'info'
  | 'makeVolume'
  | 'statVolume'
  | 'listVolumes'
  | 'deleteVolume'
  | 'readFile'
  | 'writeFile'
  | 'listDir'
  | 'remove'
  | 'readFiles'
  | 'removeFiles'
  | 'findUploads'
  | 'readXlMeta'
  | 'stage'
  | 'commit'
  | 'settle'
  | 'listStaged'
  | 'commitPart'
  | 'statParts'
  | 'walk'
  | 'verifyPart'
  | 'moveData'
  | 'noteMissed'
  | 'listMissed'
  | 'missedBy'
  | 'forgetMissed'
  | 'sweep'
  | 'handleOrphan'
  | 'writePart'
  | 'closePart'
  | 'readData';

/** A fault that is injected into a drive call. */
type Fault =
  /** Rejects; nothing reaches the drive below. */
  | { readonly fail: DriveErrorCode }
  /** The wrapped drive carries out the call, but the caller gets this error as if the response were lost. */
  | { readonly loseAnswer: DriveErrorCode }
  | { readonly delayMs: number }
  /** Answers only after `release()`. */
  | { readonly hang: true }
  /** Flips bit 0 of the byte at this place (modulo the length) in what is read, silently. */
  | { readonly flipByte: number }
  /**
   * Truncates a read by this many bytes. readFile and readXlMeta return fewer bytes, and reads of object data fail with
   * `frame-corrupt`.
   */
  | { readonly cut: number };

interface Rule {
  readonly call: FaultyCall | 'every';
  readonly fault: Fault;
  /** Which call misbehaves, counted from when the rule was added. Undefined for every call. */
  readonly nth: number | undefined;
  seen: number;
}

export class FaultyDrive implements Drive {
  #rules: Rule[] = [];
  #released: Promise<void>;
  #release: () => void = () => undefined;
  #state: DriveState | undefined;
  /** How often each call was made. */
  readonly counts = new Map<FaultyCall, number>();

  constructor(readonly inner: Drive) {
    this.#released = new Promise((resolve) => (this.#release = resolve));
  }

  /** From now on a kind of call (or `every`) misbehaves: its nth time only, or each time. */
  misbehave(call: FaultyCall | 'every', fault: Fault, nth?: number): this {
    this.#rules.push({ call, fault, nth, seen: 0 });
    return this;
  }

  /** Removes all rules, and resumes the calls that hang. */
  behave(): void {
    this.#rules = [];
    this.#state = undefined;
    this.release();
  }

  /** Lets the calls that hang go on. */
  release(): void {
    this.#release();
    this.#released = new Promise((resolve) => (this.#release = resolve));
  }

  /** Reports this state. Undefined restores the state of the wrapped drive. */
  pretend(state: DriveState | undefined): void {
    this.#state = state;
  }

  get endpoint(): string {
    return this.inner.endpoint;
  }
  get isLocal(): boolean {
    return this.inner.isLocal;
  }
  get id(): string | undefined {
    return this.inner.id;
  }
  get calls(): Drive['calls'] {
    return this.inner.calls;
  }

  get state(): DriveState {
    return this.#state ?? this.inner.state;
  }
  attach(id: string): void {
    this.inner.attach(id);
  }
  async close(): Promise<void> {
    this.release();
    await this.inner.close();
  }

  info(): Promise<DriveInfo> {
    return this.#do('info', () => this.inner.info());
  }
  makeVolume(volume: string): Promise<void> {
    return this.#do('makeVolume', () => this.inner.makeVolume(volume));
  }
  statVolume(volume: string): Promise<VolumeInfo> {
    return this.#do('statVolume', () => this.inner.statVolume(volume));
  }
  listVolumes(options?: ListVolumesOptions): Promise<ListedVolume[]> {
    return this.#do('listVolumes', () => this.inner.listVolumes(options));
  }
  deleteVolume(volume: string, options: { readonly force: boolean }): Promise<void> {
    return this.#do('deleteVolume', () => this.inner.deleteVolume(volume, options));
  }
  readFile(volume: string, path: string): Promise<Uint8Array> {
    return this.#do('readFile', () => this.inner.readFile(volume, path));
  }
  writeFile(
    volume: string,
    path: string,
    bytes: Uint8Array,
    options?: { readonly isFormatting: boolean },
  ): Promise<void> {
    return this.#do('writeFile', () => this.inner.writeFile(volume, path, bytes, options));
  }
  readFiles(...args: Parameters<Drive['readFiles']>): ReturnType<Drive['readFiles']> {
    return this.#do('readFiles', () => this.inner.readFiles(...args));
  }
  removeFiles(...args: Parameters<Drive['removeFiles']>): ReturnType<Drive['removeFiles']> {
    return this.#do('removeFiles', () => this.inner.removeFiles(...args));
  }
  findUploads(...args: Parameters<Drive['findUploads']>): ReturnType<Drive['findUploads']> {
    return this.#do('findUploads', () => this.inner.findUploads(...args));
  }
  listDir(volume: string, path: string): Promise<string[]> {
    return this.#do('listDir', () => this.inner.listDir(volume, path));
  }
  remove(volume: string, path: string): Promise<void> {
    return this.#do('remove', () => this.inner.remove(volume, path));
  }
  readXlMeta(volume: string, path: string, options: ReadMetaOptions): Promise<Uint8Array> {
    return this.#do('readXlMeta', () => this.inner.readXlMeta(volume, path, options));
  }
  stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult> {
    return this.#do('stage', () => this.inner.stage(transaction, volume, path, change, inPlaceOf));
  }
  commit(transaction: string, options?: CommitOptions): Promise<void> {
    return this.#do('commit', () => this.inner.commit(transaction, options));
  }
  settle(transaction: string): Promise<void> {
    return this.#do('settle', () => this.inner.settle(transaction));
  }
  listStaged(options?: ListStagedOptions): Promise<StagedTransaction[]> {
    return this.#do('listStaged', () => this.inner.listStaged(options));
  }
  commitPart(
    transaction: string,
    uploadPath: string,
    dataDir: string,
    partNumber: number,
    partMeta: Uint8Array,
  ): Promise<void> {
    return this.#do('commitPart', () => this.inner.commitPart(transaction, uploadPath, dataDir, partNumber, partMeta));
  }
  statParts(volume: string, path: string, dataDir: string, partNumbers: readonly number[]): Promise<number[]> {
    return this.#do('statParts', () => this.inner.statParts(volume, path, dataDir, partNumbers));
  }
  verifyPart(volume: string, path: string, dataDir: string, partNumber: number, frames: FrameRun): Promise<void> {
    return this.#do('verifyPart', () => this.inner.verifyPart(volume, path, dataDir, partNumber, frames));
  }
  moveData(volume: string, path: string, dataDir: string, to: string): Promise<void> {
    return this.#do('moveData', () => this.inner.moveData(volume, path, dataDir, to));
  }
  noteMissed(slots: readonly number[], name: ChangedName): Promise<void> {
    return this.#do('noteMissed', () => this.inner.noteMissed(slots, name));
  }
  listMissed(limit: number): Promise<MissedChanges[]> {
    return this.#do('listMissed', () => this.inner.listMissed(limit));
  }
  missedBy(name: ChangedName): Promise<number[]> {
    return this.#do('missedBy', () => this.inner.missedBy(name));
  }
  forgetMissed(slot: number, names: readonly ChangedName[] | 'all'): Promise<void> {
    return this.#do('forgetMissed', () => this.inner.forgetMissed(slot, names));
  }
  async *sweep(...args: Parameters<Drive['sweep']>): ReturnType<Drive['sweep']> {
    yield* await this.#do('sweep', () => Promise.resolve(this.inner.sweep(...args)));
  }
  handleOrphan(...args: Parameters<Drive['handleOrphan']>): ReturnType<Drive['handleOrphan']> {
    return this.#do('handleOrphan', () => this.inner.handleOrphan(...args));
  }

  createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    const writer = this.inner.createPart(transaction, dataDir, partNumber);
    let failure: unknown;
    const watched = async (call: FaultyCall, act: () => Promise<void>): Promise<void> => {
      if (failure !== undefined) throw failure as Error;
      try {
        await this.#do(call, act);
      } catch (error) {
        failure = error;
        throw error;
      }
    };
    // A drive carries out its calls in order, however slow they are.
    let delayed: Promise<void> | undefined;
    const inOrder = (call: FaultyCall, act: () => Promise<void>): Promise<void> => {
      let hasBegun = false;
      const begin = (): Promise<void> => watched(call, () => ((hasBegun = true), act()));
      const done = delayed?.then(begin, begin) ?? begin();
      if (!hasBegun) delayed = done;
      return done;
    };
    return {
      write: (buffers) => inOrder('writePart', () => writer.write(buffers)),
      close: () => inOrder('closePart', () => writer.close()),
      abort: () => writer.abort(),
    };
  }

  openData(volume: string, path: string, dataDir: string): DataReader {
    const reader = this.inner.openData(volume, path, dataDir);
    const read: DataReader['read'] = async (partNumber, offset, target) => {
      const fill = async (): Promise<Uint8Array> => {
        await reader.read(partNumber, offset, target);
        return target;
      };
      const bytes = await this.#do('readData', fill);
      if (bytes.length < target.length) throw this.#error('frame-corrupt');
    };
    return {
      read,
      readFrames: async (partNumber, offset, pieces) => {
        const targets = new FrameTargets(pieces);
        const frames = new Uint8Array(totalLength(targets.all));
        await read(partNumber, offset, frames);
        let at = 0;
        for (const target of targets.all) target.set(frames.subarray(at, (at += target.length)));
        targets.check(partNumber, this.endpoint);
      },
      close: () => reader.close(),
    };
  }

  async *walk(volume: string, options: WalkOptions): AsyncGenerator<WalkEntry[], void> {
    for await (const batch of this.inner.walk(volume, options))
      yield await this.#do('walk', () => Promise.resolve(batch));
  }

  async #do<T>(call: FaultyCall, act: () => Promise<T>): Promise<T> {
    this.counts.set(call, (this.counts.get(call) ?? 0) + 1);
    const mischiefs = this.#rules
      .filter(
        (rule) => (rule.call === call || rule.call === 'every') && (++rule.seen === rule.nth || rule.nth === undefined),
      )
      .map((rule) => rule.fault);
    for (const fault of mischiefs) {
      if ('fail' in fault) throw this.#error(fault.fail);
      if ('delayMs' in fault) await new Promise((resolve) => setTimeout(resolve, fault.delayMs));
      if ('hang' in fault) await this.#released;
    }
    let result: unknown = await act();
    for (const fault of mischiefs) {
      if ('loseAnswer' in fault) throw this.#error(fault.loseAnswer);
      if (!(result instanceof Uint8Array)) continue;
      if ('flipByte' in fault && result.length > 0) {
        const at = fault.flipByte % result.length;
        result[at] = (result[at] ?? 0) ^ 1;
      }
      if ('cut' in fault) result = result.subarray(0, Math.max(0, result.length - fault.cut));
    }
    return result as T;
  }

  #error(code: DriveErrorCode): StorageError {
    return new StorageError(code, `drive ${this.endpoint} misbehaves: ${code}`, { drive: this.endpoint });
  }
}
