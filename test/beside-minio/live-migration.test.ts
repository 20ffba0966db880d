// @module-tag soak
/** Runs the commands of docs/live-migration.md against a real MinIO, while a client writes and reads without a pause. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { readText, type S3 } from '../../src/shared/client/index.js';
import { runMts } from '../support/clients/mts.js';
import { TestSite, WAIT } from '../support/sites/site.js';
import { STEPS } from './migration-guide.js';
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
      await sleep(400);
      expect(await readText((await this.s3.get(BUCKET, key)).body)).toBe(key);
    }
  }
}

it(
  'migrates to mts, back to MinIO and to mts again without a failed request or a lost write',
  { timeout: 400_000 },
  async () => {
    const env = { MINIO_SITE_REGION: 'eu-central-1' };
    await using old = await TestSite.start('old', { program: MINIO, env });
    await using next = await TestSite.start('new', { env });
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
    const rootKey = await old.addAccessKey(old.root.accessKey, 'root-key');
    const filledIn = (word: string): string =>
      word
        .replace('ROOT-KEY-SECRET', rootKey.secretKey)
        .replace('ROOT-KEY', rootKey.accessKey)
        .replace('BACKUP-URL', backupUrl);
    await old.addUser('app', 'readwrite');
    const key = await old.addAccessKey('app', 'app-key');
    const [onOld, onNew] = [old.client(key), next.client(key)];

    const done = new Set<string>();
    const follow = async (heading: string): Promise<void> => {
      done.add(heading);
      for (const words of STEPS.get(heading)!) {
        const run = (): ReturnType<typeof runMts> => runMts(words.map(filledIn), aliases);
        // The guide says to repeat these.
        if (words.includes('verify')) await expect.poll(run, WAIT).toMatchObject({ code: 0 });
        else if (words.join(' ').includes('resync status'))
          await expect.poll(async () => (await run()).stdout, WAIT).toContain('Status: Completed');
        else expect(await run(), words.join(' ')).toMatchObject({ code: 0 });
      }
    };

    const application = new Application(onOld);
    try {
      await application.use(onOld);
      for (const heading of ['1. Join the sites', '2. Copy the existing objects']) await follow(heading);
      const early = await runMts(['replicate', 'verify', '--json', 'old', 'new'], aliases);
      expect(early.code).toBe(1);
      expect(early.objects.filter((line) => line['isNotReplicated'] === true)).toMatchObject([
        { kind: 'access key', name: rootKey.accessKey },
        { bucket: BUCKET, name: 'replication rule' },
      ]);
      for (const heading of ['3. Recreate what is not replicated', '4. Compare']) await follow(heading);
      await application.use(onNew);
      await follow('5. Switch the clients');
      await follow('Rollback');
      await application.use(onOld);
      const beforeRollback = [...existing, ...application.written];
      await expect.poll(() => old.keys(BUCKET), WAIT).toEqual(expect.arrayContaining(beforeRollback));
      await application.use(onNew);
      await follow('6. Remove MinIO');
      await old.server.end('SIGKILL');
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
    expect(await next.client(rootKey).listBuckets()).toHaveLength(3);
    expect([...done]).toEqual([...STEPS.keys()]);
  },
);
