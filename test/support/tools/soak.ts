/**
 * `npm run test:soak` runs every test at full depth. With `--minutes N`, it runs the generated tests with fresh seeds
 * instead, and prints the command of each run that fails. `--only PATTERN` selects them by their command.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';

import { parseOrExit } from './usage.js';

const { values } = parseOrExit('npm run test:soak -- [--minutes N [--only PATTERN]]', {
  options: { minutes: { type: 'string' }, only: { type: 'string', default: '' } },
});

const passes = (command: string): boolean => spawnSync(command, { shell: true, stdio: 'inherit' }).status === 0;

if (!passes('bash test/support/setup/install-tools.sh')) process.exit(1);

/** The test files that take their cases from MTS_TEST_SEED, directly or through fast-check. */
const seeded = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name}`)
  .filter(
    (file) => file.endsWith('.test.ts') && /fast-check|MTS_TEST_SEED\b|FIRST_SEED/.test(readFileSync(file, 'utf8')),
  )
  .sort();

function commandsOf(seed: number): string[] {
  const runner = (file: string): string => {
    // A file with only soak tests would otherwise run nothing.
    const tags = /@module-tag soak/.test(readFileSync(file, 'utf8')) ? '!calibration' : '!calibration && !soak';
    return `${file.includes('/beside-minio/') ? 'npm run test:minio -- --all' : 'npx vitest run'} --tags-filter='${tags}'`;
  };
  return [
    `npx tsx test/support/simulation/run.ts ${seed} 100`,
    `npx tsx test/support/transfers/run.ts ${seed} 200`,
    `npx tsx test/support/cluster/schedules.ts ${seed} 4`,
    ...seeded.map((file) => `MTS_TEST_SEED=${seed} ${runner(file)} ${file}`),
  ].filter((command) => new RegExp(values.only).test(command));
}

function runFreshSeeds(minutes: number): boolean {
  const count = commandsOf(0).length;
  if (!(minutes > 0)) throw new Error('--minutes must be a positive number.');
  if (count === 0) throw new Error(`--only ${values.only} matches no generated test.`);
  const endMs = performance.now() + minutes * 60_000;
  const failed: string[] = [];
  let runs = 0;
  // Short runs start anywhere, so that all tests get their turn over time.
  for (const first = randomInt(count); performance.now() < endMs; runs++) {
    const command = commandsOf(randomInt(10_000, 10_000_000))[(first + runs) % count]!;
    console.log(`$ ${command}`);
    if (!passes(command)) failed.push(command);
  }
  console.log(
    [`${runs} runs of ${Math.min(runs, count)} of ${count} tests; ${failed.length} failed`, ...failed].join('\n'),
  );
  return failed.length === 0;
}

const isPassed =
  values.minutes === undefined
    ? passes('export MTS_TEST_SOAK=1 && MTS_TEST_RELEASE=1 npx vitest run && npm run test:minio -- --all')
    : runFreshSeeds(Number(values.minutes));
process.exitCode = isPassed ? 0 : 1;
