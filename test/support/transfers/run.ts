/**
 * Runs seeds of the generated transfer test and prints the failures.
 *
 *     npx tsx test/support/transfers/run.ts FIRST COUNT [PATTERN]
 *
 * COUNT is a number of seeds, or of minutes as in `10m`. PATTERN, a regular expression, selects cases by their description.
 * Without arguments, it runs the seeds of CI. A single seed also prints its requests.
 */
import { describeCase } from './case.js';
import { caseOf, CI_SEEDS, ROUND_SIZE } from './design.js';
import { CONCURRENCY, Pool, report } from './pool.js';

const [first = '0', count = String(CI_SEEDS), pattern = ''] = process.argv.slice(2);
const isTimed = count.endsWith('m');
let endMs = isTimed ? performance.now() + parseFloat(count) * 60_000 : Infinity;
const endSeed = isTimed ? Infinity : Number(first) + Number(count);
// The running cases finish, so that they unmount their file systems.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => (endMs = 0));

const pool = await Pool.start();
const failed: number[] = [];
const unreached: number[] = [];
let [next, total] = [Number(first), 0];

async function work(): Promise<void> {
  while (next < endSeed && performance.now() < endMs) {
    const spec = caseOf(next++);
    if (!new RegExp(pattern).test(describeCase(spec))) continue;
    const result = await pool.run(spec);
    total++;
    if (result.problems.length > 0) failed.push(spec.seed);
    if (!result.hasStruck) unreached.push(spec.seed);
    if (count === '1') console.log(result.requests.join('\n'));
    if (count === '1' || result.problems.length > 0) console.log(`${report(spec, result)}\n`);
  }
}

try {
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
} finally {
  await pool.stop();
}
for (const seed of unreached) console.log(`seed ${seed} did not reach its fault: ${describeCase(caseOf(seed))}`);
console.log(
  `seeds ${first} to ${next - 1} (${CI_SEEDS} in CI, ${ROUND_SIZE} in a round): ${total} cases, ${failed.length} failed`,
);
process.exitCode = failed.length > 0 ? 1 : 0;
