/**
 * How fast a cluster detects and recovers from node and drive failures: three nodes with two drives each, in network
 * namespaces, which requires root. With MTS_MINIO=/path/to/minio, MinIO runs the same scenarios once.
 */
import { execFileSync } from 'node:child_process';
import { closeSync, constants, existsSync, linkSync, openSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { TestCluster, outcomeOf, type TestNode } from '../test/support/cluster/harness.js';
import { LARGE, get, makeBucket, put } from '../test/support/cluster/s3.js';

/** Timeout for a response, or for healing missed writes. */
const LIMIT_MS = 60_000;
const READS = 60;
const MISSED = 20;

/** The samples in milliseconds, ascending; Infinity if there was no success within a minute. */
type Times = readonly number[];

export interface ReactionRow {
  readonly what: string;
  readonly mts: Times;
  readonly minio: Times | undefined;
}

export async function run(print: (row: ReactionRow) => void): Promise<void> {
  const minio = process.env['MTS_MINIO'];
  const own = await new FailureScenarios().run(3);
  const others = minio === undefined ? undefined : await new FailureScenarios(minio).run(1);
  for (const [what, mts] of own) print({ what, mts, minio: others?.get(what) });
}

class FailureScenarios {
  readonly #found = new Map<string, number[]>();

  constructor(private readonly minio?: string) {}

  async run(rounds: number): Promise<ReadonlyMap<string, Times>> {
    await using cluster = await TestCluster.start({
      nodes: 3,
      drivesPerNode: 2,
      network: 'namespaces',
      ...(this.minio !== undefined && { minio: this.minio }),
    });
    await makeBucket(cluster.node(1), 'test1');
    for (let round = 0; round < rounds; round++) {
      for (const step of [
        () => this.#hungDrive(cluster, round),
        () => this.#hungNode(cluster, round),
        () => this.#cutOff(cluster, round),
        () => this.#killedWriter(cluster),
        () => this.#stoppedWriter(cluster),
        () => this.#missedChanges(cluster, round),
      ]) {
        await whole(cluster);
        await step();
      }
    }
    for (const times of this.#found.values()) times.sort((a, b) => a - b);
    return this.#found;
  }

  #note(what: string, ms: number): void {
    this.#found.set(what, [...(this.#found.get(what) ?? []), ms]);
  }

  async #time(what: string, work: Promise<unknown>): Promise<void> {
    const startedMs = performance.now();
    const { status } = await outcomeOf(work);
    this.#note(what, status === 200 ? performance.now() - startedMs : Infinity);
  }

  /** Stops after a minute, because each read may take 30 seconds. */
  async #read(what: string, by: TestNode, key: string): Promise<void> {
    const endMs = Date.now() + LIMIT_MS;
    for (let i = 0; i < READS && Date.now() < endMs; i++) await this.#time(what, get(by, key));
  }

  async #hungDrive({ nodes: [first, , third] }: TestCluster, round: number): Promise<void> {
    const key = `read-${round}`;
    await put(first!, key, LARGE);
    await this.#read('1.5 MB GET, healthy cluster', first!, key);
    const drive = third!.drive(1);
    const thaw = hang(join(drive, 'test1', key, 'xl.meta'), join(drive, '..', 'pipe'));
    await this.#read('1.5 MB GET, one drive hangs', first!, key);
    thaw();
  }

  async #hungNode({ nodes: [first, , third] }: TestCluster, round: number): Promise<void> {
    third!.freeze();
    await this.#read('1.5 MB GET, one node frozen', first!, `read-${round}`);
  }

  async #cutOff({ hosts, nodes: [first, second, third] }: TestCluster, round: number): Promise<void> {
    for (const other of [first!, second!]) hosts.cut(third!.machine, other.machine);
    await this.#time('PUT as a node is silently partitioned', put(first!, `cut-${round}`, LARGE));
  }

  #killedWriter(cluster: TestCluster): Promise<void> {
    return this.#takeOver('PUT of a key whose writer was killed', cluster, 'kill');
  }

  #stoppedWriter(cluster: TestCluster): Promise<void> {
    return this.#takeOver('PUT of a key whose writer is shutting down', cluster, 'stop');
  }

  /** The second node keeps a key locked almost constantly until it exits; then the first node writes the key. */
  async #takeOver(what: string, { nodes: [first, second] }: TestCluster, how: 'kill' | 'stop'): Promise<void> {
    let isOver = false;
    const writers = Array.from({ length: 8 }, async () => {
      while (!isOver) await outcomeOf(put(second!, 'locked', LARGE.subarray(0, 200_000)));
    });
    await sleep(1000);
    const gone = second![how]();
    isOver = true;
    if (how === 'kill') await gone;
    await this.#time(what, put(first!, 'locked', 'new'));
    await Promise.all([gone, ...writers]);
  }

  async #missedChanges({ nodes: [first, , third] }: TestCluster, round: number): Promise<void> {
    await third!.kill();
    const keys = Array.from({ length: MISSED }, (_, index) => `missed-${round}-${index}`);
    for (const key of keys) await putAtLast(first!, key);
    await third!.start();
    const startedMs = Date.now();
    const isHealed = (): boolean =>
      keys.every((key) => third!.drives.every((drive) => existsSync(join(drive, 'test1', key, 'xl.meta'))));
    while (!isHealed() && Date.now() - startedMs < LIMIT_MS) await sleep(20);
    this.#note(
      `Healing ${MISSED} missed objects, from the node's first response`,
      isHealed() ? Date.now() - startedMs : Infinity,
    );
  }
}

async function whole({ hosts, nodes }: TestCluster): Promise<void> {
  hosts.reconnect();
  for (const node of nodes) {
    node.thaw();
    if (!node.isRunning) await node.start();
  }
  await Promise.all(nodes.map((node) => node.seesOthers(LIMIT_MS)));
  await sleep(1000);
}

/** Retries, because MinIO rejects some PUTs for a while after a node goes down. */
async function putAtLast(by: TestNode, key: string): Promise<void> {
  const endMs = Date.now() + LIMIT_MS;
  while ((await outcomeOf(put(by, key, LARGE))).status !== 200) {
    if (Date.now() > endMs) throw new Error(`no PUT of ${key} succeeded within ${LIMIT_MS / 1000} s`);
    await sleep(100);
  }
}

/** Replaces a file with a named pipe, so that opening it blocks until there is a writer. Returns the undo function. */
function hang(file: string, pipe: string): () => void {
  const kept = `${pipe}.kept`;
  renameSync(file, kept);
  execFileSync('mkfifo', [file]);
  linkSync(file, pipe);
  return () => {
    renameSync(kept, file);
    closeSync(openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK));
    rmSync(pipe);
  };
}
