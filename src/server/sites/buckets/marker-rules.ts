/**
 * With the replication of expiration rules, MinIO drops `DelMarkerExpiration` from each rule that also expires
 * versions. It keeps a rule that has only this action, so such rules are split before a join. Their effect stays the
 * same.
 */
import { randomUUID } from 'node:crypto';
import { parseLifecycle, storedLifecycle, type LifecycleRule } from '../../../shared/bucket/index.js';
import type { PeerClient } from '../peer.js';
import { ignoreNoBucket, readOnMinio, writeOnMinio } from './minio-calls.js';
import { expiryRules } from './settings.js';

const ID_PREFIX_LENGTH_MAX = 50;

/** True if the bucket had such a rule. */
export async function splitMarkerRules(client: PeerClient, bucket: string): Promise<boolean> {
  const text = (await readOnMinio(client, bucket, { resource: 'lifecycle' }).catch(ignoreNoBucket))?.toString() ?? '';
  const before = text.includes('<DelMarkerExpiration>') ? parseLifecycle(Buffer.from(text), 'stored').rules : [];
  const rules = before.flatMap(split);
  if (rules.length === before.length) return false;
  await writeOnMinio(client, bucket, { resource: 'lifecycle' }, Buffer.from(storedLifecycle({ rules })));
  return true;
}

function split(rule: LifecycleRule): LifecycleRule[] {
  const { isEnabled, filter, isOldForm, deleteMarkerDays } = rule;
  if (deleteMarkerDays === undefined || expiryRules([rule], true).length === 0) return [rule];
  const id = `${rule.id.slice(0, ID_PREFIX_LENGTH_MAX)}-markers-${randomUUID().slice(0, 8)}`;
  return [
    { ...rule, deleteMarkerDays: undefined },
    { id, isEnabled, filter, isOldForm, deleteMarkerDays, transitions: [], noncurrentTransitions: [] },
  ];
}
