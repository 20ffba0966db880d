/**
 * Creates the same buckets and users on an empty server (MTS_MINIO, or else mts), once with `mts apply` and once with a
 * script for mc (MTS_MC).
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MTS_COMMAND } from '../test/support/servers/server-process.js';
import { BenchServer, KEYS } from './server.js';

/** The script takes about a second for each bucket with its user. */
const COUNT = 20;
const NAMES = Array.from({ length: COUNT }, (_, index) => `team${index}`);
const FILE = {
  buckets: NAMES.map((name) => ({ name })),
  users: NAMES.map((name) => ({ accessKey: name, secretKey: `${name}-secret`, policies: ['readwrite'] })),
};
const SCRIPT = NAMES.flatMap((name) => [
  `mb bench/${name}`,
  `admin user add bench ${name} ${name}-secret`,
  `admin policy attach bench readwrite --user ${name}`,
]);

type Command = readonly string[];

/** Runs the commands against a new server. Throws unless they leave the state that the file describes. */
async function secondsOf(commands: readonly Command[]): Promise<number> {
  const folder = mkdtempSync('/dev/shm/mts-bench-');
  try {
    writeFileSync(join(folder, 'storage.json'), JSON.stringify(FILE));
    await using server = await BenchServer.start(folder, process.env['MTS_MINIO'], {}, [join(folder, 'drive')]);
    const env = {
      PATH: process.env['PATH'],
      HOME: folder,
      MC_HOST_bench: `http://${KEYS.accessKey}:${KEYS.secretKey}@${server.endpoint.url.host}`,
    };
    const execute = ([program = '', ...words]: Command): void =>
      void execFileSync(program, words, { env, cwd: folder });
    const startMs = performance.now();
    for (const command of commands) execute(command);
    const seconds = (performance.now() - startMs) / 1000;
    execute([...MTS_COMMAND, 'apply', '--dry-run', '--exit-code', 'bench', 'storage.json']);
    return seconds;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function run(): Promise<void> {
  const mc = process.env['MTS_MC'];
  if (mc === undefined) return console.log('provisioning: requires MTS_MC');
  const ofMts = await secondsOf([[...MTS_COMMAND, 'apply', 'bench', 'storage.json']]);
  const ofMc = await secondsOf(SCRIPT.map((line) => [mc, ...line.split(' ')]));
  const cells = [`${ofMts.toFixed(2)} s`, `${ofMc.toFixed(2)} s`, (ofMts / ofMc).toFixed(2)];
  console.log(`| Create ${COUNT} buckets and ${COUNT} users | ${cells.join(' | ')} |`);
}
