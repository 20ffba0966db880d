/**
 * Downloads concurrent ranges from real sockets, hashes them with the MD5 implementation of mts, and passes them to
 * slow and failing writes. The results are checked against the data that was sent and against node:crypto.
 */
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { chunksOf, Transport } from '../../../../src/shared/client/index.js';
import { RangeReader } from '../../../../src/cli/operations/transfer/range-reader.js';
import type { Source } from '../../../../src/cli/operations/transfer/source/source.js';
import { scaled } from '../../../support/soak.js';

const MIB = 1024 * 1024;
const DATA = randomBytes(21 * MIB);

interface Download {
  readonly first: number;
  readonly size: number;
  /** The server pauses after these shares of the body. */
  readonly pauses: readonly number[];
  /** Successive writes cycle through these delays. */
  readonly writeDelaysMs: readonly number[];
  readonly fault: 'none' | 'aborted' | 'disk full' | 'interrupted';
  readonly faultShare: number;
  readonly isLargeDownload: boolean;
}

const share = fc.oneof(fc.constant(100), fc.noBias(fc.nat(100))).map((percent) => percent / 100);
const download = fc.record<Download>({
  first: fc.nat(MIB),
  size: fc.oneof(fc.noBias(fc.integer({ min: 1, max: 8 * MIB })), fc.constantFrom(2 * MIB, 5 * MIB + 1, 20 * MIB)),
  pauses: fc.array(share, { maxLength: 4 }),
  writeDelaysMs: fc.array(fc.constantFrom(0, 0, 2, 40), { minLength: 1, maxLength: 5 }),
  fault: fc.noBias(fc.constantFrom('none', 'none', 'none', 'aborted', 'disk full', 'interrupted')),
  faultShare: share,
  isLargeDownload: fc.boolean(),
});

const bytesOf = ({ first, size }: Download): Buffer => DATA.subarray(first, first + size);
const faultOffsetOf = ({ size, faultShare }: Download): number => Math.floor((size - 1) * faultShare);

const server = createServer((request, response) => {
  const wanted = JSON.parse(decodeURIComponent(request.url!.slice(1))) as Download;
  const bytes = bytesOf(wanted).subarray(0, wanted.fault === 'aborted' ? faultOffsetOf(wanted) : undefined);
  const send = async (): Promise<void> => {
    let at = 0;
    for (const pause of [...wanted.pauses.toSorted((a, b) => a - b), 1]) {
      await new Promise((sent) => response.write(bytes.subarray(at, (at = Math.floor(pause * bytes.length))), sent));
      await sleep(15);
    }
    if (wanted.fault === 'aborted') response.destroy();
    else response.end();
  };
  response.writeHead(200, { 'content-length': wanted.size }).flushHeaders();
  void send();
});
// On a busy machine, the keep-alive timeout could close a connection that the client is about to reuse.
server.keepAliveTimeout = 0;
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => server.close().closeAllConnections());

async function check(transport: Transport, wanted: Download): Promise<void> {
  const { first, size, fault, writeDelaysMs, isLargeDownload } = wanted;
  async function* open(): AsyncGenerator<Uint8Array> {
    const origin = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    const path = `/${encodeURIComponent(JSON.stringify(wanted))}`;
    const { body } = await transport.send({ method: 'GET', target: { origin, path }, headers: {}, isLargeDownload });
    try {
      yield* chunksOf(body);
    } finally {
      body.destroy();
    }
  }
  const [range, stop] = [{ first, last: first + size - 1 }, new AbortController()];
  const reader = new RangeReader({ isRemote: true, open } as unknown as Source, range, {
    digestName: 'md5',
    segments: [range],
    limit: undefined,
    signal: stop.signal,
    onBytes: () => undefined,
  });
  const writes = { started: 0, running: 0, wrong: 0, bytes: 0 };
  const store = async (block: Uint8Array, at: number): Promise<void> => {
    const delayMs = writeDelaysMs[writes.started++ % writeDelaysMs.length]!;
    writes.running++;
    if (delayMs > 0) await sleep(delayMs);
    writes.running--;
    if (!DATA.subarray(at, at + block.length).equals(block)) writes.wrong++;
    writes.bytes += block.length;
    const faultAt = first + faultOffsetOf(wanted);
    if (faultAt < at || faultAt >= at + block.length) return;
    if (fault === 'disk full') throw new Error(fault);
    if (fault === 'interrupted') stop.abort(new Error(fault));
  };
  const outcome = await reader.blocks(store).then(() => 'none', String);
  expect(writes).toMatchObject({ running: 0, wrong: 0 });
  expect(outcome).toMatch(fault === 'aborted' ? /aborted|reset/i : fault);
  if (fault === 'none')
    expect([writes.bytes, (await reader.segments())[0]?.hex]).toEqual([size, hash('md5', bytesOf(wanted))]);
  reader.close();
}

async function checkAll(sequences: readonly (readonly Download[])[]): Promise<void> {
  const transport = new Transport();
  const inSequence = async (sequence: readonly Download[]): Promise<void> => {
    for (const wanted of sequence) await check(transport, wanted);
  };
  await Promise.all(sequences.map(inSequence)).finally(() => transport.close());
}

it('a download in concurrent ranges writes and hashes the bytes that were sent, reports each failure, and leaves no write running', async () => {
  const sequences = fc.array(fc.array(download, { minLength: 1, maxLength: 3 }), {
    minLength: 1,
    maxLength: 16,
    size: 'max',
  });
  await fc.assert(fc.asyncProperty(sequences, checkAll), { numRuns: scaled(4, 40), endOnFailure: true });
});
