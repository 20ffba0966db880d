/** Checks an unchanged file of 200 buckets and 200 users against MinIO (MTS_MINIO), beside the same script for mc (MTS_MC). */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MTS_COMMAND } from '../test/support/servers/server-process.js';
import { BenchServer, KEYS } from './server.js';

const COUNT = 200;

export async function run(): Promise<void> {
  const { MTS_MINIO: minio, MTS_MC: mc, PATH } = process.env;
  if (mc === undefined) return console.log('provisioning: requires MTS_MC');
  const folder = mkdtempSync('/dev/shm/mts-bench-');
  try {
    await using server = await BenchServer.start(folder, minio, {}, [join(folder, 'drive')]);
    const env = {
      PATH,
      HOME: folder,
      MC_HOST_bench: `http://${KEYS.accessKey}:${KEYS.secretKey}@${server.endpoint.url.host}`,
    };
    const secondsOf = (commands: readonly (readonly string[])[]): number => {
      const startMs = performance.now();
      for (const [program = '', ...words] of commands) execFileSync(program, words, { env, cwd: folder });
      return (performance.now() - startMs) / 1000;
    };
    const names = Array.from({ length: COUNT }, (_, index) => `team${index}`);
    const script = names.flatMap((name) => [
      `mb --ignore-existing bench/${name}`,
      `admin user add bench ${name} ${name}-secret`,
      `admin policy attach bench readwrite --user ${name}`,
    ]);
    const users = names.map((name) => ({ accessKey: name, secretKey: `${name}-secret`, policies: ['readwrite'] }));
    writeFileSync(join(folder, 'storage.json'), JSON.stringify({ buckets: names.map((name) => ({ name })), users }));
    const ofMc = secondsOf(script.map((line) => [mc, ...line.split(' ')]));
    // The exit code also proves that the file and the script give the same state.
    const ofMts = secondsOf([[...MTS_COMMAND, 'apply', '--dry-run', '--exit-code', 'bench', 'storage.json']]);
    console.log(
      `| Check ${COUNT} buckets and ${COUNT} users | ${ofMts.toFixed(2)} s | ${ofMc.toFixed(0)} s | ${(ofMts / ofMc).toFixed(3)} |`,
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}
