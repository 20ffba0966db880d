/**
 * Moves the stored bytes of a version to a tier. The upload runs without the object's lock, so clients are not delayed.
 * The remote object's name is first written to the tier journal (journal.ts), so that it can be found and deleted after
 * a crash.
 */
import { isStorageError } from '../../../shared/base/index.js';
import type { Held } from '../../cluster/index.js';
import { SYSTEM_VOLUME, tierOf, transitioned, type TierLocation } from '../../../shared/format/index.js';
import { createCrc, type Crc } from '../../../shared/hash/index.js';
import { underLock, bucketLock, locate, lockName, withLock, type ObjectRef } from '../context.js';
import { openObject } from '../get.js';
import { TIER_CONFIG_LOCK, type ObjectInfo, type TierTarget } from '../types.js';
import { keyVersions } from '../commit/key-versions.js';
import { dueActions, tierRules } from './due.js';
import { keepRecordOnly } from './record-only.js';
import { bucketHash, originMetadata, remoteName } from './remote-name.js';
import type { TierContext } from './types.js';

interface Transition {
  readonly ref: ObjectRef & { readonly versionId: string };
  readonly tier: string;
  readonly target: TierTarget;
  /**
   * While this lock is held, the sweep of the tier journal knows that the upload is in progress and leaves it alone.
   */
  readonly workLock: Held;
  readonly signal: AbortSignal;
}

/** Undefined if the version changed or is no longer due. Throws tier-away, and what reads and writes throw. */
export async function transition(tools: TierContext, work: Transition): Promise<ObjectInfo | undefined> {
  const { context, journal } = tools;
  const { ref, tier, target, signal } = work;
  const { bucket, key, versionId } = ref;
  const hash = bucketHash(context.deployment.id, bucket);
  const opened = await openObject(context, bucket, key, { versionId, signal });
  const { info } = opened;
  const { size } = info;
  const object = remoteName(hash, context.random.uuid());
  const crc = createCrc('crc32');
  let entry: string;
  let location: TierLocation = { tier, object, versionId: '' };
  try {
    const metadata = originMetadata(info, hash);
    if (tierOf(info) !== undefined || metadata === undefined) return undefined;
    entry = await journal.add({ kind: 'upload', bucket, key, place: location, size });
    const stream = summed(opened.read(), crc);
    location = { ...location, versionId: await target.write({ object, key, metadata, size, stream }, signal) };
  } finally {
    opened.close();
  }
  // If `commit` throws, it is unknown whether the version refers to the remote object. The journal entry then stays,
  // and a later sweep of the journal deletes the remote object unless the drives' records refer to it.
  const moved = await commit(tools, work, { info, place: location, crc32: Buffer.from(crc.finish()).toString('hex') });
  if (moved === undefined) await target.remove(location, signal);
  // If the journal entry cannot be removed now, a later sweep removes it.
  await journal.remove(entry).catch(() => undefined);
  return moved;
}

/**
 * Checks again that the transition is due, and commits it, under locks that keep the tier, the bucket's rules and the
 * object from changing. Returns undefined only if nothing was written.
 */
function commit(
  { context, settings }: TierContext,
  { ref, tier, target, workLock, signal }: Transition,
  { info, place: location, crc32 }: { readonly info: ObjectInfo; readonly place: TierLocation; readonly crc32: string },
): Promise<ObjectInfo | undefined> {
  const shared = <T>(name: string, work: (lock: Held) => Promise<T>): Promise<T> =>
    withLock(context, name, work, signal, 'read');
  const change = async (lock: Held): Promise<ObjectInfo | undefined> => {
    const state = await Promise.all([
      locate(context, ref, { inline: false, isForChange: true }),
      keyVersions(context, ref),
      settings.read(ref.bucket),
      target.isConfigured(),
    ]).catch((error: unknown) => {
      if (!isStorageError(error, 'bucket-not-found')) throw error;
    });
    if (state === undefined) return undefined;
    const [found, versions, current, isConfigured] = state;
    const isDue = dueActions(context, tierRules(current), ref.key, versions).some(
      (action) => action.kind === 'transition' && action.versionId === ref.versionId && action.tier === tier,
    );
    const version = found?.version;
    const isSame =
      version?.kind === 'object' && version.modTimeNs === info.modTimeNs && version.dataDir === info.dataDir;
    if (found === undefined || !isSame || !isDue || !isConfigured) return undefined;
    const next = transitioned(version, location, crc32);
    await keepRecordOnly(context, { ref, found, lock }, next);
    return { ...next, key: ref.key, isLatest: found.isLatest };
  };
  return shared(`${SYSTEM_VOLUME}/${TIER_CONFIG_LOCK}`, (tiers) =>
    shared(bucketLock(ref.bucket), (bucket) =>
      withLock(underLock(context, bucket.under(tiers).under(workLock)), lockName(ref), change, signal),
    ),
  );
}

async function* summed(stream: AsyncIterable<Uint8Array>, crc: Crc): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of stream) {
    crc.update(chunk);
    yield chunk;
  }
}
