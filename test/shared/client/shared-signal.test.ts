import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Transport } from '../../../src/shared/client/transport.js';

const REQUESTS = 20;

it('the S3 client prints no warning when many concurrent requests share a signal', async () => {
  const waiting: ServerResponse[] = [];
  const server = createServer((_, response) => {
    if (waiting.push(response) === REQUESTS) for (const one of waiting) one.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { signal } = new AbortController();
  const warnings: string[] = [];
  const onWarning = (warning: Error & { target?: unknown }): void => {
    if (warning.target === signal) warnings.push(warning.message);
  };
  process.on('warning', onWarning);
  const transport = new Transport();
  onTestFinished(() => {
    process.off('warning', onWarning);
    transport.close();
    server.close();
  });

  const target = { origin: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`), path: '/' };
  const send = async (): Promise<number> =>
    (await transport.send({ method: 'GET', target, headers: {}, signal })).status;
  expect(await Promise.all(Array.from({ length: REQUESTS }, send))).toEqual(Array(REQUESTS).fill(200));
  expect(warnings).toEqual([]);
});
