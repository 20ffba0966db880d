/** Checks a command that changes files: its dry run, its real run, and after a failure the retry command. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { expect } from 'vitest';
import { errorResponse } from '../faults/moments.js';
import { Directory } from '../stores.js';
import { describe, type Outcome, type State, type Trees } from './trees.js';

interface Effect {
  readonly state: State;
  readonly counts: Record<'copied' | 'skipped' | 'removed' | 'failed' | 'transferred', number>;
  readonly changed: readonly string[];
}

/**
 * Computes the expected effect of the command. The names in `blocked` cannot be written, or with --backup-dir cannot be
 * backed up.
 */
function effectOf(
  { spec: { command }, filter }: Trees,
  args: readonly string[],
  before: State,
  blocked: readonly string[],
): Effect {
  const state = { ...before };
  const counts = { copied: 0, skipped: 0, removed: 0, failed: 0, transferred: 0 };
  const changed: string[] = [];
  const hasSource = (name: string): boolean => `data/${name}` in before;
  const isList = args.some((word) => word.startsWith('--files-from'));
  const differs = (name: string): boolean =>
    hasSource(name) && (before[`copy/${name}`] ?? before[`data/${name}`]) !== before[`data/${name}`];
  const hasConflict = !args.includes('--overwrite') && [...filter.selected].some(differs);
  const keepsExtras = hasConflict || blocked.some(hasSource) || !(isList || [...filter.selected].some(hasSource));
  let isRefused = false;
  for (const name of filter.selected) {
    const [from, to] = [before[`data/${name}`], before[`copy/${name}`]];
    if (from === undefined && (to === undefined || !args.includes('--remove'))) continue;
    const keeps = args[0] === 'mirror' ? from === to || !args.includes('--overwrite') : args.includes('--no-overwrite');
    if (from !== undefined && to !== undefined && keeps)
      counts[args[0] === 'mirror' && from !== to ? 'failed' : 'skipped']++;
    else if (from === undefined && keepsExtras) isRefused = true;
    else if (blocked.includes(name)) counts.failed++;
    else {
      changed.push(name);
      counts.transferred += parseInt(from ?? '0');
      if (command === 'backup' && to !== undefined) state[`old/${name}${`old/${name}` in before ? '.~' : ''}`] = to;
      if (from !== undefined && command !== 'rm') {
        state[`copy/${name}`] = from;
        counts.copied++;
      }
      if (from === undefined || command === 'mv' || command === 'rm') {
        delete state[`${from === undefined ? 'copy' : 'data'}/${name}`];
        counts.removed++;
      }
    }
  }
  if (isRefused) counts.failed++;
  return { state, counts, changed };
}

function argumentsOf({ spec: { command }, source, target, filter, random }: Trees): string[] {
  const maybe = (flag: string, probability: number): string[] => (random.chance(probability) ? [flag] : []);
  const common = ['--json', '--stats', '1h', ...filter.flags, source.argument('data/')];
  if (command === 'rm') return ['rm', '-r', '--force', ...common];
  common.push(
    target.argument('copy/'),
    ...maybe('--copy-links', source instanceof Directory && command !== 'mv' ? 0.6 : 0),
  );
  if (command === 'backup')
    return ['mirror', '--overwrite', '--remove', '--backup-dir', target.argument('old'), ...common];
  if (command === 'mirror') return ['mirror', ...maybe('--overwrite', 0.6), ...maybe('--remove', 0.8), ...common];
  return [command, '-r', ...maybe('--no-overwrite', 0.4), ...common];
}

const stepsOf = ({ results }: Outcome): string[] =>
  results
    .filter((result) => 'target' in result || 'key' in result)
    .map(({ source, target, key, size }) => JSON.stringify([source, target ?? key, size]))
    .sort();

