import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

import { reservePort } from './ports.js';

/** Enough that two processes which chose independently would choose a common port. */
const COUNT = 500;

it('reserves no port that the kernel can assign to another socket', async () => {
  expect(await reservePort()).toBeLessThan(32_768);
});

it('reserves no port twice, within a process or across processes', async () => {
  const ports = await Promise.all(Array.from({ length: COUNT }, reservePort));
  const program = `
    const { reservePort } = await import(${JSON.stringify(new URL('ports.ts', import.meta.url))});
    console.log(JSON.stringify(await Promise.all(Array.from({ length: ${COUNT} }, reservePort))));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--import=tsx',
    '--input-type=module',
    '-e',
    program,
  ]);
  expect(new Set([...ports, ...(JSON.parse(stdout) as number[])]).size).toBe(2 * COUNT);
});
