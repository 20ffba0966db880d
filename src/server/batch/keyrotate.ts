/**
 * The keyrotate job. Each encrypted object has its own object key, which is stored wrapped by a key from the KMS. The
 * job wraps the object key again with a new key from the KMS. The object's data, time, ETag, tags and locks stay as
 * they are.
 */
import { errorMessage } from '../../shared/base/index.js';
import {
  encryptionKind,
  kmsKeyName,
  plainKeyName,
  requireKms,
  rotatedKey,
  storedKmsContext,
} from '../../engine/content/index.js';
import type { ObjectInfo } from '../../engine/store/index.js';
import type { KeyrotateDefinition } from './definition/definition.js';
import { passesFilter } from './filter.js';
import { ItemDenied } from './permissions.js';
import { itemOf, type Run } from './run.js';
import { BatchError, type BatchTools } from './types.js';

/** Throws BatchError unless the KMS can use the new key. */
export async function checkKeyrotate({ kms }: BatchTools, { bucket, keyName }: KeyrotateDefinition): Promise<void> {
  try {
    await requireKms(kms).newDataKey({ [bucket]: bucket }, keyName && plainKeyName(keyName));
  } catch (error) {
    throw new BatchError('invalid', `The KMS cannot provide the new key: ${errorMessage(error)}`);
  }
}

export function keyrotate(run: Run<KeyrotateDefinition>): Promise<void> {
  return run.walkLocal(async ({ versions }) => {
    for (const version of versions)
      if (version.kind === 'object') await run.attempt(itemOf(version), () => rotate(run, version));
  });
}

/** Unencrypted and SSE-C objects are never selected, because the server holds no key for them that it could rotate. */
function isSelected({ options: { definition, startedMs } }: Run<KeyrotateDefinition>, info: ObjectInfo): boolean {
  const kind = encryptionKind(info.metaSys);
  const { filter, currentKeyName } = definition;
  return (
    (kind === 'SSE-S3' || kind === 'SSE-KMS') &&
    passesFilter(filter, info, startedMs) &&
    (currentKeyName === undefined || plainKeyName(currentKeyName) === plainKeyName(kmsKeyName(info.metaSys)))
  );
}

async function rotate(run: Run<KeyrotateDefinition>, listed: ObjectInfo): Promise<'done' | 'skipped'> {
  const { tools, definition, starter } = run.options;
  const { bucket, kind, keyName } = definition;
  const { key, versionId } = listed;
  if (!isSelected(run, listed)) return 'skipped';
  const info = await tools.store.stat(bucket, key, { versionId });
  if (!isSelected(run, info)) return 'skipped';
  await starter.require(definition, key, info);
  if (kind === 'SSE-S3' && encryptionKind(info.metaSys) !== kind)
    throw new ItemDenied('an SSE-KMS object cannot be changed to SSE-S3; use the type sse-kms');
  const encryption =
    kind === 'SSE-S3' ? { kind } : { kind, keyName, context: definition.context ?? storedKmsContext(info.metaSys) };
  const apply = await rotatedKey(info, { bucket, key }, encryption, tools.kms);
  await tools.store.updateMetadata(bucket, key, { versionId }, (current) => {
    const rotated = apply(current);
    if (rotated === undefined) throw new Error('the object was overwritten during the rotation');
    return rotated;
  });
  return 'done';
}
