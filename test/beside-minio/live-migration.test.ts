/** Runs the commands of docs/live-migration.md against a real MinIO, while a client writes and reads, and users change. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { plural } from '../../src/shared/base/index.js';
import { isS3Error, readText, requireJoinable, type S3 } from '../../src/shared/client/index.js';
import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { expectPermissions } from '../support/sites/scenarios.js';
import { allowing, BUCKET as NEW_BUCKET, keyOf, TestSite, WAIT } from '../support/sites/site.js';
import { followPipes, STEPS } from './migration-guide.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const BUCKET = 'photos';
const DEFAULT_RETENTION =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>' +
  '<Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>';
const LIFECYCLE =
  '<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>' +
  '<NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration></Rule>' +
  '</LifecycleConfiguration>';

/** An application behind a load balancer. Any failed request fails the test. */
class Application {
  readonly written: string[] = [];
  #isStopped = false;
  #isReadOnly = false;
  readonly #running: Promise<void>;

  constructor(public s3: S3) {
    this.#running = this.#run();
    this.#running.catch(() => undefined);
  }

  /** Resolves after it has written more objects to the given site. */
  async use(s3: S3): Promise<void> {
    this.s3 = s3;
    const count = this.written.length + 3;
    await Promise.race([this.#running, expect.poll(() => this.written.length, WAIT).toBeGreaterThan(count)]);
  }

  /** On a busy machine, every comparison would find a write that is still being replicated. */
  async withoutWrites(work: () => Promise<void>): Promise<void> {
    this.#isReadOnly = true;
    await work();
    this.#isReadOnly = false;
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const key = `live/${String(this.written.length).padStart(5, '0')}`;
      await this.s3.put(BUCKET, key, Buffer.from(key));
      this.written.push(key);
      // After a switch, this is a read from the other site than the write.
      do {
        await sleep(400);
        expect(await readText((await this.s3.get(BUCKET, key)).body)).toBe(key);
      } while (this.#isReadOnly && !this.#isStopped);
    }
  }
}

const REVOCATIONS: readonly ((site: TestSite, user: string) => Promise<unknown>)[] = [
  ({ iam }, user) => iam.users.remove(user),
  ({ iam }, user) => iam.users.setStatus(user, 'disabled'),
  ({ iam }, user) => iam.policies.detach(['readwrite'], { user }),
];

/** The users whom administrators add and revoke during the migration. */
class Users {
  readonly #valid: string[] = [];
  readonly #revoked: string[] = [];

  async add(site: TestSite): Promise<void> {
    const name = `user-${this.#valid.length + this.#revoked.length}`;
    await site.addUser(name, 'readwrite');
    this.#valid.push(name);
  }

  /** Revokes the oldest valid user, in the next of the ways. */
  async revoke(site: TestSite): Promise<void> {
    await REVOCATIONS[this.#revoked.length % REVOCATIONS.length]!(site, this.#valid[0]!);
    this.#revoked.push(this.#valid.shift()!);
  }

  /** Each site adds a user, and revokes one. */
  async changeOn(...sites: TestSite[]): Promise<void> {
    for (const site of sites) await this.add(site).then(() => this.revoke(site));
    for (const site of sites) await expect.poll(() => this.acceptedBy(site), WAIT).toEqual(this.#valid);
  }

  private async acceptedBy(site: TestSite): Promise<string[]> {
    const accepted: string[] = [];
    for (const name of [...this.#revoked, ...this.#valid]) {
      try {
        await site.client(keyOf(name)).listObjects(BUCKET);
        accepted.push(name);
      } catch (error) {
        if (!isS3Error(error) || error.status !== 403) throw error;
      }
    }
    return accepted;
  }
}

/** In a container, MinIO's nodes need an address outside 127.0.0.0/8: see docs/internals/testing.md. */
const nodeHost = process.env['MTS_TEST_NODE_HOST'];
const canFormCluster = nodeHost !== undefined || !['/.dockerenv', '/run/.containerenv'].some(existsSync);
const CASES = [...RELEASES.map((release) => ({ ...release, nodeCount: 1 })), { ...RELEASES[0]!, nodeCount: 3 }];

for (const [index, { program, date, nodeCount }] of CASES.entries())
  it.runIf(nodeCount === 1 || canFormCluster)(
    `a migration from MinIO ${date} on ${plural(nodeCount, 'node')} to mts, its rollback and a second migration fail no request and lose no write`,
    { timeout: 400_000, tags: index === 0 ? [] : ['soak'] },
    () => migrate(program, nodeCount, date > '2023-12'),
  );

/** A bucket and an access key that are created on mts reach MinIO, and so does each kind of revocation. */
async function expectChangesToReturn(old: TestSite, next: TestSite): Promise<void> {
  await next.s3.createBucket(NEW_BUCKET);
  await next.put('report');
  await expect.poll(() => old.keys(), WAIT).toEqual(['report']);
  const [removed, disabled, owner] = [keyOf('removed'), keyOf('disabled'), keyOf('app')];
  const key = await next.addAccessKey('app', 'later-key');
  const revoked = [removed, disabled, key, await old.temporaryKey(owner)];
  for (const one of revoked) for (const site of [old, next]) await expectPermissions(site, one, ['list', 'tags']);
  const expectDelivered = (): Promise<void> =>
    expect.poll(async () => (await next.admin.sitesStatus({})).mts?.peers, WAIT).toMatchObject([{ pendingChanges: 0 }]);
  revoked.push(await next.temporaryKey(owner));
  await expectDelivered();
  await next.iam.users.remove(removed.accessKey);
  await next.iam.users.setStatus(disabled.accessKey, 'disabled');
  await next.iam.accessKeys.remove(key.accessKey);
  await next.iam.accessKeys.revokeTemporary(owner.accessKey);
  for (const one of revoked) await expectPermissions(old, one, []);
  await expectDelivered();
}

async function migrate(program: string, nodeCount: number, replicatesExpiry: boolean): Promise<void> {
  using folder = temporaryFolder('live-migration');
  const env = { MINIO_SITE_REGION: 'eu-central-1' };
  await using old = await TestSite.start('old', { program, env, nodeCount, nodeHost });
  await using next = await TestSite.start('new', { env, nodeCount, root: old.root });
  await using backup = await TestSite.start('backup', { program: MINIO });
  const aliases = { ...old.alias, ...next.alias };
  const backupUrl = backup.alias['MC_HOST_backup']!;
  const existing = ['archive/a', 'archive/b', 'archive/c'];
  for (const bucket of [BUCKET, 'unversioned']) {
    await old.s3.createBucket(bucket);
    for (const key of existing) await old.put(key, bucket);
  }
  // MinIO serves this object, but does not list it.
  await old.put('archive/a/below', 'unversioned');
  await old.s3.createBucket('records', { withLock: true });
  await old.setSetting('object-lock', DEFAULT_RETENTION, 'records');
  await old.put('locked', 'records');
  await backup.s3.createBucket(BUCKET);
  for (const { s3 } of [old, backup]) await s3.setVersioning(BUCKET, 'Enabled');
  await old.setSetting('lifecycle', LIFECYCLE, BUCKET);
  const addBackup = [
    'replicate',
    'add',
    `old/${BUCKET}`,
    '--remote-bucket',
    `${backupUrl}/${BUCKET}`,
    '--priority',
    '1',
  ];
  expect(await runMts(addBackup, aliases)).toMatchObject({ code: 0 });
  const rootKey = await old.addAccessKey(old.root.accessKey, 'root-key', allowing('ListBucket'));
  const secretFile = join(folder.toString(), 'secret.txt');
  await writeFile(secretFile, `${rootKey.secretKey}\n`);
  const filledIn = (word: string): string =>
    word
      .replace('secret.txt', secretFile)
      .replace('ROOT-KEY', rootKey.accessKey)
      .replace('key-policy.json', join(folder.toString(), 'key-policy.json'))
      .replace('BACKUP-URL', backupUrl);
  for (const name of ['app', 'removed', 'disabled']) await old.addUser(name, 'readwrite');
  const key = await old.addAccessKey('app', 'app-key');
  const [onOld, onNew] = [old.client(key), next.client(key)];

  for (const { s3 } of [old, next]) await requireJoinable(s3, { replicatesExpiry });
  if (!replicatesExpiry)
    await expect(requireJoinable(old.s3, { replicatesExpiry: true })).rejects.toThrow(/lifecycle expiration/);

  const done = new Set<string>();
  const follow = async (heading: string): Promise<void> => {
    done.add(heading);
    for (const line of STEPS.get(heading)!) {
      const words = line.filter((word) => replicatesExpiry || word !== '--replicate-ilm-expiry').map(filledIn);
      const run = (): ReturnType<typeof runMts> => runMts(words, aliases);
      // The guide says to repeat these.
      if (words.includes('verify')) {
        if ((await run()).code !== 0)
          await application.withoutWrites(() => expect.poll(run, WAIT).toMatchObject({ code: 0 }));
      } else if (words.join(' ').includes('resync status'))
        await expect.poll(async () => (await run()).stdout, WAIT).toContain('Status: Completed');
      else if (words.includes('>')) await writeFile(words.at(-1)!, (await runMts(words.slice(0, -2), aliases)).stdout);
      else expect(await run(), words.join(' ')).toMatchObject({ code: 0 });
    }
  };

  const users = new Users();
  await users.add(old);
  const application = new Application(onOld);
  try {
    await application.use(onOld);
    await Promise.all([follow('1. Join the sites'), users.add(old).then(() => users.revoke(old))]);
    await users.changeOn(next, old);
    await follow('2. Copy the existing objects');
    const early = await runMts(['replicate', 'verify', '--json', 'old', 'new'], aliases);
    expect(early.code).toBe(1);
    expect(early.objects.filter((line) => line['isNotReplicated'] === true)).toMatchObject([
      { kind: 'access key', name: rootKey.accessKey },
      ...(replicatesExpiry ? [] : [{ bucket: BUCKET, name: 'lifecycle expiration' }]),
      { bucket: BUCKET, name: 'replication rule' },
    ]);
    for (const { remedy } of early.objects) await followPipes(String(remedy), aliases);
    for (const heading of ['3. Recreate what is not replicated', '4. Compare']) await follow(heading);
    await application.use(onNew);
    await follow('5. Switch the clients');
    await expectChangesToReturn(old, next);
    await users.changeOn(old, next);
    await follow('Rollback');
    await application.use(onOld);
    await users.changeOn(next, old);
    const beforeRollback = [...existing, ...application.written];
    await expect.poll(() => old.keys(BUCKET), WAIT).toEqual(expect.arrayContaining(beforeRollback));
    await application.use(onNew);
    await follow('6. Remove MinIO');
    await old.kill();
    await users.changeOn(next);
    await application.use(onNew);
  } finally {
    await application.stop();
  }
  expect(await next.keys(BUCKET)).toEqual([...existing, ...application.written]);
  await expect.poll(() => backup.keys(BUCKET), WAIT).toEqual(expect.arrayContaining(application.written));
  expect(await next.keys('unversioned')).toEqual([...existing, 'archive/a/below'].sort());
  expect(await next.setting('object-lock', 'records')).toContain('<Mode>COMPLIANCE</Mode><Days>30</Days>');
  expect((await next.s3.head('records', 'locked')).headers['x-amz-object-lock-mode']).toBe('COMPLIANCE');
  expect(await next.setting('lifecycle', BUCKET)).toContain('<NoncurrentDays>30</NoncurrentDays>');
  expect(await next.permissions(rootKey)).toEqual(['list']);
  expect([...done]).toEqual([...STEPS.keys()]);
}
