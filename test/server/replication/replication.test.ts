// @module-tag long
/** Bucket replication between two servers in this process. Each test has its own bucket and its own link to the target. */
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { legalHoldDocument, retentionDocument } from '../../../src/shared/bucket/index.js';
import { loadAdmin, md5Header } from '../../../src/shared/client/index.js';
import { LocalDrive } from '../../../src/engine/drive/index.js';
import { inspectVersion } from '../../../src/server/replication/transfer/inspect.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { Link, Site, WAIT, type Disposition } from '../../support/servers/replication-site.js';
import { runMts } from '../../support/clients/mts.js';

const TARGET_SECRET = 'secret-of-the-target';
const logged: string[] = [];
let servers: RunningServer[];
let a: Site;
let b: Site;
let link: Link;
let bucket: string;
let bucketCount = 0;

beforeAll(async () => {
  const keep = (message: string, fields?: object): void => void logged.push(message + JSON.stringify(fields));
  const log = { info: keep, warn: keep, error: keep };
  servers = await Promise.all([
    startServer({ drives: 4, log }),
    startServer({ accessKey: 'target', secretKey: TARGET_SECRET }),
  ]);
  [a, b] = servers.map((server) => new Site(server)) as [Site, Site];
});

afterAll(async () => {
  for (const site of [a, b]) site.close();
  await Promise.all(servers.map((server) => server.close()));
});

beforeEach(async () => {
  const own = (bucket = `papers-${++bucketCount}`);
  const opened = (link = await Link.to(b.address));
  await Promise.all([a.makeBucket(bucket), b.makeBucket(bucket)]);
  onTestFinished(async () => {
    for (const site of [a, b]) await site.call({ method: 'DELETE', bucket: own, query: { replication: '' } });
    await opened[Symbol.asyncDispose]();
  });
});

async function converged(): Promise<void> {
  await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
  await vi.waitFor(async () => expect(await b.contents(bucket)).toEqual(await a.contents(bucket)), WAIT);
}

const status = async () => (await a.targets(bucket))[0];

async function metrics(endpoint: 'bucket' | 'node' = 'bucket'): Promise<string> {
  const admin = new (await loadAdmin()).Admin(a.s3);
  return admin.metrics(endpoint);
}

/** The value of the first sample of `minio_ENDPOINT_replication_NAME` that has this label value. */
async function metric(endpoint: 'bucket' | 'node', name: string, label = ''): Promise<number> {
  const lines = (await metrics(endpoint)).split('\n');
  const line = lines.find((one) => one.startsWith(`minio_${endpoint}_replication_${name}{`) && one.includes(label));
  return Number(line?.split(' ').at(-1));
}

async function mts(...words: string[]): Promise<{ code: number | null; lines: readonly Record<string, unknown>[] }> {
  const urlOf = ({ address }: Site): string =>
    address.url.replace('//', `//${address.accessKey}:${address.secretKey}@`);
  const { code, objects } = await runMts([...words, '--json'], { MC_HOST_a: urlOf(a), MC_HOST_b: urlOf(b) });
  return { code, lines: objects };
}

