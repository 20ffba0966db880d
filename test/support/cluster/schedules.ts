/**
 * Many fault schedules on real processes by hand: `npx tsx test/support/cluster/schedules.ts FIRST COUNT`, after `npm
 * run build`. Says which seeds fail and why, and a summary.
 */
import { TestCluster } from './harness.js';
import { runSchedule } from './schedule.js';

/** The number of schedules that run on one cluster before its drives are discarded. */
const PER_CLUSTER = 10;

const [first = 1, count = 1] = process.argv.slice(2).map(Number);
const startedMs = Date.now();
const totals = new Map<string, number>();
const failed: number[] = [];
let cluster: TestCluster | undefined;
for (let seed = first; seed < first + count; seed++) {
  try {
    if ((seed - first) % PER_CLUSTER === 0 || cluster === undefined) await renew();
    const { findings, counts } = await runSchedule(cluster!, seed);
    console.error(`${seed} took until ${((Date.now() - startedMs) / 1000).toFixed(0)} s`);
    for (const [name, times] of counts) totals.set(name, (totals.get(name) ?? 0) + times);
    if (findings.length === 0) continue;
    console.log(`seed ${seed}:\n${findings.join('\n')}\n${saidBy(cluster!)}\n`);
  } catch (error) {
    console.log(`seed ${seed}: ${error instanceof Error ? (error.stack ?? '') : String(error)}\n`);
  }
  failed.push(seed);
  await end();
}
await end();
console.log(
  [...totals]
    .sort()
    .map(([name, times]) => `${name}: ${times}`)
    .join(', '),
);
console.log(
  `${count} schedules, ${failed.length} failed (${failed.join(' ')}); ${((Date.now() - startedMs) / 1000).toFixed(0)} s`,
);
process.exit(failed.length === 0 ? 0 : 1);

/** The servers' log lines, without the refusals that faults are expected to cause. */
function saidBy({ output }: TestCluster): string {
  return output
    .split('\n')
    .filter((line) => !line.includes('SlowDown'))
    .join('\n');
}

async function end(): Promise<void> {
  await cluster?.[Symbol.asyncDispose]();
  cluster = undefined;
}

async function renew(): Promise<void> {
  await end();
  cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, setsClocks: true });
  await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
}
