import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

/** Allocates as requests do: objects survive for a while. Prints the largest size of the young generation, in MiB. */
const WORK = `
  const v8 = await import('node:v8');
  const limits = await import(process.argv[1]);
  const end = limits[process.argv[2]]?.() ?? (() => undefined);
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

async function youngHeapMiB(how: 'limitHeaps' | 'limitYoungGeneration' | 'none'): Promise<number> {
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
  'the V8 young generation stops growing at 16 MiB in a command, and at 32 MiB in a server',
  { tags: ['soak', 'long'] },
  async () => {
    expect(await youngHeapMiB('none')).toBeGreaterThan(16);
    expect(await youngHeapMiB('limitYoungGeneration')).toBeLessThanOrEqual(16);
    expect(await youngHeapMiB('limitHeaps')).toBeLessThanOrEqual(32);
  },
);
