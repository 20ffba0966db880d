/** `replicate verify --repair` copies the identities that MinIO could not deliver, and undoes no revocation. */
import { expect, it } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { tagsOfHead } from '../../src/shared/client/index.js';
import { compareSites } from '../../src/shared/client/verify/site.js';
import { updateVersion } from '../../src/shared/client/versions/update-version.js';
import { runMts } from '../support/clients/mts.js';
import { Site } from '../support/servers/replication-site.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { oddPolicy } from '../support/models/sites/documents.js';
import { allowing, BUCKET, keyOf, TestSite, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

it(
  'copies missing identities and new secret keys, unless they were revoked meanwhile',
  { tags: ['soak'] },
  async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using next = await Member.start('new');
    const allow = (user: string) => old.iam.policies.attach(['readwrite'], { user });
    const losses = async function* (repair: boolean | 'dry-run') {
      const options = { withBytes: false, repair, signal: new AbortController().signal };
      for await (const line of compareSites(old.s3, next.s3, options)) if ('kind' in line && line.isLoss) yield line;
    };
    const repaired = async (repair: boolean | 'dry-run', onLine?: () => Promise<unknown>) => {
      const names: string[] = [];
      for await (const { kind, name, queued, repairable } of losses(repair)) {
        names.push(`${kind} ${name}: ${queued ?? repairable}`);
        await onLine?.();
      }
      return names.sort();
    };
    for (const name of ['anna', 'bert']) await old.putUser(keyOf(name)).then(() => allow(name));
    await old.join([next]);
    await expect.poll(() => repaired(false), WAIT).toEqual([]);

    // Of MinIO's changes, only updates of access keys arrive, and mts cannot find the new secret keys in its export.
    old.gateway.refuses = /export-iam/;
    next.gateway.refuses = /"crSvcAcc(Create|Delete)":\{|"type":"(policy|iam-user|group-info|policy-mapping)"/;
    const waits = async () => (await next.sites.sitesStatus({})).mts?.waits?.join();
    const refuseUpdate = (accessKey: string) =>
      expect
        .poll(() => old.editKey(accessKey, { newPolicy: oddPolicy('docs') }).then(waits), WAIT)
        .toMatch(new RegExp(`"${accessKey}" from another site was refused.*mts replicate verify --repair old new`));
    const rotated = { accessKey: 'anna', secretKey: 'rotated-secret' };
    await old.iam.policies.create('listers', JSON.stringify(allowing('ListBucket')));
    for (const user of [rotated, keyOf('cleo')]) await old.putUser(user);
    await old.iam.groups.add('staff', ['cleo']);
    await old.iam.policies.attach(['readwrite'], { group: 'staff' });
    await old.addKey('cleo', keyOf('cleo-key'));
    // Policies that MinIO holds, and that mts refuses from a client.
    const odd = oddPolicy('docs');
    await old.admin('PUT', 'add-canned-policy', { name: 'odd' }, Buffer.from(JSON.stringify(odd)));
    await old.iam.accessKeys.create({ ...keyOf('odd-key'), targetUser: 'cleo', policy: odd });
    await refuseUpdate('odd-key');
    const all = [
      'access key cleo-key',
      'access key odd-key',
      'group staff',
      'policies of group staff',
      'policy listers',
      'policy odd',
      'user anna',
      'user cleo',
    ];
    expect(await repaired('dry-run')).toEqual(all.map((name) => `${name}: true`));
    expect(await next.accepts(rotated)).toBe(false);
    expect(await repaired(true)).toEqual(all.map((name) => `${name}: true`));
    expect(await repaired(false)).toEqual([]);
    expect(await waits()).toBe('');
    const restricted = new Site({ url: next.address.url, ...keyOf('odd-key') });
    await expect(restricted.s3.createBucket('denied')).rejects.toMatchObject({ code: 'AccessDenied' });
    restricted.close();
    await expect(next.iam.import(await old.iam.export())).rejects.toThrow(/Nothing was imported.*PrincipalTag/);
    for (const site of [old, next]) {
      for (const key of [rotated, keyOf('cleo'), keyOf('cleo-key')]) expect(await site.accepts(key)).toBe(true);
      expect(await site.accepts(keyOf('anna'))).toBe(false);
    }

    await old.addKey('cleo', keyOf('brief-key'));
    await refuseUpdate('brief-key');
    await old.iam.accessKeys.remove('brief-key');
    await expect.poll(waits, WAIT).toBe('');

    // Both users are removed on MinIO after the first of them was copied.
    const late = ['dora', 'emil'];
    for (const name of late) await old.putUser(keyOf(name));
    const outcomes = await repaired(true, () => Promise.allSettled(late.map((name) => old.iam.users.remove(name))));
    expect(outcomes.map((line) => line.split(': ')[1]).sort()).toEqual(['false', 'true']);
    expect(Object.keys(await old.iam.users.list()).sort()).toEqual(['anna', 'bert', 'cleo']);
    await expect.poll(() => repaired(false), WAIT).toEqual([]);

    old.gateway.refuses = /peer\/iam-item/;
    await next.iam.users.remove('bert');
    expect(await repaired(true)).toEqual(['policies of user bert: false', 'user bert: false']);
    expect(await next.accepts(keyOf('bert'))).toBe(false);
  },
);

it('names the quota that keeps a deletion from MinIO, until it is raised', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('full');
  await old.put('full', 'large', 'x'.repeat(2000));
  await old.s3.setVersioning('full', 'Enabled');
  await old.put('full', 'hidden', '');
  await old.s3.setVersioning('full', 'Suspended');
  await old.mark('full', 'hidden');
  await new Admin(old.s3).setQuota('full', 1000);
  await old.join([next]);
  await expect.poll(() => old.versions('full').then(() => next.versions('full')), WAIT).toHaveLength(3);
  // MinIO enforces a quota once its scanner has measured the bucket.
  await expect.poll(() => old.put('full', 'probe', '').catch(String), { ...WAIT, interval: 1000 }).toMatch(/quota/i);
  await next.s3.delete('full', 'hidden', { versionId: 'null' });
  const waits = async () => (await next.sites.sitesStatus({})).mts?.waits?.join();
  await expect.poll(waits, WAIT).toMatch(/site old has not accepted 1 change.*full\/hidden.*mts quota set/);
  await new Admin(old.s3).setQuota('full', 1e9);
  await expect.poll(waits, WAIT).toBe('');
  expect(await old.keys('full')).toContain('hidden');
});

