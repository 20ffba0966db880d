/** Stores a version that comes from elsewhere: from other drives, or back from a tier. */
import { assert } from '../../../shared/base/index.js';
import { withCurrentDrives } from '../../cluster/index.js';
import { isPurged, tierAloneOf, type Version } from '../../../shared/format/index.js';
import { locate, lockName, objectRef, setForWrite, withLock, type StoreContext } from '../context.js';
import { keepingLock, rejectIfReplacingLocked } from '../locks.js';
import { objectInfo } from '../object-info.js';
import type { FoundVersion } from '../read/read-version.js';
import type { ObjectInfo } from '../types.js';
import { writeOnlyCopy } from './only-copy.js';
import { StagedCopy, type VersionMetadata } from '../transfer/staged-copy.js';
import { isSameVersion, overwrittenError, type VersionSource } from '../transfer/version-source.js';

export interface ImportOptions {
  readonly signal?: AbortSignal | undefined;
  /**
   * Rewrites a version that the store already has, in its own pool: a restore from a tier. Called under the key's lock
   * with the current record; returns the metadata to store, or throws to refuse. Object lock allows this and is kept.
   */
  readonly inPlace?: (current: ObjectInfo) => VersionMetadata;
}

/**
 * The bytes are written and verified without the key's lock. If `source.version` says that its data is only on a tier,
 * only the record is written. A version with the same ID is replaced, unless it is locked. Throws what `put` and the
 * source throw, and with `inPlace` precondition-failed if the version was overwritten or deleted.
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
  const copy = await StagedCopy.stage(context, { ref, set }, source, signal);
  try {
    await withLock(
      context,
      lockName(ref),
      async (lock) => {
        const record = await finalRecord();
        await writeOnlyCopy(context, { ref, set, lock, versionId, record }, () => copy.commit(lock, record));
      },
      signal,
    );
  } finally {
    await copy.discard();
  }
}
