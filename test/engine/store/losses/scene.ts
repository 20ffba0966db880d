/** A store on four drives whose clock advances only on request, and ways to destroy its versions. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { createStore, type HealItem, type Store, type Tiers } from '../../../../src/engine/store/index.js';
import {
  decodeVersion,
  encodeVersion,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
} from '../../../../src/shared/format/index.js';
import { ManualClock } from '../../../support/doubles/manual-clock.js';
import { body, finalizeWithMd5, TestSet } from '../../../support/drives/test-set.js';

const MINIO_RELEASE_SECONDS = 1_737_384_547;

type HealOptions = Parameters<Store['healing']['heal']>[1];

export async function lossScene(versioning: 'enabled' | 'unversioned' = 'enabled', tiers?: Tiers) {
  const testSet = await TestSet.begin(4);
  const { deployment, locker, random } = testSet.context;
  const [clock, logged] = [new ManualClock(), [] as string[]];
  const log = { info: () => {}, warn: (text: string) => logged.push(text), error: (text: string) => logged.push(text) };
  const store = createStore({ deployment, locker, clock, random, log, ...(tiers && { tiers }) });
  await store.makeBucket('data', versioning === 'enabled' ? { versioning } : {});
  const { losses } = store.healing;
  const namesOf = (key: string): string[] => {
    const directory = join(testSet.paths[0]!, 'data', key);
    return existsSync(directory) ? readdirSync(directory).filter((name) => name !== 'xl.meta') : [];
  };
  return {
    testSet,
    store,
    losses,
    clock,
    logged,
    /** Returns the version's data dir in the bucket, or for an inline version the key. The default ETag is the MD5. */
    async put(key: string, bytes: Uint8Array, etag?: string): Promise<string> {
      const before = namesOf(key);
      const finalize = etag === undefined ? finalizeWithMd5 : () => ({ etag });
      await store.put('data', key, body(bytes), { metaUser: new Map(), finalize });
      await store.idle();
      return join(key, namesOf(key).find((name) => !before.includes(name)) ?? '');
    },
    /** Marks the versions of a key as written by MinIO. */
    attributeToMinio(key: string, bucket = 'data'): void {
      for (const file of testSet.paths.map((drive) => join(drive, bucket, key, 'xl.meta'))) {
        const meta = parseXlMeta(readFileSync(file));
        const versions = meta.versions.map((entry) =>
          encodeVersion(
            { ...decodeVersion(entry), writtenBy: MINIO_RELEASE_SECONDS },
            { shardIndex: entryShardIndex(entry) },
          ),
        );
        writeFileSync(file, serializeXlMeta({ ...meta, versions }));
      }
    },
    /** Removes a path in a bucket from every drive except the first. */
    destroy(path: string, bucket = 'data'): void {
      for (const drive of testSet.paths.slice(1)) rmSync(join(drive, bucket, path), { recursive: true });
    },
    async heal(options: Partial<HealOptions> = {}): Promise<HealItem[]> {
      const items: HealItem[] = [];
      const all = { recursive: true, isDryRun: false, scan: 'normal', remove: false, ...options } as const;
      for await (const item of store.healing.heal({ bucket: 'data' }, all)) items.push(item);
      return items;
    },
    listed: async () => (await losses.list('')).versions,
    /** Returns the IDs of the loss records on the drives that are in the given state. */
    records(state: 'open' | 'deleted' | 'closed'): string[] {
      const directories = testSet.paths.map((drive) => join(drive, '.minio.sys/mts/losses', state));
      return [...new Set(directories.filter(existsSync).flatMap((directory) => readdirSync(directory)))];
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const drive of testSet.faulty) drive.behave();
      await store.healing.close();
      await store.idle();
      await testSet[Symbol.asyncDispose]();
    },
  };
}

export type LossScene = Awaited<ReturnType<typeof lossScene>>;
