/** A replicate job whose source is on this server. */
import { isStorageError } from '../base/index.js';
import { loadTransfer, type Destination } from '../replication/index.js';
import { exportVersion, type VersionInfo } from '../store/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { passesFilter } from './filter.js';
import { hasSameObject, type RemoteBucket } from './remote.js';
import { itemOf, type Run } from './run.js';

export function push(run: Run<ReplicateDefinition>, remote: RemoteBucket): Promise<void> {
  const { task, definition, startedMs } = run.options;
  const { keepsVersions, filter, targetPrefix } = definition;
  const protocol = keepsVersions ? 'copy' : 'plain';
  return run.walkLocal(async ({ key, versions }) => {
    const destination = {
      s3: remote.s3,
      bucket: remote.bucket,
      key: targetPrefix + key,
      protocol,
      signal: task.signal,
    } as const;
    const chosen = keepsVersions ? versions.toReversed() : versions.slice(0, 1).filter(({ kind }) => kind === 'object');
    for (const version of chosen)
      if (passesFilter(filter, version, startedMs))
        await run.attempt(
          itemOf(version),
          () => send(run, destination, version),
          async () => void (await remote.check()),
        );
  });
}

async function send(
  run: Run<ReplicateDefinition>,
  destination: Destination,
  listed: VersionInfo,
): Promise<'done' | 'skipped'> {
  const { tools, definition, starter, task, startedMs } = run.options;
  const { bucket } = definition;
  const { key, versionId } = listed;
  const { openOutgoing, sendDeleteMarker, sendObject } = await loadTransfer();
  if (listed.kind === 'delete-marker') {
    await starter.require(definition, key, listed);
    await sendDeleteMarker(destination, key, listed);
    return 'done';
  }
  for (let isRepeated = false; ; isRepeated = true) {
    const info = await tools.store.stat(bucket, key, { versionId });
    if (!passesFilter(definition.filter, info, startedMs)) return 'skipped';
    await starter.require(definition, key, info);
    const object = await openOutgoing(exportVersion(tools.store, bucket, info, task.signal), tools.kms);
    try {
      if (!(await hasSameObject(destination, object))) await sendObject(destination, object);
      return 'done';
    } catch (error) {
      // An object that was overwritten meanwhile is sent as it is now.
      if (isRepeated || !isStorageError(error, 'precondition-failed')) throw error;
    }
  }
}
