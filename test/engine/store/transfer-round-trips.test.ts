// @module-tag long
/** The sequential round trips between four distant nodes for large objects. */
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { countRoundTrips, startInProcessCluster } from '../../support/cluster/round-trips.js';
import { beginUpload, get, makeBucket, put } from '../../support/cluster/s3.js';
import { content } from '../../support/drives/test-set.js';

const bytes = content(30 * 1024 * 1024);
/** The read-ahead grows with the latency. If a round trip takes 30 ms or more, it covers the whole object. */
const DELAY_MS = 15;

/** An expired cache or a hedged read on a busy machine adds a round trip, so the request is repeated if necessary. */
const expectAtMost = (count: number, request: () => Promise<unknown>): Promise<void> =>
  expect.poll(() => countRoundTrips(request, DELAY_MS)).toBeLessThanOrEqual(count);

it.runIf(process.platform === 'linux')(
  'transferring a 30 MiB object in a cluster takes only a few round trips between nodes, also beside 40 paused downloads',
  { retry: 1 },
  async () => {
    await using cluster = await startInProcessCluster();
    const node = cluster.nodes[0]!;
    await makeBucket(node, 'test1');
    await put(node, 'video', bytes);
    await (await beginUpload(node, 'parts', [bytes.subarray(0, 1 << 24), bytes.subarray(1 << 24)])).complete(node);
    const download = (key: string) => async () => expect((await get(node, key)).equals(bytes)).toBe(true);
    await expectAtMost(2, download('video'));
    await expectAtMost(2, download('parts'));

    const pause = async (): Promise<Readable> => {
      const body = (await node.client.send(new GetObjectCommand({ Bucket: 'test1', Key: 'video' }))).Body as Readable;
      await once(body, 'readable');
      return body;
    };
    const paused = await Promise.all(Array.from({ length: 40 }, pause));
    await sleep(500);
    await expectAtMost(3, download('video'));
    await expectAtMost(8, () => put(node, 'video', Buffer.alloc(bytes.length)));

    for (const body of [paused[0]!, paused[39]!]) expect(Buffer.concat(await body.toArray()).equals(bytes)).toBe(true);
    for (const body of paused) body.destroy();
  },
);
