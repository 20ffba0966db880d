/**
 * Real servers and the CLI transfer exactly the bytes that were sent, on the Node.js that runs this file.
 * @module-tag long
 * @module-tag runtimes
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { ClientRequest } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { RELEASE_NODE_VERSION } from '../../packaging/project.js';
import { TestCluster } from '../support/cluster/harness.js';
import { ACCESS_KEY, SECRET_KEY, stagedOn, workersOf } from '../support/servers/server-process.js';
import { Cli, DEADLINE_MS } from '../support/transfers/cli.js';
import { Random } from '../support/transfers/random.js';
import { bodyOf } from '../support/transfers/s3.js';
import { IS_SOAK } from '../support/soak.js';
import { BUCKET, Client, presigned, responseTo, signature } from './client.js';
import { MIB, UPLOADS } from './uploads.js';
import { until } from '../support/wait.js';

const SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const POLL = { timeout: DEADLINE_MS };

const [CLUSTER, ONE_PROCESS] = [
  { name: 'a cluster', nodes: 3, workers: 0 },
  { name: 'one process', nodes: 1, workers: 0 },
];
/** CI starts a cluster only on the major version of Node.js that the release uses. */
const LAYOUTS = [
  { name: 'request workers', nodes: 1, workers: 2 },
  ...(IS_SOAK
    ? [CLUSTER, ONE_PROCESS, { name: 'a cluster with request workers', nodes: 3, workers: 2 }]
    : [parseInt(process.versions.node) === parseInt(RELEASE_NODE_VERSION) ? CLUSTER : ONE_PROCESS]),
];

/** The seed selects one layout for TLS. The soak suite runs every layout with and without it. */
const DEPLOYMENTS = LAYOUTS.flatMap(({ name, ...layout }, turn) =>
  (IS_SOAK ? [false, true] : [SEED % LAYOUTS.length === turn]).map(
    (isTls) => [`${name} over ${isTls ? 'TLS' : 'HTTP'}`, { ...layout, isTls, turn }] as const,
  ),
);

/**
 * The number of layouts in the soak suite. CI runs only two layouts, so successive even major versions of Node.js use
 * large objects for opposite halves of the transfers.
 */
const TURNS = 4;
const FIRST_TURN = new Random(String(SEED)).between(1, TURNS) + parseInt(process.versions.node);

/** Reports the first difference, because Vitest would print megabytes. */
function expectBytes(actual: Buffer, expected: Buffer, subject: string): void {
  if (actual.equals(expected)) return;
  const offset = expected.findIndex((byte, index) => byte !== actual[index]);
  const sizes = `expected ${expected.length} bytes and got ${actual.length}`;
  expect.fail(`${subject}: ${sizes}, which differ from offset ${offset < 0 ? expected.length : offset}`);
}

