// @module-tag long
/** A deletion or an overwrite is decided by the state at that moment, not by the state when it was planned. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { StorageError } from '../../../../src/shared/base/index.js';
import { OBJECT_LOCK_DOCUMENT, siteStateDocuments } from '../../../../src/shared/bucket/index.js';
import { allSets } from '../../../../src/engine/cluster/index.js';
import type { BucketDocumentName } from '../../../../src/shared/format/index.js';
import { createStore, type ObjectInfo, type PutOptions, type Store } from '../../../../src/engine/store/index.js';
import { keysOfSet, type SetKey } from '../../../../src/engine/store/list/set-keys.js';
import { expiryIn } from '../../../../src/engine/store/scan/bucket-expiry.js';
import { noScanTotals, type ScanTotals } from '../../../../src/engine/store/scan/totals.js';
import { putObject } from '../../../../src/engine/store/write/put.js';
import { FreshDeployment, poolOf, storeOver } from '../../../support/drives/deployment.js';
import { BUCKET, TestSet, body, content, contextOver, finalizeWithMd5 } from '../../../support/drives/test-set.js';

const LONG_AGO_NS = BigInt(Date.UTC(2020, 0, 1)) * 1_000_000n;
const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
const ARN = 'arn:minio:replication::a:bkt';
const REPLICATION = `<ReplicationConfiguration><Rule><Destination><Bucket>${ARN}</Bucket></Destination></Rule></ReplicationConfiguration>`;

const lifecycle = (action: string, filter = '<Prefix></Prefix>'): string =>
  `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter>${filter}</Filter>${action}</Rule></LifecycleConfiguration>`;
const CURRENT = '<Expiration><Days>1</Days></Expiration>';
const ALL_VERSIONS = '<Expiration><Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>';
const AFTER_MARKER = '<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>';
const LONE_MARKER = '<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>';
const noncurrent = (more = ''): string =>
  `<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>${more}</NoncurrentVersionExpiration>`;

class Bucket {
  #age = 0n;

  private constructor(
    readonly testSet: TestSet,
    readonly store: Store,
  ) {}

  static async open(documents: Partial<Record<BucketDocumentName, string>>): Promise<Bucket> {
    const testSet = await TestSet.begin(4);
    onTestFinished(() => testSet[Symbol.asyncDispose]());
    const { deployment, locker, clock, random, log } = testSet.context;
    const bucket = new Bucket(testSet, createStore({ deployment, locker, clock, random, log }));
    await bucket.configure(documents);
    return bucket;
  }

  configure(documents: Partial<Record<BucketDocumentName, string>>): Promise<void> {
    const entries = Object.entries(documents).map(
      ([name, xml]) => [name as BucketDocumentName, Buffer.from(xml)] as const,
    );
    return this.store.updateBucket(BUCKET, new Map(entries));
  }

  /** Writes a version that is dated long ago, but later than the versions written before it. */
  put(options: Partial<PutOptions> = {}): Promise<ObjectInfo> {
    const origin = { modTimeNs: LONG_AGO_NS + this.#age++ };
    return this.store.put(BUCKET, 'key', body(content(10)), {
      metaUser: new Map(),
      finalize: finalizeWithMd5,
      origin,
      ...options,
    });
  }

  /** Oldest first: `o` for an object, `d` for a delete marker, upper case where it awaits replication. */
  async write(history: string): Promise<void> {
    for (const letter of history) {
      const status = letter === letter.toUpperCase() ? 'PENDING' : 'COMPLETED';
      const metaSys = new Map([['x-minio-internal-replication-status', Buffer.from(`${ARN}=${status};`)]]);
      if (letter.toLowerCase() === 'o') await this.put({ metaSys });
      else await this.store.delete(BUCKET, 'key', { marker: { modTimeNs: LONG_AGO_NS + this.#age++, metaSys } });
    }
  }

  async history(): Promise<string> {
    const { versions } = await this.store.listVersions(BUCKET, { prefix: '', delimiter: '', after: '', limit: 100 });
    return versions
      .map(({ kind }) => kind[0])
      .reverse()
      .join('');
  }

  /** One scan that must not fail, with a change between reading the keys and deleting what is due. */
  async scan(meanwhile?: () => Promise<unknown>): Promise<void> {
    expect((await this.report(undefined, meanwhile)).failures).toEqual([]);
    expect(this.testSet.warnings).toEqual([]);
  }

  async report(
    remove: Store['delete'] = (...call) => this.store.delete(...call),
    meanwhile?: () => Promise<unknown>,
  ): Promise<{ totals: ScanTotals; failures: unknown[]; logged: unknown[] }> {
    const { store, testSet } = this;
    const report = { totals: noScanTotals(), failures: [] as unknown[], logged: [] as unknown[] };
    const write = (...line: unknown[]): void => void report.logged.push(line);
    const context = { ...testSet.context, log: { info: write, warn: write, error: write } };
    await store.idle();
    const settings = { read: (name: string) => store.bucketSettings(name) };
    const fail = (failure: unknown): void => void report.failures.push(failure);
    const expiry = await expiryIn(context, settings, remove)(BUCKET, Date.now(), fail, report.totals);
    const keys: SetKey[] = [];
    for await (const key of keysOfSet(allSets(context.deployment)[0]!, BUCKET, { prefix: '', from: '' }))
      keys.push(key);
    await meanwhile?.();
    for (const key of keys) await expiry?.visit(key);
    await expiry?.end();
    return report;
  }
}

describe.each([
  ['the current version', CURRENT, 'o', 'od', 'O'],
  ['noncurrent versions', noncurrent(), 'oo', 'o', 'Oo'],
  ['all versions', ALL_VERSIONS, 'oo', '', 'Oo'],
  ['all versions below a marker', AFTER_MARKER, 'ood', '', 'oOd'],
  ['a lone marker', LONE_MARKER, 'd', '', 'D'],
])('expiration of %s', (_, action, before, after, pending) => {
  const documents = { VersioningConfigXML: VERSIONING, LifecycleConfigXML: lifecycle(action) };

  it('stops when its rule is removed or disabled during the scan', async () => {
    const bucket = await Bucket.open(documents);
    await bucket.write(before);
    for (const LifecycleConfigXML of ['', lifecycle(action).replace('Enabled', 'Disabled')]) {
      await bucket.scan(() => bucket.configure({ LifecycleConfigXML }));
      expect(await bucket.history()).toBe(before);
      await bucket.configure(documents);
    }
    await bucket.scan();
    expect(await bucket.history()).toBe(after);
  });

  it('happens in a bucket with replication rules if no version awaits replication', async () => {
    const bucket = await Bucket.open({ ...documents, ReplicationConfigXML: REPLICATION });
    await bucket.write(before);
    await bucket.scan();
    expect(await bucket.history()).toBe(after);
  });

  it('skips versions that await replication, until the replication rules of the bucket are removed', async () => {
    const bucket = await Bucket.open({ ...documents, ReplicationConfigXML: REPLICATION });
    await bucket.write(pending);
    await bucket.scan();
    expect(await bucket.history()).toBe(pending.toLowerCase());
    await bucket.configure({ ReplicationConfigXML: '' });
    await bucket.scan();
    expect(await bucket.history()).toBe(after);
  });
});

it('an object whose tag is removed during the scan does not expire', async () => {
  const bucket = await Bucket.open({
    LifecycleConfigXML: lifecycle(CURRENT, '<Tag><Key>k</Key><Value>v</Value></Tag>'),
  });
  await bucket.put({ metaUser: new Map([['X-Amz-Tagging', 'k=v']]) });
  await bucket.scan(() =>
    bucket.store.updateMetadata(BUCKET, 'key', {}, ({ metaSys }) => ({ metaUser: new Map(), metaSys })),
  );
  expect(await bucket.history()).toBe('o');
});

it('a version does not expire if a deletion during the scan makes it one of those that NewerNoncurrentVersions retains', async () => {
  const rule = lifecycle(noncurrent('<NewerNoncurrentVersions>1</NewerNoncurrentVersions>'));
  const bucket = await Bucket.open({ VersioningConfigXML: VERSIONING, LifecycleConfigXML: rule });
  const [, { versionId }] = [await bucket.put(), await bucket.put(), await bucket.put()];
  await bucket.scan(() => bucket.store.delete(BUCKET, 'key', { versionId }));
  expect(await bucket.history()).toBe('oo');
});

it('a noncurrent version that becomes the current one during the scan does not expire', async () => {
  const bucket = await Bucket.open({ VersioningConfigXML: VERSIONING, LifecycleConfigXML: lifecycle(noncurrent()) });
  const [, { versionId }] = [await bucket.put(), await bucket.put()];
  await bucket.scan(() => bucket.store.delete(BUCKET, 'key', { versionId }));
  expect(await bucket.history()).toBe('o');
});

it.each([
  [Number.MAX_SAFE_INTEGER, 'o'],
  [1, ''],
])(
  'lifecycle expiration deletes nothing while a site is being added to site replication, and resumes afterwards: the addition ends at %i ms',
  async (joinsUntilMs, history) => {
    const bucket = await Bucket.open({ LifecycleConfigXML: lifecycle(CURRENT) });
    await bucket.put();
    const state = { originMs: 1, replacedMs: 0, liveMs: 1, awaited: [], joinsUntilMs };
    await bucket.store.updateBucket(BUCKET, siteStateDocuments(state));
    await bucket.scan();
    expect(await bucket.history()).toBe(history);
  },
);

it('a delete marker and its older versions do not expire if another older version of the key arrives during the scan', async () => {
  const bucket = await Bucket.open({ VersioningConfigXML: VERSIONING, LifecycleConfigXML: lifecycle(AFTER_MARKER) });
  await bucket.write('od');
  await bucket.scan(() => bucket.put({ origin: { modTimeNs: LONG_AGO_NS - 1n } }));
  expect(await bucket.history()).toBe('od');
});

it.each([
  [ALL_VERSIONS, 'oo'],
  [AFTER_MARKER, 'od'],
])(
  'a lifecycle rule that deletes all versions of a key does nothing once the bucket has object lock: %s',
  async (action, history) => {
    const bucket = await Bucket.open({ VersioningConfigXML: VERSIONING, LifecycleConfigXML: lifecycle(action) });
    await bucket.write(history);
    await bucket.scan(() => bucket.configure({ ObjectLockConfigXML: OBJECT_LOCK_DOCUMENT }));
    await bucket.scan();
    expect(await bucket.history()).toBe(history);
  },
);

describe('a request that began before versioning was enabled keeps the null version:', () => {
  const options = { metaUser: new Map<string, string>(), finalize: finalizeWithMd5 };

  it('a PUT', async () => {
    const bucket = await Bucket.open({});
    await bucket.put();
    async function* stream(): AsyncGenerator<Uint8Array> {
      await bucket.configure({ VersioningConfigXML: VERSIONING });
      yield content(10);
    }
    await bucket.store.put(BUCKET, 'key', { size: 10, stream: stream(), digests: ['md5'] }, options);
    expect(await bucket.history()).toBe('oo');
  });

  it('a multipart upload', async () => {
    const bucket = await Bucket.open({});
    const { store } = bucket;
    await bucket.put();
    const { uploadId } = await store.createUpload(BUCKET, 'key', options);
    const part = await store.putPart(BUCKET, 'key', uploadId, 1, body(content(10)), options);
    await bucket.configure({ VersioningConfigXML: VERSIONING });
    await store.completeUpload(BUCKET, 'key', uploadId, [{ number: 1, etag: part.etag }], {
      finalize: () => ({ etag: 'a-1' }),
    });
    expect(await bucket.history()).toBe('oo');
  });

  it('a DELETE', async () => {
    const bucket = await Bucket.open({});
    await bucket.put();
    await bucket.store.delete(BUCKET, 'key', {
      precondition: () => bucket.configure({ VersioningConfigXML: VERSIONING }),
    });
    expect(await bucket.history()).toBe('od');
  });
});

describe('the results of a scan', () => {
  it('count expired objects and versions, and are logged', async () => {
    const bucket = await Bucket.open({
      VersioningConfigXML: VERSIONING,
      LifecycleConfigXML: lifecycle(CURRENT + noncurrent()),
    });
    await bucket.write('ooo');
    const { totals, failures, logged } = await bucket.report();
    expect(totals).toMatchObject({ lifecycleVersions: 3, expiring: 0, expiredObjects: 1, expiredVersions: 2 });
    expect([failures, logged]).toEqual([[], [['lifecycle rules expired objects', { bucket: BUCKET, versions: 3 }]]]);
  });

  it.each(['write-quorum', 'object-locked', 'precondition-failed'] as const)(
    'report a deletion as failed after a quorum error, but not if the version is locked or has changed: %s',
    async (code) => {
      const bucket = await Bucket.open({ LifecycleConfigXML: lifecycle(CURRENT) });
      await bucket.put();
      const { totals, failures, logged } = await bucket.report(() => Promise.reject(new StorageError(code, 'refused')));
      expect(totals).toMatchObject({ expiring: 0, expiredObjects: 0 });
      const details = { bucket: BUCKET, versions: 1, reason: 'refused' };
      expect([failures, logged]).toEqual(
        code === 'write-quorum'
          ? [
              [{ bucket: BUCKET, key: 'key', reason: 'refused' }],
              [[expect.stringContaining('could not be deleted'), details]],
            ]
          : [[], []],
      );
    },
  );

  it('include a bucket whose rules cannot be read, which is skipped like one without rules', async () => {
    const failures: unknown[] = [];
    const warnings: string[] = [];
    const context = contextOver({ id: '', pools: [] }, { warn: (message) => warnings.push(message) });
    const visitor = (read: () => Promise<unknown>): Promise<unknown> =>
      expiryIn(context, { read } as never, undefined as never)(BUCKET, 0, (failure) => void failures.push(failure));
    expect(await visitor(() => Promise.resolve({ documents: new Map() }))).toBeUndefined();
    expect(await visitor(() => Promise.reject(new StorageError('read-quorum', 'offline')))).toBeUndefined();
    await expect(visitor(() => Promise.reject(new TypeError('a bug')))).rejects.toThrow('a bug');
    expect([failures, warnings.length]).toEqual([[{ bucket: BUCKET, key: '', reason: 'offline' }], 1]);
  });
});

it.each<[string, string, string, (bucket: Bucket) => Promise<unknown>, string]>([
  ['is overwritten with an old time', '', CURRENT, (bucket) => bucket.put(), 'o'],
  ['is deleted', '', CURRENT, (bucket) => bucket.store.delete(BUCKET, 'key', {}), ''],
  ['gets a newer version', VERSIONING, ALL_VERSIONS, (bucket) => bucket.put(), 'oo'],
  [
    'gets a rule that only hides it',
    VERSIONING,
    ALL_VERSIONS,
    (bucket) => bucket.configure({ LifecycleConfigXML: lifecycle(CURRENT) }),
    'o',
  ],
])(
  'an object that %s during the scan is not expired by that scan',
  async (_, VersioningConfigXML, action, change, after) => {
    const bucket = await Bucket.open({ VersioningConfigXML, LifecycleConfigXML: lifecycle(action) });
    await bucket.put();
    await bucket.scan(() => change(bucket));
    expect(await bucket.history()).toBe(after);
  },
);

it('an object that was due when the scan began does not expire if the clock is set back to before its due time during the scan', async () => {
  const bucket = await Bucket.open({ LifecycleConfigXML: lifecycle(CURRENT) });
  await bucket.put();
  await bucket.scan(() =>
    Promise.resolve(vi.spyOn(bucket.testSet.context.clock, 'now').mockReturnValue(Date.UTC(2020, 0, 1))),
  );
  expect(await bucket.history()).toBe('o');
});

it('lifecycle expiration decides on the tags that a read of the version returns, not on those of its listed record', async () => {
  const filter = '<Tag><Key>old</Key><Value>yes</Value></Tag>';
  const bucket = await Bucket.open({ LifecycleConfigXML: lifecycle(CURRENT, filter) });
  await bucket.put({ metaUser: new Map([['X-Amz-Tagging', 'old=yes']]) });
  await bucket.report((name, key, { precondition, ...options }) =>
    bucket.store.delete(name, key, {
      ...options,
      precondition: (current, versions) =>
        precondition!({ ...current!, metaUser: new Map() } as typeof current, versions),
    }),
  );
  expect(await bucket.history()).toBe('o');
  await bucket.scan();
  expect(await bucket.history()).toBe('');
});

it.each([
  [noncurrent(), 1],
  ['<Expiration><Days>36500</Days></Expiration>', 2],
])(
  'if a key has versions in two pools, lifecycle rules treat only the newest of all as current: %s',
  async (action, count) => {
    await using fresh = new FreshDeployment(2);
    const { id } = fresh.deployment;
    const pools = fresh.drives.map((drive, index) => poolOf([[drive]], id, index));
    const store = storeOver({ deployment: { id, pools } });
    await store.makeBucket(BUCKET, { versioning: 'enabled' });
    await store.updateBucket(BUCKET, new Map([['LifecycleConfigXML', Buffer.from(lifecycle(action))]]));
    for (const [index, drive] of fresh.drives.entries()) {
      const options = { versioning: 'enabled', metaUser: new Map(), finalize: finalizeWithMd5 } as const;
      const alone = contextOver({ id, pools: [poolOf([[drive]], id)] });
      await putObject(alone, BUCKET, 'key', body(content(10)), {
        ...options,
        origin: { modTimeNs: LONG_AGO_NS + BigInt(index) },
      });
    }
    const settings = { read: (name: string) => store.bucketSettings(name) };
    const expiry = await expiryIn(contextOver({ id, pools }), settings, (...call) => store.delete(...call))(
      BUCKET,
      Date.now(),
    );
    for await (const key of keysOfSet(pools[0]!.sets[0]!, BUCKET, { prefix: '', from: '' })) await expiry!.visit(key);
    await expiry!.end();
    await store.idle();
    expect(
      (await store.listVersions(BUCKET, { prefix: '', delimiter: '', after: '', limit: 9 })).versions,
    ).toHaveLength(count);
  },
);
