/**
 * Nightly jobs on a tree that changes between and during their runs. Nothing is at risk in them, so mts must exit with 0,
 * and leave the same files as rclone.
 * @module-tag system
 */
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { Programs } from '../../support/backups/programs.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 0);
const NIGHTS = 3;

/** The flags of `mts mirror`, and the command of rclone that means the same. */
const JOBS = [
  ['--overwrite --remove', 'sync --checksum'],
  ['--update --remove --preserve', 'sync --update'],
  ['--overwrite --remove --backup-dir s3/old/mts --exclude *.tmp', 'sync --checksum --exclude *.tmp'],
  ['--overwrite --newer-than 7d', 'copy --checksum --max-age 7d'],
] as const;

let server: RunningServer;
let programs: Programs;

beforeAll(async () => {
  server = await startServer({ drives: 1 });
  programs = new Programs({ s3: server });
  await programs.ok('mts mb s3/backups s3/old');
});
afterAll(async () => {
  programs[Symbol.dispose]();
  await server.close();
});

class Tree {
  #count = 0;

  constructor(
    private readonly root: string,
    private readonly random: Random,
  ) {}

  add(directory: string = this.random.pick(['docs', 'docs/2026', 'runs/a', 'runs/b'])): string {
    const path = join(this.root, directory, `${(this.#count += 1)}${this.random.pick(['.txt', '.txt', '.tmp'])}`);
    fs.mkdirSync(dirname(path), { recursive: true });
    // Unrelated files often have equal content.
    fs.writeFileSync(path, this.random.chance(0.4) ? 'OK' : this.random.bytes(this.random.between(1, 3000)));
    return path;
  }

  /** What people do during a day. */
  change(): void {
    const names = fs.readdirSync(this.root, { recursive: true, encoding: 'utf8' }).sort();
    const path = join(this.root, this.random.pick(names.filter((name) => /\d\.t\w+$/.test(name))));
    const changes = [
      () => this.add(),
      () => fs.rmSync(path),
      () => fs.appendFileSync(path, 'more'),
      () => fs.chmodSync(path, 0o600),
      () => fs.renameSync(path, this.add()),
      () => fs.renameSync(dirname(path), `${dirname(path)}-${(this.#count += 1)}`),
    ];
    if (fs.statSync(path).isFile()) this.random.pick(changes)();
  }

  /** What programs do during a backup: a log grows, a lock file comes and goes, and mail is delivered and read. */
  async churn(isRunning: () => boolean): Promise<void> {
    for (const name of ['mail/new', 'mail/cur']) fs.mkdirSync(join(this.root, name), { recursive: true });
    for (let round = 0; isRunning(); round++) {
      fs.appendFileSync(join(this.root, 'app.log'), 'line\n');
      fs.writeFileSync(join(this.root, 'app.lock'), '1');
      const mail = this.add('mail/new');
      await sleep(10);
      fs.rmSync(join(this.root, 'app.lock'));
      if (round % 4 === 0) fs.renameSync(mail, mail.replace('/new/', '/cur/'));
      else fs.rmSync(mail);
      await sleep(5);
    }
  }
}

it.each(Array.from({ length: scaled(JOBS.length, 100) }, (_, index) => FIRST_SEED + index))(
  'a nightly mirror of a changing tree succeeds and leaves the same files as rclone (seed %i)',
  async (seed) => {
    const [random, source] = [new Random(`nightly/${seed}`), `tree-${seed}`];
    const [flags, rclone] = JOBS[seed % JOBS.length]!;
    const tree = new Tree(join(programs.root, source), random);
    const longAgo = new Date(Date.now() - 400 * 86_400_000);
    for (let count = 0; count < 60; count++) if (random.chance(0.3)) fs.utimesSync(tree.add(), longAgo, longAgo);
    for (let count = 0; count < 40; count++) tree.add();
    await programs.shell(`mkfifo ${source}/pipe; ln -s nowhere ${source}/broken`);
    const mirror = async (): Promise<void> => {
      const { stderr } = await programs.ok(`mts mirror ${flags} ${source} s3/backups/mts-${seed}`);
      expect(stderr).not.toContain('<ERROR>');
    };
    const listing = async (tool: string): Promise<string[]> =>
      (await programs.ok(`rclone md5sum s3:backups/${tool}-${seed}`)).stdout.split('\n').sort();
    for (let night = 0; night < NIGHTS; night++) {
      let isRunning = true;
      await Promise.all([mirror().finally(() => (isRunning = false)), tree.churn(() => isRunning)]);
      for (let count = 0; count < 8; count++) tree.change();
      await mirror();
      await programs.ok(`rclone ${rclone} --skip-links ${source} s3:backups/rclone-${seed}`);
      const [own, other] = [await listing('mts'), await listing('rclone')];
      // Without --remove, the extra mts run during the changes may leave files that rclone never saw.
      expect(own).toEqual(flags.includes('--remove') ? other : expect.arrayContaining(other));
    }
  },
);
