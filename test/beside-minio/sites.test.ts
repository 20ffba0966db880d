/** Site replication between mts and a real MinIO. Needs MTS_MINIO, and MTS_MC or an mc on the PATH. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { replicateCommands } from '../support/sites/replicate-commands.js';
import {
  bucketsFollow,
  deletionSparesUnreplicated,
  expectPermissions,
  expectSameVersions,
  identitiesFollow,
  joinWithData,
  revocationsSurviveOutage,
} from '../support/sites/scenarios.js';
import { allowing, BUCKET, TestSite, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

/** These wait for MinIO's healing, which runs every 30 seconds. */
const EXHAUSTIVE = { tags: ['exhaustive'], timeout: 300_000 };

async function mc(sites: readonly TestSite[], ...words: string[]): Promise<Record<string, unknown>> {
  using folder = temporaryFolder('mc');
  const env = sites.reduce((all, { alias }) => ({ ...all, ...alias }), process.env);
  const all = ['--json', '--config-dir', join(folder.toString(), 'mc'), ...words];
  const { stdout } = await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', all, { env });
  return JSON.parse(stdout) as Record<string, unknown>;
}

describe('mts adds a MinIO site', () => {
  let mts: TestSite;
  let minio: TestSite;

  beforeAll(async () => {
    [mts, minio] = await Promise.all([TestSite.start('mts'), TestSite.start('minio', { program: MINIO })]);
    await joinWithData(mts, minio);
  });
  afterAll(async () => {
    await Promise.all([mts, minio].map((site) => site[Symbol.asyncDispose]()));
  });

  it('sends buckets and their settings', () => bucketsFollow(mts, minio));
  it('sends identities', () => identitiesFollow(mts, minio));
  it('receives identities', () => identitiesFollow(minio, mts));
  it('sends policies in a form that MinIO stores with the same meaning, and refuses others', async () => {
    const policyOf = (fields: object): object => ({
      Version: '2012-10-17',
      Statement: [{ ...allowing('ListBucket').Statement[0], ...fields }],
    });
    const fields = { Resource: '*', Condition: { IpAddress: { 'aws:SourceIp': '2001:db8::7' } } };
    await mts.iam.policies.create('address', JSON.stringify(policyOf(fields)));
    await mts.setSetting('policy', JSON.stringify(policyOf({ ...fields, Principal: '*' })), BUCKET);
    await mts.addUser('owner', 'readwrite');
    await mts.addAccessKey('owner', 'address-key', policyOf(fields));
    for (const read of [
      () => minio.iam.policies.info('address').then((info) => JSON.stringify(info)),
      () => minio.setting('policy'),
      () => minio.iam.accessKeys.serviceAccount('address-key').then(({ policy }) => policy),
    ])
      await expect.poll(read, WAIT).toContain('2001:db8::7/128');

    const negated = policyOf({ Action: undefined, NotAction: 's3:PutObject' });
    await expect(mts.iam.policies.create('address', JSON.stringify(negated))).rejects.toThrow('NotAction');
    const Statement = [['a b'], ['a', 'b']].map((prefixes) => ({
      ...allowing('ListBucket').Statement[0],
      ...{ Principal: '*', Resource: '*', Condition: { StringEquals: { 's3:prefix': prefixes } } },
    }));
    await expect(mts.setSetting('policy', JSON.stringify({ ...negated, Statement }), BUCKET)).rejects.toThrow(
      /duplicate/,
    );
    const key = await mts.addAccessKey('owner', 'negated-key', policyOf({}));
    await expect.poll(() => minio.permissions(key), WAIT).toEqual(['list']);
    await expect(mts.iam.accessKeys.edit(key.accessKey, { newPolicy: negated })).rejects.toThrow('NotAction');

    await mts.iam.users.remove('owner');
    await mts.iam.policies.remove('address');
    await mts.setSetting('policy', '');
  });
  it('applies access revocations that were made on MinIO while MinIO could not deliver them', EXHAUSTIVE, () =>
    revocationsSurviveOutage(minio, mts, false),
  );
  it('receives buckets and their settings', EXHAUSTIVE, () => bucketsFollow(minio, mts));
  it(
    'keeps a bucket that is deleted on MinIO if the mts site has versions in it that are not replicated yet',
    EXHAUSTIVE,
    () => deletionSparesUnreplicated(minio, mts, false),
  );

  it('serves the admin commands of mc', async () => {
    const status = (): Promise<unknown> => mc([mts], 'admin', 'replicate', 'status', 'mts');
    await expect.poll(status, WAIT).toMatchObject({ Enabled: true, MaxPolicies: 6 });
    expect(await mc([mts], 'admin', 'replicate', 'info', 'mts')).toMatchObject({ enabled: true, name: 'mts' });
    await mc([mts], 'admin', 'replicate', 'remove', 'mts', '--all', '--force');
    expect(await minio.admin.sites()).toMatchObject({ enabled: false });
  });
});

it(
  "site replication that MinIO set up keeps working when mts takes over one site's drives, and when MinIO takes them back",
  { tags: ['soak'] },
  async () => {
    await using a = await TestSite.start('a', { program: MINIO });
    await using b = await TestSite.start('b', { program: MINIO });
    await joinWithData(a, b);
    for (const [round, program] of [undefined, MINIO].entries()) {
      await a.restartAs(program);
      await expect.poll(async () => (await a.admin.sites()).enabled, WAIT).toBe(true);
      await a.put(`from-a-${round}`);
      await expectSameVersions(a, b, round + 1);
      await expectPermissions(b, await a.addUser(`user-${round}`, 'listers'), ['list']);
      await a.s3.createBucket(`bucket-${round}`);
      await expect.poll(() => b.buckets(), WAIT).toContain(`bucket-${round}`);
    }
  },
);

it.each([
  ['a', 'b', 'c'],
  ['c', 'b', 'a'],
])(
  'converts three MinIO sites in place in the order %s, %s, %s, while users change on each',
  EXHAUSTIVE,
  async (...order) => {
    await using a = await TestSite.start('a', { program: MINIO });
    await using b = await TestSite.start('b', { program: MINIO });
    await using c = await TestSite.start('c', { program: MINIO });
    const sites = [a, b, c];
    await a.s3.createBucket(BUCKET);
    await a.join(b, c);
    let revoked = await a.addUser('first', 'readwrite');
    for (const name of order) {
      await sites.find((site) => site.name === name)!.restartAs(undefined);
      // MinIO takes a restarted peer for offline until its next health check, and never repeats a revocation.
      for (const { admin } of sites)
        await expect
          .poll(async () => (await admin.targets(BUCKET)).map(({ isOnline }) => isOnline), WAIT)
          .toEqual([true, true]);
      for (const site of sites) {
        const added = await vi.waitFor(() => site.addUser(`${name}-by-${site.name}`, 'readwrite'), WAIT);
        await site.iam.users.remove(revoked.accessKey);
        for (const other of sites) await expectPermissions(other, added, ['list', 'tags']);
        for (const other of sites) await expectPermissions(other, revoked, []);
        revoked = added;
      }
    }
  },
);

it('the replicate commands work against MinIO', EXHAUSTIVE, async () => {
  await using source = await TestSite.start('source', { program: MINIO });
  await using target = await TestSite.start('target');
  await replicateCommands(source, target);
});
