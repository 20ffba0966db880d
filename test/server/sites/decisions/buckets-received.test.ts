/** What a site does with each bucket, setting and deletion that it receives. */
import { describe, expect, it } from 'vitest';

import { OBJECT_LOCK_DOCUMENT, type BucketSiteState } from '../../../../src/shared/bucket/index.js';
import type { XlVersionEntry } from '../../../../src/shared/format/index.js';
import { prevails, weakens } from '../../../../src/server/sites/buckets/precedence.js';
import { receiveBucket, receiveSetting } from '../../../../src/server/sites/buckets/receive.js';
import { receiveRemoval, receiveUndatedRemoval } from '../../../../src/server/sites/buckets/removal.js';
import { linkBucket, replaceBandwidth } from '../../../../src/server/sites/buckets/rules.js';
import {
  canonicalSetting,
  encodeMember,
  SETTINGS,
  sharedDocument,
  wireType,
} from '../../../../src/server/sites/buckets/settings.js';
import { bucketItemSchema, readMessage } from '../../../../src/server/sites/messages.js';
import { SKEW_MS, wireTime } from '../../../../src/server/sites/state.js';
import { internal, markerEntry, objectEntry, uuid } from '../../../support/doubles/scripted-drive.js';
import { failureOf, NOW_MS, Scripted, siteOf, type Kind, type Message } from './scripted.js';
import {
  bytesOf,
  encryption,
  EXCLUDING,
  EXPIRE,
  lifecycle,
  linked,
  lock,
  MARKERS,
  PUBLIC,
  removal,
  rule,
  set,
  settingOf,
  statusFor,
  tags,
  textOf,
  TRANSITION,
  versioning,
  xml,
  type Dated,
  type Type,
} from './buckets.js';

describe('a received bucket', () => {
  it.each<[Message, number, Partial<BucketSiteState> | undefined]>([
    [{ liveMs: 200 }, 0, { originMs: 200, liveMs: 200, replacedMs: 0, awaited: ['p', 'q'] }],
    [{ liveMs: 0 }, 0, { liveMs: NOW_MS }],
    [{ liveMs: 9e9 }, 0, { liveMs: NOW_MS + SKEW_MS }],
    [{ liveMs: 200 }, 199, { replacedMs: 199 }],
    [{ liveMs: 200 }, 200, { replacedMs: 0 }],
    [{ liveMs: 200, awaited: [] }, 200, undefined],
    [
      { liveMs: 200, originMs: 100, replacedMs: 150, awaited: ['q'] },
      150,
      { originMs: 100, replacedMs: 99, awaited: ['q'] },
    ],
    [{ liveMs: 200, originMs: 300 }, 0, { originMs: 200 }],
  ])('%j, after a deletion at %i, is %j', async (sent, atMs, expected) => {
    const site = new Scripted('mts', ['p', 'q']);
    site.tombstones.set('bucket-removal/b', { atMs });
    await receiveBucket(site.context, site.state, 'b', { objectLock: false, ...sent } as never);
    expect(site.siteState).toEqual(expected && expect.objectContaining(expected));
    expect([site.replication.rules.length, site.bucket?.documents.has('ObjectLockConfigXML')]).toEqual(
      expected ? [2, false] : [0, undefined],
    );
  });

  it('yields to a pending deletion, and gives an existing bucket object lock as of its creation', async () => {
    const site = new Scripted();
    const receive = (): Promise<void> =>
      receiveBucket(site.context, site.state, 'b', { liveMs: 200, objectLock: true, awaited: [] });
    site.overrides.mockResolvedValue(true);
    await receive();
    expect(site.bucket).toBeUndefined();
    site.withBucket();
    await receive();
    expect([site.bucket!.updatedMs.get('ObjectLockConfigXML'), site.siteState]).toMatchObject([
      100,
      { originMs: 100, awaited: ['p'] },
    ]);
  });
});

