// @module-tag node24
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

/** Collects garbage as if the event loop had worked for the given time, and prints the flags that are set. */
const WORK = `
  const { default: v8 } = await import('node:v8');
  const { setFlagsFromString } = v8;
  v8.setFlagsFromString = (flag) => (console.log(flag), setFlagsFromString(flag));
  (await import('node:module')).syncBuiltinESMExports();
  const { limitHeaps } = await import(process.argv[1]);
  performance.eventLoopUtilization = () => ({ active: Number(process.argv[2]) });
  limitHeaps();
  for (let count = 0; count < 3; count++) {
    gc();
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
`;

it.each([
  [100, false],
  [5000, process.versions.node.startsWith('24.')],
])('after %i ms of work, idle collections keep optimized code: %s', async (activeMs, isKept) => {
  const module = new URL('../../src/server/process/heap-limits.ts', import.meta.url).href;
  const args = ['--expose-gc', '--import', 'tsx', '--input-type=module', '-e', WORK, module, String(activeMs)];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args);
  expect(stdout.match(/--no-memory-reducer-favors-memory/g) ?? []).toHaveLength(isKept ? 1 : 0);
  // V8 reports an unknown flag there.
  expect(stderr).not.toMatch(/flag/);
});
