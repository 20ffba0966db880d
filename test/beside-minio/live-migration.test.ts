/** Runs the commands of docs/live-migration.md against a real MinIO, while a client writes and reads without a pause. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { readText, type S3 } from '../../src/client/index.js';
import { runMts } from '../../test/commands/mts.js';
import { TestSite, WAIT } from '../sites/site.js';
import { MINIO } from './servers.js';

const BUCKET = 'photos';
const GUIDE = readFileSync(join(import.meta.dirname, '../../docs/live-migration.md'), 'utf8');

/** The commands under each heading. */
const STEPS = new Map(
  GUIDE.split(/^## /m).flatMap((section) => {
    const commands = (section.match(/^mts .*$/gm) ?? []).map((line) => line.split(' ').slice(1));
    return commands.length === 0 ? [] : [[section.slice(0, section.indexOf('\n')), commands] as const];
  }),
);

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
    await using old = await TestSite.start('old', { program: MINIO });
    await using next = await TestSite.start('new');
    await old.s3.createBucket(BUCKET);
    const existing = ['archive/a', 'archive/b', 'archive/c'];
    for (const key of existing) await old.put(key, BUCKET);
    await old.addUser('app', 'readwrite');
    const key = await old.addAccessKey('app', 'app-key');
    const [onOld, onNew] = [old.client(key), next.client(key)];

    const done = new Set<string>();
    const follow = async (heading: string): Promise<void> => {
      done.add(heading);
      for (const words of STEPS.get(heading)!) {
        const run = (): ReturnType<typeof runMts> => runMts(words, { ...old.alias, ...next.alias });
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
      for (const heading of ['1. Join the sites', '2. Copy the existing objects', '3. Compare']) await follow(heading);
      await application.use(onNew);
      await follow('4. Switch the clients');
      await follow('Rollback');
      await application.use(onOld);
      const beforeRollback = [...existing, ...application.written];
      await expect.poll(() => old.keys(BUCKET), WAIT).toEqual(expect.arrayContaining(beforeRollback));
      await application.use(onNew);
      await follow('5. Remove MinIO');
      await old.server.end('SIGKILL');
      await application.use(onNew);
    } finally {
      await application.stop();
    }
    expect(await next.keys(BUCKET)).toEqual([...existing, ...application.written]);
    expect([...done]).toEqual([...STEPS.keys()]);
  },
);