describe('a replication rule', () => {
  it('is refused for a target that cannot take the replicas', async () => {
    await b.s3.createBucket('unversioned');
    await a.makeBucket('locked', true);
    const refusals = [
      [bucket, { ...b.address, secretKey: 'a-wrong-secret' }, {}, 'XMinioAdminReplicationRemoteConnectionError'],
      [bucket, b.address, { targetbucket: 'unversioned' }, 'RemoteTargetNotVersionedError'],
      [bucket, b.address, { targetbucket: 'absent' }, 'RemoteDestinationNotFoundError'],
      [bucket, a.address, {}, 'XMinioAdminRemoteIdenticalToSource'],
      ['locked', b.address, { targetbucket: bucket }, 'ReplicationDestinationMissingLockError'],
    ] as const;
    for (const [source, to, more, code] of refusals)
      await expect(a.addTarget(source, to, more)).rejects.toMatchObject({ code });
    await expect(a.setRules(bucket, { arn: 'arn:minio:replication::unknown:papers' })).rejects.toMatchObject({
      code: 'XMinioAdminRemoteTargetNotFoundError',
    });
    expect(await a.admin('GET', 'list-remote-targets', { bucket })).toBe('[]');
  });

  it('sends existing and new versions, later changes and deletions', async () => {
    const old = await a.put(bucket, 'note', 'old', { 'x-amz-meta-by': 'Zoë', 'x-amz-tagging': 'state=new' });
    await a.put(bucket, 'hidden');
    const marker = await a.mark(bucket, 'hidden');
    await a.replicate(bucket, link.address);
    const newest = await a.put(bucket, 'note', Buffer.alloc(1_200_000, 'new'));
    for (const key of ['odd +%&?#/ключ', 'folder/']) await a.put(bucket, key, '');
    await converged();
    expect([await a.statusOf(bucket, 'note'), await b.statusOf(bucket, 'note')]).toEqual(['COMPLETED', 'REPLICA']);

    await a.tag(bucket, 'note', old, { state: 'read' });
    await a.s3.delete(bucket, 'note', { versionId: newest });
    await a.s3.delete(bucket, 'hidden', { versionId: marker });
    await a.s3.delete(bucket, 'folder/');
    await a.mark(bucket, 'odd +%&?#/ключ');
    await converged();
    expect(await b.keys(bucket)).toEqual(['hidden', 'note']);
    await a.call({ method: 'GET', bucket, query: { 'replication-check': '' } });
  });

  it('stores the replication status of many versions of one key, and their deletions, in batched transactions', async () => {
    const ids: string[] = [];
    for (let i = 0; i < 30; i++) ids.push(await (i % 10 === 5 ? a.mark(bucket, 'key') : a.put(bucket, 'key', `${i}`)));
    const stage = vi.spyOn(LocalDrive.prototype, 'stage');
    onTestFinished(() => stage.mockRestore());
    const batchedKinds = (): string[] =>
      stage.mock.calls.flatMap(([, , , change]) => (change.kind === 'several' ? change.changes[0]!.kind : []));
    await a.replicate(bucket, link.address);
    await converged();
    expect(batchedKinds()).toContain('put');
    for (const versionId of [ids[0], ids[29]]) expect(await a.statusOf(bucket, 'key', versionId)).toBe('COMPLETED');

    await a.s3.deleteMany(
      bucket,
      ids.slice(1).map((versionId) => ({ key: 'key', versionId })),
    );
    await converged();
    expect(await b.contents(bucket)).toMatchObject([{ versionId: ids[0] }]);
    expect(batchedKinds()).toContain('remove');
  });

  it('sends to each target what its rule with the highest priority selects', async () => {
    await b.makeBucket(`${bucket}-tagged`);
    const arn = await a.addTarget(bucket, link.address);
    const tagged = await a.addTarget(bucket, link.address, { targetbucket: `${bucket}-tagged` });
    await a.setRules(
      bucket,
      { arn, prefix: 'out/' },
      { arn, prefix: 'out/kept', priority: 2, deletes: false, deleteMarkers: false },
      { arn: tagged, priority: 3, tags: [['send', 'yes']], deleteMarkers: false },
    );
    const [inside, kept] = [await a.put(bucket, 'in'), await a.put(bucket, 'out/kept')];
    await a.put(bucket, 'out/gone');
    await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
    expect(await a.statusOf(bucket, 'in')).toBeUndefined();
    await a.tag(bucket, 'in', inside, { send: 'yes' });
    await a.mark(bucket, 'out/gone');
    await a.s3.delete(bucket, 'out/kept', { versionId: kept });
    await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
    expect([await b.keys(bucket), await b.keys(`${bucket}-tagged`)]).toEqual([['out/kept'], ['in']]);
  });

  it('sends retention and legal hold', async () => {
    const name = `${bucket}-locked`;
    await Promise.all([a.makeBucket(name, true), b.makeBucket(name, true)]);
    await a.replicate(name, b.address, { replicationSync: true });
    const lock = {
      'x-amz-object-lock-mode': 'GOVERNANCE',
      'x-amz-object-lock-retain-until-date': '2199-01-01T00:00:00Z',
    };
    const versionId = await a.put(name, 'deed', 'signed', lock);
    await a.putDocument(name, 'deed', { 'legal-hold': '', versionId }, legalHoldDocument('ON'));
    // Synchronous mode: the replica is there when the request is answered.
    expect(await b.contents(name)).toEqual(await a.contents(name));
    expect((await b.s3.head(name, 'deed')).headers).toMatchObject({ 'x-amz-object-lock-legal-hold': 'ON' });
  });
});

