/** Which replicas a site sends to a target that was added later. */
import { expect, it } from 'vitest';

import { pendingSinceMs, replicationDocument, withStatus } from '../../../src/shared/bucket/index.js';
import { markedAsReplica } from '../../../src/shared/bucket/replication-state.js';
import { msToNs, type ObjectVersion } from '../../../src/shared/format/index.js';

const [OLD, NEW] = ['arn:minio:replication::old:bkt', 'arn:minio:replication::new:bkt'];
const RULES_MS = 2000;
const FLAGS = {
  isEnabled: true,
  deleteMarkers: true,
  deletes: true,
  existingObjects: true,
  replicaModifications: true,
};

it('a replica is sent to the target of a new rule only if it arrived before the rule was added, or has itself been replicated to another target', () => {
  const rule = { ...FLAGS, id: 'new', priority: 1, arn: NEW, prefix: '', tags: [], storageClass: '' };
  const settings = {
    createdMs: 1,
    versioning: 'enabled',
    objectLockEnabled: false,
    updatedMs: new Map([['ReplicationConfigXML', RULES_MS] as const]),
    documents: new Map([['ReplicationConfigXML', Buffer.from(replicationDocument([rule]))] as const]),
  } as const;
  const received = (ms: number): ObjectVersion => {
    const state = { modTimeNs: 1n, metaUser: new Map(), metaSys: markedAsReplica(new Map(), msToNs(ms)) };
    return { kind: 'object', ...state } as unknown as ObjectVersion;
  };
  const versions = [received(1000), received(3000), withStatus(received(3000), OLD, 'COMPLETED')];
  expect(versions.map((version) => pendingSinceMs(settings, 'key', version, NEW))).toEqual([RULES_MS, undefined, 3000]);
});
