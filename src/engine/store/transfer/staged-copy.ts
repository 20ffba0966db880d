/**
 * The write side of a transfer of one version, or of several versions of a key in one transaction. A copy keeps the
 * version's ID, time, parts and metadata; only the erasure coding changes. Staging needs no lock and makes nothing
 * visible. The commit needs the key's lock.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { assert, inSlices, StorageError } from '../../../shared/base/index.js';
import { deleteQuorum, writeQuorum, type ErasureSet, type Held } from '../../cluster/index.js';
import { partsOf as changesIn, type Drive, type OneChange, type VersionChange } from '../../drive/index.js';
import {
  INLINE_DATA_KEY,
  NULL_VERSION_ID,
  encodeVersion,
  findName,
  tierAloneOf,
  tieredObject,
  withShardIndex,
  type ObjectPart,
  type ObjectVersion,
  type Version,
} from '../../../shared/format/index.js';
import type { ObjectRef, StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Outcome } from '../quorum.js';
import { readVersions } from '../read/drive-versions.js';
import { BodyReader } from '../encode/body-reader.js';
import { encodeInline } from '../encode/inline-shards.js';
import { isInlineSize, shapeFor, type Shape } from '../commit/shape.js';
import { VERSIONS_PER_TURN } from '../commit/several.js';
import { runTransaction } from '../commit/transaction.js';
import { changeOfSlot } from '../repair/write-in-place.js';
import { discardStaged, stagePart, type SlotFailures } from './stage-part.js';
import type { VersionSource } from './version-source.js';

const ACTUAL_SIZE_KEY = 'X-Minio-Internal-actual-size';
/** Internal metadata that describes the layout at the source. */
const LAYOUT_KEYS = new Set([INLINE_DATA_KEY, 'x-minio-internal-erasure-upgraded']);

export type VersionMetadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

interface StagedData {
  readonly shape: Shape;
  readonly dataDir: string;
  /** Shard streams by shard index, if the data goes into xl.meta. */
  readonly inline?: readonly Uint8Array[];
  readonly failures?: SlotFailures;
}

export type Source = Pick<VersionSource, 'version' | 'read'>;

export class StagedCopy {
  readonly #transaction: string;
  /** By version ID. */
  readonly #data = new Map<string, StagedData>();
  /**
   * True once the staged files were discarded or the commit has begun. From then on `discard` does nothing, because the
   * commit's transaction cleans up the files itself.
   */
  #isFinished = false;

  private constructor(
    private readonly context: StoreContext,
    private readonly ref: ObjectRef,
    readonly set: ErasureSet,
    readonly versions: readonly Version[],
  ) {
    this.#transaction = context.random.uuid();
  }

  /**
   * Writes the versions' stored bytes to temporary files, and verifies them. Delete markers, free versions and versions
   * whose data is only on a tier have no such bytes. Pass several versions only if `takesSeveral` is true for the set's
   * drives. Throws write-quorum, storage-full, aborted and what a source throws.
   */
  static async stage(
    context: StoreContext,
    { ref, set }: { readonly ref: ObjectRef; readonly set: ErasureSet },
    source: Source | readonly Source[],
    signal?: AbortSignal,
  ): Promise<StagedCopy> {
    const sources = [source].flat();
    const versions = sources.map(({ version }) => version);
    const copy = new StagedCopy(context, ref, set, versions);
    try {
      for await (const { version, read } of inSlices(sources, VERSIONS_PER_TURN))
        if (version.kind === 'object') copy.#data.set(version.versionId, await copy.#stageData(version, read, signal));
    } catch (error) {
      await copy.discard();
      throw error;
    }
    return copy;
  }