describe.each(DEPLOYMENTS)(`seed ${SEED}, %s`, (name, { nodes, workers, isTls, turn }) => {
  let cluster: TestCluster;
  let clients: Client[];
  let random: Random;

  const nearBoundary = (): Buffer => random.bytes(random.pick([MIB / 2, MIB]) + random.between(-1, 1));
  const medium = (): Buffer => random.bytes(random.between(2 * MIB, 4 * MIB));
  const large = (): Buffer => random.bytes(random.between(20_000_000, 24_000_000));
  /** The layouts take turns, so that each kind of transfer is large on at most one of them. */
  const largeInTurn = (index: number): Buffer => ((FIRST_TURN + index) % TURNS === turn ? large() : medium());
  const staged = (): string[] => stagedOn(cluster.nodes.flatMap(({ drives }) => drives));

  async function expectStored(key: string, content: Buffer, client = random.pick(clients)): Promise<void> {
    expectBytes(await client.get(key), content, key);
  }

  /** Sends all but the last `MIB` bytes of an object, and resolves when the server is writing it. */
  async function beginPut(client: Client, key: string, content: Buffer): Promise<ClientRequest> {
    const earlier = new Set(staged());
    const { headers } = signature('PUT', key, { 'content-length': String(content.length) });
    const request = client.open('PUT', key, headers);
    request.write(content.subarray(0, -MIB));
    await expect.poll(() => staged().some((file) => !earlier.has(file)), POLL).toBe(true);
    return request;
  }

  async function mts(args: readonly string[], input?: Buffer): Promise<Buffer> {
    const alias = random.pick(cluster.nodes).url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);
    // A retry would hide a damaged transfer.
    const cli = new Cli({
      args: [...args, '--insecure', '--retries=1'],
      env: { HOME: cluster.root, MC_HOST_srv: alias },
    });
    cli.child.stdin!.end(input);
    await cli.ended;
    expect(cli.status, String(cli)).toBe(0);
    return cli.stdout;
  }

  beforeAll(async () => {
    const env = { MTS_REQUEST_WORKERS: String(Math.max(workers, 1)) };
    cluster = await TestCluster.prepare({ nodes, drivesPerNode: nodes === 1 ? 4 : 2, isTls, env });
    for (const node of cluster.nodes) node.launch(nodes === 1 ? { args: node.drives } : {});
    for (const node of cluster.nodes) {
      await node.ready();
      if (nodes > 1) await node.seesOthers();
      await until(() => workersOf(node).length === workers, 'the request workers have started');
    }
    clients = cluster.nodes.map(({ url }) => new Client(url));
    await clients[0]!.send('PUT', '');
  });
  afterAll(() => cluster[Symbol.asyncDispose]());
  beforeEach(({ task }) => {
    random = new Random(`${SEED}/${name}/${task.name}`);
  });

  for (const [index, [kind, upload]] of Object.entries(UPLOADS).entries())
    it(`stores and overwrites objects from ${kind}`, async () => {
      const [client, key] = [random.pick(clients), `upload-${index}`];
      const small = random.bytes(random.between(1, MIB / 2));
      for (const content of random.shuffled([small, nearBoundary(), largeInTurn(index)])) {
        await upload(client, key, content, random);
        await expectStored(key, content);
      }
    });

  it('serves concurrent ranges and a presigned URL on reused connections', async () => {
    const [client, content] = [random.pick(clients), random.bytes(random.between(9 * MIB, 11 * MIB))];
    await UPLOADS['a multipart upload']!(client, 'ranges', content, random);
    const reuses = client.reuses;
    const reads = [1, MIB / 2 - 1, MIB / 2, MIB + 1, 6 * MIB].map(async (length) => {
      const start = random.pick([random.between(1, 8) * MIB + random.between(-1, 1), random.between(0, 8 * MIB)]);
      const range = `bytes=${start}-${start + length - 1}`;
      expectBytes(await client.get('ranges', { range }), content.subarray(start, start + length), range);
    });
    await Promise.all(reads);
    expectBytes(await client.get('ranges', { range: `bytes=-${MIB}` }), content.subarray(-MIB), 'the suffix');
    expectBytes((await client.send('GET', presigned('GET', 'ranges'), undefined, {})).body, content, 'the URL');
    expect(client.reuses).toBeGreaterThan(reuses);
  });

  it('keeps an object whose overwrite is aborted, and completes a concurrent upload', async () => {
    const [client, kept, other] = [random.pick(clients), nearBoundary(), random.bytes(6 * MIB)];
    await client.send('PUT', 'kept', kept);
    const aborted = await beginPut(client, 'kept', random.bytes(6 * MIB));
    const concurrent = await beginPut(client, 'other', other);
    aborted.destroy();
    await bodyOf(await responseTo(concurrent.end(other.subarray(-MIB))));
    await expect.poll(staged, POLL).toEqual([]);
    await expectStored('kept', kept);
    await expectStored('other', other);
  });

  it('completes a paused download with the old content after the object is overwritten and a second download is aborted', async () => {
    const [client, before, after] = [random.pick(clients), large(), nearBoundary()];
    await client.send('PUT', 'paused', before);
    const download = () => responseTo(client.open('GET', presigned('GET', 'paused'), {}).end());
    const [paused, abandoned] = await Promise.all([download(), download()]);
    abandoned.destroy();
    await random.pick(clients).send('PUT', 'paused', after);
    expectBytes(await bodyOf(paused), before, 'the paused download');
    await expectStored('paused', after);
  });

  it('transfers a file with cp', async () => {
    const [content, source, target] = [largeInTurn(0), join(cluster.root, 'source'), join(cluster.root, 'target')];
    writeFileSync(source, content);
    await mts(['cp', source, `srv/${BUCKET}/copied`]);
    await expectStored('copied', content);
    await mts(['cp', `srv/${BUCKET}/copied`, target]);
    expectBytes(readFileSync(target), content, 'the downloaded file');
  });

  it('transfers a stream with pipe and cat', async () => {
    const content = largeInTurn(1);
    await mts(['pipe', `srv/${BUCKET}/piped`], content);
    await expectStored('piped', content);
    expectBytes(await mts(['cat', `srv/${BUCKET}/piped`]), content, 'the output of cat');
  });

  it('transfers a directory with mirror', async () => {
    const [source, target] = [join(cluster.root, 'tree'), join(cluster.root, 'mirrored')];
    const files = Object.entries({ a: Buffer.alloc(0), b: nearBoundary(), c: nearBoundary(), d: largeInTurn(2) });
    mkdirSync(source);
    for (const [file, content] of files) writeFileSync(join(source, file), content);
    await mts(['mirror', source, `srv/${BUCKET}/tree`]);
    await mts(['mirror', `srv/${BUCKET}/tree`, target]);
    expect(readdirSync(target)).toEqual(readdirSync(source));
    for (const [file, content] of files) {
      await expectStored(`tree/${file}`, content);
      expectBytes(readFileSync(join(target, file)), content, `the mirrored file ${file}`);
    }
  });

  it('leaves no unfinished writes', () => expect.poll(staged, POLL).toEqual([]));

  if (nodes > 1)
    it('completes an upload and serves objects after a node is killed', async () => {
      const [killed, writer, reader] = random.shuffled([0, 1, 2]) as [number, number, number];
      const [before, during] = [medium(), large()];
      await clients[killed]!.send('PUT', 'before', before);
      const request = await beginPut(clients[writer]!, 'during', during);
      await cluster.nodes[killed]!.kill();
      await bodyOf(await responseTo(request.end(during.subarray(-MIB))));
      await expectStored('before', before, clients[reader]);
      await expectStored('during', during, clients[reader]);
    });

  it('ends all its processes on SIGTERM while clients are connected', { timeout: DEADLINE_MS }, async () => {
    const running = cluster.nodes.filter(({ isRunning }) => isRunning);
    const pids = running.flatMap(workersOf);
    expect(await Promise.all(running.map((node) => node.stop())), cluster.output).toEqual(running.map(() => 0));
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
  });
});
