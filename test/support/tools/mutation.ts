/**
 * `npm run test:mutation AREA` plants a sample of small bugs in a copy of the checkout, and reports those that the area's
 * tests miss. The copy contains all of them, each behind a switch, so it is built once.
 */
import { hash, randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { TestSpecification } from 'vitest/node';

import { sourceFiles } from '../../../packaging/sources.js';
import { InstrumentedCopy } from './instrumented.js';
import { MutantRunner, type Run } from './mutant-runner.js';
import { mutantsOf } from './mutants.js';
import { AREAS, STAGES } from './mutation-areas.js';
import { exitWithUsage, parseOrExit } from './usage.js';

/** The limit of a test whose usual duration is unknown. */
const STEP_LIMIT_MS = 120_000;

const USAGE = `npm run test:mutation -- AREA... [--count N] [--seed N] [--until ${STAGES.join('|')}]
         [--only FILE:LINE:COLUMN,...] [--tests PREFIX,...]
areas: ${Object.keys(AREAS).join(' ')}`;

const { positionals: names, values } = parseOrExit(USAGE, {
  allowPositionals: true,
  options: {
    count: { type: 'string', default: '30' },
    seed: { type: 'string', default: String(randomInt(1e9)) },
    until: { type: 'string', default: 'processes' },
    only: { type: 'string' },
    tests: { type: 'string' },
  },
});
const stages = STAGES.slice(0, STAGES.findIndex((stage) => stage === values.until) + 1);
if (names.length === 0 || !names.every((name) => name in AREAS) || !(Number(values.count) >= 1) || stages.length === 0)
  exitWithUsage(USAGE);

const places = values.only?.split(',');
const sample = names
  .flatMap((area) =>
    sourceFiles()
      .filter((file) => AREAS[area]!.sources.test(file))
      .flatMap((file) => mutantsOf(file, readFileSync(file, 'utf8')))
      .filter(({ place }) => places?.some((named) => place.endsWith(`/${named}`) || place === named) ?? true)
      .map((mutant) => ({ ...mutant, area, rank: hash('sha1', values.seed + mutant.place + mutant.change) }))
      .sort((a, b) => a.rank.localeCompare(b.rank))
      .slice(0, places === undefined ? Number(values.count) : undefined),
  )
  .map((mutant, id) => ({ ...mutant, id, state: 'UNREACHED' as 'UNREACHED' | 'SURVIVED' | 'killed' | 'timeout' }));
type Sampled = (typeof sample)[number];

const isAlive = ({ state }: Sampled): boolean => state === 'UNREACHED' || state === 'SURVIVED';
const describe = ({ state, place, change }: Sampled): string => `${state.padEnd(9)} ${place} ${change.slice(0, 120)}`;
if (places === undefined) console.log(`seed ${values.seed}`);

const listSurvivors = (): void => sample.filter(isAlive).forEach((mutant) => console.log(describe(mutant)));
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => {
    listSurvivors();
    process.exit(1);
  });

const copy = new InstrumentedCopy(sample.map(({ wrap, id }) => wrap(id)));
const runner = await MutantRunner.start(copy);
const nameOf = (file: TestSpecification, { failed }: Run): string =>
  `${relative(copy.root, file.moduleId)}: ${failed?.name.slice(0, 80) ?? 'outside the tests'}`;