it('gives a bucket exactly the rules of its peers, apart from one that still has its predecessor', async () => {
  const site = await linked(new Scripted('mts', ['gone', 'p']).withBucket());
  const own = { ...site.replication.rules[0]!, id: 'own', arn: 'arn:minio:replication::own:b', priority: 50 };
  site.replication = {
    rules: [...site.replication.rules, own],
    targets: [...site.replication.targets, { arn: own.arn } as never],
  };
  const limited = (limit: number): object => ({
    sync: 'enable',
    defaultbandwidth: { set: true, bandwidthLimitPerBucket: limit },
  });
  Object.assign(site.state, { peers: [siteOf('p'), siteOf('q', limited(7)), siteOf('r')] });
  Object.assign(site.bucket!, { versioning: 'unversioned' });
  for (const peer of 'pr') site.entries.set(`${peer} bucket-removal/b`, {});
  await linkBucket(site.context, 'b');
  const flags = {
    isEnabled: true,
    deleteMarkers: true,
    deletes: true,
    existingObjects: true,
    replicaModifications: true,
  };
  expect(site.replication.rules).toMatchObject([
    { id: 'site-repl-p', priority: 20 },
    own,
    { id: 'site-repl-q', priority: 60, ...flags },
  ]);
  expect([site.siteState, site.bucket!.updatedMs.get('VersioningConfigXML')]).toMatchObject([
    { awaited: ['q'], isPartlyLinked: true },
    100,
  ]);
  await replaceBandwidth(site.context, 'b', siteOf('q', limited(7)), siteOf('q', limited(8)));
  await replaceBandwidth(site.context, 'b', siteOf('q'), siteOf('q', limited(9)));
  await linkBucket(site.context, 'b');
  const targets = site.replication.targets.map((one) =>
    [one.deploymentID, one.secure, one.replicationSync, one.bandwidthlimit].join(),
  );
  expect([targets, site.replication.targets[0]!.credentials.secretKey]).toEqual([
    ['p,true,,', ',,,', 'q,true,true,8'],
    expect.stringMatching(/./),
  ]);
  site.store.updateBucket.mockClear();
  const { bucket } = Object.assign(site, { bucket: { ...site.bucket!, versioning: 'enabled' } });
  await linkBucket(site.context, 'b');
  expect(site.bucket).toBe(bucket);
});

