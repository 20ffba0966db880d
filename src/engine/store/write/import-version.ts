/** Stores a version that comes from elsewhere: from other drives, or back from a tier. */
import { assert, StorageError, sum } from '../../../shared/base/index.js';
import { withCurrentDrives, type ErasureSet, type Held } from '../../cluster/index.js';
import { isPurged, tierAloneOf, type Version } from '../../../shared/format/index.js';
import { keyVersions } from '../commit/key-versions.js';
import { SEVERAL_MAX, takesSeveral } from '../commit/several.js';
import { locate, lockName, objectRef, setForWrite, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { keepingLock, rejectIfReplacingLocked } from '../locks.js';
import { objectInfo } from '../object-info.js';
import type { FoundVersion } from '../read/read-version.js';
import type { ObjectInfo } from '../types.js';
import { writeOnlyCopy } from './only-copy.js';
import { storedBytes } from '../transfer/move-key.js';
import { StagedCopy, type VersionMetadata } from '../transfer/staged-copy.js';
import { isSameVersion, overwrittenError, type VersionSource } from '../transfer/version-source.js';

export interface ImportOptions {
  readonly signal?: AbortSignal | undefined;
  /**
   * Set for a restore from a tier, which rewrites an existing version in the pool that holds it. Called under the key's
   * lock with the version's current metadata; returns the metadata to store, or throws to refuse. A retention or legal
   * hold does not prevent the rewrite, and is kept.
   */
  readonly inPlace?: (current: ObjectInfo) => VersionMetadata;
}

/**
 * Writes and verifies the data first, and takes the key's lock only for the commit. If `source.version` says that its
 * data is only on a tier, only its record (its entry in xl.meta) is written. A version with the same ID is replaced,
 * unless object lock protects it. Throws what PutObject and the source throw. With `inPlace`, also throws
 * precondition-failed if the version was overwritten or deleted in the meantime.
 */
export async function importVersion(
  context: StoreContext,
  source: VersionSource,
  { signal, inPlace }: ImportOptions = {},
): Promise<void> {
  const { version } = source;
  const { versionId } = version;
  const ref = objectRef(source.bucket, source.key);
  const findSame = async (): Promise<FoundVersion> => {
    const found = await locate(context, { ...ref, versionId }, { inline: false });
    if (found === undefined || !isSameVersion(found.version, version) || isPurged(found.version.metaSys))
      throw overwrittenError(source);
    return found;
  };
  const finalRecord = async (): Promise<Version> => {
    if (inPlace === undefined) return rejectIfReplacingLocked(context, ref, versionId).then(() => version);
    const current = objectInfo(ref, await findSame());
    const next = { ...current, ...keepingLock(current, inPlace(current)) };
    assert(
      version.kind === 'object' && tierAloneOf(next) === tierAloneOf(version),
      'the final metadata agrees with the source about where the data is',
    );
    return next;
  };
  const set =
    inPlace === undefined
      ? await setForWrite(context, ref, version.kind === 'object' ? version.size : 0)
      : withCurrentDrives((await findSame()).set);
  await store(context, { ref, set }, [source], async () => [await finalRecord()], signal);
}

/**
 * As `importVersion`, for up to `SEVERAL_MAX` versions of one key in one transaction. Throws precondition-failed, and
 * stores none of them, if the key has one of their IDs or a drive cannot take such a transaction.
 */
export async function importVersions(context: StoreContext, sources: readonly VersionSource[]): Promise<void> {
  const [first] = sources;
  if (first === undefined) return;
  const { bucket, key } = first;
  assert(sources.length <= SEVERAL_MAX, 'one transaction can take the versions');
  assert(
    sources.every((source) => source.bucket === bucket && source.key === key),
    'the versions are of one key',
  );
  const ref = objectRef(bucket, key);
  const versions = sources.map(({ version }) => version);
  const set = await setForWrite(context, ref, sum(versions.map(storedBytes)));
  const refusal = (reason: string): StorageError =>
    new StorageError('precondition-failed', `Cannot import versions of ${bucket}/${key}: ${reason}`, { bucket, key });
  if (sources.length > 1 && !(await takesSeveral(set.drives))) throw refusal('a node takes only one at a time');
  await store(context, { ref, set }, sources, async () => {
    const held = new Set((await keyVersions(context, ref)).map(({ header }) => header.versionId));
    if (versions.some(({ versionId }) => held.has(versionId))) throw refusal('one of them exists');
    return versions;
  });
}

/** @param finalRecords called under the key's lock */
async function store(
  context: StoreContext,
  { ref, set }: { readonly ref: ObjectRef; readonly set: ErasureSet },
  sources: readonly VersionSource[],
  finalRecords: () => Promise<readonly Version[]>,
  signal?: AbortSignal,
): Promise<void> {
  const copy = await StagedCopy.stage(context, { ref, set }, sources, signal);
  const commit = async (lock: Held): Promise<void> => {
    const records = await finalRecords();
    let committed: Promise<void> | undefined;
    const write = (): Promise<void> => (committed ??= copy.commit(lock, records));
    for (const record of records)
      await writeOnlyCopy(context, { ref, set, lock, versionId: record.versionId, record }, write);
  };
  try {
    await withLock(context, lockName(ref), commit, signal);
  } finally {
    await copy.discard();
  }
}