describe('the replication backlog', () => {
  it('is reported while the target is offline, does not change what clients read from the source, and drains afterwards', async () => {
    await a.replicate(bucket, link.address, { replicationSync: true });
    await a.put(bucket, 'note', 'old');
    const newest = await a.put(bucket, 'note', 'new');
    link.isDown = true;
    await a.s3.delete(bucket, 'note', { versionId: newest });
    await a.put(bucket, 'later', '12345');
    await a.mark(bucket, 'later');
    expect(await text((await a.s3.get(bucket, 'note')).body)).toBe('old');
    // The key is still listed. MinIO would list no version as the latest until the deletion of `newest` is replicated.
    expect(await a.keys(bucket)).toEqual(['note']);
    await expect.poll(status, WAIT).toMatchObject({
      online: false,
      backlog: { count: 3, bytes: 5, oldestAgeSeconds: expect.any(Number) as number },
      lastError: { message: expect.stringContaining('unreachable') as string },
    });
    const diff = await a.admin('POST', 'replication/diff', { bucket });
    expect(diff.trim().split('\n')).toHaveLength(3);
    const shown = [
      await a.admin('GET', 'list-remote-targets', { bucket }),
      await a.call({ method: 'GET', bucket, query: { 'replication-metrics': '2' } }),
      ...logged,
    ];
    expect(await metrics()).toMatch(new RegExp(`^mts_replication_backlog_count\\{bucket="${bucket}".*\\} 3$`, 'm'));
    expect(shown.join()).not.toContain(TARGET_SECRET);
    const host = `${new URL(link.address.url).host}"`;
    expect(await metric('node', 'link_offline_duration_seconds', host)).toBeGreaterThan(0);
    link.isDown = false;
    await converged();
    expect(await metric('node', 'link_offline_duration_seconds', host)).toBe(0);
    expect(await metric('node', 'max_queued_count')).toBeGreaterThanOrEqual(3);
    for (const name of ['average_queued_bytes', 'average_active_workers', 'max_active_workers', 'max_transfer_rate'])
      expect(await metric('node', name), name).toBeGreaterThan(0);
    expect(
      await metric('bucket', 'latency_ms', `"${bucket}",operation="upload",range="LESS_THAN_1_KiB"`),
    ).toBeGreaterThan(0);
  });

  it('skips an object that the target rejects, and sends it once the target accepts it', async () => {
    await a.replicate(bucket, link.address);
    link.disposition = ({ method, url = '' }) => (method === 'PUT' && url.includes('/bad') ? 403 : 'pass');
    for (const key of ['bad', 'good']) await a.put(bucket, key);
    await expect.poll(() => a.statusOf(bucket, 'bad'), WAIT).toBe('FAILED');
    await expect
      .poll(status, WAIT)
      .toMatchObject({ backlog: { count: 1 }, failing: { count: 1 }, lastError: { key: 'bad' } });
    expect(await b.keys(bucket)).toEqual(['good']);
    expect(await metric('bucket', 'credential_errors', `"${bucket}"`)).toBeGreaterThan(0);
    link.isDown = false;
    await converged();
  });

  it('does not mistake the text of user metadata for the status of a version', async () => {
    const arn = await a.replicate(bucket, link.address);
    await a.put(bucket, 'note', 'text', { 'x-amz-meta-audit': `${arn}=COMPLETED;` });
    await converged();
  });

  it('does not conclude that the target has a version if the target refuses every HEAD request', async () => {
    await a.replicate(bucket, link.address, { replicationSync: true });
    const versionId = await a.put(bucket, 'note');
    link.disposition = ({ method }) => (method === 'HEAD' ? 400 : 'pass');
    const { signal } = new AbortController();
    const through = new Site(link.address);
    onTestFinished(() => through.close());
    const destination = { s3: through.s3, bucket, protocol: 'replica', signal } as const;
    await expect.soft(inspectVersion(destination, 'note', versionId)).rejects.toMatchObject({ status: 400 });
    link.disposition = ({ method }) => (method === 'HEAD' ? 405 : 'pass');
    await a.mark(bucket, 'note');
    link.isDown = false;
    await converged();
  });

  it('holds no lock while a transfer stalls, and still sends the changes of one key in order', async () => {
    await a.replicate(bucket, link.address);
    let release = (): void => undefined;
    const stall = new Promise<void>((resolve) => (release = resolve));
    let isStalled = false;
    link.disposition = ({ method }) => (method === 'PUT' && (isStalled = true) ? stall : 'pass');
    const first = await a.put(bucket, 'note', 'first');
    await expect.poll(() => isStalled, WAIT).toBe(true);
    await a.tag(bucket, 'note', first, { changed: 'meanwhile' });
    const later = [await a.put(bucket, 'note', 'second'), await a.put(bucket, 'note', 'third')];
    release();
    await converged();
    const ids = link.writes.filter((line) => line.includes('/note')).map((line) => line.split('versionId=')[1]);
    expect([...new Set(ids)]).toEqual([first, ...later]);
  });

  it('lists replicated versions on request, and refuses an unknown target or node', async () => {
    await a.replicate(bucket, link.address, { replicationSync: true });
    await a.put(bucket, 'note');
    const diff = (query: Record<string, string>) => a.admin('POST', 'replication/diff', { bucket, ...query });
    expect((await diff({})).trim()).toBe('');
    expect(JSON.parse(await diff({ verbose: 'true' }))).toMatchObject({ object: 'note', rStatus: 'COMPLETED' });
    await expect(diff({ arn: 'mistyped' })).rejects.toThrow(/has this ARN/);
    await expect(a.admin('GET', 'replication/mrf', { bucket, node: 'mistyped' })).rejects.toThrow(/one of: 127/);
  });

  it('forgets the failures of a removed rule when a new rule has sent the version', async () => {
    await a.replicate(bucket, link.address);
    link.disposition = ({ method }) => (method === 'PUT' ? 403 : 'pass');
    await a.put(bucket, 'note');
    await expect.poll(() => a.statusOf(bucket, 'note'), WAIT).toBe('FAILED');
    await a.call({ method: 'DELETE', bucket, query: { replication: '' } });
    await a.replicate(bucket, b.address);
    await converged();
    expect(await a.statusOf(bucket, 'note')).toBe('COMPLETED');
  });

  it('keeps a bucket from being removed until its deletions are sent or its rules are removed', async () => {
    const name = `${bucket}-removed`;
    await a.makeBucket(name);
    await a.replicate(name, link.address, { targetbucket: bucket });
    link.isDown = true;
    await a.s3.delete(name, 'note', { versionId: await a.put(name, 'note') });
    await expect(a.s3.deleteBucket(name)).rejects.toMatchObject({ code: 'BucketNotEmpty' });
    await a.call({ method: 'DELETE', bucket: name, query: { replication: '' } });
    await a.s3.deleteBucket(name);
  });
});

