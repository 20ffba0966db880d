/**
 * An ordinary user runs the same generated job twice with mts and with rclone, each on its own copy of the same trees.
 * @module-tag system
 */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { Programs, sdkOf } from '../../support/backups/programs.js';
import { bucketSide, directorySide, type Contents, type Entry, type Side } from '../../support/backups/sides.js';
import { Site } from '../../support/servers/replication-site.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const COUNT = scaled(FIRST_SEED === 1 ? 3 : 60, 200);
/** Seeds that once failed. */
const FIXED = [2207912];

const COMMANDS = { sync: 'mirror --overwrite --remove', copy: 'cp -r', move: 'mv -r', delete: 'rm -r --force' };
/** A job names `data`, so the other trees must stay as they are. */
const DIRECTORIES = ['data/', 'data/keep/', 'data/keep2/', 'data/2025/', 'data/2025/ü ñ/', 'data-legal/', 'data2/'];

interface Filter {
  readonly mts: readonly string[];
  readonly rclone?: readonly string[];
  readonly selects: (name: string, size: number) => boolean;
}

const FILTERS: readonly Filter[] = [
  {
    mts: ['--exclude', 'keep/*'],
    rclone: ['--exclude', '/keep/**'],
    selects: (name) => !name.startsWith('data/keep/'),
  },
  { mts: ['--exclude', 'keep/'], selects: (name) => !name.startsWith('data/keep/') },
  { mts: ['--filter', '- *.{jpg,png}'], selects: (name) => !name.endsWith('.jpg') },
  { mts: ['--min-size', '1K'], selects: (_, size) => size >= 1024 },
  { mts: ['--max-size', '100K'], selects: (_, size) => size <= 102_400 },
];

function jobOf(seed: number) {
  const random = new Random(`backups/${seed}`);
  const command = (['sync', 'copy', 'sync', 'move', 'sync', 'copy', 'move', 'delete'] as const)[seed % 8]!;
  const [hasColleagues, hasLinks] = [random.chance(0.5), random.chance(0.6)];
  const access = (): Entry['access'] =>
    hasColleagues && random.chance(0.15) ? random.pick(['shared', 'shared', 'read-only', 'private']) : undefined;
  const bytes = (): Buffer =>
    random.bytes(random.chance(0.01) ? 17_000_000 : random.pick([200, 5000, 300_000]) + random.between(0, 99));
  const trees: [Entry[], Entry[]] = [[], []];
  for (const directory of DIRECTORIES) {
    for (const tree of trees) if (random.chance(0.5)) tree.push({ name: directory, access: access() });
    for (const file of ['a', 'a.jpg', 'latest']) {
      const [name, content] = [directory + file, bytes()];
      const outside = `${directory.replace(/[^/]+/g, '..')}data2`;
      for (const tree of trees)
        if (file === 'latest' && hasLinks && random.chance(0.4))
          tree.push({ name, link: random.pick(['a', 'gone', outside, `${outside}/a`]) });
        else if (/^data2?\/a$/.test(name) || random.chance(0.5))
          tree.push({ name, content: random.chance(0.7) ? content : bytes(), access: access() });
    }
  }
  return {
    command,
    trees,
    isLocal: [random.chance(0.6), random.chance(0.6)],
    filter: random.chance(0.4) ? random.pick(FILTERS) : undefined,
    links: command !== 'delete' && hasLinks && random.chance(0.6) ? ['--links'] : [],
    preserve: command !== 'delete' && random.chance(0.4) ? ['--preserve'] : [],
    hasSlash: random.chance(0.5),
    /**
     * A source directory is renamed before run number `renameRun`. The target is full during the runs in `fullRuns`.
     */
    renameRun: random.between(0, 2),
    fullRuns: random.pick<number[]>([[], [], [0], [1], [0, 1]]),
  };
}

type Job = ReturnType<typeof jobOf>;
type State = readonly [source: Contents, target: Contents];

let server: RunningServer;
let programs: Programs;

beforeAll(async () => {
  server = await startServer({ drives: 1 });
  programs = new Programs({ s3: server }, { isUnprivileged: true });
});
afterAll(async () => {
  programs[Symbol.dispose]();
  await server.close();
});

function wordsOf(tool: string, job: Job, source: Side, target: Side): string[] {
  const { command, filter, links, hasSlash } = job;
  const keepsName = tool === 'mts' && !hasSlash && command !== 'sync';
  const paths = [source.argument(tool, hasSlash ? 'data/' : 'data'), target.argument(tool, keepsName ? '' : 'data/')];
  const flags =
    tool === 'mts'
      ? [...COMMANDS[command].split(' '), ...job.preserve, ...(filter?.mts ?? [])]
      : [command, '--checksum', '--retries=1', '--low-level-retries=1', ...(filter?.rclone ?? filter?.mts ?? [])];
  return [tool, ...flags, ...links, ...paths.slice(0, command === 'delete' ? 1 : 2)];
}

