import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';

import { reservePort } from './ports.js';

/** Enough that two processes which chose independently would choose a common port. */
const COUNT = 400;

/** The process holds its ports until the test ends. */
async function reserveInChildProcess(): Promise<number[]> {
  const program = `
    const { reservePort } = await import(${JSON.stringify(new URL('ports.ts', import.meta.url))});
    const ports = [];
    while (ports.length < ${COUNT}) ports.push(await reservePort());
    console.log(JSON.stringify(ports));
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--import=tsx', '--input-type=module', '-e', program], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill());
  const [line] = (await once(createInterface(child.stdout), 'line')) as [string];
  return JSON.parse(line) as number[];
}

it('reserves no port that the kernel can assign to another socket', async () => {
  expect(await reservePort()).toBeLessThan(32_768);
});

it('reserves no port twice, within a process or across processes', async () => {
  const ports = await Promise.all([reserveInChildProcess(), reserveInChildProcess()]);
  expect(new Set(ports.flat()).size).toBe(2 * COUNT);
});