it('a read of an object that only the target has is proxied to it, unless that is disabled', async () => {
  const arn = await a.replicate(bucket, link.address);
  await b.put(bucket, 'remote', '0123456789', { 'x-amz-meta-by': 'b' });
  const { body, headers } = await a.s3.get(bucket, 'remote', { range: { first: 2, last: 4 } });
  expect([await text(body), headers['x-amz-meta-by']]).toEqual(['234', 'b']);
  await expect(a.s3.head(bucket, 'nowhere')).rejects.toMatchObject({ status: 404 });
  await a.addTarget(bucket, link.address, { arn, disableProxy: true }, { update: 'true', proxy: 'true' });
  await expect(a.s3.head(bucket, 'remote')).rejects.toMatchObject({ status: 404 });
});

it('a failed proxied read of one object does not stop proxying reads of other objects to the replication target', async () => {
  await a.replicate(bucket, link.address);
  for (const key of ['bad', 'good']) await b.put(bucket, key, key);
  link.disposition = ({ url = '' }) => (url.includes('/bad') ? 507 : 'pass');
  await expect(a.s3.head(bucket, 'bad')).rejects.toMatchObject({ status: 404 });
  expect(await text((await a.s3.get(bucket, 'good')).body)).toBe('good');
});

it('a tag change of an object that only the target has is proxied to it, unless it comes from another server', async () => {
  await a.replicate(bucket, link.address);
  const versionId = await b.put(bucket, 'remote');
  await a.tag(bucket, 'remote', versionId, { by: 'a' });
  expect(await b.s3.tagsOf(bucket, 'remote', versionId)).toEqual({ by: 'a' });
  const removal = { method: 'DELETE', bucket, key: 'remote', query: { tagging: '' } } as const;
  const headers = { 'x-minio-source-proxy-request': 'true' };
  await expect(a.call({ ...removal, headers })).rejects.toMatchObject({ code: 'NoSuchKey' });
  await expect(a.call({ ...removal, key: 'nowhere' })).rejects.toMatchObject({ code: 'NoSuchKey' });
  await a.call(removal);
  expect(await b.s3.tagsOf(bucket, 'remote', versionId)).toEqual({});
  const names = ['put_tagging_requests_total', 'delete_tagging_requests_total', 'delete_tagging_requests_failures'];
  expect(await Promise.all(names.map((name) => metric('bucket', `proxied_${name}`, `"${bucket}"`)))).toEqual([1, 2, 1]);
});