export async function checkChanges(trees: Trees): Promise<void> {
  const { spec, random, target, root } = trees;
  const args = argumentsOf(trees);
  const run = (words: readonly string[]): Promise<Outcome> =>
    args.includes('--copy-links') ? trees.withLinks(() => trees.run(words)) : trees.run(words);
  const check = ({ status, summary, cli }: Outcome, { counts }: Effect): void => {
    // Cycles of symbolic links count as skipped.
    const skipped = args.includes('--copy-links') ? summary['skipped'] : counts.skipped;
    expect({ status, ...summary }, String(cli)).toMatchObject({
      status: Math.min(1, counts.failed),
      ...counts,
      skipped,
    });
  };
  const before = await trees.state();
  const isBackup = spec.command === 'backup';
  const written = isBackup ? 'old' : 'copy';
  const passesDirectories =
    target instanceof Directory && (args.includes('--no-overwrite') || args.includes('--remove'));
  // A directory cannot block a backup, because the backup then gets another name.
  const mayBlock = isBackup ? !(target instanceof Directory) : spec.command !== 'rm' && !passesDirectories;
  const blocked = effectOf(trees, args, before, [])
    .changed.filter((name) => !(`${written}/${name}` in before) && (!isBackup || `copy/${name}` in before))
    .slice(0, mayBlock && random.chance(0.5) ? 3 : 0);
  // A dry run sees a directory in a file's place, but not a server's refusal.
  const obstacles = target instanceof Directory ? blocked.map((name) => target.argument(`${written}/${name}`)) : [];
  for (const path of obstacles) fs.mkdirSync(path, { recursive: true });

  const paths = (): unknown => (fs.existsSync(root) ? fs.readdirSync(root, { recursive: true }).sort() : []);
  const [pathsBefore, requests] = [paths(), new Set<string>()];
  trees.rule = ({ kind }) => void requests.add(kind);
  const dry = await run([...args, '--dry-run']);
  check(dry, effectOf(trees, args, before, obstacles.length > 0 ? blocked : []));
  expect([...requests].filter((kind) => !['head', 'get', 'list'].includes(kind))).toEqual([]);
  expect([await trees.state(), paths()]).toEqual([before, pathsBefore]);

  // An object that appears after the target was listed needs a backup too.
  const late = isBackup && !(target instanceof Directory) ? [...trees.filter.selected][0] : undefined;
  const lateContent = random.bytes(40);
  if (late !== undefined) before[`copy/${late}`] = describe(lateContent);
  trees.rule = ({ kind, key, query }) => {
    if (late !== undefined && query['prefix'] === 'copy/')
      return { beforeResponse: () => target.put(`copy/${late}`, lateContent) };
    const isDenied = kind !== 'head' && blocked.some((name) => key === `${written}/${name}`);
    return isDenied && { respond: errorResponse(403, 'AccessDenied') };
  };
  const [real, effect] = [await run(args), effectOf(trees, args, before, blocked)];
  check(real, effect);
  expect(await trees.state()).toEqual(effect.state);
  if (blocked.length === 0) {
    expect(stepsOf(dry)).toEqual(stepsOf(real));
    // A dry run prints no retry command, even if entries fail.
    const predicted = { ...real.summary, retries: 0, retryCommand: undefined, dryRun: true };
    if (late === undefined) expect(dry.summary).toEqual(predicted);
    return;
  }

  trees.rule = () => false;
  trees.filter = { ...trees.filter, input: '' };
  for (const path of obstacles) fs.rmdirSync(path);
  const script = `mts() { printf '%s\\0' "$@"; }; ${String(real.summary['retryCommand'])}`;
  const retry = await run(
    String(execFileSync('sh', ['-c', script]))
      .split('\0')
      .slice(0, -1),
  );
  const whole = effectOf(trees, args, before, []);
  // A mirror without --overwrite still fails for the entries that differ.
  const status = Math.min(1, whole.counts.failed);
  expect([retry.status, retry.summary['copied']], String(retry.cli)).toEqual([
    status,
    whole.counts.copied - effect.counts.copied,
  ]);
  expect(await trees.state()).toEqual(whole.state);
}
