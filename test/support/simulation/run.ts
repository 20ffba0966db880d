/**
 * Many simulations by hand: `npx tsx test/support/simulation/run.ts FIRST COUNT [STEP]`. Says which seeds fail and why,
 * and a summary. With one seed it prints the run's last events too. A step of 10 keeps to one layout.
 */
import { simulate } from './simulation.js';

const [first = 1, count = 1, step = 1] = process.argv.slice(2).map(Number);
// Stack traces take a tenth of the time. A run of the failed seed alone has them.
if (count > 1) Error.stackTraceLimit = 0;
const totals = new Map<string, number>();
const failed: number[] = [];
let events = 0;
let virtualMs = 0;
for (let seed = first; seed < first + count * step; seed += step) {
  const outcome = await simulate(seed, { linesMax: count === 1 ? 100_000 : 0 });
  if (count === 1) console.log(outcome.lines.join('\n'));
  for (const [name, times] of [
    ...outcome.counts,
    ...[...outcome.faults].map(([kind, times]) => [`fault ${kind}`, times] as const),
  ])
    totals.set(name, (totals.get(name) ?? 0) + times);
  events += outcome.events;
  virtualMs += outcome.virtualMs;
  if (outcome.findings.length === 0) continue;
  failed.push(seed);
  console.log(`seed ${seed}:\n${outcome.findings.join('\n')}\n`);
}
const tookS = ((process.cpuUsage().user + process.cpuUsage().system) / 1e6).toFixed(0);
console.log(
  [...totals]
    .sort()
    .map(([name, times]) => `${name}: ${times}`)
    .join(', '),
);
console.log(
  `${count} seeds, ${failed.length} failed (${failed.join(' ')}); ${events} events in ${(virtualMs / 60_000).toFixed(0)} simulated minutes, ${tookS} s of CPU time`,
);
process.exit(failed.length === 0 ? 0 : 1);