it('a resync repopulates a target that lost its bucket, within the bandwidth limit', async () => {
  const arn = await a.replicate(bucket, link.address, { bandwidthlimit: 5_000_000 });
  await a.put(bucket, 'note', Buffer.alloc(100_000, 'old'));
  await a.put(bucket, 'note');
  await a.mark(bucket, 'note');
  await converged();
  await b.s3.deleteBucket(bucket, { force: true });
  await b.makeBucket(bucket);
  await a.call({ method: 'PUT', bucket, query: { 'replication-reset': '', arn, 'reset-id': 'again' } });
  const resyncStatus = async (): Promise<unknown> =>
    JSON.parse(await a.call({ method: 'GET', bucket, query: { 'replication-reset-status': '' } }));
  await expect
    .poll(resyncStatus, WAIT)
    .toMatchObject({ target: [{ arn, resetid: 'again', resyncStatus: 'Completed', replicationCount: 3 }] });
  expect(await b.contents(bucket)).toEqual(await a.contents(bucket));
});

it('a resync includes versions that a faster clock has dated ahead, unless it has an age limit', async () => {
  const arn = await a.replicate(bucket, link.address);
  await a.put(bucket, 'note', 'ahead', { 'x-minio-source-mtime': new Date(Date.now() + 600_000).toISOString() });
  await converged();
  await b.s3.deleteBucket(bucket, { force: true });
  await b.makeBucket(bucket);
  const resync = async (id: string, query: object): Promise<void> => {
    await a.call({ method: 'PUT', bucket, query: { 'replication-reset': '', arn, 'reset-id': id, ...query } });
    await expect
      .poll(() => a.call({ method: 'GET', bucket, query: { 'replication-reset-status': '' } }), WAIT)
      .toMatch(new RegExp(`(?=.*"${id}")(?=.*"Completed")`));
  };
  await resync('old', { 'older-than': '1s' });
  expect(await b.contents(bucket)).toEqual([]);
  await resync('all', {});
  expect(await b.contents(bucket)).toEqual(await a.contents(bucket));
});

