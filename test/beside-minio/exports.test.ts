/** Exports and imports in both directions, and the migration check, with each supported release of MinIO. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { Configuration } from '../../src/shared/client/configuration/index.js';
import { Identities } from '../../src/shared/client/identities/index.js';
import { compareSites } from '../../src/shared/client/verify/site.js';
import { runMts } from '../support/clients/mts.js';
import { KMS } from '../support/models/sites/member.js';
import { tagging } from '../support/sites/scenarios.js';
import { allowing, BUCKET, keyOf, setPolicy, TestSite, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';

const EXPIRATION = new Date(Math.floor(Date.now() / 1000 + 86_400) * 1000);
const lifecycle = (filter: string): string =>
  `<LifecycleConfiguration><Rule><ID>logs</ID><Status>Enabled</Status><Filter>${filter}</Filter>` +
  '<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>';

async function fill(site: TestSite): Promise<void> {
  const { s3, iam } = site;
  await s3.createBucket(BUCKET);
  await s3.setVersioning(BUCKET, 'Enabled');
  await s3.createBucket('records', { withLock: true });
  await s3.setEncryption('records', { algorithm: 'AES256' });
  await new Admin(s3).setQuota(BUCKET, 1e9);
  const Statement = [{ ...allowing('GetObject').Statement[0], Principal: '*' }];
  await site.setSetting('policy', JSON.stringify({ Version: '2012-10-17', Statement }));
  await site.setSetting('tagging', tagging('archive'));
  await site.setSetting('lifecycle', lifecycle('<Prefix>logs/</Prefix>'));
  await iam.policies.create('listers', JSON.stringify(allowing('ListBucket')));
  for (const name of ['anna', 'bert']) await site.addUser(name, 'readwrite');
  await iam.users.setStatus('bert', 'disabled');
  await iam.groups.add('staff', ['anna']);
  await setPolicy(s3, 'staff', 'listers', true);
  await iam.groups.add('former', ['bert']);
  await iam.groups.setStatus('former', 'disabled');
  await site.addAccessKey('anna', 'plain-key');
  const policy = allowing('ListBucket');
  await iam.accessKeys.create({
    ...keyOf('brief-key'),
    targetUser: 'anna',
    name: 'ci',
    policy,
    expiration: EXPIRATION,
  });
  await site.addAccessKey('anna', 'disabled-key', policy);
  await iam.accessKeys.edit('disabled-key', { newStatus: 'off', newPolicy: policy });
}

describe.each(RELEASES)('MinIO $date', ({ program, date }) => {
  let old: TestSite;
  let next: TestSite;
  let back: TestSite;
  const routes = (): (readonly [from: TestSite, to: TestSite])[] => [
    [old, next],
    [next, back],
  ];

  beforeAll(async () => {
    old = await TestSite.start('old', { program, env: KMS });
    next = await TestSite.start('new', { env: KMS });
    back = await TestSite.start('back', { program, env: KMS });
    await fill(old);
  });
  afterAll(() => Promise.all([old, next, back].map((site) => site[Symbol.asyncDispose]())));

  it('passes doctor --migration, which names its bucket policy, and mentions --replicate-ilm-expiry only for a release before 2024', async () => {
    const { code, stdout } = await runMts(['doctor', '--migration', 'old'], old.alias);
    expect(code, stdout).toBe(0);
    expect(stdout).toContain(`bucket policy: ${BUCKET}`);
    expect(stdout.includes('--replicate-ilm-expiry')).toBe(date < '2024');
  });

  it('exchanges identities and bucket settings with mts', async () => {
    for (const [from, to] of routes()) {
      await to.iam.import(await from.iam.export());
      await new Admin(to.s3).importBuckets(await new Admin(from.s3).exportBuckets(''), '');
      const losses: object[] = [];
      for await (const line of compareSites(old.s3, to.s3, { withBytes: false, signal: new AbortController().signal }))
        if ('isLoss' in line && line.isLoss) losses.push(line);
      expect(losses, to.name).toEqual([]);
      const { name, expiration = '' } = await to.iam.accessKeys.serviceAccount('brief-key');
      expect([name, new Date(expiration)]).toEqual(['ci', EXPIRATION]);
      expect(await to.permissions(keyOf('plain-key'))).toEqual(['list', 'tags']);
      expect(await to.permissions(keyOf('brief-key'))).toEqual(['list']);
    }
  });

  it('exchanges configuration exports with mts, and the import of a setting that MinIO lacks is refused', async () => {
    const of = ({ s3 }: TestSite): Configuration => new Configuration(s3);
    // MinIO shows the region only after a restart, and old releases are healthy before they have loaded it.
    const restart = async (site: TestSite): Promise<void> => {
      await site.restartAs(program);
      await expect.poll(() => of(site).get('region'), WAIT).toContain('us-east-1');
    };
    const settings = [
      ['api', 'cors_allow_origin=https://app.invalid'],
      ['compression', 'extensions=.log'],
      ['region', 'name=us-east-1'],
    ] as const;
    for (const setting of settings) await of(old).set(setting.join(' '));
    await restart(old);
    for (const [from, to] of routes()) {
      await of(to).import(await of(from).export());
      if (to === back) await restart(back);
      for (const [name, pair] of settings) expect(await of(to).get(name), to.name).toContain(pair);
    }
    await of(next).set('heal max_io=7');
    await expect(of(back).import(await of(next).export())).rejects.toThrow(/does not support heal max_io/);
  });

  if (date < '2024-08')
    it('makes an export of buckets or identities fail, instead of being incomplete, if the user lacks a permission that the export needs', async () => {
      const Statement = [{ Effect: 'Allow', Action: ['admin:ExportIAM', 'admin:ExportBucketMetadata'] }];
      await old.iam.policies.create('exporters', JSON.stringify({ Version: '2012-10-17', Statement }));
      const s3 = old.client(await old.addUser('exporter', 'exporters'));
      await expect(new Admin(s3).exportBuckets('')).rejects.toThrow(/incomplete.*s3:GetBucketPolicy/);
      await expect(new Identities(s3).export()).rejects.toThrow(/incomplete.*admin:ListServiceAccounts/);
    });

  if (date < '2024')
    it('does not receive a bucket import that has a lifecycle rule with a size condition, which this release would ignore', async () => {
      await next.s3.createBucket('sized');
      const filter = '<And><Prefix>a</Prefix><ObjectSizeLessThan>9</ObjectSizeLessThan></And>';
      await next.setSetting('lifecycle', lifecycle(filter), 'sized');
      const archive = await new Admin(next.s3).exportBuckets('sized');
      await expect(new Admin(back.s3).importBuckets(archive, '')).rejects.toThrow(/ObjectSizeLessThan/);
      expect(await back.buckets()).not.toContain('sized');
    });
});
