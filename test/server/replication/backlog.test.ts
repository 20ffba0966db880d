import { expect, it } from 'vitest';
import { replicationDocument, settingsOf, withDocuments, withStatus } from '../../../src/shared/bucket/index.js';
import { encodeVersion, type DeleteMarker } from '../../../src/shared/format/index.js';
import { scanBacklog, type ScanOptions } from '../../../src/server/replication/send/backlog-scan.js';
import { Backlog } from '../../../src/server/replication/send/backlog.js';

const arn = 'arn:minio:replication::id:papers';
const pending = { count: 1, bytes: 10, sinceMs: 5 };
const sent = { done: pending, remaining: { count: 0, bytes: 0, sinceMs: Infinity }, failure: undefined };
const rejected = { done: pending, remaining: pending, failure: { message: 'AccessDenied', isRejection: true } };

function drain(backlog: Backlog, result: Parameters<Backlog['finish']>[1]): string[] {
  const keys: string[] = [];
  for (let entry = backlog.take(); entry !== undefined; entry = backlog.take()) {
    keys.push(entry.key);
    backlog.finish(entry, result, 0);
  }
  return keys;
}

it('the replication backlog keeps a bounded number of keys, and counts all changes', () => {
  const backlog = new Backlog();
  for (let i = 0; i < 25_000; i++) backlog.add(`key-${i}`, pending);
  expect(backlog.totals().all).toMatchObject({ count: 25_000, bytes: 250_000, sinceMs: 5 });
  expect(drain(backlog, rejected)).toHaveLength(10_000);
  expect(backlog.failedKeys()).toHaveLength(1000);
  expect(backlog.totals()).toMatchObject({ all: { count: 25_000 }, failing: { count: 10_000 } });
  backlog.add('new', pending);
  expect(drain(backlog, sent)).toEqual(['new']);
});

it('the replication backlog does not hand out a key again while it is being sent', () => {
  const backlog = new Backlog();
  backlog.add('note', pending);
  const first = backlog.take()!;
  backlog.add('note', pending);
  expect(backlog.take()).toBeUndefined();
  backlog.finish(first, sent, 0);
  expect(drain(backlog, sent)).toEqual(['note']);
});

it('the scan of a bucket for unreplicated versions counts all of them first, and then queues each key once', async () => {
  const keys = Array.from({ length: 5000 }, (_, i) => `key-${String(i).padStart(4, '0')}`);
  const marker: DeleteMarker = {
    kind: 'delete-marker',
    versionId: 'null',
    modTimeNs: 10n ** 18n,
    metaSys: new Map(),
    isFree: false,
  };
  const versions = [encodeVersion(withStatus(marker, arn, 'PENDING'), { shardIndex: 1 })];
  const settings = withDocuments(
    settingsOf(undefined),
    new Map([['ReplicationConfigXML', Buffer.from(replicationDocument([]))]]),
  );
  const list: ScanOptions['store']['records']['list'] = (_, { after, limit }) => {
    const rest = keys.filter((key) => key > after);
    return Promise.resolve({
      keys: rest.slice(0, limit).map((key) => ({ key, versions })),
      isTruncated: rest.length > limit,
    });
  };
  const store = {
    bucketSettings: () => Promise.resolve(settings),
    records: { list },
  } as unknown as ScanOptions['store'];
  const backlog = new Backlog();
  let counted: number | undefined;
  const taken: string[] = [];
  const send = (): void => void (counted !== undefined && taken.push(...drain(backlog, sent)));
  const onCounted = (): void => {
    counted = backlog.totals().all.count;
    send();
  };
  await scanBacklog({
    store,
    bucket: 'papers',
    arn,
    backlog,
    signal: new AbortController().signal,
    onQueued: send,
    onCounted,
  });
  expect(counted).toBe(5000);
  expect(taken).toEqual(keys);
  expect(backlog.totals().all.count).toBe(0);
});
