// @module-tag long
/** Site replication between mts servers. test/beside-minio runs the same scenarios with MinIO. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { IdentityCalls } from '../../../src/shared/client/identities/calls.js';
import { loadAdmin } from '../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../src/shared/client/replication/index.js';
import { signToken } from '../../../src/server/iam/index.js';
import { readZip } from '../../../src/shared/encoding/index.js';
import { runMts } from '../../support/clients/mts.js';
import {
  bucketsFollow,
  expectPermissions,
  expectSameVersions,
  identitiesFollow,
  joinWithData,
  revocationsSurviveOutage,
} from '../../support/sites/scenarios.js';
import { allowing, BUCKET, keyOf, TestSite, WAIT, type Key } from '../../support/sites/site.js';

const OPTIONS = { replicateILMExpiry: false, force: false };
let a: TestSite;
let b: TestSite;

beforeAll(async () => {
  [a, b] = await Promise.all([TestSite.start('a'), TestSite.start('b', { env: { MTS_REQUEST_WORKERS: '2' } })]);
  await a.s3.createBucket('older');
  await a.put('unversioned', 'older');
  await a.s3.createBucket('versioned');
  await a.s3.setVersioning('versioned', 'Enabled');
  await joinWithData(a, b);
});

afterAll(async () => {
  await Promise.all([a, b].map((site) => site[Symbol.asyncDispose]()));
});

const mts = (...words: string[]): ReturnType<typeof runMts> => runMts(words, { ...a.alias, ...b.alias });

function peerCall(
  key: Key,
  path: string,
  message: unknown,
  query: Record<string, string> = {},
  site = a,
): Promise<Buffer> {
  const body = Buffer.from(JSON.stringify(message));
  return new IdentityCalls(site.client(key)).bytes('PUT', `site-replication/peer/${path}`, { body, query });
}

const userItem = (name: string): object => ({
  type: 'iam-user',
  iamUser: { accessKey: name, userReq: { secretKey: keyOf(name).secretKey, status: 'enabled' } },
});

it('site replication sends the objects that were there before the sites joined', () =>
  expectSameVersions(a, b, 1, 'older'));

it('replicates buckets, their settings and their objects, also from a request worker', () => bucketsFollow(b, a));

it('replicates users, groups, policies, access keys and temporary credentials', () => identitiesFollow(b, a));

describe('the state that MinIO compares for its site status', () => {
  async function metainfo<T>(site: TestSite, query: Record<string, string>): Promise<T> {
    const bytes = await new IdentityCalls(site.s3).bytes('GET', 'site-replication/metainfo', { query });
    return JSON.parse(bytes.toString()) as T;
  }

  it('has a byte-identical versioning configuration on the site that created a bucket and on the site that received it', async () => {
    const documentsOf = async (site: TestSite): Promise<string[]> => {
      type Info = { Buckets: Record<string, { versioningConfig?: string }> };
      const { Buckets } = await metainfo<Info>(site, { buckets: 'true' });
      return ['older', 'versioned'].map((bucket) => atob(Buckets[bucket]?.versioningConfig ?? ''));
    };
    const documents = await documentsOf(a);
    for (const document of documents) expect(document).toContain('<Status>Enabled</Status>');
    await expect.poll(() => documentsOf(b), WAIT).toEqual(documents);
  });

  it('lists an LDAP group for as long as it has policies', async () => {
    const name = 'cn=readers,dc=example,dc=org';
    const attach = (policy: string): Promise<void> => b.iam.importEntry('group_mappings', name, { version: 1, policy });
    const group = async (): Promise<unknown> =>
      (await metainfo<{ GroupDescMap: Record<string, unknown> }>(a, { groups: 'true' })).GroupDescMap[name];
    await attach('listers,readonly');
    expect(await group()).toEqual({
      name,
      status: '',
      policy: 'listers,readonly',
      updatedAt: expect.any(String) as string,
    });
    await attach('');
    expect(await group()).toBeUndefined();
  });
});

describe('calls of peers', () => {
  it('need the shared service account or the root user, whatever a policy allows', async () => {
    const operator = await a.addUser('operator', 'consoleAdmin');
    await expect(peerCall(operator, 'iam-item', userItem('added'))).rejects.toMatchObject({ code: 'AccessDenied' });
    const deletion = { bucket: BUCKET, operation: 'force-delete-bucket' };
    for (const path of ['snapshot', 'change', 'hint', 'handover'])
      await expect(peerCall(operator, path, {}), path).rejects.toMatchObject({ code: 'AccessDenied' });
    await expect(peerCall(operator, 'bucket-ops', {}, deletion)).rejects.toMatchObject({ code: 'AccessDenied' });
  });

  it('are refused where they are malformed or forged', async () => {
    const sessionToken = signToken({ accessKey: 'forged', parent: 'early', exp: 2 ** 32 }, 'another secret');
    const items = [
      [{ type: 'user' }, /type: unknown value/],
      [{ type: 'sts-account' }, /stsCredential is missing/],
      [{ type: 'sts-account', stsCredential: { ...keyOf('forged'), sessionToken, parentUser: 'early' } }, /not issued/],
    ] as const;
    for (const [item, message] of items) await expect(peerCall(a.root, 'iam-item', item)).rejects.toThrow(message);
  });

  it('do not change identities or bucket settings directly, on the primary or on a follower', async () => {
    const tags = btoa('<Tagging><TagSet><Tag><Key>state</Key><Value>planted</Value></Tag></TagSet></Tagging>');
    for (const site of [a, b]) {
      await peerCall(site.root, 'iam-item', userItem('planted'), {}, site);
      await peerCall(site.root, 'bucket-meta', { type: 'tags', bucket: BUCKET, tags }, {}, site);
      await peerCall(site.root, 'bucket-ops', {}, { bucket: BUCKET, operation: 'force-delete-bucket' }, site);
      await peerCall(site.root, 'bucket-ops', {}, { bucket: 'planted', operation: 'make-with-versioning' }, site);
      expect(await site.iam.users.list()).not.toHaveProperty('planted');
      expect(await site.setting('tagging')).toContain('before');
      expect(await site.buckets()).not.toContain('planted');
    }
  });

  it('do not leave credentials of a removed user to the next user with that name', async () => {
    const temporary = await a.temporaryKey(await a.addUser('leaver'));
    await a.iam.users.remove('leaver');
    const updatedAt = new Date(Date.now() + 60_000).toISOString();
    const key = { ...keyOf('key-of-leaver'), parent: 'leaver' };
    const items = [
      { type: 'service-account', serviceAccountChange: { crSvcAccCreate: key } },
      { type: 'sts-account', stsCredential: { ...temporary, parentUser: 'leaver', parentPolicyMapping: 'listers' } },
    ];
    for (const item of items) await peerCall(a.root, 'iam-item', { ...item, updatedAt }).catch(() => undefined);
    expect.soft(await a.permissions(temporary)).toEqual([]);
    await a.addUser('leaver', 'listers');
    expect([await a.permissions(key), await a.permissions(temporary)]).toEqual([[], []]);
  });
});

it('site replication reports the transfers to each peer under the metric names of MinIO', async () => {
  const metrics = await new (await loadAdmin()).Admin(a.s3).metrics('cluster');
  expect(metrics).toMatch(
    new RegExp(`^minio_cluster_replication_sent_count\\{endpoint="[^"]+:${b.server.port}".* [1-9]`, 'm'),
  );
  expect(metrics).toMatch(/^minio_cluster_replication_received_count\{.*\} \d/m);
});

it('clients cannot change or remove the service account and the bucket rules that site replication uses, and exports omit both', async () => {
  await expect(a.iam.accessKeys.remove('site-replicator-0')).rejects.toThrow(/Site replication uses/);
  await expect(a.iam.accessKeys.edit('site-replicator-0', { newStatus: 'off' })).rejects.toThrow(
    /Site replication uses/,
  );
  await expect(a.setSetting('replication', '')).rejects.toThrow(/site replication/i);
  const files = await readZip(await a.iam.export());
  expect(files.map(({ bytes }) => Buffer.from(bytes).toString()).join()).not.toContain('site-replicator-0');
  expect((await a.admin.targets(BUCKET)).map(({ credentials }) => credentials)).toEqual([
    { accessKey: 'site-replicator-0' },
  ]);
});

it('admin replicate add is refused with the reason for existing, duplicate or invalid sites, and is denied to a user who has only admin:SiteReplicationAdd', async () => {
  const add = (...sites: TestSite['asNewSite'][]): Promise<unknown> => a.admin.addSites(sites, OPTIONS);
  await expect(add(a.asNewSite, b.asNewSite)).rejects.toThrow(/already replicate/);
  await expect(add(a.asNewSite, { ...a.asNewSite, name: 'twin' })).rejects.toThrow(/same deployment ID/);
  await expect(add(a.asNewSite, { ...b.asNewSite, secretKey: 'mistyped-secret' })).rejects.toThrow(
    /^Site b .*signature/i,
  );
  await expect(add(a.asNewSite, { ...b.asNewSite, endpoints: 'b:9000' })).rejects.toThrow(/expected http/);
  const policy = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: ['admin:SiteReplicationAdd'] }] };
  await a.iam.policies.create('joiner', JSON.stringify(policy));
  const joiner = new ReplicationAdmin(a.client(await a.addUser('joiner', 'joiner')));
  await expect(joiner.addSites([a.asNewSite, b.asNewSite], OPTIONS)).rejects.toMatchObject({ code: 'AccessDenied' });
});

describe('over outages', () => {
  it('accepts changes while the peer stalls, and delivers them afterwards', async () => {
    process.kill(b.server.pid, 'SIGSTOP');
    const user = await a.addUser('during-stall', 'listers').finally(() => process.kill(b.server.pid, 'SIGCONT'));
    await expectPermissions(b, user, ['list']);
  });

  it('access revocations that were made while the peer was offline take effect there when it returns', () =>
    revocationsSurviveOutage(a, b, true));

  it('admin replicate status, update, info and resync show and change the replication to a peer site', async () => {
    await expect
      .poll(async () => (await mts('admin', 'replicate', 'status', 'a')).stdout, WAIT)
      .toMatch(
        /Site b: online, 0 pending changes\nBuckets: (\d+)\/\1 in sync\nPolicies: (\d+)\/\2 in sync\nUsers: (\d+)\/\3 in sync/,
      );
    const { deploymentID } = (await a.admin.sites()).sites!.find(({ name }) => name === 'b')!;
    const flags = ['--deployment-id', deploymentID, '--mode', 'sync', '--bucket-bandwidth', '1GiB'];
    expect(await mts('admin', 'replicate', 'update', 'a', ...flags)).toMatchObject({ code: 0 });
    expect(await a.admin.targets(BUCKET)).toMatchObject([{ replicationSync: true, bandwidthlimit: 2 ** 30 }]);
    expect((await mts('admin', 'replicate', 'info', 'a')).stdout).toMatch(/ b .* sync .* 1\.0 GiB\/s/);
    expect((await mts('admin', 'replicate', 'resync', 'start', 'a', 'b')).stdout).toContain('Site resync started');
    await expect
      .poll(async () => (await mts('admin', 'replicate', 'resync', 'status', 'a', 'b')).stdout, WAIT)
      .toContain('Status: Completed');
  });

  it('adds a third site, removes a dead site, and ends site replication', { tags: ['soak'] }, async () => {
    await using c = await TestSite.start('c');
    await c.s3.createBucket('own');
    const sites = [a, b, c].map(({ asNewSite }) => asNewSite);
    await expect(a.admin.addSites(sites, OPTIONS)).rejects.toThrow(/The site c has buckets/);
    await c.s3.deleteBucket('own');
    await a.join(b, c);
    await expectSameVersions(a, c, 1, 'older');
    await expectPermissions(b, await c.addUser('user-of-c', 'listers'), ['list']);

    await b.server.end('SIGKILL');
    const user = await a.addUser('after-b', 'listers');
    const [dead] = (await a.admin.sitesStatus({})).mts!.primary!.followers;
    expect(dead).toMatchObject({ name: 'b', online: false });
    expect(dead!.lagChanges).toBeGreaterThanOrEqual(2);
    expect(await mts('admin', 'replicate', 'remove', 'a', 'b', '--force')).toMatchObject({ code: 0 });
    for (const site of [a, c]) {
      expect((await site.admin.sites()).sites?.map(({ name }) => name)).toEqual(['a', 'c']);
      expect(await site.admin.targets(BUCKET)).toHaveLength(1);
    }
    const temporary = await a.temporaryKey(user, allowing('ListBucket'));
    await expectPermissions(c, temporary, ['list']);

    await a.admin.removeSites([], true);
    for (const site of [a, c]) {
      expect(await site.admin.sites()).toEqual({ enabled: false });
      expect(await site.setting('replication')).toBe('');
      expect(await site.permissions(temporary)).toEqual(['list']);
      expect(await site.iam.accessKeys.serviceAccount('site-replicator-0')).toMatchObject({ accountStatus: 'off' });
      expect(site.server.output).not.toMatch(/secret-of-(?!root)/);
    }
  });
});