it('a replication target that is neither MinIO nor mts gets each version once and in order, and later tag changes and deletions too', async () => {
  const plain = (url = ''): Disposition => (url.startsWith('/minio/') ? 404 : url.includes('/deleteme') ? 204 : 'pass');
  const extensions: string[] = [];
  link.disposition = ({ url }) => plain(url);
  await a.replicate(bucket, link.address);
  let hasLostOne = false;
  link.disposition = ({ url, method, headers }) => {
    extensions.push(...Object.keys(headers).filter((name) => /minio|replication/.test(name)));
    return method === 'PUT' && !hasLostOne && (hasLostOne = true) ? 'lose-response' : plain(url);
  };
  const ids = [
    await a.put(bucket, 'note', 'one'),
    await a.put(bucket, 'note', 'two'),
    await a.put(bucket, 'note', 'three'),
  ];
  await a.mark(bucket, 'note');
  await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
  await a.tag(bucket, 'note', ids[0], { state: 'read' });
  await a.s3.delete(bucket, 'note', { versionId: ids[1] });
  await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
  const withoutIds = async (site: Site) =>
    (await site.contents(bucket)).map((one) => ({ ...one, versionId: '', modifiedAt: 0 }));
  expect(await withoutIds(b)).toEqual(await withoutIds(a));
  expect(extensions).toEqual([]);
  expect(await a.admin('POST', 'mts/replication/verify', { bucket, bytes: 'true' })).toContain(
    '"versions":3,"differences":0',
  );
});

it('a plain S3 target gets no version twice after a new rule is added, and only the latest state of a folder object', async () => {
  link.disposition = ({ url = '' }) => (url.startsWith('/minio/') ? 404 : url.includes('/deleteme') ? 204 : 'pass');
  const expectCopies = async (): Promise<void> => {
    await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
    const [own, copies] = await Promise.all(
      [a, b].map(async (site) =>
        (await site.contents(bucket)).map((one) => ({ ...one, versionId: '', modifiedAt: 0 })),
      ),
    );
    expect(copies).toEqual(own);
  };
  await a.replicate(bucket, link.address);
  for (const content of ['one', 'two', 'one']) await a.put(bucket, 'note', content);
  await a.mark(bucket, 'note');
  await a.put(bucket, 'dir/', '', { 'x-amz-meta-state': 'first' });
  await expectCopies();
  await a.call({ method: 'DELETE', bucket, query: { replication: '' } });
  await a.put(bucket, 'dir/', '', { 'x-amz-meta-state': 'second' });
  await a.replicate(bucket, link.address);
  await expectCopies();
  await a.s3.delete(bucket, 'dir/');
  await expectCopies();
});

it('replication marks an unresponsive target as offline although new writes keep starting transfers', async () => {
  await a.replicate(bucket, link.address);
  link.disposition = () => new Promise(() => undefined);
  let writes = 0;
  const isOnline = async () => a.put(bucket, `key-${writes++}`).then(async () => (await status())?.online);
  await expect.poll(isOnline, { ...WAIT, interval: 1000 }).toBe(false);
  // At most 32 transfers run at once, so after 32 writes no further transfer would have started.
  expect(writes).toBeLessThan(32);
});

