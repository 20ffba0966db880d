// @module-tag long
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { runPerf, type PerfEndpoint } from '../../../../src/cli/operations/index.js';

/** A server with an empty bucket. It adds its name to `turns` when the uploads switch to it. */
async function endpoint(name: string, turns: string[]): Promise<PerfEndpoint> {
  const server = createServer((request, response) => {
    if (request.method === 'PUT' && turns.at(-1) !== name) turns.push(name);
    request.resume().on('end', () => response.end());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return {
    name,
    url,
    accessKey: 'access',
    secretKey: 'secret',
    region: 'us-east-1',
    tls: () => ({ rejectUnauthorized: true }),
  };
}

it('perf alternates between two endpoints during a long warm-up, as it does while measuring', async () => {
  const turns: string[] = [];
  const results = runPerf([await endpoint('A', turns), await endpoint('B', turns)], {
    ops: ['put'],
    sizeBytes: 1,
    concurrency: 1,
    durationMs: 1000,
    warmUpMs: 1001,
    objects: 0,
    signal: new AbortController().signal,
    onStage: (text) => {
      if (text === 'A: put, slice 1 of 4') turns.push(', then ');
    },
  });
  for await (const { rows } of results) expect(rows).toMatchObject([{ errors: 0 }, { errors: 0 }]);
  expect(turns.join('')).toBe('ABA, then ABABA');
});
