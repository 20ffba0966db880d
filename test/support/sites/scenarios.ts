/** What must hold between any two joined sites, whichever programs they run. The scenarios share one pair of sites. */
import { expect, vi } from 'vitest';

import { Admin } from '../../../src/shared/client/admin/index.js';
import { allowing, BUCKET, keyOf, setPolicy, WAIT, type Key, type TestSite } from './site.js';

export const tagging = (value: string): string =>
  `<Tagging><TagSet><Tag><Key>owner</Key><Value>${value}</Value></Tag></TagSet></Tagging>`;

export const expectPermissions = (site: TestSite, key: Key, permissions: readonly string[]): Promise<void> =>
  vi.waitFor(
    async () => expect(await site.permissions(key), `${key.accessKey} on ${site.name}`).toEqual(permissions),
    WAIT,
  );

export async function expectSameVersions(
  one: TestSite,
  other: TestSite,
  count: number,
  bucket = BUCKET,
): Promise<void> {
  const compare = async (): Promise<void> => {
    const versions = await one.versions(bucket);
    expect(versions).toHaveLength(count);
    expect(await other.versions(bucket)).toEqual(versions);
  };
  await vi.waitFor(compare, WAIT);
}

/** `first` has data and identities when it adds `second`. */
export async function joinWithData(first: TestSite, second: TestSite): Promise<void> {
  await first.s3.createBucket(BUCKET);
  await first.setSetting('tagging', tagging('before'));
  await first.iam.policies.create('listers', JSON.stringify(allowing('ListBucket')));
  const early = await first.addUser('early', 'listers');
  const key = await first.addAccessKey('early', 'early-key');
  const ofRoot = await first.addAccessKey(first.root.accessKey, 'key-of-root');
  await first.join(second);
  expect((await second.admin.sites()).sites?.map(({ name }) => name)).toEqual([first.name, second.name].sort());
  await expectPermissions(second, early, ['list']);
  await expectPermissions(second, key, ['list']);
  expect(await second.permissions(ofRoot)).toEqual([]);
  expect(await second.setting('tagging')).toContain('before');
}

