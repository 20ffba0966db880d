/** A deployment of two pools on real drives, with sizes that a test can set. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Deployment } from '../../../../src/engine/cluster/index.js';
import type { Drive } from '../../../../src/engine/drive/index.js';
import type { JobStatus } from '../../../../src/engine/jobs/index.js';
import { exportVersion, type ObjectInfo, type PoolMoves, type Store } from '../../../../src/engine/store/index.js';
import { updatePoolList } from '../../../../src/engine/store/pools/pool-list.js';
import {
  withoutSupersededMark,
  encodeDecommission,
  NO_DECOMMISSION,
  type DecommissionRecord,
} from '../../../../src/shared/format/index.js';
import { FaultyDrive } from '../../../support/doubles/faulty-drive.js';
import { FreshDeployment, poolOf, storeOver } from '../../../support/drives/deployment.js';
import { body, content, contextOver, finalizeWithMd5, md5 } from '../../../support/drives/test-set.js';

export const BUCKET = 'bucket';
export const ALL = { prefix: '', delimiter: '', after: '', limit: 1000 };
export const GIB = 2 ** 30;
export const WAIT = { timeout: 60_000, interval: 20 };

export class TwoPools implements AsyncDisposable {
  readonly #fresh = [new FreshDeployment(4), new FreshDeployment(4)];
  /** By pool: the size of each drive. */
  readonly space = [0, 1].map(() => ({ totalBytes: 100 * GIB, freeBytes: 50 * GIB }));
  readonly faulty = this.#fresh.map(({ drives }, pool) =>
    drives.map((drive) => {
      const faulty = new FaultyDrive(drive);
      faulty.info = async () => ({ ...(await drive.info()), ...withUsed(this.space[pool]) });
      return faulty;
    }),
  );
  readonly deployment: Deployment;
  readonly store: Store;
  readonly #stores: Store[] = [];

  /** @param setCounts how many sets the four drives of each pool form */
  constructor(private readonly setCounts: readonly number[] = [2, 1]) {
    this.deployment = this.#deploymentOf(this.faulty);
    this.store = this.#open(this.deployment);
    this.store.jobs.open();
  }

  /** A store that knows only this pool. */
  only(index: number): Store {
    const pool = this.deployment.pools[index]!;
    const sets = pool.sets.map((set) => ({ ...set, poolIndex: 0 }));
    return this.#open({ ...this.deployment, pools: [{ ...pool, index: 0, sets }] });
  }

  /** The deployment without injected faults. */
  get undisturbed(): Deployment {
    return this.#deploymentOf(this.#fresh.map(({ drives }) => drives));
  }

  paths(pool: number): readonly string[] {
    return this.#fresh[pool]!.paths;
  }

  /** The objects and uploads that any drive of a pool has, apart from its pool list. */
  contents(pool: number): string[] {
    const names = this.paths(pool).flatMap((path) => readdirSync(path, { recursive: true, encoding: 'utf8' }));
    const kept = names.filter((name) => /\/(xl\.meta|part\.\d+)$/.test(name) && !/pool\.bin|\/tmp\//.test(name));
    return [...new Set(kept)].sort();
  }

  has(pool: number, key: string): boolean {
    return this.paths(pool).some((path) => existsSync(join(path, BUCKET, key, 'xl.meta')));
  }

  /** Makes a pool's drives report, like drives of release 0.6, that they accept only one version per transaction. */
  runOldRelease(pool: number): void {
    for (const drive of this.faulty[pool]!) {
      const info = drive.info.bind(drive);
      drive.info = async () => {
        const { takesSeveral: _, ...old } = await info();
        return old;
      };
    }
  }

  moves(): Promise<PoolMoves> {
    return this.store.pools.moves();
  }

  /** Waits for the newest job to end. */
  async ended(): Promise<JobStatus> {
    await expect.poll(async () => (await this.store.jobs.list())[0]?.endedMs, WAIT).toBeDefined();
    await this.store.idle();
    return (await this.store.jobs.list())[0]!;
  }

  /** Sets the decommission records of the pools, without a job. A pool without a record is open. */
  async record(...records: readonly (Partial<DecommissionRecord> | undefined)[]): Promise<void> {
    await updatePoolList(contextOver(this.deployment), 'every', (states) =>
      states.map(({ index, id, commandLine, lastUpdateNs }) => {
        const record = records[index];
        const state = { index, id, commandLine, lastUpdateNs };
        return { ...state, ...(record && { decommission: encodeDecommission({ ...NO_DECOMMISSION, ...record }) }) };
      }),
    );
    await this.store.pools.refresh();
  }

  async decommission(pool: number): Promise<JobStatus> {
    await (await this.moves()).startDecommission([pool], 'root');
    return this.ended();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const drive of this.faulty.flat()) drive.behave();
    await this.store.jobs.close();
    for (const store of this.#stores) await store.idle();
    for (const fresh of this.#fresh) await fresh[Symbol.asyncDispose]();
  }

  #open(deployment: Deployment): Store {
    const store = storeOver({ deployment });
    this.#stores.push(store);
    return store;
  }

  #deploymentOf(drives: readonly (readonly Drive[])[]): Deployment {
    const { id } = this.#fresh[0]!.deployment;
    const pools = drives.map((all, index) => {
      const sets = this.setCounts[index] === 2 ? [all.slice(0, 2), all.slice(2)] : [all];
      return { ...poolOf(sets, id, index), commandLine: `/pool${index}` };
    });
    return { id, pools };
  }
}

