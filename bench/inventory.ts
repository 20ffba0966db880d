/**
 * Compares the scan of several builds, and times the commands that report its inventory:
 *
 *     npx tsx bench/inventory.ts DIRECTORY 1000000 /path/to/earlier/bin/run.js bin/run.js
 *
 * It fills four drives in DIRECTORY with that many objects, and four more with a tenth, to show whether memory grows. Later
 * runs reuse them. The first program is the baseline. MTS_BENCH_ROUNDS (default 3) sets the alternating rounds, and
 * MTS_BENCH_FORM=parts gives every object a part file instead of inline data.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { reservePort } from '../test/support/ports.js';

const [directory = '', countText = '', ...programs] = process.argv.slice(2);
if (!(Number(countText) >= 10) || programs.length === 0)
  throw new Error('usage: inventory.ts DIRECTORY COUNT PROGRAM...');
const rounds = Number(process.env['MTS_BENCH_ROUNDS'] ?? 3);
const form = process.env['MTS_BENCH_FORM'] ?? 'inline';

interface Sample {
  readonly scanMs: number;
  readonly cpuMs: number;
  readonly peakMiB: number;
  readonly statusMs: number;
  /** NaN for a build without the command. */
  readonly spaceMs: number;
}

function fill(count: number): string[] {
  const folder = resolve(directory, `${form}-${count}`);
  if (!existsSync(join(folder, 'complete'))) {
    rmSync(folder, { recursive: true, force: true });
    const args = [join(import.meta.dirname, 'rescue-namespace.ts'), folder, String(count), '1024', '4', 'linked', form];
    execFileSync(process.execPath, [...process.execArgv, ...args], { stdio: 'inherit' });
    writeFileSync(join(folder, 'complete'), '');
  }
  return [1, 2, 3, 4].map((number) => join(folder, `d${number}`));
}

async function sample(program: string, drives: readonly string[], count: number): Promise<Sample> {
  // Every run is the first cycle, so all check the same keys.
  for (const drive of drives)
    for (const state of ['mts', 'buckets/.usage.json'])
      rmSync(join(drive, '.minio.sys', state), { recursive: true, force: true });
  const address = `127.0.0.1:${await reservePort()}`;
  const env = {
    PATH: process.env['PATH'],
    MINIO_ROOT_USER: 'bench',
    MINIO_ROOT_PASSWORD: 'bench-secret',
    MINIO_CI_CD: '1',
    MTS_CONFIG_DIR: resolve(directory, 'config'),
    MC_HOST_bench: `http://bench:bench-secret@${address}`,
  };
  const run = (...words: string[]): { ms: number; stdout: string } => {
    const beganMs = performance.now();
    const { status, stdout } = spawnSync(process.execPath, [program, ...words, '--json', 'bench'], {
      env,
      encoding: 'utf8',
    });
    return { ms: status === 0 ? performance.now() - beganMs : NaN, stdout };
  };
  const server = spawn(process.execPath, [program, 'server', '--address', address, ...drives], {
    env,
    stdio: 'ignore',
  });
  const exited = once(server, 'exit');
  const until = async (condition: () => Promise<boolean> | boolean): Promise<number> => {
    while (!(await condition())) {
      if (server.exitCode !== null || server.signalCode !== null) throw new Error(`${program} server has exited`);
      await sleep(20);
    }
    return performance.now();
  };
  try {
    const readyMs = await until(() =>
      fetch(`http://${address}/minio/health/cluster`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    // Requests would throttle the scanner, so its end is read from a drive.
    const endMs = await until(() => existsSync(join(drives[0] ?? '', '.minio.sys/buckets/.usage.json/xl.meta')));
    const ticks = readFileSync(`/proc/${server.pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    const peak = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))?.[1];
    const [status, space] = [run('cluster', 'status'), run('cluster', 'space')];
    if (!status.stdout.includes(`"objects":${count}`)) throw new Error(`${program} miscounted: ${status.stdout}`);
    const cpuMs = (Number(ticks[11]) + Number(ticks[12])) * 10;
    return { scanMs: endMs - readyMs, cpuMs, peakMiB: Number(peak) / 1024, statusMs: status.ms, spaceMs: space.ms };
  } finally {
    server.kill();
    await exited;
  }
}

const median = (samples: readonly Sample[], field: keyof Sample): number =>
  Math.round(samples.map((one) => one[field]).sort((a, b) => a - b)[(samples.length - 1) >> 1] ?? NaN);

for (const count of [Math.round(Number(countText) / 10), Number(countText)]) {
  const drives = fill(count);
  const results = programs.map((program) => ({ program, samples: [] as Sample[] }));
  for (let round = 0; round < rounds; round++)
    for (const { program, samples } of round % 2 === 0 ? results : results.toReversed())
      samples.push(await sample(program, drives, count));
  console.table(
    results.map(({ program, samples }) => ({
      program,
      objects: count,
      'scan ms': median(samples, 'scanMs'),
      '% of first': Math.round((100 * median(samples, 'scanMs')) / median(results[0]?.samples ?? [], 'scanMs')),
      'CPU ms': median(samples, 'cpuMs'),
      'peak MiB': median(samples, 'peakMiB'),
      'status ms': median(samples, 'statusMs'),
      'space ms': median(samples, 'spaceMs'),
    })),
  );
}
