/** How a bucket that is catching up reads the listing of a peer, which is scripted here because a round has 20 pages. */
import { expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { bucketSiteState, siteStateDocuments, type BucketSettings } from '../../../src/shared/bucket/index.js';
import type { VersionEntry } from '../../../src/shared/client/index.js';
import { CatchUp } from '../../../src/server/sites/buckets/catch-up.js';
import type { SiteContext } from '../../../src/server/sites/context.js';
import { Problems } from '../../../src/server/sites/problems.js';
import { SKEW_MS, type SiteState } from '../../../src/server/sites/state.js';
import { objectEntry, uuid } from '../../support/doubles/scripted-drive.js';

const NOW_MS = 1_000_000;
const EXCLUDING =
  '<VersioningConfiguration><Status>Enabled</Status><ExcludedPrefixes><Prefix>tmp/</Prefix></ExcludedPrefixes>' +
  '</VersioningConfiguration>';

type Listed = Pick<VersionEntry, 'key' | 'versionId'> & Partial<VersionEntry>;

/** The bucket `docs`, which awaits the versions of a MinIO peer. Each page of the peer's listing has one version. */
class Bucket {
  pagesRead = 0;
  /** The versions that have arrived, each written at 1 ms. */
  readonly arrived: Listed[] = [];
  readonly #problems = new Problems();
  readonly #site = { name: 'peer', deploymentID: 'id' };
  readonly #catchUp: CatchUp;
  #settings = {
    createdMs: 100,
    versioning: 'enabled',
    objectLockEnabled: false,
    updatedMs: new Map(),
    documents: new Map([
      ['VersioningConfigXML', Buffer.from(EXCLUDING)],
      ...siteStateDocuments({ originMs: 100, replacedMs: 0, liveMs: 100, awaited: ['id'] }),
    ]),
  } as BucketSettings;

  constructor(listed: readonly Listed[]) {
    const listVersions = async (_: string, { marker, startAfter = '' }: { marker?: number; startAfter?: string }) => {
      this.pagesRead++;
      const index = marker ?? listed.findIndex(({ key }) => key > startAfter);
      const entries = [{ modifiedAt: new Date(1), ...listed[index] }];
      return Promise.resolve({ entries, next: index + 1 < listed.length ? index + 1 : undefined });
    };
    const info = { Buckets: new Map([['docs', { bucketTimestamp: new Date(100).toISOString() }]]) };
    const client = { info: () => info, s3: { listVersions } };
    const store = {
      under: () => store,
      bucketSettings: () => Promise.resolve(this.#settings),
      updateBucket: (_: string, documents: BucketSettings['documents']): void => {
        this.#settings = { ...this.#settings, documents: new Map([...this.#settings.documents, ...documents]) };
      },
      records: {
        ofKey: (_: string, key: string) =>
          this.arrived.filter((one) => one.key === key).map(({ versionId }) => objectEntry(1_000_000, { versionId })),
      },
    };
    this.#catchUp = new CatchUp({
      store,
      clients: { connect: () => Promise.resolve({ site: this.#site, client, isMts: false, isSettled: true }) },
      clock: { now: () => NOW_MS, monotonicMs: () => 0 },
      epochs: { of: () => ({ number: 1 }) },
      outbox: { exclusively: (_: string, work: () => unknown) => work() },
      problems: this.#problems,
      signal: new AbortController().signal,
      log: silentLog,
    } as unknown as SiteContext);
  }

  /** Runs a round, and returns what the bucket still waits for, with the remedy. */
  async check(): Promise<string | undefined> {
    const state = { self: { name: 'self' }, peers: [this.#site], updatedMs: 0 } as unknown as SiteState;
    const isIncomplete = await this.#catchUp.check(state, 'docs');
    expect(bucketSiteState('docs', this.#settings).awaited).toEqual(isIncomplete ? ['id'] : []);
    const wait = this.#problems.catchUps.get('id/docs');
    return wait && `${wait.reason}; ${wait.remedy}`;
  }
}

const versions = (keyOf: (index: number) => string): Listed[] =>
  Array.from({ length: 25 }, (_, index) => ({ key: keyOf(index), versionId: uuid(index + 1) }));

it("a newly added site checks whether a peer's versions have arrived in rounds of twenty listing pages, and resumes at the first missing version", async () => {
  const listed = versions((index) => `key-${10 + index}`);
  const bucket = new Bucket(listed);
  bucket.arrived.push(...listed.filter(({ key }) => key !== 'key-32'));
  expect([await bucket.check(), bucket.pagesRead]).toEqual([expect.stringContaining('compared up to "key-28"'), 20]);
  expect([await bucket.check(), bucket.pagesRead]).toEqual([expect.stringContaining('waiting for "key-32"'), 24]);
  expect([await bucket.check(), bucket.pagesRead]).toEqual([expect.stringContaining('waiting for "key-32"'), 25]);
  bucket.arrived.push(listed[22]!);
  expect([await bucket.check(), bucket.pagesRead]).toEqual([undefined, 28]);
});

it("a newly added site that checks whether a peer's versions have arrived reaches the last version of a key, even if its versions fill more listing pages than one round reads", async () => {
  const listed = versions(() => 'key');
  const bucket = new Bucket(listed);
  bucket.arrived.push(...listed.slice(0, -1));
  expect(await bucket.check()).toContain(uuid(25));
  bucket.arrived.push(listed[24]!);
  expect(await bucket.check()).toBeUndefined();
});

it.each<[string, Partial<Listed>, RegExp | undefined]>([
  ['a missing version', { versionId: 'other' }, /waiting for "key".*resync start peer self/],
  ['a null version that was written again', { modifiedAt: new Date(2) }, /written again; run "mts replicate verify/],
  ['a null version that has arrived', {}, undefined],
  ['a folder object that differs only in its time', { key: 'dir/', sizeBytes: 0, modifiedAt: new Date(2) }, undefined],
  ['a delete marker', { versionId: 'other', isDeleteMarker: true }, undefined],
  ['a key that is excluded from versioning', { key: 'tmp/key' }, undefined],
  ['a version from a fast clock', { key: 'new', modifiedAt: new Date(NOW_MS + SKEW_MS) }, /waiting for "new"/],
  ['a version from after the link', { key: 'new', modifiedAt: new Date(NOW_MS + SKEW_MS + 1) }, undefined],
])(
  'a newly added site waits only for those missing versions of a bucket that existed before it was added: %s',
  async (_, listed, wait) => {
    const bucket = new Bucket([{ key: 'key', versionId: 'null', ...listed }]);
    bucket.arrived.push({ key: 'key', versionId: 'null' }, { key: 'dir/', versionId: 'null' });
    expect(await bucket.check()).toEqual(wait && expect.stringMatching(wait));
  },
);