it('replicate verify --repair repairs a second bucket without deleting anything, and a dry run only reports', async () => {
  const tagged = await a.put(bucket, 'note', 'text', { 'x-amz-meta-by': 'a', 'x-amz-tagging': 'n=1' });
  await a.mark(bucket, 'note');
  await a.put(bucket, 'dir/', '');
  await b.put(bucket, 'own');
  const own = await b.contents(bucket);
  const repair = (...flags: string[]) => mts('replicate', 'verify', '--repair', ...flags, `a/${bucket}`, `b/${bucket}`);
  const explained = { reason: expect.any(String) as string, remedy: expect.any(String) as string };
  const lines = [true, true, true, false].map((repairable) => ({ ...explained, repairable }));
  expect(await repair('--dry-run')).toMatchObject({ code: 1, lines: [...lines, {}] });
  expect(await b.contents(bucket)).toEqual(own);
  await repair();
  await a.tag(bucket, 'note', tagged, { n: '2' });
  expect((await repair()).lines).toMatchObject([{ fields: ['tags'], queued: true }, { key: 'own', queued: false }, {}]);
  expect(await b.contents(bucket)).toEqual([...(await a.contents(bucket)), ...own]);
});

it('replicate verify --repair copies retention and legal hold only where that strengthens the protection', async () => {
  const locked = `${bucket}-locked`;
  await Promise.all([a.makeBucket(locked, true), b.makeBucket(locked, true)]);
  const hourMs = (Math.floor(Date.now() / 1000) + 3600) * 1000;
  const retain = (site: Site, key: string, moreMs: number) =>
    site.putDocument(
      locked,
      key,
      { retention: '' },
      retentionDocument({ mode: 'GOVERNANCE', untilMs: hourMs + moreMs }),
    );
  const hold = (site: Site, key: string) =>
    site.putDocument(locked, key, { 'legal-hold': '' }, legalHoldDocument('ON'));
  const repair = async () => (await mts('replicate', 'verify', '--repair', `a/${locked}`, `b/${locked}`)).lines;
  for (const key of ['stronger', 'weaker']) {
    await a.put(locked, key);
    await retain(a, key, 0);
  }
  await repair();
  expect(await b.contents(locked)).toEqual(await a.contents(locked));
  for (const [site, key] of [
    [a, 'stronger'],
    [b, 'weaker'],
  ] as const) {
    await retain(site, key, 60_000);
    await hold(site, key);
  }
  const expected = [(await a.contents(locked))[0], (await b.contents(locked))[1]];
  expect(await repair()).toMatchObject([
    { key: 'stronger', fields: ['retention', 'legalHold'], queued: true },
    { key: 'weaker', queued: false, remedy: expect.stringContaining('stronger lock') as string },
    {},
  ]);
  expect(await b.contents(locked)).toEqual(expected);
});

it('a plain S3 service gets a governance retention that was shortened', async () => {
  const locked = `${bucket}-locked`;
  await Promise.all([a.makeBucket(locked, true), b.makeBucket(locked, true)]);
  link.disposition = ({ url = '' }) => (url.startsWith('/minio/') ? 404 : url.includes('/deleteme') ? 204 : 'pass');
  await a.replicate(locked, link.address, { replicationSync: true });
  onTestFinished(async () => void (await a.call({ method: 'DELETE', bucket: locked, query: { replication: '' } })));
  const untilMs = (Math.floor(Date.now() / 1000) + 3600) * 1000;
  const until = 'x-amz-object-lock-retain-until-date';
  await a.put(locked, 'note', 'text', {
    ...md5Header(Buffer.from('text')),
    'x-amz-object-lock-mode': 'GOVERNANCE',
    [until]: new Date(2 * untilMs).toISOString(),
  });
  const body = Buffer.from(retentionDocument({ mode: 'GOVERNANCE', untilMs }));
  const headers = { ...md5Header(body), 'x-amz-bypass-governance-retention': 'true' };
  await a.call({ method: 'PUT', bucket: locked, key: 'note', query: { retention: '' }, body, headers });
  await expect
    .poll(async () => Date.parse(String((await b.s3.head(locked, 'note')).headers[until])), WAIT)
    .toBe(untilMs);
});

