import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

/** Allocates as requests do: objects survive for a while. Prints the largest size of the young generation, in MiB. */
const WORK = `
  const v8 = await import('node:v8');
  const { limitHeaps } = await import(process.argv[1]);
  const end = process.argv[2] === 'limited' ? limitHeaps() : () => undefined;
  const kept = [];
  let largest = 0;
  for (const start = process.cpuUsage(); process.cpuUsage(start).user < 1_500_000; ) {
    for (let i = 0; i < 2000; i++) kept.push({ i, text: 'x' + i, list: [i, i, i] });
    if (kept.length > 20_000) kept.splice(0, 10_000);
    largest = Math.max(largest, v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size);
    await new Promise(setImmediate);
  }
  end();
  console.log(largest / 1024 / 1024);
`;

async function youngHeapMiB(how: 'limited' | 'free'): Promise<number> {
  const module = new URL('../../../src/shared/platform/heap-limits.ts', import.meta.url).href;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--import',
    'tsx',
    '--input-type=module',
    '-e',
    WORK,
    module,
    how,
  ]);
  return Number(stdout);
}

it(
  'the heap limits keep the V8 young generation of a serving process at no more than half of its unrestricted size',
  { tags: ['soak', 'long'] },
  async () => {
    const limited = await youngHeapMiB('limited');
    const free = await youngHeapMiB('free');
    expect(free).toBeGreaterThan(16);
    expect(limited).toBeLessThanOrEqual(free / 2);
  },
);
