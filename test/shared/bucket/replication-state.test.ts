import { expect, it } from 'vitest';

import { awaitsReplication, purgeStatus, replicationStatus } from '../../../src/shared/bucket/index.js';
import { nsToRfc3339, rfc3339ToNs } from '../../../src/shared/format/index.js';

const [A, B] = ['arn:minio:replication::a:bkt', 'arn:minio:replication::b:bkt'];
const [EARLY, LATE] = ['2025-03-01T10:00:00Z', '2025-03-01T10:00:00.000000001Z'];

const version = (internal: Record<string, string>, metaUser: Record<string, string> = {}) => ({
  metaSys: new Map(Object.entries(internal).map(([name, text]) => [`x-minio-internal-${name}`, Buffer.from(text)])),
  metaUser: new Map(Object.entries(metaUser)),
});
const sent = (status: string) => ({ 'replication-status': status });
const both = (status: string, sentAt: string, receivedAt: string) => ({
  ...sent(`${A}=${status};`),
  'replication-timestamp': sentAt,
  'replica-status': 'REPLICA',
  'replica-timestamp': receivedAt,
});

it.each([
  [{}, undefined],
  [{ 'replica-status': 'REPLICA' }, 'REPLICA'],
  [sent(`${A}=COMPLETED;${B}=COMPLETED;`), 'COMPLETED'],
  [sent(`${A}=COMPLETED;${B}=PENDING;`), 'PENDING'],
  [sent(`${A}=PENDING;${B}=FAILED;`), 'FAILED'],
  [sent('COMPLETE'), 'COMPLETED'],
  [both('COMPLETED', EARLY, LATE), 'REPLICA'],
  [both('COMPLETED', LATE, EARLY), 'COMPLETED'],
  [both('FAILED', EARLY, LATE), 'FAILED'],
])('the overall replication status for the target states %j is %s', (internal, status) => {
  expect(replicationStatus(version(internal))).toBe(status);
});

it('the replication status is also read from user metadata, where old releases stored it, and a deletion is pending while any target is', () => {
  for (const status of ['REPLICA', 'FAILED'])
    expect(replicationStatus(version({}, { 'X-Amz-Replication-Status': status }))).toBe(status);
  expect(purgeStatus(version({ purgestatus: `${A}=COMPLETE;${B}=PENDING;` }))).toBe('PENDING');
});

it('a version awaits only targets that the bucket still replicates to', () => {
  const document = Buffer.from(`<Rule><Destination><Bucket>${A}</Bucket></Destination></Rule>`);
  const plain = { createdMs: 1, updatedMs: new Map(), versioning: 'enabled', objectLockEnabled: false } as const;
  const settings = { ...plain, documents: new Map([['ReplicationConfigXML', document] as const]) };
  const awaits = (status: string): boolean => awaitsReplication(version(sent(status)), settings);
  expect([`${A}=PENDING;`, `${A}=FAILED;${B}=COMPLETED;`, 'FAILED'].map(awaits)).toEqual([true, true, true]);
  expect([`${A}=COMPLETED;${B}=FAILED;`, ''].map(awaits)).toEqual([false, false]);
  expect(awaitsReplication(version(sent('PENDING')), { ...plain, documents: new Map() })).toBe(false);
});

it.each([EARLY, LATE, '2025-03-01T10:00:10.12Z'])(
  'the replication timestamp %s is formatted as Go formats it',
  (text) => {
    expect(nsToRfc3339(rfc3339ToNs(text)!)).toBe(text);
  },
);
