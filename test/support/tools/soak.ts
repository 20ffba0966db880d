/**
 * `npm run test:soak` runs every test at full depth, in parts, and records the files that pass. `--resume` runs only the
 * others. With `--minutes N`, it runs the generated tests with fresh seeds instead, and prints the command of each run
 * that fails. `--only PATTERN` selects files by their path, or generated tests by their command.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

import { partsOf, passedFiles, type Part, type Report } from './soak-parts.js';
import { parseOrExit } from './usage.js';

const { values } = parseOrExit('npm run test:soak -- [--resume | --minutes N] [--only PATTERN]', {
  options: {
    resume: { type: 'boolean', default: false },
    minutes: { type: 'string' },
    only: { type: 'string', default: '' },
  },
});

if (values.resume && values.minutes !== undefined) throw new Error('--resume does not apply to fresh seeds.');

const CACHE = 'node_modules/.cache';
/** The commit at which each file has passed. */
const RECORD = `${CACHE}/soak-passed.json`;
const REPORT = `${CACHE}/soak-report.json`;

const passes = (command: string): boolean => spawnSync(command, { shell: true, stdio: 'inherit' }).status === 0;

if (!passes('bash test/support/setup/install-tools.sh')) process.exit(1);

const allFiles = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name}`)
  .filter((file) => /\.test\.tsx?$/.test(file) && !file.includes('/node_modules/'))
  .sort();

/** The test files that take their cases from MTS_TEST_SEED, directly or through fast-check. */
const seeded = allFiles.filter((file) => /fast-check|MTS_TEST_SEED\b|FIRST_SEED/.test(readFileSync(file, 'utf8')));

const readJson = <T>(path: string): T | undefined =>
  existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as T) : undefined;

/** Returns the files that have passed. */
function runPart(part: Part): string[] {
  const runner = part.name.startsWith('test/beside-minio') ? 'npm run test:minio -- --all' : 'npx vitest run';
  const release = part.name.startsWith('test/release') ? 'MTS_TEST_RELEASE=1 ' : '';
  const reporters = `--reporter=default --reporter=json --outputFile.json=${REPORT}`;
  rmSync(REPORT, { force: true });
  const isSuccess = passes(`MTS_TEST_SOAK=1 ${release}${runner} ${reporters} ${part.files.join(' ')}`);
  return passedFiles(part, readJson<Report>(REPORT), isSuccess);
}

function runParts(): boolean {
  const selected = allFiles.filter((file) => new RegExp(values.only).test(file));
  if (selected.length === 0) throw new Error(`--only ${values.only} matches no test file.`);
  const commit = spawnSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).stdout?.trim() ?? '';
  const record = new Map(Object.entries(readJson<Record<string, string>>(RECORD) ?? {}));
  if (!values.resume) for (const file of selected) record.delete(file);
  const save = (): void => writeFileSync(RECORD, JSON.stringify(Object.fromEntries(record), undefined, 1));
  mkdirSync(CACHE, { recursive: true });
  save();
  const lines: string[] = [];
  for (const part of partsOf(selected.filter((file) => !record.has(file)))) {
    const startMs = performance.now();
    const passed = runPart(part);
    for (const file of passed) record.set(file, commit);
    save();
    const seconds = Math.round((performance.now() - startMs) / 1000);
    lines.push(`${part.name}: ${passed.length} of ${part.files.length} files passed in ${seconds} s`);
    console.log(lines.at(-1));
  }
  const failed = selected.filter((file) => !record.has(file));
  const passed = allFiles.filter((file) => record.has(file));
  const commits = [...new Set(passed.map((file) => record.get(file)))].join(', ');
  lines.push(`${passed.length} of the suite's ${allFiles.length} files have passed${commits && `, at ${commits}`}`);
  console.log([...lines, ...failed.map((file) => `Failed: ${file}`)].join('\n'));
  return failed.length === 0;
}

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

const isPassed = values.minutes === undefined ? runParts() : runFreshSeeds(Number(values.minutes));
process.exitCode = isPassed ? 0 : 1;
