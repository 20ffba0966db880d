/** What a site sends of a bucket, and what it does about the differences that it finds on a peer. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';

import { NEW_VERSIONING_DOCUMENTS, type BucketSiteState } from '../../../../src/shared/bucket/index.js';
import type { XlVersionEntry } from '../../../../src/shared/format/index.js';
import { CatchUp } from '../../../../src/server/sites/buckets/catch-up.js';
import { healBuckets } from '../../../../src/server/sites/buckets/heal.js';
import {
  recordBeforeJoin,
  recordedBuckets,
  restoreAfterJoin,
} from '../../../../src/server/sites/buckets/join-record.js';
import { indexOfPending } from '../../../../src/server/sites/buckets/pending-versions.js';
import { receiveSetting } from '../../../../src/server/sites/buckets/receive.js';
import { sendRemoval } from '../../../../src/server/sites/buckets/send-removal.js';
import { sendBucketChange } from '../../../../src/server/sites/buckets/send.js';
import { bucketItemSchema, readMessage } from '../../../../src/server/sites/messages.js';
import type { BucketRemoval, Entry } from '../../../../src/server/sites/outbox.js';
import { SKEW_MS, wireTime } from '../../../../src/server/sites/state.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { objectEntry, uuid } from '../../../support/doubles/scripted-drive.js';
import { failureOf, NOW_MS, Scripted, type Kind, type Message } from './scripted.js';
import {
  EXCLUDING,
  EXPIRE,
  lifecycle,
  linked,
  listed,
  lock,
  MARKERS,
  onPeer,
  operationsOf,
  PUBLIC,
  removal,
  rule,
  set,
  settingsSent,
  statusFor,
  tags,
  textOf,
  type Dated,
} from './buckets.js';
import { heldLock } from '../../../support/doubles/held-lock.js';

describe('a delivery', () => {
  const send = (site: Scripted, kind: string, more: Partial<Entry> = {}): Promise<string> =>
    failureOf(
      (kind === 'bucket-removal' ? sendRemoval : sendBucketChange)(site.context, site.state, site.peer, {
        kind,
        name: 'b',
        atMs: 200,
        ...more,
      } as Entry),
    );

  it.each<[Kind, Dated, Dated, string]>([
    ['mts', [tags('a'), 300], [tags('b'), 200], 'tags@300'],
    ['minio', [tags('a'), 300], [tags('b'), 200], 'tags@0'],
    ['mts', [tags('a'), 200], [tags('b'), 300], ''],
    ['mts', [tags('a'), 300], [tags('a'), 200], 'tags@300'],
    ['minio', [tags('a'), 300], [tags('a'), 200], ''],
    ['minio', [tags('a'), 300], [` ${tags('a')}`, 200], 'tags@0'],
    ['minio', [undefined, 300], [undefined, 200], ''],
    ['mts', [tags('a'), 50], [undefined, 100], 'tags@100'],
    ['old', [tags('a'), 100], [undefined, 50], 'tags@0'],
    ['old', [tags('a'), 101], [undefined, 50], 'tags@101'],
  ])(
    'to %s of tags is made if they are newer, or differ in bytes or time (%#)',
    async (kind, own, remote, expected) => {
      const site = onPeer(set(new Scripted(kind).withBucket(), 'tags', own), listed('tags', remote));
      expect([await send(site, 'tags'), settingsSent(site)]).toEqual(['', expected]);
    },
  );

  it('of a revocation is read back, and overrides a replaced value that looks later on MinIO', async () => {
    const site = onPeer(
      set(new Scripted('mts', ['p', 'q']).withBucket(), 'policy-config', [PUBLIC, 150]),
      listed('policy-config', [PUBLIC, 300]),
    );
    const item = {
      type: 'policy',
      bucket: 'b',
      updatedAt: wireTime(200),
      mts: { from: 'p', originMs: 100, replacedMs: 0 },
    };
    await receiveSetting(site.context, site.state, readMessage(bucketItemSchema, JSON.stringify(item)));
    const entry = site.entries.get('q policy-config/b')!;
    expect([await send(site, 'policy-config', entry), settingsSent(site)]).toEqual(['', '']);
    Object.assign(site.peer, { isMts: false });
    expect(await send(site, 'policy-config', entry)).toContain('did not apply');
    const policy = listed('policy-config', [PUBLIC, 300]);
    site.client.put.mockImplementationOnce(() =>
      Promise.resolve(void onPeer(site, { ...policy, mts: { originMs: 300, replacedMs: 200 } })),
    );
    expect(await send(site, 'policy-config', entry)).toBe('');
    onPeer(site, policy);
    site.client.put.mockImplementation(() => Promise.resolve(void onPeer(site)));
    expect(await send(site, 'policy-config', entry)).toBe('');
  });

  it('of no lifecycle rules is repeated without a document if MinIO asks for a rule', async () => {
    const site = onPeer(
      set(new Scripted('minio').withBucket(), 'lc-config', [undefined, 300]),
      listed('lc-config', [lifecycle(rule('a', EXPIRE)), 200]),
    );
    site.client.put
      .mockRejectedValueOnce(s3Error(400, 'other'))
      .mockRejectedValueOnce(s3Error(400, 'at least one rule'));
    expect([await send(site, 'lc-config'), await send(site, 'lc-config')]).toEqual(['other', '']);
    expect(site.client.put.mock.calls.map(([, message]) => 'expLCConfig' in message)).toEqual([true, true, false]);
  });

  it('of a bucket creates it after its last deletion there, with its settings, and resyncs on request', async () => {
    const site = onPeer(set(new Scripted('minio').withBucket(), 'tags', [tags('a'), 200]), {
      bucketDeletedTimestamp: wireTime(500),
    });
    Object.assign(site.bucket!, { objectLockEnabled: true });
    expect([await send(site, 'tags'), await send(site, 'bucket'), operationsOf(site), settingsSent(site)]).toEqual([
      '',
      '',
      'make',
      '',
    ]);
    expect(site.client.bucketOperation.mock.calls.pop()![2]).toMatchObject({
      createdAt: wireTime(501),
      lockEnabled: 'true',
    });
    site.client.bucketOperation.mockImplementation(() =>
      Promise.resolve(void onPeer(site, listed('tags', [` ${tags('a')}`, 300]))),
    );
    site.client.put.mockRejectedValue(new Error('refused'));
    expect([
      await send(site, 'bucket', { detail: 'resync' }),
      await send(site, 'bucket', { detail: 'resync' }),
    ]).toEqual(['refused', 'refused']);
    expect([
      operationsOf(site),
      settingsSent(site).match(/tags/g),
      site.resync.start.mock.calls.length,
      site.siteState!.awaited,
    ]).toEqual(['make configure configure', ['tags'], 1, []]);
    site.client.put.mockResolvedValue();
    for (const detail of [undefined, 'resync']) await send(site, 'bucket', { detail });
    expect(site.resync.start).toHaveBeenCalledTimes(2);
  });

  it('of a bucket that MinIO has kept fails until MinIO starts a resync to every other site', async () => {
    const site = onPeer(new Scripted('minio', ['p', 'q']).withBucket(), {});
    const { request } = site.client.s3;
    request.mockRejectedValueOnce(s3Error(400, 'BadRequest'));
    expect(await send(site, 'bucket', { detail: 'restored', atMs: NOW_MS })).not.toBe('');
    expect(await send(site, 'bucket', { detail: 'restored', atMs: NOW_MS })).toBe('');
    const arns = request.mock.calls.map(([{ query }]) => (query as Message)['arn']);
    expect(arns).toEqual(['self', 'self', 'q'].map((id) => `arn:minio:replication::${id}:b`));
    expect(site.resync.start).toHaveBeenCalledOnce();
    request.mockRejectedValueOnce(s3Error(400, 'BadRequest'));
    expect(await send(site, 'bucket', { detail: 'restored', atMs: NOW_MS - 600_000 })).toBe('');
    expect(site.log.warn.mock.calls.join()).toContain('did not start a resync');
  });

  it.each<[Partial<BucketSiteState>, Message, string, boolean]>([
    [{ originMs: 200, replacedMs: 100 }, {}, 'p bucket-removal/b@100', false],
    [{ originMs: 200, replacedMs: 100 }, { bucketTimestamp: wireTime(101) }, '', false],
    [{ liveMs: 150 }, { mts: { originMs: 200, replacedMs: 150 } }, '', false],
    [{ liveMs: 151 }, { mts: { originMs: 200, replacedMs: 150 } }, '', true],
  ])('for the bucket %j waits while the peer has %j', async (state, remote, queued, isAdopted) => {
    const site = onPeer(set(new Scripted().withBucket(state), 'policy-config', [PUBLIC, 300]), remote);
    expect([await send(site, 'tags'), site.queued]).toEqual([
      isAdopted ? '' : expect.stringContaining('still has the old bucket'),
      queued,
    ]);
    expect([site.siteState!.liveMs, textOf(site, 'PolicyConfigJSON')]).toEqual(
      isAdopted ? [200, undefined] : [state.liveMs ?? 200, PUBLIC],
    );
    if (queued)
      expect([await send(site, 'tags'), [...site.entries.values()][0]!.removals]).toEqual([
        expect.stringContaining('still pending'),
        [removal(100, false, 'self')],
      ]);
    expect(await send(new Scripted(), 'bucket')).toBe('');
  });

  it.each<[Kind, boolean, BucketRemoval[] | undefined, string | undefined, string]>([
    ['mts', false, undefined, undefined, 'delete'],
    ['minio', false, undefined, undefined, ''],
    ['minio', true, undefined, 'NoSuchBucket', 'delete'],
    ['mts', true, [removal(99)], undefined, ''],
    ['mts', true, [removal(100, true)], undefined, 'force-delete'],
    ['mts', true, [removal(100, true), removal(300)], undefined, 'force-delete delete'],
    ['mts', true, [removal(100, true), removal(300)], 'BucketNotEmpty', 'force-delete'],
    ['minio', true, [removal(100, true), removal(300)], undefined, 'delete'],
    ['mts', true, undefined, 'AccessDenied', 'delete'],
  ])(
    'of a deletion to %s (has the bucket: %s) with %j and the response %s is "%s"',
    async (kind, hasBucket, removals, code, expected) => {
      const site = hasBucket ? onPeer(new Scripted(kind)) : new Scripted(kind);
      if (code) site.client.bucketOperation.mockRejectedValue(s3Error(400, code));
      expect([await send(site, 'bucket-removal', removals && { removals }), operationsOf(site), site.bucket]).toEqual([
        code === 'AccessDenied' ? code : '',
        expected,
        undefined,
      ]);
    },
  );

  it.each([
    ['REPLICA COMPLETED 404 marker REPLICA/marker REPLICA/marker/COMPLETED', '', false, 'delete', ''],
    ['PENDING REPLICA 405', 'PENDING', false, 'delete make', 'version-config@0'],
    ['COMPLETED 400', '400', true, 'delete make', 'policy@0'],
    ['REPLICA REPLICA/PENDING', 'REPLICA/PENDING', false, 'delete make', 'version-config@0'],
    ['marker marker/FAILED', 'marker/FAILED', false, 'delete make', 'version-config@0'],
    ['stuck', 'stuck', false, 'delete make', 'version-config@0'],
  ])(
    'of a forced deletion to a MinIO with the keys %s keeps those that it never sent, listed or not',
    async (names, kept, isReplaced, operations, settings) => {
      const site = onPeer(new Scripted('minio'), listed('policy-config', [PUBLIC, 150]));
      if (isReplaced) site.withBucket({ originMs: 300, replacedMs: 200 });
      const { s3, bucketOperation } = site.client;
      // The last segment of a key is its replication status, or the response to a HEAD request.
      const keys = new Set(names.split(' '));
      s3.listVersions.mockImplementation(() => {
        const shown = [...keys].filter((key) => ![...keys].some((other) => key.startsWith(`${other}/`)));
        const entry = (key: string) => ({ key, versionId: key, isDeleteMarker: key.endsWith('marker') });
        return Promise.resolve({ entries: shown.map((key) => ({ ...entry(key), modifiedAt: new Date(0) })) });
      });
      s3.head.mockImplementation((_, key) =>
        Number(key)
          ? Promise.reject(s3Error(Number(key), ''))
          : Promise.resolve({
              headers: { 'x-amz-replication-status': key === 'stuck' ? 'REPLICA' : key.split('/').at(-1) },
            }),
      );
      s3.request.mockImplementation(({ key }) => {
        if (key !== 'stuck') keys.delete(key as string);
        return Promise.resolve({ body: Readable.from([]) });
      });
      bucketOperation.mockImplementation((_, name) =>
        name === 'delete-bucket' && keys.size > 0 ? Promise.reject(s3Error(409, 'BucketNotEmpty')) : Promise.resolve(),
      );
      expect([
        await send(site, 'bucket-removal', { removals: [removal(200, true)] }),
        operationsOf(site),
        settingsSent(site),
      ]).toEqual(['', operations, settings]);
      expect([...keys].join(' ')).toBe(kept);
      const isKept = kept !== '';
      expect([site.siteState?.liveMs, site.queued, site.bucket?.objectLockEnabled]).toEqual(
        isKept ? [isReplaced ? 300 : 201, `p bucket/b@${NOW_MS} restored`, false] : [undefined, '', undefined],
      );
    },
  );
});

describe('healing', () => {
  const heal = async (site: Scripted): Promise<string> => {
    await healBuckets(site.context, site.state, site.peer);
    return [site.queued, operationsOf(site), site.log.warn.mock.calls.length || ''].join('');
  };

  it.each<[Kind, number, boolean, string]>([
    ['minio', 0, true, ''],
    ['mts', 99, false, ''],
    ['mts', 100, false, 'p bucket-removal/b@100'],
    ['old', 100, false, ''],
  ])('of a bucket that only %s has, after a deletion at %i', async (kind, atMs, isCreated, expected) => {
    const site = onPeer(new Scripted(kind), listed('object-lock-config', [lock(1), 100]));
    site.tombstones.set('bucket-removal/b', { atMs });
    expect([await heal(site), site.bucket?.objectLockEnabled]).toEqual([expected, isCreated || undefined]);
    const deleted = onPeer(new Scripted(kind), { bucketDeletedTimestamp: wireTime(100) });
    expect([await heal(deleted), deleted.bucket]).toEqual(['', undefined]);
  });

  it.each<[string, (site: Scripted) => unknown, string, boolean?]>([
    ['it never had it', () => {}, 'p bucket/b@100'],
    ['it has lost it', linked, 'p bucket/b@100 resync'],
    [
      'it has deleted a predecessor',
      (site) => onPeer(site, { bucketDeletedTimestamp: wireTime(100) }),
      'p bucket/b@100',
    ],
    ['it has deleted it', (site) => onPeer(site, { bucketDeletedTimestamp: wireTime(101) }), '', true],
    ['it is on its way', (site) => site.entries.set('p bucket/b', { atMs: 1 }), 'p bucket/b@1'],
    [
      'it has created it since',
      (site) => onPeer(site).client.info.mockResolvedValueOnce({ Buckets: new Map() } as never),
      '',
    ],
    ['it lacks the rule for this site', (site) => onPeer(site, { replicationConfig: '' }), 'configure'],
    [
      'it is still joining',
      (site) => Object.assign(onPeer(site, { replicationConfig: '' }).state, { updatedMs: NOW_MS }),
      '',
    ],
    [
      'the bucket is newer than its listing',
      (site) => onPeer(site.withBucket({ originMs: NOW_MS }), { replicationConfig: '' }),
      '',
    ],
    [
      'it has the predecessor',
      (site) => onPeer(site.withBucket({ originMs: 300, replacedMs: 200 }), { replicationConfig: '' }),
      'p bucket-removal/b@200',
    ],
    ['it fails', (site) => onPeer(site, { tags: '!' }), '1'],
  ])('of a bucket with MinIO if %s', async (_, prepare, expected, isDeleted = false) => {
    const site = new Scripted('minio').withBucket();
    await prepare(site);
    expect([await heal(site), site.bucket === undefined, site.store.records.list.mock.calls]).toEqual([
      expected,
      isDeleted,
      [],
    ]);
  });

  it.each<[Dated, Dated, string, string | undefined]>([
    [[tags('a'), 300], [tags('b'), 200], 'p tags/b@300', tags('a')],
    [[tags('a'), 200], [tags('b'), 300], '', tags('b')],
    [[tags('a'), 200], [tags('a'), 300], '', tags('a')],
    [[undefined, 0], [tags('b'), 0], '', tags('b')],
    [[undefined, 0], [tags('b'), 50], 'p tags/b@0', undefined],
    [[undefined, 0], [tags('b'), 51], '', tags('b')],
  ])('of tags sends the newer ones, or adopts them (%#)', async (own, remote, expected, after) => {
    const site = onPeer(set(new Scripted('minio').withBucket({ replacedMs: 50 }), 'tags', own), listed('tags', remote));
    for (const kind of ['tags', 'sse-config'] as const)
      site.context.problems.noteRefusal({ kind, name: 'b', label: '', reason: '', revision: '', senders: ['p'] });
    expect([await heal(site), textOf(site, 'TaggingConfigXML'), site.replication.rules.length]).toEqual([
      expected,
      after,
      1,
    ]);
    expect(site.context.problems.refusals().length).toBe(expected === '' ? 0 : 1);
  });

  it('restores what a join has reset on MinIO, unless a client has changed it since, and splits marker rules', async () => {
    const site = onPeer(new Scripted('minio').withBucket(), {
      ...listed('version-config', [EXCLUDING, 100]),
      ...listed('object-lock-config', [lock(9), 100]),
    });
    const answers: Message = {
      versioning: EXCLUDING,
      'object-lock': lock(9),
      lifecycle: lifecycle(rule('a', EXPIRE + MARKERS), rule('b', MARKERS)),
    };
    const { request } = site.client.s3;
    request.mockImplementation(({ query }) =>
      Promise.resolve({ body: Readable.from([Buffer.from(answers[Object.keys(query!)[0]!] as string)]) }),
    );
    await recordBeforeJoin(site.context, site.state.sites, '', heldLock());
    const written = request.mock.calls.flatMap(([{ body }]) =>
      body ? (body as Buffer).toString().match(/(?<=<ID>)[a-z]+(?:-markers)?|<DelMarker/g) : [],
    );
    expect([written, await recordedBuckets(site.context)]).toEqual([
      ['a', 'a-markers', '<DelMarker', 'b', '<DelMarker'],
      new Set(['b']),
    ]);
    expect(await restoreAfterJoin(site.context, site.state, 'b', (await site.client.info()).Buckets.get('b'))).toBe(
      false,
    );
    set(onPeer(site, listed('version-config', [EXCLUDING, 100])), 'object-lock-config', [lock(5), NOW_MS + 1]);
    set(site, 'version-config', [NEW_VERSIONING_DOCUMENTS.enabled, NOW_MS]);
    expect(await heal(site)).toBe(`p version-config/b@${NOW_MS + 1}, p object-lock-config/b@${NOW_MS + 2}`);
    expect([textOf(site, 'VersioningConfigXML'), textOf(site, 'ObjectLockConfigXML'), site.files.size]).toEqual([
      EXCLUDING,
      lock(5),
      0,
    ]);
    expect(await restoreAfterJoin(site.context, site.state, 'b')).toBe(false);
    await recordBeforeJoin(site.context, site.state.sites, '', heldLock());
    site.nowMs += 24 * 3_600_000;
    expect([await recordedBuckets(site.context), site.files.size]).toEqual([new Set(), 0]);
  });

  it.each<[Kind, number, number, string]>([
    ['mts', 0, 500, ''],
    ['minio', 403, 500, ''],
    ['minio', 500, 404, 'probe'],
    ['minio', 0, 404, ''],
    ['minio', 0, 500, 'request'],
  ])(
    'records nothing before a join of %s whose responses are %i and %i',
    async (kind, probeStatus, status, failure) => {
      const site = new Scripted(kind);
      site.files.set('mts/site-replication/other', Buffer.from(''));
      if (probeStatus) site.client.probe.mockRejectedValue(s3Error(probeStatus, 'probe'));
      site.client.s3.request.mockRejectedValue(s3Error(status, 'request'));
      expect([
        await failureOf(recordBeforeJoin(site.context, site.state.sites, '', heldLock())),
        site.files.size,
      ]).toEqual([failure, 1]);
    },
  );
});

describe('a bucket that catches up', () => {
  const version = (key: string, more: Message = {}): Message => ({
    key,
    versionId: uuid(1),
    modifiedAt: new Date(1),
    ...more,
  });
  /** Resolves to what is still awaited. */
  async function check(site: Scripted, catchUp = new CatchUp(site.context)): Promise<string | undefined> {
    const isIncomplete = await catchUp.check(site.state);
    const reason = site.context.problems.catchUps.get('p/b')?.reason;
    expect([isIncomplete, site.siteState!.awaited.includes('p')]).toEqual(Array(2).fill(reason !== undefined));
    return reason;
  }
  const waiting = (kind: Kind, peers?: string[]): Scripted =>
    onPeer(set(new Scripted(kind, peers).withBucket({ awaited: ['p'] }), 'version-config', [EXCLUDING, 200]));

  it.each<[Message, XlVersionEntry[], boolean]>([
    [version('k'), [objectEntry(2)], true],
    [version('k'), [objectEntry(1)], false],
    [version('k', { isDeleteMarker: true }), [], false],
    [version('tmp/k'), [], false],
    [version('k', { modifiedAt: new Date(NOW_MS + SKEW_MS) }), [], true],
    [version('k', { modifiedAt: new Date(NOW_MS + SKEW_MS + 1) }), [], false],
    [version('k', { versionId: 'null' }), [objectEntry(1, { versionId: 'null' })], true],
    [version('k', { versionId: 'null' }), [objectEntry(1_000_000, { versionId: 'null' })], false],
    [version('k/', { versionId: 'null', sizeBytes: 0 }), [objectEntry(1, { versionId: 'null' })], false],
  ])('waits for a version that it lacks (%#)', async (entry, own, isAwaited) => {
    const site = waiting('minio');
    site.client.s3.listVersions.mockResolvedValue({ entries: [entry] });
    site.store.records.ofKey.mockResolvedValue(own);
    expect(await check(site)).toEqual(isAwaited ? expect.stringContaining('waiting for "k"') : undefined);
  });

  it.each<[XlVersionEntry[], string]>([
    [[], 'admin replicate resync start'],
    [[objectEntry(1, { versionId: 'null' })], 'replicate verify --repair'],
  ])('names the command that gets a null version from MinIO (%#)', async (own, command) => {
    const site = waiting('minio');
    site.client.s3.listVersions.mockResolvedValue({ entries: [version('k', { versionId: 'null' })] });
    site.store.records.ofKey.mockResolvedValue(own);
    await check(site);
    expect(site.context.problems.catchUps.get('p/b')?.remedy).toContain(command);
  });

  it.each<[string, Kind, (site: Scripted) => unknown, string | undefined]>([
    ['is offline', 'mts', (site) => site.connect.mockRejectedValue(new Error('refused')), 'is offline'],
    ['has not settled', 'mts', (site) => Object.assign(site.peer, { isSettled: false }), 'not been compared'],
    [
      'is joining',
      'minio',
      (site) => Object.assign(site.state, { updatedMs: (site.nowMs = 200) }),
      'not been compared',
    ],
    ['is joining', 'mts', (site) => Object.assign(site.state, { updatedMs: (site.nowMs = 200) }), 'waiting for'],
    [
      'cannot be listed',
      'mts',
      (site) => site.client.s3.listVersions.mockRejectedValue(new Error('denied')),
      'cannot be listed',
    ],
    ['lacks the bucket', 'mts', (site) => (site.info = {}), undefined],
    [
      'has its predecessor',
      'mts',
      (site) => site.withBucket({ originMs: 300, replacedMs: 200, awaited: ['p'] }),
      undefined,
    ],
    ['will not send the version', 'mts', (site) => site.client.ask.mockResolvedValue('{"firstPending":-1}'), undefined],
    ['has written the version', 'minio', () => {}, 'waiting for'],
    [
      'has it from a third site',
      'minio',
      (site) => site.client.s3.head.mockResolvedValue({ headers: { 'x-amz-replication-status': 'REPLICA' } }),
      undefined,
    ],
  ])('with a peer that %s (%s)', async (name, kind, prepare, reason) => {
    const site = waiting(kind, ['p', 'q']);
    site.client.s3.listVersions.mockResolvedValue({ entries: [version('k')] });
    site.context.problems.catchUps.set('p/deleted', { sinceMs: 0, reason: '', remedy: '' });
    prepare(site);
    const [catchUp, sinceMs] = [new CatchUp(site.context), site.nowMs];
    for (const _ of [1, 2])
      expect([await check(site, catchUp), ++site.nowMs]).toEqual([
        reason && expect.stringContaining(reason),
        site.nowMs,
      ]);
    expect([...site.context.problems.catchUps.values()]).toMatchObject(reason ? [{ sinceMs }] : []);
    expect(site.log.warn).toHaveBeenCalledTimes(Number(name === 'cannot be listed'));
  });

  it('compares twenty pages in a round, and continues where it was', async () => {
    const site = waiting('mts');
    site.store.records.ofKey.mockResolvedValue([objectEntry(1)]);
    const { listVersions } = site.client.s3;
    listVersions.mockImplementation((_, { marker, startAfter = 0 }) => {
      const key = Number(marker ?? startAfter) + 1;
      return Promise.resolve({ entries: [version(String(key))], next: key < 25 ? key : undefined });
    });
    const catchUp = new CatchUp(site.context);
    expect([await check(site, catchUp), await check(site, catchUp), listVersions.mock.calls.length]).toEqual([
      'compared up to "19"',
      undefined,
      26,
    ]);
  });

  it.each<[string, (site: Scripted) => unknown, number]>([
    ['is idle', () => {}, 2],
    ['has no rule', (site) => site.withBucket(), 0],
    ['has an exchange to make', (site) => site.epoch.steps.push('resync'), 0],
    ['has yet to send the bucket', (site) => site.entries.set('p bucket/b', {}), 0],
    [
      'is resyncing',
      (site) => site.resync.status.mockResolvedValue([{ arn: 'arn:minio:replication::p:b', state: 'Ongoing' }, {}]),
      0,
    ],
    ['resyncs another target', (site) => site.resync.status.mockResolvedValue([{ arn: 'other', state: 'Ongoing' }]), 2],
  ])('learns from a peer that %s which version is the first to come', async (_, prepare, index) => {
    const site = await linked(new Scripted().withBucket());
    site.store.records.ofKey.mockImplementation((__, key) =>
      Promise.resolve(
        key === 'k' ? [objectEntry(1, statusFor('p', 'COMPLETED')), objectEntry(2, statusFor('p', 'PENDING'))] : [],
      ),
    );
    prepare(site);
    const versions = [
      { key: 'expired', versionId: uuid(2) },
      ...[1, 2].map((number) => ({ key: 'k', versionId: uuid(number) })),
    ];
    expect(await indexOfPending(site.context, site.peer.site, { from: 'p', bucket: 'b', versions })).toBe(index);
  });
});
