/**
 * Clients that change metadata: the tags, legal hold and retention of versions that are never deleted, a bucket's tags,
 * and a system document like those that store IAM and settings. The history (history.ts) checks each like an object's
 * key, so it detects an acknowledged change that is later undone.
 */
import { Documents, type Store } from '../../../src/engine/store/index.js';
import type { BucketUnderTest, Clients } from './clients.js';
import type { NodeProcess } from './node.js';
import { SETUP } from '../doubles/held-lock.js';

export const LOCKED_BUCKET: BucketUnderTest = { name: 'locked', keepsOlder: true };
export const LOCKED_KEYS = ['held', 'kept'] as const;
const DOCUMENT = 'config/simulated.json';
/** 2040-01-01, out of reach of any clock. */
const RETAINED_MS = 2_208_988_800_000;

interface Register {
  readonly name: string;
  /** Returns the value to write for the change with this unique number. Undefined removes the value. */
  readonly next: (number: number) => string | undefined;
  readonly write: (store: Store, value: string | undefined) => Promise<unknown>;
  readonly read: (store: Store) => Promise<string | undefined>;
}

export class MetadataClients {
  readonly #registers: readonly Register[];
  #lastNumber = 0;

  constructor(private readonly clients: Clients) {
    const { chance } = clients.cluster.world;
    const coin = (): boolean => chance.is(0.5);
    this.#registers = [...LOCKED_KEYS.flatMap((key) => versionRegisters(key, coin)), bucketTags(), document(coin)];
  }

  async prepare(process: NodeProcess): Promise<void> {
    await this.clients.ask(process, (store) => store.makeBucket(LOCKED_BUCKET.name, { objectLock: true }));
    for (const key of LOCKED_KEYS) await this.clients.put(process, LOCKED_BUCKET, key);
  }

  async run(isOver: () => boolean, thinkMs: number): Promise<void> {
    const { clients } = this;
    const { chance } = clients.cluster.world;
    while (!isOver()) {
      await clients.sleep(chance.between(0, 2 * thinkMs));
      const { serving } = clients.cluster;
      if (serving.length === 0) continue;
      const [process, register] = [chance.pick(serving), chance.pick(this.#registers)];
      if (chance.is(0.5)) {
        await clients.read(process, register.name, register.read);
        continue;
      }
      const value = register.next(++this.#lastNumber);
      const effect =
        value === undefined
          ? ({ kind: 'delete', keepsOlder: false, marker: '' } as const)
          : ({ kind: 'put', keepsOlder: false, value } as const);
      await clients.change(process, register.name, effect, (store) => register.write(store, value).then(() => ''));
    }
  }

  async readAll(process: NodeProcess): Promise<void> {
    for (const { name, read } of this.#registers) await this.clients.read(process, name, read);
  }
}

function versionRegisters(key: string, coin: () => boolean): Register[] {
  const { name: bucket } = LOCKED_BUCKET;
  const field = (name: string) => async (store: Store) => (await store.stat(bucket, key, {})).metaUser.get(name);
  return [
    {
      name: `tags of ${bucket}/${key}`,
      next: (number) => `n=${number}`,
      write: (store, value = '') =>
        store.updateMetadata(bucket, key, {}, ({ metaUser, metaSys }) => ({
          metaUser: new Map(metaUser).set('X-Amz-Tagging', value),
          metaSys,
        })),
      read: field('X-Amz-Tagging'),
    },
    {
      name: `legal hold of ${bucket}/${key}`,
      next: () => (coin() ? 'ON' : 'OFF'),
      write: (store, value) => store.setLock(bucket, key, {}, { legalHold: value === 'ON' ? 'ON' : 'OFF' }),
      read: field('x-amz-object-lock-legal-hold'),
    },
    {
      name: `retention of ${bucket}/${key}`,
      // Extended or shortened.
      next: (number) => new Date(RETAINED_MS + (coin() ? 1000 : -1000) * number).toISOString(),
      write: (store, value = '') =>
        store.setLock(
          bucket,
          key,
          { mayBypass: true },
          { retention: { mode: 'GOVERNANCE', untilMs: Date.parse(value) } },
        ),
      read: field('x-amz-object-lock-retain-until-date'),
    },
  ];
}

function bucketTags(): Register {
  const { name: bucket } = LOCKED_BUCKET;
  return {
    name: `tags of ${bucket}`,
    next: (number) => `<Tagging><TagSet><Tag><Key>n</Key><Value>${number}</Value></Tag></TagSet></Tagging>`,
    write: (store, value = '') => store.updateBucket(bucket, new Map([['TaggingConfigXML', Buffer.from(value)]])),
    async read(store) {
      // The cache of a node that was cut off may be behind for a few seconds.
      store.forgetBucket(bucket);
      return textOf((await store.bucketSettings(bucket)).documents.get('TaggingConfigXML'));
    },
  };
}

function document(coin: () => boolean): Register {
  return {
    name: DOCUMENT,
    next: (number) => (coin() && coin() ? undefined : String(number)),
    write(store, value) {
      const documents = new Documents(store, {});
      return value === undefined
        ? documents.remove(DOCUMENT, SETUP)
        : documents.write(DOCUMENT, Buffer.from(value), SETUP);
    },
    read: async (store) => textOf(await new Documents(store, {}).read(DOCUMENT)),
  };
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined || bytes.length === 0 ? undefined : Buffer.from(bytes).toString();
}
