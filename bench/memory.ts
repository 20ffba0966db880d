/** Peak memory of one server process under many large transfers, with and without encryption. MTS_BENCH_ONLY selects rows. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PerfEndpoint } from '../src/cli/operations/index.js';
import { LightClient, makePayload } from '../src/cli/operations/perf/light-client.js';
import { BenchServer, encryptionSettings, MIB } from './server.js';
import { SlowClients } from './slow-clients.js';

const BUCKET = 'memory';
const LOAD_MS = 10_000;
const SLOW_READER_COUNT = 500;
const SLOW_READ_MS = 20_000;
const SLOW_BYTES_PER_SECOND = 256 * 1024;

/** Resolves to the bytes per second. */
type Step = (endpoint: PerfEndpoint) => Promise<number>;

async function withClient(endpoint: PerfEndpoint, use: (client: LightClient) => Promise<void>): Promise<void> {
  const client = new LightClient(endpoint);
  await use(client).finally(() => client.close());
}

/** Not `runPerf`, each of whose slices waits for all requests: with 200 clients, a row would take minutes. */
function transfers(op: 'put' | 'get', concurrency: number): Step {
  return async (endpoint) => {
    const payload = makePayload(randomBytes(10 * MIB));
    await withClient(endpoint, (client) => client.put(BUCKET, 'object', payload));
    const startMs = performance.now();
    let count = 0;
    const repeat = (_: unknown, index: number): Promise<void> =>
      withClient(endpoint, async (client) => {
        for (; performance.now() - startMs < LOAD_MS; count++)
          await (op === 'put' ? client.put(BUCKET, `object-${index}`, payload) : client.get(BUCKET, 'object'));
      });
    await Promise.all(Array.from({ length: concurrency }, repeat));
    return (1000 * count * payload.data.length) / (performance.now() - startMs);
  };
}

async function slowReaders(endpoint: PerfEndpoint): Promise<number> {
  using clients = await SlowClients.prepare(endpoint);
  void clients.download(SLOW_READER_COUNT, SLOW_BYTES_PER_SECOND);
  await sleep(SLOW_READ_MS);
  if (clients.error !== undefined) throw new Error(clients.error);
  return (1000 * clients.receivedBytes) / SLOW_READ_MS;
}

const ROWS: Readonly<Record<string, readonly Step[]>> = {
  'put-8': [transfers('put', 8)],
  'put-64': [transfers('put', 64)],
  'put-200': [transfers('put', 200)],
  'get-200': [transfers('get', 200)],
  slow: [slowReaders],
  'slow-after-load': [transfers('put', 8), transfers('get', 8), slowReaders],
};

async function measurePeak(steps: readonly Step[], settings: NodeJS.ProcessEnv): Promise<string> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  try {
    await using server = await BenchServer.start(folder, undefined, { MTS_REQUEST_WORKERS: '1', ...settings });
    await withClient(server.endpoint, (client) => client.makeBucket(BUCKET));
    let rate = 0;
    for (const step of steps) rate = await step(server.endpoint);
    return `${server.peakMb} MB at ${(rate / MIB).toFixed(0)} MiB/s`;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function run(): Promise<void> {
  const rows = Object.entries(ROWS).flatMap(([name, steps]) => [
    { name, steps, settings: {} },
    { name: `sse-${name}`, steps, settings: encryptionSettings() },
  ]);
  const names = rows.map(({ name }) => name);
  const only = process.env['MTS_BENCH_ONLY']?.split(',') ?? names;
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`MTS_BENCH_ONLY: "${unknown}" is not one of ${names.join(', ')}.`);
  for (const { name, steps, settings } of rows)
    if (only.includes(name)) console.log(`${name.padEnd(20)} ${await measurePeak(steps, settings)}`);
}