  /**
   * Makes the copies durable and visible, in place of versions with the same IDs, and reads their records back from a
   * write quorum. Throws what a transaction throws.
   *
   * @param current the source's records as they are now: tags and retention can change while the bytes are staged
   * @param drivesMin raises the write quorum
   */
  async commit(lock: Held, current: Version | readonly Version[] = this.versions, drivesMin = 0): Promise<void> {
    const { context, ref, set } = this;
    const puts: (OneChange | StorageError)[][] = [];
    let quorum = drivesMin;
    for await (const version of inSlices([current].flat(), VERSIONS_PER_TURN)) {
      const data = this.#data.get(version.versionId);
      const erasure = data?.shape.erasure;
      const usual = erasure ? writeQuorum(erasure.dataShards, erasure.parityShards) : deleteQuorum(set.size);
      quorum = Math.max(quorum, usual);
      puts.push(putsOf(version, data, set));
    }
    const changes = set.drives.map((_, slot) => changeOfSlot(puts, slot));
    const request = { ...ref, id: this.#transaction, drives: set.drives, volume: ref.bucket, quorum, lock };
    this.#isFinished = true;
    await runTransaction(
      context.driveQueues,
      { ...request, changes: () => changes, what: `Copying ${ref.key}` },
      context.log,
    );

    const votes = changes.map((change, slot): Promise<Outcome<void>> => {
      const drive = set.drives[slot];
      if (change instanceof Error || drive === undefined) return Promise.resolve({ ok: false, error: change });
      return outcomeOf(verifyRecords(drive, ref, change));
    });
    const outcomes = await context.driveQueues.outcomes(set.drives, votes, quorum);
    const results = outcomes.map((outcome): Outcome<void> => outcome ?? { ok: false, error: undefined });
    requireWriteQuorum(results, quorum, `Verifying the copy of ${ref.key}`, ref);
  }

  /** Removes the staged files, unless the commit has begun. Never rejects. */
  async discard(): Promise<void> {
    if (this.#isFinished || ![...this.#data.values()].some(({ failures }) => failures !== undefined)) return;
    this.#isFinished = true;
    await discardStaged(this.context, { set: this.set, transaction: this.#transaction });
  }

  async #stageData(
    version: ObjectVersion,
    read: VersionSource['read'],
    signal: AbortSignal | undefined,
  ): Promise<StagedData> {
    const { context, ref, set } = this;
    const shape = shapeFor(set, ref, findName(version.metaUser, 'x-amz-storage-class'));
    const { erasure } = shape;
    const dataDir = context.random.uuid();
    if (tierAloneOf(version) !== undefined) return { shape, dataDir };
    const { size } = version;
    const isSinglePut = version.parts.length <= 1 && !(findName(version.metaUser, 'etag') ?? '').includes('-');
    if (isSinglePut && isInlineSize(size, erasure, version.versionId === NULL_VERSION_ID ? 'unversioned' : 'enabled')) {
      const reader = new BodyReader({ size, stream: read({ start: 0, length: size }), digests: [] }, ref, signal);
      const bytes = await reader.readAll().finally(() => reader.close());
      return { shape, dataDir, inline: encodeInline(bytes, erasure) };
    }
    const staging = { ref, set, transaction: this.#transaction, dataDir, erasure };
    let failures: SlotFailures = [];
    let start = 0;
    for (const part of partsOf(version)) {
      const earlier = failures;
      const own = await stagePart(context, staging, part, read({ start, length: part.size }), signal);
      failures = own.map((failure, slot) => earlier[slot] ?? failure);
      start += part.size;
    }
    return { shape, dataDir, failures };
  }
}

/**
 * For each drive of the set: the version's record with the drive's inline shard, or why the drive has no part files of
 * it.
 */
function putsOf(version: Version, data: StagedData | undefined, set: ErasureSet): (OneChange | StorageError)[] {
  assert((version.kind === 'object') === (data !== undefined), 'the committed versions are the staged ones');
  const entry = encodeVersion(version.kind === 'object' && data ? recordOf(version, data) : version, { shardIndex: 1 });
  return set.drives.map((_, slot) => {
    const index = data?.shape.erasure.distribution[slot];
    if (index === undefined) return { kind: 'put', entry };
    const inline = data?.inline?.[index - 1];
    return data?.failures?.[slot] ?? { kind: 'put', entry: withShardIndex(entry, index), ...(inline && { inline }) };
  });
}

/** The version's parts, without the fields that only old MinIO releases wrote. */
function partsOf({ parts, size }: ObjectVersion): ObjectPart[] {
  if (parts.length === 0) return [{ number: 1, size, actualSize: size }];
  return parts.map((part) => ({
    number: part.number,
    size: part.size,
    actualSize: part.actualSize < 0 ? part.size : part.actualSize,
    ...(part.index !== undefined && { index: part.index }),
  }));
}

function recordOf(version: ObjectVersion, { shape, dataDir, inline }: StagedData): ObjectVersion {
  const parts = partsOf(version);
  const isMultipart = parts.length > 1 || parts[0]?.number !== 1;
  const metaSys = new Map([...version.metaSys].filter(([name]) => !LAYOUT_KEYS.has(name.toLowerCase())));
  for (const [name, value] of shape.metaSys) metaSys.set(name, value);
  if (isMultipart && findName(metaSys, ACTUAL_SIZE_KEY.toLowerCase()) === undefined)
    metaSys.set(ACTUAL_SIZE_KEY, Buffer.from(String(version.size)));
  if (inline !== undefined) metaSys.set(INLINE_DATA_KEY, Buffer.from('true'));
  return { ...version, dataDir, erasure: shape.erasure, parts, metaSys };
}

/** Throws checksum-mismatch unless the drive has exactly the records and the inline shards that it was sent. */
async function verifyRecords(drive: Drive, { bucket, key, path }: ObjectRef, change: VersionChange): Promise<void> {
  const puts = changesIn(change).filter((one) => one.kind === 'put');
  const hasInline = puts.some(({ inline }) => inline !== undefined);
  const headers = puts.map(({ entry }) => entry.header);
  const only = {
    versionIds: headers.map(({ versionId }) => versionId),
    allRecords: headers.some(({ isFreeVersion }) => isFreeVersion),
  };
  const meta = await readVersions(drive, bucket, path, hasInline, only);
  const records = new Map(meta.versions.map(({ header, record }) => [header.versionId, record]));
  const onTiers = new Set(only.allRecords ? meta.versions.map(tieredObject) : []);
  const isStored = ({ entry, inline }: (typeof puts)[number]): boolean => {
    const { versionId, isFreeVersion } = entry.header;
    // A free version may be missing: a drive drops it on purpose if another version still uses its remote data.
    if (isFreeVersion && onTiers.has(tieredObject(entry))) return true;
    const isSame = (stored: Uint8Array | undefined, sent: Uint8Array): boolean =>
      Buffer.compare(stored ?? new Uint8Array(), sent) === 0;
    return (
      isSame(records.get(versionId), entry.record) &&
      (inline === undefined || isSame(meta.inline.get(versionId), inline))
    );
  };
  if (puts.every(isStored)) return;
  throw new StorageError('checksum-mismatch', `The copy of ${bucket}/${key} differs from what was written`, {
    drive: drive.endpoint,
  });
}
