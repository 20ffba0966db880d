/** `mts mirror` and `mc mirror` download the same objects in turn, from MinIO if it is available. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LightClient, makePayload } from '../../src/cli/operations/perf/light-client.js';
import { MTS_COMMAND } from '../../test/support/servers/server-process.js';
import { BenchServer, KEYS, MIB } from '../server.js';
import { commandEnvironment } from '../start-up.js';
import { median, type BenchContext } from './table.js';

const OBJECTS = 20;
const ROUNDS = 5;

const execute = promisify(execFile);

export async function mirror({ table, folder, minio }: BenchContext): Promise<void> {
  if (!table.wants('mirror')) return;
  await using server = await BenchServer.start(join(folder, 'server'), minio);
  const client = new LightClient(server.endpoint);
  await client.makeBucket('mirror');
  // Without an additional checksum, so that mts must compute MD5, the most expensive one.
  const payload = makePayload(randomBytes(10 * MIB));
  for (let index = 0; index < OBJECTS; index++) await client.put('mirror', `object-${index}`, payload);
  client.close();
  const env = {
    ...commandEnvironment(folder),
    MC_HOST_bench: `http://${KEYS.accessKey}:${KEYS.secretKey}@${server.endpoint.url.host}`,
  };
  let runs = 0;
  const seconds = async (program: string, ...args: readonly string[]): Promise<number> => {
    await execute('sync');
    const startMs = performance.now();
    await execute(program, [...args, 'mirror', '--quiet', 'bench/mirror', join(folder, `copy-${runs++}`)], { env });
    return (performance.now() - startMs) / 1000;
  };
  const mc = process.env['MTS_MC'];
  const own: number[] = [];
  const others: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    own.push(await seconds(...MTS_COMMAND));
    if (mc !== undefined) others.push(await seconds(mc));
  }
  // mts syncs each file and mc does not, so the disk's own time is a lower bound for mts only.
  await execute('sync');
  const startMs = performance.now();
  const write = (index: number): Promise<void> =>
    writeFile(join(folder, `raw-${index}`), payload.data, { flush: true });
  await Promise.all(Array.from({ length: OBJECTS }, (_, index) => write(index)));
  const rawSeconds = (performance.now() - startMs) / 1000;
  table.add('mirror', {
    mts: `${median(own).toFixed(2)} s (writing and syncing alone: ${rawSeconds.toFixed(2)} s)`,
    comparedWith: mc && `mc: ${median(others).toFixed(2)} s`,
    value: mc === undefined ? undefined : median(own) / median(others),
  });
}