describe('a received setting', () => {
  const SOURCE = { from: 'p', originMs: 100, replacedMs: 0 };
  function receive(site: Scripted, type: Type, [text, atMs]: Dated, mts?: Message): Promise<string> {
    const setting = settingOf(type);
    const item = {
      type: wireType(setting),
      bucket: 'b',
      updatedAt: wireTime(atMs),
      [setting.member]: encodeMember(setting.member, bytesOf(text)),
      mts,
    };
    return failureOf(receiveSetting(site.context, site.state, readMessage(bucketItemSchema, JSON.stringify(item))));
  }
  const NONE: Dated = [undefined, 0];

  it.each<[Type, Dated, Dated, Dated | RegExp | undefined]>([
    ['tags', [tags('a'), 200], [tags('b'), 201], [tags('b'), 201]],
    ['tags', [tags('b'), 200], [tags('a'), 199], undefined],
    ['tags', [tags('a'), 200], [tags('a'), 200], undefined],
    ['tags', [tags('a'), 200], [tags('a'), 199], undefined],
    ['tags', [tags('a'), 200], [tags('a'), 201], [tags('a'), 201]],
    ['tags', [tags('a'), 200], [` ${tags('a')}`, 200], [` ${tags('a')}`, 200]],
    ['tags', [tags('a'), 200], [undefined, 201], [undefined, 201]],
    ['tags', [undefined, 200], [undefined, 201], [undefined, 201]],
    ['tags', [tags('a'), 200], [tags('b'), 0], [tags('b'), NOW_MS]],
    ['tags', [tags('a'), NOW_MS], [tags('b'), 0], [tags('b'), NOW_MS + 1]],
    ['tags', NONE, [tags('b'), 9e9], [tags('b'), NOW_MS + SKEW_MS]],
    ['tags', NONE, [tags('b'), 100], [tags('b'), 100]],
    ['tags', [tags('a'), 100], [undefined, 100], undefined],
    ['tags', NONE, ['<Tagging', 200], /./],
    ['policy-config', NONE, [PUBLIC, 0], [PUBLIC, NOW_MS]],
    ['policy-config', [undefined, 200], [PUBLIC, 0], undefined],
    ['sse-config', [encryption('AES256'), 100], [undefined, 0], undefined],
    ['version-config', [EXCLUDING, 200], [undefined, 300], undefined],
    ['version-config', NONE, [versioning('', 'Suspended'), 300], /cannot be suspended/],
    ['object-lock-config', NONE, [undefined, 300], undefined],
    ['object-lock-config', [OBJECT_LOCK_DOCUMENT, 200], [undefined, 0], undefined],
    ['quota-config', ['{"quota":1}', 200], ['{"quota":0}', 300], [undefined, 300]],
    ['quota-config', NONE, ['{"quota":5,"size":-1}', 300], /whole numbers/],
    ['quota-config', NONE, ['{"quota":1.5}', 300], /whole numbers/],
  ])('of %s is stored if it is later, or weakens nothing (%#)', async (type, own, sent, expected) => {
    const site = set(new Scripted().withBucket(), type, own);
    const { document } = settingOf(type);
    expect(await receive(site, type, sent)).toMatch(expected instanceof RegExp ? expected : /^$/);
    const written = site.store.updateBucket.mock.calls.map(([, , atMs]) => [textOf(site, document), atMs]);
    expect([written, site.queued]).toEqual([Array.isArray(expected) ? [expected] : [], '']);
  });

  it.each<[Partial<BucketSiteState>, Message | undefined, number, boolean | RegExp]>([
    [{}, { ...SOURCE, originMs: 200, replacedMs: 100 }, 300, /previous bucket/],
    [{ originMs: 200, replacedMs: 100 }, SOURCE, 300, false],
    [{ isPartlyLinked: true }, undefined, 300, false],
    [{ isPartlyLinked: true }, SOURCE, 300, true],
    [{ replacedMs: 50 }, undefined, 50, false],
    [{ replacedMs: 50 }, undefined, 51, true],
  ])('applies to the bucket %j if it was made for %j at %i: %s', async (state, source, atMs, expected) => {
    const site = new Scripted().withBucket(state);
    expect(await receive(site, 'tags', [tags('a'), atMs], source)).toMatch(
      expected instanceof RegExp ? expected : /^$/,
    );
    expect(site.bucket!.documents.has('TaggingConfigXML')).toBe(expected === true);
  });

  it("is passed on if it replaces a change, and MinIO's echo of the replaced value weakens nothing", async () => {
    const site = set(new Scripted('mts', ['p', 'q']).withBucket(), 'policy-config', [PUBLIC, 200]);
    await receive(site, 'tags', [tags('a'), 300], SOURCE);
    await receive(site, 'tags', [tags('a'), 400], SOURCE);
    await receive(site, 'policy-config', [undefined, 300], SOURCE);
    await receive(site, 'policy-config', [PUBLIC, 400]);
    expect([site.queued, textOf(site, 'PolicyConfigJSON')]).toEqual(['q policy-config/b@300', undefined]);
    await receive(site, 'policy-config', [PUBLIC, 400], SOURCE);
    expect(textOf(site, 'PolicyConfigJSON')).toBe(PUBLIC);
    await receive(site, 'tags', [tags('b'), 500], SOURCE);
    await receive(site, 'tags', [tags('c'), 0]);
    expect(textOf(site, 'TaggingConfigXML')).toBe(tags('b'));
    await receive(site, 'tags', [tags('a'), 600]);
    expect(textOf(site, 'TaggingConfigXML')).toBe(tags('a'));
  });

  it.each<[string, string | undefined, boolean, string | undefined]>([
    [lifecycle(rule('a', EXPIRE)), undefined, true, undefined],
    [lifecycle(rule('a', EXPIRE + TRANSITION)), undefined, true, 'a Transition'],
    [
      lifecycle(rule('a', TRANSITION)),
      lifecycle(rule('a', EXPIRE), rule('b', TRANSITION)),
      true,
      'a Expiration Transition',
    ],
    [lifecycle(rule('a', MARKERS)), lifecycle(rule('b', EXPIRE)), true, 'b Expiration'],
    [lifecycle(rule('a', MARKERS)), lifecycle(rule('b', EXPIRE)), false, 'b Expiration a DelMarkerExpiration'],
    [lifecycle(rule('a', MARKERS)), lifecycle(rule('a', EXPIRE)), true, 'a Expiration'],
    [lifecycle(rule('a', MARKERS)), lifecycle(rule('a', EXPIRE)), false, 'a DelMarkerExpiration Expiration'],
    [lifecycle(rule('a', MARKERS)), lifecycle(rule('a', EXPIRE, 'other/')), false, 'a Expiration'],
  ])('of lifecycle rules keeps what its sender does not share (%#)', async (own, sent, isMts, expected) => {
    const site = set(new Scripted().withBucket(), 'lc-config', [own, 200]);
    await receive(site, 'lc-config', [sent, 300], isMts ? SOURCE : undefined);
    const words = textOf(site, 'LifecycleConfigXML')?.match(/(?<=<ID>)\w|(?<=<)(?:\w*Expiration|Transition)(?=>)/g);
    expect(words?.sort()).toEqual(expected?.split(' ').sort());
  });

  it("of lifecycle rules is refused unless sites share them, and MinIO's equal view changes no time", async () => {
    const site = set(new Scripted().withBucket(), 'lc-config', [lifecycle(rule('a', EXPIRE + MARKERS)), 200]);
    await receive(site, 'lc-config', [lifecycle(rule('a', EXPIRE)), 300]);
    expect(site.store.updateBucket).not.toHaveBeenCalled();
    Object.assign(site.state, { sites: [] });
    expect(await receive(site, 'lc-config', NONE)).toContain('is disabled');
  });
});