it.each(RELEASES)(
  'repairs a removal of tags on MinIO $date, and never undoes it',
  { tags: ['soak'] },
  async ({ program }) => {
    await using old = await TestSite.start('old', { program });
    await using next = await TestSite.start('new');
    await old.join(next);
    await next.s3.createBucket(BUCKET);
    const [bucket, key] = [BUCKET, 'a[1]'];
    const { versionId = '' } = await next.s3.put(bucket, key, Buffer.from('a'));
    const sent = ({ s3 }: TestSite): Promise<void> =>
      expect
        .poll(async () => (await s3.head(bucket, key)).headers['x-amz-replication-status'], WAIT)
        .toMatch(/COMPLETED|REPLICA/);
    const tagsAfterRepair = async (...route: string[]): Promise<string[]> => {
      await runMts(['replicate', 'verify', '--repair', ...route], { ...old.alias, ...next.alias });
      return Promise.all([old, next].map(async ({ s3 }) => tagsOfHead(s3, bucket, await s3.head(bucket, key))));
    };
    await sent(next);
    await updateVersion({ s3: next.s3, bucket, key, versionId, signal: new AbortController().signal }, { tags: 'a=1' });
    await sent(next);
    await old.s3.request({ method: 'DELETE', bucket, key, query: { tagging: '', versionId } });
    await sent(old);
    // Early releases do not send the removal, so only a repair applies it on mts.
    expect((await tagsAfterRepair('new', 'old'))[0]).toBe('');
    expect(await tagsAfterRepair('old', 'new')).toEqual(['', '']);
  },
);
