/** Counts the sequential round trips between the nodes of a cluster that runs in the test's process. Needs Linux. */
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { S3Client } from '@aws-sdk/client-s3';

import { startServer } from '../../../src/server/main/index.js';
import { Channel } from '../../../src/shared/net/peer/framing/channel.js';
import { KIND } from '../../../src/shared/net/peer/framing/frames.js';
import { reservePort } from '../ports.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { until } from '../wait.js';

export interface InProcessCluster extends AsyncDisposable {
  readonly nodes: readonly { readonly url: string; readonly client: S3Client; readonly drive: string }[];
}

/** Starts four nodes with one drive each, and waits until each sees all drives. */
export async function startInProcessCluster(): Promise<InProcessCluster> {
  const root = mkdtempSync(join(tmpdir(), 'mts-test-cluster-'));
  const port = await reservePort();
  const hosts = [1, 2, 3, 4].map((machine) => `127.0.0.${machine}`);
  const drives = hosts.map((host) => `http://${host}:${port}${join(root, host)}`);
  const servers = await Promise.all(
    hosts.map((address) => startServer({ drives, address, port, accessKey: ACCESS_KEY, secretKey: SECRET_KEY })),
  );
  const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
  const nodes = servers.map(({ url, host }) => ({
    url,
    drive: join(root, host),
    client: new S3Client({ endpoint: url, region: 'us-east-1', forcePathStyle: true, maxAttempts: 1, credentials }),
  }));
  for (const { url } of nodes)
    await until(async () => (await fetch(`${url}/minio/health/cluster?maintenance=true`)).ok, `${url} sees the others`);
  return {
    nodes,
    async [Symbol.asyncDispose]() {
      for (const { client } of nodes) client.destroy();
      await Promise.all(servers.map((server) => server.close()));
      rmSync(root, { recursive: true, force: true });
    },
  };
}

/**
 * Holds all internode messages and stream credits while `request` runs, and delivers them together whenever the process
 * is idle. Two deliveries are one round trip. TCP's own flow control is not counted.
 *
 * An expired cache adds round trips, so a test takes the lowest count of a few requests.
 * @param delayMs holds each delivery for this much longer
 */
export async function countRoundTrips(request: () => Promise<unknown>, delayMs = 0): Promise<number> {
  await idle();
  const { prototype } = Channel;
  // eslint-disable-next-line @typescript-eslint/unbound-method -- they are called on their channel
  const { send, sendFrame } = prototype;
  const held: (() => void)[] = [];
  const deliver = (): void => held.splice(0).forEach((one) => one());
  prototype.send = function (message) {
    if (this.isClosed) return send.call(this, message);
    held.push(() => send.call(this, message) && message.release?.());
    return undefined;
  };
  prototype.sendFrame = function (kind, id, body) {
    if (kind === KIND.ping || kind === KIND.pong) sendFrame.call(this, kind, id, body);
    else held.push(() => sendFrame.call(this, kind, id, body));
  };
  try {
    const finished = request().then(() => true);
    let deliveries = 0;
    while (!(await Promise.race([finished, idle().then(() => false)]))) {
      if (held.length > 0) deliveries++;
      if (delayMs > 0) await sleep(delayMs);
      deliver();
    }
    return Math.ceil(deliveries / 2);
  } finally {
    Object.assign(prototype, { send, sendFrame });
    deliver();
  }
}

const IDLE_MS = 6;

/** Resolves when the event loop has slept, and no other thread has run or waited for a CPU or a disk meanwhile. */
async function idle(): Promise<void> {
  for (;;) {
    const before = sleepingThreads();
    const start = performance.eventLoopUtilization();
    await sleep(IDLE_MS);
    const { active } = performance.eventLoopUtilization(start);
    if (active < 1 && before !== undefined && before === sleepingThreads()) return;
  }
}

/** The context switches of all other threads; undefined unless all of them sleep. */
function sleepingThreads(): string | undefined {
  const own = basename(readlinkSync('/proc/thread-self'));
  let switches = '';
  for (const thread of readdirSync('/proc/self/task')) {
    if (thread === own) continue;
    try {
      const status = readFileSync(`/proc/self/task/${thread}/status`, 'latin1');
      if (!status.includes('State:\tS')) return undefined;
      switches += status.slice(status.indexOf('voluntary_ctxt_switches'));
    } catch {
      // The thread has just ended.
      return undefined;
    }
  }
  return switches;
}