async function runJob(tool: string, seed: number, job: Job) {
  const [s3, site] = [sdkOf(server), new Site(server)];
  const open = async (index: 0 | 1): Promise<Side> => {
    const name = `${tool}-${seed}-${index}`;
    const side = job.isLocal[index] ? directorySide(join(programs.root, name)) : await bucketSide(s3, site, name);
    await side.add(
      job.trees[index].filter(({ link }) => link === undefined || job.isLocal[index] || job.links.length > 0),
    );
    return side;
  };
  using source = await open(0);
  using target = await open(1);
  const files = async (side: Side): Promise<Contents> =>
    new Map([...(await side.contents())].filter(([name]) => !name.endsWith('.rclonelink')));
  const state = async (): Promise<State> => [await files(source), await files(target)];
  const runs = [];
  for (const run of [0, 1]) {
    if (run === job.renameRun) await source.rename('data/2025', 'data/archive');
    await target.setFull(job.fullRuns.includes(run));
    const [before, words] = [await state(), wordsOf(tool, job, source, target)];
    const { code, stderr } = await programs.run(...words);
    runs.push({ before, code, after: await state(), text: `${words.join(' ')}: ${code}\n${stderr}` });
  }
  s3.destroy();
  site.s3.transport.close();
  return runs;
}

it.each([...Array.from({ length: COUNT }, (_, index) => FIRST_SEED + index), ...FIXED])(
  'mirror keeps every file that rclone keeps, and fails unless it has done the whole job (seed %i)',
  async (seed) => {
    const job = jobOf(seed);
    const { command } = job;
    const sizes = new Map(
      job.trees.flat().flatMap(({ content }) => (content ? [[hash('sha1', content), content.length] as const] : [])),
    );
    const selects = ([name, digest]: [string, string]): boolean =>
      name.startsWith('data/') && job.filter?.selects(name, sizes.get(digest)!) !== false;
    const links = new Set(
      job.trees[0].flatMap(({ name, link }) => (link ? [name, name.replace('2025', 'archive')] : [])),
    );
    const [ofMts, ofRclone] = await Promise.all([runJob('mts', seed, job), runJob('rclone', seed, job)]);
    for (const [index, { before, after, code, text }] of ofMts.entries()) {
      const rclone = ofRclone[index]!;
      const problems: string[] = [];
      const has = (digest: string, ...sides: Contents[]): boolean =>
        sides.some((side) => [...side.values()].includes(digest));
      if (code !== 0 && code !== 1) problems.push('it did not end');
      for (const entry of before[0]) {
        const [name, digest] = entry;
        const [isCopied, isLeft] = [after[1].get(name) === digest, after[0].get(name) === digest];
        const mayGo = selects(entry) && (command === 'delete' || (command === 'move' && isCopied));
        if (!isLeft && !mayGo) problems.push(`the source lost ${name}`);
        const isDone = (isCopied || command === 'delete') && !(mayGo && isLeft);
        if (code === 0 && selects(entry) && !isDone) problems.push(`it succeeded without ${name}`);
      }
      for (const entry of before[1]) {
        const [name, digest] = entry;
        const isExtra = command === 'sync' && selects(entry) && !before[0].has(name) && !links.has(name);
        if (code === 0 && isExtra && after[1].has(name)) problems.push(`it succeeded and left ${name}`);
        if (after[1].get(name) === digest) continue;
        // The job replaces these names, even where rclone cannot. Without --links, mts copies the file behind a link.
        const replacement = before[0].get(name);
        if (
          replacement
            ? selects([name, replacement]) && after[1].get(name) === replacement
            : links.has(name) && name.startsWith('data/')
        )
          continue;
        const isBackedUp = [...before[0]].filter(selects).every(([each, own]) => after[1].get(each) === own);
        if (!isExtra || (has(digest, rclone.after[1]) && !isBackedUp)) problems.push(`the target lost ${name}`);
      }
      for (const [name, digest] of after[1]) if (!sizes.has(digest)) problems.push(`${name} is a partial file`);
      // A run that always failed would pass the checks above, so an ordinary job must also succeed.
      const isOrdinary = job.trees.flat().every(({ access, link }) => !access && (!link || job.links.length > 0));
      if (
        index === 0 &&
        rclone.code === 0 &&
        code !== 0 &&
        isOrdinary &&
        job.fullRuns[0] !== 0 &&
        !/ Use --|is empty|does not replace with a link/.test(text)
      )
        problems.push('only rclone succeeded');
      expect(problems, `run ${index + 1}\n${text}\n${rclone.text}`).toEqual([]);
    }
  },
);