/** Tries each mutant alone, on the tests that reach it. False if the tests fail without a mutant. */
async function tryEach(
  file: TestSpecification,
  mutants: readonly Sampled[],
  only?: readonly string[],
  isQuick = false,
): Promise<boolean> {
  const control = await runner.run(file, [], STEP_LIMIT_MS, only);
  if (control.outcome !== 'passed') return false;
  const limitMs = 5000 + 3 * control.longestStepMs;
  const passing = new Set<string>();
  for (const mutant of mutants.filter(isAlive)) {
    const reaching = control.reaching(mutant.id);
    if (reaching.length === 0) continue;
    // Running only some of the tests would need another run without mutants for comparison. For quick tests, it is
    // cheaper to run all of them up to the last one that reaches the mutant.
    const tests = isQuick ? control.tests.slice(0, control.tests.indexOf(reaching.at(-1)!) + 1) : reaching;
    mutant.state = 'SURVIVED';
    let run = await runner.run(file, [mutant.id], limitMs, tests);
    if (run.outcome === 'passed') continue;
    // A failure that is caused by a busy machine, or by omitting an earlier test, must not count as detecting the
    // mutant.
    const upToFailure = tests.slice(0, tests.indexOf(run.failed?.id ?? '') + 1 || undefined);
    const isControlled = upToFailure.every((test, index) => test === control.tests[index]);
    if (run.outcome === 'timeout' || !(isControlled || passing.has(upToFailure.join()))) {
      if ((await runner.run(file, [], limitMs / 2, upToFailure)).outcome === 'passed') passing.add(upToFailure.join());
      else run = await runner.run(file, [mutant.id], STEP_LIMIT_MS, only);
    }
    if (run.outcome === 'passed') continue;
    mutant.state = run.outcome === 'failed' ? 'killed' : 'timeout';
    console.log(`${describe(mutant)}\n            ${nameOf(file, run)}`);
  }
  return true;
}

async function tryWholeFile(file: TestSpecification, mutants: readonly Sampled[], isQuick = false): Promise<void> {
  if (!(await tryEach(file, mutants, undefined, isQuick)))
    console.log(`IGNORED   ${file.moduleId} fails without a mutant`);
}

/**
 * Activates all surviving mutants together until a test fails. This saves time, because few mutants that survive the
 * quick tests fail a given slow test.
 */
async function tryTogether(file: TestSpecification, mutants: readonly Sampled[]): Promise<void> {
  for (let rest: readonly string[] | undefined; rest?.length !== 0 && mutants.some(isAlive);) {
    const alive = mutants.filter(isAlive);
    const run = await runner.run(
      file,
      alive.map(({ id }) => id),
      STEP_LIMIT_MS / 2,
      rest,
    );
    for (const mutant of alive) if (run.reaching(mutant.id).length > 0) mutant.state = 'SURVIVED';
    if (run.outcome === 'passed') return;
    if (run.failed === undefined || !(await tryEach(file, alive, [run.failed.id]))) return tryWholeFile(file, alive);
    rest = run.tests.slice(run.tests.indexOf(run.failed.id) + 1);
  }
}

const done = new Set<string>();
for (const stage of values.tests === undefined ? stages : (['slow'] as const)) {
  const prefixesOf = (area: string): string[] => (values.tests ?? AREAS[area]![stage])?.split(/[\s,]+/) ?? [];
  const prefixes = new Set(names.flatMap(prefixesOf));
  if (stage === 'processes' && prefixes.size > 0 && sample.some(isAlive)) copy.bundle();
  for (const prefix of prefixes)
    for (const file of await runner.files(prefix)) {
      const isDone = ({ id }: Sampled): boolean => done.has(`${id} ${file.moduleId}`);
      const mutants = sample.filter((one) => isAlive(one) && prefixesOf(one.area).includes(prefix) && !isDone(one));
      if (mutants.length === 0) continue;
      for (const { id } of mutants) done.add(`${id} ${file.moduleId}`);
      const startMs = performance.now();
      await (stage === 'quick' ? tryWholeFile(file, mutants, true) : tryTogether(file, mutants));
      const seconds = Math.round((performance.now() - startMs) / 1000);
      console.log(
        `# ${relative(copy.root, file.moduleId)}: ${seconds} s, ${sample.filter(isAlive).length} mutants left`,
      );
    }
}
await runner.close();

listSurvivors();
for (const name of names) {
  const own = sample.filter(({ area }) => area === name);
  const count = (state: Sampled['state']): number => own.filter((mutant) => mutant.state === state).length;
  const drawn = places === undefined ? `seed ${values.seed}` : 'named mutants';
  const killedCount = count('killed') + count('timeout');
  console.log(`${name}, ${drawn}: ${killedCount} of ${own.length} killed, ${count('timeout')} of them by a timeout`);
}
// Vitest sets the exit status when a test fails.
process.exit(0);
