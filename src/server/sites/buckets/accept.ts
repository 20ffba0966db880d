/**
 * Applies a change of a bucket on the leader, the mts site that orders all changes. A client may have sent the change
 * to the leader itself or to another site (a follower).
 */
import { StorageError } from '../../../shared/base/index.js';
import { bucketSiteState, siteStateDocuments, type BucketSettings } from '../../../shared/bucket/index.js';
import type { SiteContext } from '../context.js';
import type { BucketChange, BucketCreation, BucketDeletion } from '../messages.js';
import { RESTORED } from '../outbox.js';
import { bucketSubject } from '../primary/standing.js';
import type { SiteState } from '../state.js';
import { documentFor, mustStore } from './documents.js';
import { changeSiteState, lockingBucket } from './identity.js';
import { deleteIfEmpty, deleteReplicated, requireCaughtUp } from './removal.js';
import { linkBucket } from './rules.js';
import { decodeSettings } from './settings.js';

type Documents = BucketSettings['documents'];

/** @param local documents that are stored with the change on this site only, and are not replicated */
export async function acceptBucket(
  context: SiteContext,
  state: SiteState,
  change: BucketChange,
  local: Documents = new Map(),
): Promise<void> {
  const { store, standings } = context;
  const { bucket } = change;
  if (change.type === 'create-bucket') return createBucket(context, state, change, local);
  if (change.type === 'delete-bucket') return deleteBucket(context, state, change);
  await standings.count(bucketSubject(bucket), async (lock) => {
    const settings = await store.bucketSettings(bucket);
    const changed = decodeSettings(change.settings).filter(([setting, bytes]) => mustStore(setting, settings, bytes));
    const documents = changed.map(
      ([setting, bytes]) => [setting.document, documentFor(setting, settings, bytes)] as const,
    );
    await store.under(lock).updateBucket(bucket, new Map([...documents, ...local]));
  });
}

/**
 * Creates a bucket. Its creation time orders it among the deleted buckets of the same name, so that time is always
 * later than the last deletion, even if this site's clock is behind.
 */
async function createBucket(
  context: SiteContext,
  { peers }: SiteState,
  change: BucketCreation,
  local: Documents,
): Promise<void> {
  const { store, outbox, standings, clock } = context;
  const { bucket: name, objectLock, existing } = change;
  await lockingBucket(context, name, async (outer) => {
    const deletedMs = (await outbox.tombstone({ kind: 'bucket-removal', name }))?.atMs ?? 0;
    const liveMs = Math.max(existing?.liveMs ?? clock.now(), deletedMs + 1);
    const { originMs = liveMs, replacedMs = deletedMs } = existing ?? {};
    const documents = new Map([
      ...local,
      ...decodeSettings(change.settings).flatMap(([{ document }, bytes]) =>
        bytes ? [[document, bytes] as const] : [],
      ),
      ...siteStateDocuments({ originMs, replacedMs, liveMs, awaited: [] }),
    ]);
    await standings.count(bucketSubject(name), (lock) =>
      store
        .under(lock.under(outer))
        .makeBucket(name, { objectLock, documents, versioning: 'enabled', createdMs: originMs }),
    );
    // A bucket that a client has just created is empty everywhere, so it waits for no peer's versions.
    await linkBucket(context, name, existing === undefined ? peers : []);
    if (originMs <= deletedMs) await outbox.queue(peers, { kind: 'bucket', name, atMs: liveMs, detail: RESTORED });
  });
}

/**
 * Deletes a bucket. If a client has forced the deletion on another site, the versions that this site has not sent there
 * are spared, and the bucket stays for them.
 */
async function deleteBucket(context: SiteContext, state: SiteState, change: BucketDeletion): Promise<void> {
  const { bucket: name, isForced, by } = change;
  const { store, outbox, standings, clock, log, deploymentId } = context;
  await lockingBucket(context, name, async (outer) => {
    const settings = await store.bucketSettings(name);
    const spares = isForced && by !== deploymentId;
    if (spares && settings.objectLockEnabled)
      throw new StorageError('bucket-locked', `The bucket ${name} has object lock`, { bucket: name });
    if (!isForced) await requireCaughtUp(context, state, name);
    // Deleting the versions can take long, so it runs outside the lock that all other changes need.
    if (spares) await deleteReplicated(context, state, name, by, outer);
    await standings.count(bucketSubject(name), async (inner) => {
      const lock = inner.under(outer);
      const atMs = Math.max(clock.now(), bucketSiteState(name, settings).liveMs);
      if (!spares) await store.under(lock).deleteBucket(name, { force: isForced });
      else if (!(await deleteIfEmpty(context, name, lock))) {
        log.warn(
          `another site deleted the bucket ${name}; it is kept for the versions that this site has not sent there`,
        );
        await changeSiteState(context, name, () => ({ liveMs: atMs + 1 }));
      }
      // The deletion is recorded last. After a crash before this line, the followers create the bucket here again,
      // which loses nothing.
      await outbox.noteTombstone({ kind: 'bucket-removal', name, atMs, removals: [{ atMs, isForced, by }] }, lock);
    });
  });
}