it.each<[Type, string | undefined, string | undefined]>([
  ['sse-config', encryption('aws:kms'), encryption('AES256')],
  ['version-config', EXCLUDING, versioning('')],
  ['version-config', versioning(xml('ExcludeFolders', 'true')), versioning('')],
  ['public-access-block', xml('PublicAccessBlockConfiguration/BlockPublicPolicy', 'true'), undefined],
  ['object-lock-config', lock(2), lock(1)],
])('takes a change of %s for weakening, and not its reverse (%#)', (type, safer, weaker) => {
  const [setting, a, b] = [settingOf(type), bytesOf(safer), bytesOf(weaker)];
  expect([
    weakens(setting, a, b),
    weakens(setting, b, a),
    weakens(setting, a, a),
    weakens(setting, a, Buffer.from('<')),
  ]).toEqual([true, false, false, true]);
});

it('orders equal times by content, and never prefers a value that sites cannot have', () => {
  const wins = (type: Type, [a, aMs]: Dated, [b, bMs]: Dated): boolean =>
    prevails(settingOf(type), { bytes: bytesOf(a), atMs: aMs }, { bytes: bytesOf(b), atMs: bMs });
  expect([
    wins('tags', [tags('b'), 1], [tags('a'), 1]),
    wins('tags', [tags('a'), 1], [tags('b'), 1]),
    wins('tags', [tags('a'), 1], [tags('a'), 1]),
  ]).toEqual([true, false, false]);
  expect([
    wins('policy-config', [PUBLIC, 0], [undefined, 0]),
    wins('object-lock-config', [lock(1), 1], [undefined, 2]),
  ]).toEqual([true, true]);
});

it('shares the implied settings of an old bucket with object lock, and the removal of lifecycle rules', () => {
  const site = set(new Scripted().withBucket(), 'lc-config', [undefined, 101]);
  const shared = (): string[] =>
    SETTINGS.flatMap((setting) => (sharedDocument(setting, site.bucket!) ? setting.type : []));
  expect(shared()).toEqual(['lc-config']);
  Object.assign(set(site, 'lc-config', [undefined, 100]).bucket!, { objectLockEnabled: true });
  expect(shared()).toEqual(['version-config', 'object-lock-config']);
  const [a, b] = [rule('a', EXPIRE), rule('b', EXPIRE)];
  expect(canonicalSetting(settingOf('lc-config'), bytesOf(lifecycle(a, b)))).toBe(
    canonicalSetting(settingOf('lc-config'), bytesOf(lifecycle(b, a))),
  );
  expect(canonicalSetting(settingOf('quota-config'), bytesOf('{"quota":0}'))).toBe('');
});

