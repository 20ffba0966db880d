/** Follows docs/live-migration.md, and the remedies that it refers to, on generated deployments while clients write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { runMts, type Ended } from '../support/clients/mts.js';
import { KMS, Member } from '../support/models/sites/member.js';
import { WAIT } from '../support/sites/site.js';
import { scaled } from '../support/soak.js';
import { MessyDeployment } from './messy-deployment.js';
import { followPipes, GUIDE, STEPS } from './migration-guide.js';
import { MINIO } from './servers.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 20) }, (_, index) => FIRST_SEED + index);
const COMPARISONS_MAX = 6;
/**
 * Each step of the guide begins with a burst of this many writes. Slower writes continue until the step ends, or until
 * its first run of `verify` ends.
 */
const BURST_WRITES = 15;

class Operator {
  /** Counts the runs of `verify`. */
  comparisons = 0;

  constructor(
    private readonly aliases: Record<string, string>,
    private readonly log: string[],
  ) {}

  async follow(heading: string): Promise<void> {
    for (const words of STEPS.get(heading)!) {
      if (words.includes('verify')) await this.#compare(words);
      else if (words.join(' ').includes('resync status'))
        await vi.waitFor(async () => expect((await this.#run(words)).stdout).toMatch(/Status: (Completed|Failed)/), {
          ...WAIT,
          interval: 2000,
        });
      else {
        const ended = await this.#run(words);
        if (ended.stdout.includes('partial failure') && GUIDE.includes('`partial failure`')) return;
        if (/synchronization is incomplete/.test(ended.stdout + ended.stderr)) await sleep(60_000);
        else expect(ended).toMatchObject({ code: 0 });
      }
    }
  }

  async #compare(words: readonly string[]): Promise<void> {
    const repair = ['replicate', 'verify', '--repair', ...words.slice(-2)];
    expect(GUIDE).toContain(`mts ${repair.join(' ')}`);
    for (let count = 1; ; count++) {
      const { code, stdout } = await this.#run(words);
      this.comparisons++;
      if (code === 0) return;
      expect(count, stdout).toBeLessThan(COMPARISONS_MAX);
      await followPipes(stdout, this.aliases);
      if (count > 1) await this.#run(repair);
      await sleep(count * 2000);
    }
  }

  async #run(words: readonly string[]): Promise<Ended> {
    const ended = await runMts(words, this.aliases);
    const differences = ended.stdout.split('\n').filter((line) => !/^ |compared|not a loss/.test(line));
    this.log.push(`$ mts ${words.join(' ')}`, ...(ended.code === 0 ? [] : [...differences, ended.stderr]));
    return ended;
  }
}

it.concurrent.each(SEEDS)(
  'a generated deployment keeps its objects and users through a migration from MinIO to mts, a rollback and a second migration (seed %i)',
  { tags: ['exhaustive'], timeout: 1_800_000 },
  async (seed) => {
    await using old = await Member.start('old', { program: MINIO, env: { ...KMS, MINIO_SCANNER_SPEED: 'default' } });
    await using next = await Member.start('new', { env: KMS });
    const deployment = new MessyDeployment(seed);
    next.onWarning = (text) => deployment.log.push(`    new warns: ${text}`);
    const operator = new Operator({ ...old.alias, ...next.alias }, deployment.log);
    const underWrites = async (site: Member, heading: string): Promise<void> => {
      const { comparisons } = operator;
      let isFollowing = true;
      const write = async (): Promise<void> => {
        for (let count = 0; isFollowing && operator.comparisons === comparisons; count++)
          await deployment.use(site).then(() => sleep(count < BURST_WRITES ? 150 : 1500));
      };
      await Promise.all([write(), operator.follow(heading).finally(() => (isFollowing = false))]);
    };
    const expectEverything = async (site: Member): Promise<void> => {
      await deployment.adoptLosses(old);
      await vi.waitFor(async () => expect(await deployment.read(site)).toEqual(deployment.expected), {
        ...WAIT,
        interval: 3000,
      });
      for (const [key, works] of deployment.users.flatMap(({ expected }) => expected))
        expect(await site.accepts(key), `${key.accessKey} on ${site.name}`).toBe(works);
    };
    try {
      await deployment.build(old);
      for (const heading of ['1. Join the sites', '2. Copy the existing objects', '4. Compare'])
        await underWrites(old, heading);
      await expectEverything(next);
      await deployment.changeUser(next);
      for (const heading of ['5. Switch the clients', 'Rollback']) await underWrites(next, heading);
      await expectEverything(old);
      await deployment.changeUser(old);
      await underWrites(old, '4. Compare');
      // Removing tags that were set on mts needs a repair. Such a removal may have come after its key was compared, so
      // compare again.
      await operator.follow('4. Compare');
      await expectEverything(next);
      await vi.waitFor(
        async () =>
          expect((await next.sites.sitesStatus({ buckets: 'true' })).mts).toMatchObject({ incomplete: [], waits: [] }),
        { ...WAIT, interval: 2000 },
      );
      await underWrites(next, '6. Remove MinIO');
      await old.stop();
      await expectEverything(next);
    } catch (cause) {
      throw new Error([`seed ${seed}`, ...deployment.log].join('\n'), { cause });
    }
  },
);