export async function bucketsFollow(here: TestSite, there: TestSite): Promise<void> {
  const bucket = `made-on-${here.name}`;
  await here.s3.createBucket(bucket);
  await expect.poll(() => there.s3.versioningOf(bucket), WAIT).toBe('Enabled');
  await here.put('from-here', bucket);
  await there.put('from-there', bucket);
  await expectSameVersions(here, there, 2, bucket);

  const statement = {
    Effect: 'Allow',
    Principal: '*',
    Action: 's3:GetObject',
    Resource: `arn:aws:s3:::${bucket}/public/*`,
  };
  const rule =
    '<Rule><ID>logs</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter><Expiration><Days>9</Days></Expiration></Rule>';
  const settings = [
    ['tagging', tagging('archive'), 'archive'],
    ['policy', JSON.stringify({ Version: '2012-10-17', Statement: [statement] }), 'public/*'],
    ['lifecycle', `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`, '<Days>9</Days>'],
  ] as const;
  for (const [name, document, part] of settings) {
    await here.setSetting(name, document, bucket);
    await expect.poll(() => there.setting(name, bucket), { ...WAIT, message: name }).toContain(part);
    // MinIO sends lifecycle changes with its healing, every 30 seconds.
    if (name === 'lifecycle') continue;
    await here.setSetting(name, '', bucket);
    await expect.poll(() => there.setting(name, bucket), { ...WAIT, message: name }).toBe('');
  }
  await new Admin(here.s3).setQuota(bucket, 1 << 30);
  await expect.poll(async () => (await new Admin(there.s3).quota(bucket)).quota, WAIT).toBe(1 << 30);
  await expect(here.s3.setVersioning(bucket, 'Suspended')).rejects.toMatchObject({ code: 'InvalidBucketState' });

  const locked = `locked-on-${here.name}`;
  await here.s3.createBucket(locked, { withLock: true });
  const retention = '<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>3</Days></DefaultRetention></Rule>';
  const lock = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${retention}</ObjectLockConfiguration>`;
  await here.setSetting('object-lock', lock, locked);
  await expect.poll(() => there.setting('object-lock', locked), WAIT).toContain('<Days>3</Days>');
  await here.s3.deleteBucket(locked);
  await expect.poll(() => there.buckets(), WAIT).not.toContain(locked);
}

export async function identitiesFollow(here: TestSite, there: TestSite): Promise<void> {
  const [name, group, policy] = [`user-of-${here.name}`, `group-of-${here.name}`, `policy-of-${here.name}`];
  await here.iam.policies.create(policy, JSON.stringify(allowing('ListBucket')));
  const user = await here.addUser(name);
  await here.iam.groups.add(group, [name]);
  await here.iam.policies.attach([policy], { group });
  await expectPermissions(there, user, ['list']);
  await here.iam.policies.create(policy, JSON.stringify(allowing('ListBucket', 'GetBucketTagging')));
  await expectPermissions(there, user, ['list', 'tags']);

  const key = await here.addAccessKey(name, `key-of-${here.name}`, allowing('ListBucket'));
  await expectPermissions(there, key, ['list']);
  await here.iam.accessKeys.edit(key.accessKey, { newPolicy: allowing('GetBucketTagging') });
  await expectPermissions(there, key, ['tags']);
  await there.iam.accessKeys.remove(key.accessKey);
  await expectPermissions(here, key, []);
  const temporary = await here.temporaryKey(user, allowing('ListBucket'));
  await expectPermissions(there, temporary, ['list']);

  await here.iam.users.setStatus(name, 'disabled');
  await expectPermissions(there, user, []);
  await here.iam.users.setStatus(name, 'enabled');
  await expectPermissions(there, user, ['list', 'tags']);
  await here.iam.groups.remove(group, [name]);
  await expectPermissions(there, user, []);
  await here.iam.groups.remove(group, []);
  await here.iam.users.remove(name);
  await here.iam.policies.remove(policy);
  const names = async (): Promise<string[]> => [
    ...Object.keys(await there.iam.users.list()),
    ...(await there.iam.groups.list()),
    ...(await there.iam.policies.list()),
  ];
  await expect.poll(async () => (await names()).filter((one) => [name, group, policy].includes(one)), WAIT).toEqual([]);
}

/** Credentials are revoked on `here` while `there` is down. An mts site is then killed, so its outbox must be durable. */
export async function revocationsSurviveOutage(here: TestSite, there: TestSite, isMts: boolean): Promise<void> {
  const named = (name: string): string => `${name}-${here.name}`;
  const [removed, disabled, detached, owner] = [
    await here.addUser(named('removed'), 'listers'),
    await here.addUser(named('disabled'), 'listers'),
    await here.addUser(named('detached'), 'listers'),
    await here.addUser(named('owner'), 'listers'),
  ];
  const key = await here.addAccessKey(owner.accessKey, named('key'));
  const revoked = [removed, disabled, detached, key];
  // MinIO leaves no trace of these two changes that a peer could find.
  if (isMts) revoked.push(await here.temporaryKey(owner), owner);
  // The removal of a user also changes their group on the peer, which must not pass for a later change of that group.
  const [team, member] = [named('team'), await here.addUser(named('member'))];
  await here.iam.groups.add(team, [removed.accessKey, member.accessKey]);
  await setPolicy(here.s3, team, 'listers', true);
  revoked.push(member);
  for (const one of revoked) await expectPermissions(there, one, ['list']);
  await there.server.end();

  await here.iam.groups.remove(team, [member.accessKey]);
  await here.iam.users.remove(removed.accessKey);
  await here.iam.users.setStatus(disabled.accessKey, 'disabled');
  await here.iam.policies.detach(['listers'], { user: detached.accessKey });
  await here.iam.accessKeys.remove(key.accessKey);
  const rotated = { ...owner, secretKey: keyOf('rotated').secretKey };
  if (isMts) {
    await here.iam.accessKeys.revokeTemporary(owner.accessKey);
    await here.iam.users.add(owner.accessKey, rotated.secretKey);
    await here.server.end('SIGKILL');
    await here.server.start();
  }
  await there.server.start();
  await expectPermissions(there, isMts ? rotated : owner, ['list']);
  for (const one of revoked) await expectPermissions(there, one, []);
  for (const one of revoked) await expectPermissions(here, one, []);
}

/** `here` deletes two buckets that `there` does not see deleted; `there` writes to one of them in the meantime. */
export async function deletionSparesUnreplicated(here: TestSite, there: TestSite, isMts: boolean): Promise<void> {
  const [kept, gone] = [`kept-by-${there.name}`, `gone-from-${here.name}`];
  for (const bucket of [kept, gone]) {
    await here.s3.createBucket(bucket);
    // MinIO refuses to force the deletion of a replicated bucket, so its buckets stay empty.
    if (isMts) await here.put('replicated', bucket);
    await expectSameVersions(here, there, isMts ? 1 : 0, bucket);
  }
  await there.server.end();
  for (const bucket of [kept, gone]) await here.s3.deleteBucket(bucket, { force: isMts });
  await here.server.end();
  await there.server.start();
  await there.put('unreplicated', kept);
  await here.server.start();
  await expect.poll(() => there.buckets(), WAIT).not.toContain(gone);
  // A listing also makes MinIO retry what it failed to send.
  await vi.waitFor(async () => {
    for (const site of [there, here]) expect(await site.keys(kept), site.name).toContain('unreplicated');
  }, WAIT);
  expect(await here.buckets()).not.toContain(gone);
}
