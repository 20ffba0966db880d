/** A drive without files, which reports given versions and logs its calls, and the records of such versions. */
import { StorageError, type DriveErrorCode } from '../../../src/shared/base/index.js';
import type { ErasureSet } from '../../../src/engine/cluster/index.js';
import type {
  ChangedName,
  CommitOptions,
  Drive,
  DriveState,
  MissedChanges,
  StagedTransaction,
  StageResult,
} from '../../../src/engine/drive/index.js';
import {
  encodeVersion,
  serializeXlMeta,
  type DeleteMarker,
  type ObjectVersion,
  type XlVersionEntry,
} from '../../../src/shared/format/index.js';

export const uuid = (number: number): string => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;

/** Builds internal metadata. For example, `internal({ a: 'b' })` sets `x-minio-internal-a` to `b`. */
export const internal = (values: Readonly<Record<string, string>>): Map<string, Uint8Array> =>
  new Map(Object.entries(values).map(([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)]));

export const erasureOf = (dataShards: number, parityShards: number): ObjectVersion['erasure'] => ({
  dataShards,
  parityShards,
  blockSizeBytes: 2 ** 20,
  distribution: Array.from({ length: dataShards + parityShards }, (_, slot) => slot + 1),
});

/** A version in a set of 2+2 drives, whose ID and time are both `number`. */
export function objectEntry(number: number, changes: Partial<ObjectVersion> = {}, shardIndex = 1): XlVersionEntry {
  const { size = 10 } = changes;
  const version: ObjectVersion = {
    kind: 'object',
    versionId: uuid(number),
    modTimeNs: BigInt(number),
    size,
    dataDir: uuid(0xd),
    erasure: erasureOf(2, 2),
    parts: [{ number: 1, size, actualSize: size }],
    metaUser: new Map([['etag', 'e']]),
    metaSys: new Map(),
    ...changes,
  };
  return encodeVersion(version, { shardIndex });
}

export function markerEntry(number: number, changes: Partial<DeleteMarker> = {}): XlVersionEntry {
  const times = { versionId: uuid(number), modTimeNs: BigInt(number) };
  return encodeVersion(
    { kind: 'delete-marker', ...times, metaSys: new Map(), isFree: false, ...changes },
    { shardIndex: 1 },
  );
}

export const ON_TIER = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': 'remote' };
export const freeEntry = (number: number): XlVersionEntry =>
  markerEntry(number, { isFree: true, metaSys: internal({ ...ON_TIER, 'free-version': '' }) });

export const xlMetaOf = (versions: readonly XlVersionEntry[]): Uint8Array =>
  versions.length === 0 ? new Uint8Array() : serializeXlMeta({ versions, inline: new Map() });

/** Newest first. An error code is the response to `readXlMeta`. */
export type Held = readonly XlVersionEntry[] | DriveErrorCode | 'offline';

export class ScriptedDrive {
  state: DriveState;
  isLocal = true;
  staged: StagedTransaction[] = [];
  missed: MissedChanges[] = [];
  stageResult: StageResult = { changed: true };
  readonly calls: string[] = [];
  /** By method: errors for the next calls. */
  readonly failures: Record<string, DriveErrorCode[]> = {};
  readonly #paused = new Map<string, Promise<void>>();

  constructor(
    public held: Held,
    readonly endpoint: string,
  ) {
    this.state = held === 'offline' ? 'offline' : 'online';
  }

  /** Blocks calls of the method until the returned function is called. */
  pause(method: string): () => void {
    let resume = (): void => {};
    this.#paused.set(method, new Promise((resolve) => (resume = resolve)));
    return resume;
  }

  /** The calls that change the drive. */
  get changes(): string {
    return this.calls.filter((call) => !/^(read|list|stat|missedBy)/.test(call)).join(', ');
  }

  async readXlMeta(): Promise<Uint8Array> {
    await this.#call('readXlMeta');
    if (typeof this.held !== 'string') return xlMetaOf(this.held);
    throw new StorageError(this.held === 'offline' ? 'drive-not-found' : this.held, this.held);
  }

  stage = (): Promise<StageResult> => this.#call('stage').then(() => this.stageResult);
  commit = (_: string, options?: CommitOptions): Promise<void> =>
    this.#call('commit', options?.leavesTrace && 'traced');
  settle = (): Promise<void> => this.#call('settle');
  listStaged = (): Promise<StagedTransaction[]> => this.#call('listStaged').then(() => this.staged);
  noteMissed = (slots: readonly number[]): Promise<void> => this.#call('noteMissed', slots.join());
  missedBy = (): Promise<number[]> => this.#call('missedBy').then(() => this.missed.map(({ slot }) => slot));
  statVolume = (): Promise<void> => this.#call('statVolume');
  makeVolume = (): Promise<void> => this.#call('makeVolume');
  deleteVolume = (_: string, { force }: { force: boolean }): Promise<void> =>
    this.#call('deleteVolume', force && 'force');
  remove = (_: string, path: string): Promise<void> => this.#call('remove', path);

  async listMissed(limit: number): Promise<MissedChanges[]> {
    await this.#call('listMissed');
    return this.missed.map((missed) => ({ ...missed, changes: missed.changes.slice(0, limit) }));
  }

  forgetMissed(slot: number, names: readonly ChangedName[] | 'all'): Promise<void> {
    this.missed = this.missed.flatMap((missed) => {
      if (missed.slot !== slot) return missed;
      const changes = missed.changes.filter(({ path }) => names !== 'all' && !names.some((name) => name.path === path));
      return changes.length === 0 ? [] : { ...missed, changes, count: changes.length };
    });
    return Promise.resolve();
  }

  async #call(method: string, detail?: string | false): Promise<void> {
    this.calls.push(detail ? `${method} ${detail}` : method);
    await this.#paused.get(method);
    const code = this.failures[method]?.shift();
    if (code !== undefined) throw new StorageError(code, code);
  }
}

export function scriptedSet(...held: readonly Held[]): { drives: ScriptedDrive[]; set: ErasureSet } {
  const drives = held.map((versions, slot) => new ScriptedDrive(versions, `d${slot}`));
  const healing = new Set<Drive>();
  const set: ErasureSet = {
    id: 'set',
    poolIndex: 0,
    setIndex: 0,
    size: drives.length,
    defaultParity: drives.length >> 1,
    reducedParity: 1,
    drives: drives as unknown as Drive[],
    isHealing: (drive) => healing.has(drive),
    isHealingUnknown: () => false,
    setHealing: (drive, isHealing) => void (isHealing ? healing.add(drive) : healing.delete(drive)),
  };
  return { drives, set };
}