export function put(
  store: Store,
  key: string,
  bytes: Uint8Array,
  options: Partial<Parameters<Store['put']>[3]> = {},
): Promise<ObjectInfo> {
  return store.put(BUCKET, key, body(bytes), { metaUser: new Map(), finalize: finalizeWithMd5, ...options });
}

/** Writes a version whose data is on a tier, under the name `remote`, and returns its ID. */
export async function transition(store: Store, key: string, remote = key): Promise<string> {
  const written = await put(store, key, content(100));
  const tier = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': remote };
  const metaSys = new Map(
    Object.entries(tier).map(([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)]),
  );
  const onTier = { ...written, metaSys };
  await store.importVersion(exportVersion(store, BUCKET, onTier), { inPlace: () => onTier });
  return written.versionId;
}

export async function read(store: Store, key: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of (await store.open(BUCKET, key, {})).read()) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

/**
 * Every version with its metadata and the digest of its bytes, apart from how it is laid out on the drives.
 * @param ignoresMarks a move that was stopped leaves superseded marks on the keys that it had begun
 */
export async function snapshot(store: Store, { ignoresMarks = false } = {}): Promise<object[]> {
  const described: object[] = [];
  for (const version of (await store.listVersions(BUCKET, ALL)).versions) {
    const { key, versionId, modTimeNs, isLatest, kind } = version;
    // A move marks versions in place, which counts as a revision.
    const internal = [...(ignoresMarks ? withoutSupersededMark(version) : version).metaSys].filter(
      ([name]) => !/(inline-data|mts-revision)$/.test(name),
    );
    const metaSys = Object.fromEntries(internal.map(([name, value]) => [name, Buffer.from(value).toString()]));
    const common = { key, versionId, modTimeNs, isLatest, kind, metaSys };
    if (version.kind !== 'object') described.push(common);
    else {
      const chunks: Buffer[] = [];
      const length = 'x-minio-internal-transition-tier' in metaSys ? 0 : version.size;
      for await (const chunk of exportVersion(store, BUCKET, version).read({ start: 0, length }))
        chunks.push(Buffer.from(chunk));
      const { size, metaUser, parts } = version;
      described.push({ ...common, size, metaUser, parts, digest: md5(Buffer.concat(chunks)) });
    }
  }
  return described;
}

function withUsed(space: { totalBytes: number; freeBytes: number } | undefined): object | undefined {
  return space && { ...space, usedBytes: space.totalBytes - space.freeBytes };
}
