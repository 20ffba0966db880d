/** A replicate job whose source is on this server. */
import { isStorageError } from '../../shared/base/index.js';
import { loadTransfer } from '../replication/index.js';
import { exportVersion, type VersionInfo } from '../../engine/store/index.js';
import { Copier } from './copy.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { passesFilter } from './filter.js';
import type { RemoteBucket } from './remote.js';
import { itemOf, type Run } from './run.js';
import { remoteTarget } from './target.js';

export async function push(run: Run<ReplicateDefinition>, remote: RemoteBucket): Promise<void> {
  const { tools, task, definition, startedMs } = run.options;
  const { bucket, keepsVersions, filter } = definition;
  const target = await remoteTarget(remote, task.signal);
  const keepsNullId = (await tools.store.bucketSettings(bucket)).versioning !== 'unversioned';
  await run.walkLocal(async ({ key, versions }) => {
    const copier = new Copier({ run, target, keepsNullId, key });
    const chosen = keepsVersions ? versions.toReversed() : versions.slice(0, 1).filter(({ kind }) => kind === 'object');
    for (const version of chosen)
      if (passesFilter(filter, version, startedMs))
        await run.attempt(
          itemOf(version),
          () => send(run, copier, version),
          async () => void (await remote.check()),
        );
  });
}

async function send(run: Run<ReplicateDefinition>, copier: Copier, listed: VersionInfo): Promise<'done' | 'skipped'> {
  const { tools, definition, starter, task, startedMs } = run.options;
  const { bucket } = definition;
  const { key, versionId } = listed;
  if (listed.kind === 'delete-marker') {
    await starter.require(definition, key, listed);
    await copier.copyMarker(listed, listed.isLatest);
    return 'done';
  }
  const { openOutgoing } = await loadTransfer();
  for (let isRepeated = false; ; isRepeated = true) {
    const info = await tools.store.stat(bucket, key, { versionId });
    if (!passesFilter(definition.filter, info, startedMs)) return 'skipped';
    await starter.require(definition, key, info);
    try {
      await copier.copyObject(await openOutgoing(exportVersion(tools.store, bucket, info, task.signal), tools.kms));
      return 'done';
    } catch (error) {
      // An object that was overwritten meanwhile is sent as it is now.
      if (isRepeated || !isStorageError(error, 'precondition-failed')) throw error;
    }
  }
}