it('a change of the rules does not send replicas back to a source that has deleted them', async () => {
  const ab = await a.addTarget(bucket, b.address, { replicationSync: true });
  await a.setRules(bucket, { arn: ab, deletes: false });
  const ba = await b.addTarget(bucket, a.address);
  await b.setRules(bucket, { arn: ba, deletes: false });
  const versionId = await a.put(bucket, 'note');
  for (const id of [await a.mark(bucket, 'note'), versionId]) await a.s3.delete(bucket, 'note', { versionId: id });
  await b.setRules(bucket, { arn: ba, deletes: false, priority: 7 });
  await expect.poll(() => b.isDrained(bucket), WAIT).toBe(true);
  expect(await a.contents(bucket)).toEqual([]);
});

it('replication verifies many versions at once without a warning about abort listeners', async () => {
  const warned = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warned.mockRestore());
  await a.replicate(bucket, link.address);
  for (let count = 0; count < 16; count++) await a.put(bucket, `key-${count}`);
  await converged();
  expect(await a.admin('POST', 'mts/replication/verify', { bucket, bytes: 'true' })).toContain('"versions":16');
  expect(warned).not.toHaveBeenCalled();
});

it('replicate verify does not report a difference if the target lacks a delete marker that a lifecycle rule created on the source', async () => {
  using folder = temporaryFolder('expiring');
  await using server = await ServerProcess.start([`${String(folder)}/drive`], { MINIO_SCANNER_CYCLE: '1s' });
  const source = new Site({ url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  onTestFinished(() => source.close());
  await source.makeBucket(bucket);
  await source.replicate(bucket, link.address, { replicationSync: true });
  await source.put(bucket, 'note');
  const expiry = '<Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>';
  const rules = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>${expiry}</Rule></LifecycleConfiguration>`;
  await source.putDocument(bucket, '', { lifecycle: '' }, rules);
  await expect.poll(() => source.keys(bucket), WAIT).toEqual([]);
  expect(await source.admin('POST', 'mts/replication/verify', { bucket, repair: 'true' })).toContain(
    '"versions":1,"differences":0,"outsideRules":1',
  );
});

it('replicate verify reports each difference, and queues repairs', async () => {
  await a.replicate(bucket, link.address);
  const [lost, retagged, rotten] = [
    await a.put(bucket, 'lost'),
    await a.put(bucket, 'retagged'),
    await a.put(bucket, 'rotten'),
  ];
  await converged();
  await b.s3.delete(bucket, 'lost', { versionId: lost });
  await b.tag(bucket, 'retagged', retagged, { by: 'b' });
  const extra = await b.put(bucket, 'extra');
  const { etag, modifiedAt } = (await b.s3.listVersions(bucket, { prefix: 'rotten' })).entries[0]!;
  await b.s3.delete(bucket, 'rotten', { versionId: rotten });
  const headers = { 'x-minio-source-etag': etag, 'x-minio-source-mtime': modifiedAt.toISOString() };
  await b.s3.put(bucket, 'rotten', Buffer.from('ROTTEN'), { versionId: rotten, headers });

  const differences = [
    { key: 'extra', difference: 'extra' },
    { key: 'lost', difference: 'missing' },
    { key: 'retagged', difference: 'different', fields: ['tags'] },
  ];
  expect(await mts('replicate', 'verify', `a/${bucket}`, `b/${bucket}`)).toMatchObject({
    code: 1,
    lines: [...differences, { totals: { versions: 4, differences: 3 } }],
  });
  expect(await mts('replicate', 'verify', '--bytes', '--repair', `a/${bucket}`)).toMatchObject({
    code: 1,
    lines: [
      ...differences.map((one) => ({ ...one, queued: one.key !== 'extra' })),
      { key: 'rotten', fields: ['bytes'], queued: false },
      { totals: { differences: 4 } },
    ],
  });
  await b.s3.delete(bucket, 'extra', { versionId: extra });
  await expect.poll(() => a.isDrained(bucket), WAIT).toBe(true);
  expect(await mts('replicate', 'verify', `a/${bucket}`)).toMatchObject({
    code: 0,
    lines: [{ totals: { versions: 3 } }],
  });
});