describe('a received deletion', () => {
  it.each<[number, number, string[], boolean, number, string]>([
    [100, 0, ['p'], false, 100, ''],
    [100, 200, ['p', 'q'], false, 100, 'q bucket-removal/b@100'],
    [99, 0, ['p', 'q'], true, 99, ''],
    [98, 99, ['p'], true, 99, ''],
  ])(
    'at %i, after one at %i, applies only to an older bucket',
    async (atMs, earlierMs, peers, isKept, tombstoneMs, queued) => {
      const site = await linked(new Scripted('mts', peers).withBucket());
      site.tombstones.set('bucket-removal/b', { atMs: earlierMs });
      site.store.deleteBucket.mockImplementation(
        () => (expect(site.replication.rules).toEqual([]), Promise.resolve((site.bucket = undefined))),
      );
      await receiveRemoval(site.context, site.state, 'b', removal(atMs));
      expect([site.bucket !== undefined, site.tombstones.get('bucket-removal/b')!.atMs, site.queued]).toEqual([
        isKept,
        tombstoneMs,
        queued,
      ]);
      expect([site.store.records.list.mock.calls, site.store.deleteBucket.mock.calls]).toEqual([
        [],
        isKept ? [] : [['b', { force: false }]],
      ]);
    },
  );

  it('restores a bucket that has other versions on all sites, and its rules if the deletion fails', async () => {
    const site = await linked(new Scripted().withBucket());
    site.store.listVersions.mockResolvedValueOnce({ versions: [{ key: 'new' }] });
    await expect(receiveRemoval(site.context, site.state, 'b', removal(200))).rejects.toMatchObject({
      code: 'bucket-not-empty',
    });
    expect([site.siteState!.liveMs, site.queued]).toEqual([201, `p bucket/b@${NOW_MS} resync`]);
    site.store.deleteBucket.mockRejectedValue(new Error('offline'));
    expect([
      await failureOf(receiveRemoval(site.context, site.state, 'b', removal(300))),
      site.replication.rules.length,
    ]).toEqual(['offline', 1]);
  });

  it.each<[string, boolean, number | undefined, string]>([
    ['p', true, undefined, 'sent 2, sent 3, mixed 5'],
    ['', true, undefined, 'mixed 5'],
    ['p', false, undefined, 'sent 2, sent 3, mixed 5, replica 6'],
    ['p', true, 1, 'sent 2, sent 3, mixed 4, mixed 5, mixed 7, replica 6'],
  ])('that "%s" has forced deletes only the versions that it had (%#)', async (by, isLinked, restoredMs, expected) => {
    const site = set(new Scripted('mts', ['p', 'q']).withBucket({ restoredMs, awaited: ['p'] }), 'version-config', [
      EXCLUDING,
      200,
    ]);
    if (isLinked) await linkBucket(site.context, 'b');
    const both = {
      metaSys: internal({
        'replication-status': 'arn:minio:replication::p:b=COMPLETED;arn:minio:replication::q:b=COMPLETED;',
      }),
    };
    const keys: Record<string, XlVersionEntry[]> = {
      sent: [
        markerEntry(3),
        objectEntry(2, statusFor('p', 'COMPLETED')),
        objectEntry(1, { metaSys: internal({ purgestatus: 'PENDING' }) }),
      ],
      mixed: [markerEntry(7), objectEntry(5, both), objectEntry(4, statusFor('p', 'PENDING'))],
      replica: [objectEntry(6, { metaSys: internal({ 'replica-status': 'REPLICA' }) })],
      'tmp/excluded': [objectEntry(8, both)],
    };
    site.store.records.list.mockResolvedValue({
      keys: Object.entries(keys).map(([key, versions]) => ({ key, versions })),
    });
    await receiveRemoval(site.context, site.state, 'b', removal(200, true, by));
    const { calls } = site.store.delete.mock;
    expect(calls.map(([, key, { versionId }]) => `${key} ${(versionId as string).at(-1)}`).sort()).toEqual(
      expected.split(', ').sort(),
    );
    const { precondition, isLocal } = calls.find(([, , { versionId }]) => versionId === uuid(5))![2] as {
      precondition: (current?: object) => void;
      isLocal: boolean;
    };
    expect([precondition(), precondition({ modTimeNs: 5n }), isLocal]).toEqual([undefined, undefined, true]);
    expect(() => precondition({ modTimeNs: 6n })).toThrow('was replaced');
  });

  it.each<[Kind | 'offline', boolean, string, number, 'forced' | 'deleted' | RegExp]>([
    ['minio', true, '', 0, 'deleted'],
    ['mts', true, '', 0, 'deleted'],
    ['old', true, '', 0, 'forced'],
    ['old', false, 'q', 50, 'deleted'],
    ['old', true, 'q', 0, 'forced'],
    ['old', true, 'q', 50, /created again/],
    ['minio', false, 'pq', 0, /created again/],
    ['offline', true, '', 0, /until all sites are online/],
  ])(
    'without a time from %s (forced: %s, unsent to "%s", replaced at %i) is %s',
    async (kind, isForced, unsent, replacedMs, expected) => {
      const site = new Scripted(kind === 'offline' ? 'mts' : kind, ['p', 'q']).withBucket({ replacedMs });
      if (kind === 'offline') site.connect.mockRejectedValue(new Error('offline'));
      for (const peer of unsent) site.entries.set(`${peer} bucket/b`, {});
      const receive = (): Promise<string> =>
        failureOf(receiveUndatedRemoval(site.context, site.state, 'b', { isForced }));
      expect([await receive(), await receive()]).toEqual(
        Array(2).fill(expect.stringMatching(expected instanceof RegExp ? expected : /^$/)),
      );
      expect([site.bucket === undefined, site.store.records.list.mock.calls.length > 0]).toEqual([
        typeof expected === 'string',
        expected === 'forced',
      ]);
    },
  );
});

it.each([0, 50])(
  'creates a bucket as partly linked only if it has a predecessor (deleted at %i)',
  async (replacedMs) => {
    const site = new Scripted();
    Object.assign(site.context.recorder, { state: () => Promise.reject(new Error('before the rules')) });
    await failureOf(receiveBucket(site.context, site.state, 'b', { liveMs: 200, objectLock: false, replacedMs }));
    expect(site.siteState?.isPartlyLinked).toBe(replacedMs > 0);
  },
);
