/** The clients of a simulation. Each sends random requests to random nodes, one at a time, and records the results. */
import { createHash } from 'node:crypto';

import { isStorageError, PART_SIZE_MIN, StorageError } from '../../../src/shared/base/index.js';
import type { Body, FinalizeBody, PutOptions, Store } from '../../../src/engine/store/index.js';
import type { Cluster } from './cluster.js';
import type { Effect, History } from './history.js';
import type { NodeProcess } from './node.js';

/** Size of an object: inline, in part files, of several stripes, empty. */
const SIZES = [0, 11, 3000, 70_000, 300_000, 600_000, 1_300_000] as const;
const SIZE_WEIGHTS = { 0: 1, 1: 6, 2: 6, 3: 4, 4: 3, 5: 2, 6: 1 };
/** More blocks than one drive call takes. It replaces the largest size in every seventh seed. */
const SEVERAL_RUNS_SIZE = 7_400_000;
const PART_SIZES = [11, 3000, 70_000] as const;
/** The part numbers of an upload, in the order in which they are sent. */
const PART_ORDERS = [[1], [1, 1], [1, 1, 2], [1, 2, 1], [1, 2, 1, 2], [1, 1, 2, 3]] as const;
const ANSWER_LIMIT_MS = 90_000;

export interface Workload {
  readonly clients: number;
  readonly isOver: () => boolean;
  readonly keys: readonly string[];
  readonly thinkMs: number;
  /** Only multipart uploads, with pauses between their parts. */
  readonly onlyUploads?: boolean;
}

interface Content {
  readonly bytes: Uint8Array;
  readonly etag: string;
}

export interface BucketUnderTest {
  readonly name: string;
  readonly keepsOlder: boolean;
}

/** The outcome of a request. `lost` means that the process ended or did not respond in time. */
export type Reply<T> = { readonly value: T } | { readonly error: unknown } | 'lost';

export class Clients {
  /** Every content that was ever sent, by ETag. */
  readonly contents = new Map<string, Uint8Array>();
  /** Responses that are wrong in any order of operations: bytes that no client wrote, and forbidden errors. */
  readonly violations: string[] = [];
  readonly counts = new Map<string, number>();
  readonly #waiting = new Map<object, { readonly process: NodeProcess; readonly lose: () => void }>();
  /** The version IDs that PUTs have returned. */
  readonly #versions = new Map<string, { readonly versionId: string; readonly value: string }[]>();
  /** Set while no request may fail. */
  #situation: string | undefined;
  /** Set while nodes stop only if the maintenance probe allows it. */
  keepsQuorum = false;
  #lastNumber = 0;

  constructor(
    readonly cluster: Cluster,
    readonly history: History,
    readonly buckets: readonly BucketUnderTest[],
  ) {
    cluster.onEnd = (process) => {
      for (const [id, waiting] of this.#waiting) {
        if (waiting.process !== process) continue;
        this.#waiting.delete(id);
        waiting.lose();
      }
    };
  }

  async run(workload: Workload): Promise<void> {
    await Promise.all(Array.from({ length: workload.clients }, () => this.#run(workload)));
  }

  /** Runs `work`, and records every request that fails meanwhile as a violation. */
  async withoutFailures(situation: string, work: () => Promise<unknown>): Promise<void> {
    this.#situation = situation;
    await work();
    this.#situation = undefined;
  }

  /** Makes a request of a process. It runs outside all simulated processes. */
  ask<T>(process: NodeProcess, work: (store: Store) => Promise<T>): Promise<Reply<T>> {
    const { world } = this.cluster;
    const id = {};
    return new Promise((resolve) => {
      const answer = (reply: Reply<T>): void => {
        limit.cancel();
        this.#waiting.delete(id);
        world.schedule(world.chance.between(0.1, 1), 'a client hears', () => resolve(reply), 'nobody');
      };
      const limit = world.schedule(ANSWER_LIMIT_MS, 'a client gives up', () => answer('lost'), 'nobody');
      if (process.incarnation.isDead) return answer('lost');
      this.#waiting.set(id, { process, lose: () => answer('lost') });
      world.schedule(
        world.chance.between(0.1, 1),
        'a client asks',
        () => {
          const { store } = process;
          if (store === undefined) return answer({ error: new Error('not serving') });
          work(store).then(
            (value) => answer({ value }),
            (error: unknown) => answer({ error }),
          );
        },
        process.incarnation,
      );
    });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.cluster.world.schedule(ms, 'a client wakes', resolve, 'nobody'));
  }

  async #run({ isOver, keys, thinkMs, onlyUploads }: Workload): Promise<void> {
    const { world } = this.cluster;
    const { chance } = world;
    while (!isOver()) {
      await this.sleep(chance.between(0, 2 * thinkMs));
      const { serving } = this.cluster;
      if (serving.length === 0) {
        await this.sleep(200);
        continue;
      }
      const process = chance.pick(serving);
      const bucket = chance.pick(this.buckets);
      const key = chance.pick(keys);
      if (onlyUploads === true) {
        await this.upload(process, bucket, key, thinkMs);
        continue;
      }
      const what = chance.weighted({
        put: 30,
        get: 30,
        stat: 5,
        remove: 12,
        list: 6,
        ifAbsent: 6,
        multipart: 6,
        old: bucket.keepsOlder ? 8 : 0,
        oldRemove: bucket.keepsOlder ? 4 : 0,
        retag: 3,
      });
      switch (what) {
        case 'put':
          await this.put(process, bucket, key);
          break;
        case 'ifAbsent':
          await this.put(process, bucket, key, true);
          break;
        case 'get':
          await this.get(process, bucket, key);
          break;
        case 'stat':
          await this.read(
            process,
            `${bucket.name}/${key}`,
            async (store) => (await store.stat(bucket.name, key, {})).metaUser.get('etag') ?? '',
          );
          break;
        case 'remove':
          await this.remove(process, bucket, key);
          break;
        case 'list':
          await this.list(process, bucket, keys);
          break;
        case 'multipart':
          await this.upload(process, bucket, key);
          break;
        case 'old':
          await this.#old(process, bucket, key, false);
          break;
        case 'oldRemove':
          await this.#old(process, bucket, key, true);
          break;
        case 'retag':
          await this.#retag(process, bucket, key);
          break;
      }
    }
  }

  async put(process: NodeProcess, bucket: BucketUnderTest, key: string, ifAbsent = false): Promise<boolean> {
    const { bytes, etag } = this.#content();
    const { keepsOlder } = bucket;
    const effect: Effect = ifAbsent
      ? { kind: 'put-if-absent', value: etag, keepsOlder, isDone: true }
      : { kind: 'put', value: etag, keepsOlder };
    const refused: Effect | undefined = ifAbsent
      ? { kind: 'put-if-absent', value: etag, keepsOlder, isDone: false }
      : undefined;
    const reply = await this.change(
      process,
      `${bucket.name}/${key}`,
      effect,
      async (store) => {
        const info = await store.put(bucket.name, key, body(bytes), await putOptions(store, bucket, etag, ifAbsent));
        return info.versionId;
      },
      refused,
    );
    if (reply !== undefined && keepsOlder) this.#remember(bucket, key, reply, etag);
    return reply !== undefined;
  }

  async get(process: NodeProcess, bucket: BucketUnderTest, key: string): Promise<void> {
    await this.read(process, `${bucket.name}/${key}`, (store) => this.#bytesOf(store, bucket, key, {}));
  }

  /** Each key of a listing was read at some time between its start and its end. */
  async list(process: NodeProcess, bucket: BucketUnderTest, keys: readonly string[]): Promise<boolean> {
    const { world } = this.cluster;
    const startMs = world.nowMs;
    const reply = await this.ask(process, async (store) => {
      const found = new Map<string, string>();
      for (let after = ''; ;) {
        const page = await store.list(bucket.name, { prefix: '', delimiter: '', after, limit: 3 });
        for (const { key, metaUser } of page.objects) {
          if (found.has(key)) throw new Error(`a listing has ${key} twice`);
          found.set(key, metaUser.get('etag') ?? '');
        }
        if (!page.isTruncated || page.next === undefined) return found;
        after = page.next;
      }
    });
    this.#count('list', reply);
    if (reply === 'lost') return false;
    if ('error' in reply) {
      this.#finalize('list', bucket.name, reply.error, process);
      return false;
    }
    for (const key of keys) {
      this.history.add({
        key: `${bucket.name}/${key}`,
        effect: { kind: 'read', value: reply.value.get(key) },
        startMs,
        endMs: world.nowMs,
        isListing: true,
        through: `${process.incarnation.name} list`,
      });
    }
    for (const key of reply.value.keys())
      if (!keys.includes(key)) this.violations.push(`a listing of ${bucket.name} holds ${key}, which nobody wrote`);
    return true;
  }

  async remove(process: NodeProcess, bucket: BucketUnderTest, key: string): Promise<void> {
    const effect: Effect = { kind: 'delete', keepsOlder: bucket.keepsOlder, marker: `!${++this.#lastNumber}` };
    await this.change(process, `${bucket.name}/${key}`, effect, async (store) => {
      await store.delete(bucket.name, key, {});
      return '';
    });
  }

  /** A multipart upload through any nodes. Some parts are uploaded again, with other bytes of the same size. */
  async upload(process: NodeProcess, bucket: BucketUnderTest, key: string, pauseMs = 0): Promise<void> {
    const { chance } = this.cluster.world;
    const anyNode = (): NodeProcess => (this.cluster.serving.length > 0 ? chance.pick(this.cluster.serving) : process);
    const step = async <T>(what: string, work: (store: Store) => Promise<T>): Promise<T | undefined> => {
      const through = anyNode();
      const reply = await this.ask(through, work);
      this.#count(what, reply);
      if (reply !== 'lost' && 'value' in reply) return reply.value;
      if (reply !== 'lost') this.#finalize(what, `${bucket.name}/${key}`, reply.error, through);
      return undefined;
    };
    const begun = await step('create-upload', (store) => store.createUpload(bucket.name, key, { metaUser: new Map() }));
    if (begun === undefined) return;
    const { uploadId } = begun;
    const parts: Content[] = [];
    const listParts = async (number: number): Promise<void> => {
      await this.sleep(chance.between(0, 8));
      const listed = await step('list-parts', (store) => store.listParts(bucket.name, key, uploadId));
      if (this.#situation !== undefined && listed?.parts.some((part) => part.number === number) === false)
        this.violations.push(`${this.#situation}, part ${number} of ${key} is not listed while it is replaced`);
    };
    for (const number of chance.pick(PART_ORDERS)) {
      const replaced = parts[number - 1];
      const part = this.#content(replaced?.bytes.length ?? chance.pick(PART_SIZES));
      // Like compressed parts, these are stored in fewer bytes than the client sent, and so need not have 5 MiB.
      const finalize: FinalizeBody = () => ({ etag: part.etag, clientSize: PART_SIZE_MIN });
      const [stored] = await Promise.all([
        step('put-part', (store) => store.putPart(bucket.name, key, uploadId, number, body(part.bytes), { finalize })),
        replaced && listParts(number),
      ]);
      // After a failed replacement, the client lists the part that was acknowledged.
      if (stored !== undefined) parts[number - 1] = part;
      else if (replaced === undefined) return;
      await this.sleep(chance.between(0, 2 * pauseMs));
    }
    const etag = `${md5(Buffer.from(parts.map((part) => part.etag).join(''), 'hex'))}-${parts.length}`;
    this.contents.set(etag, Buffer.concat(parts.map(({ bytes }) => bytes)));
    const listed = parts.map((part, index) => ({ number: index + 1, etag: part.etag }));
    const versionId = await this.change(
      anyNode(),
      `${bucket.name}/${key}`,
      { kind: 'put', value: etag, keepsOlder: bucket.keepsOlder },
      async (store) =>
        (await store.completeUpload(bucket.name, key, uploadId, listed, { finalize: () => ({ etag }) })).versionId,
    );
    if (versionId !== undefined && bucket.keepsOlder) this.#remember(bucket, key, versionId, etag);
  }

  /** A version that was acknowledged stays readable until somebody removes it. */
  async #old(process: NodeProcess, bucket: BucketUnderTest, key: string, removes: boolean): Promise<void> {
    const known = this.#versions.get(`${bucket.name}/${key}`) ?? [];
    if (known.length === 0) return;
    const index = known.indexOf(this.cluster.world.chance.pick(known));
    await (removes
      ? this.removeVersions(process, bucket, key, index, index + 1 + (index % 4))
      : this.readVersions(process, bucket, key, index, index + 1));
  }

  /** Deletes a range of the acknowledged versions at once, so that they share a transaction. */
  async removeVersions(
    process: NodeProcess,
    bucket: BucketUnderTest,
    key: string,
    start: number,
    end: number,
  ): Promise<void> {
    const name = `${bucket.name}/${key}`;
    const chosen = this.#versions.get(name)?.slice(start, end) ?? [];
    let deletions: Promise<unknown>[] | undefined;
    const remove = async (store: Store, index: number): Promise<string> => {
      deletions ??= chosen.map(({ versionId }) => store.delete(bucket.name, key, { versionId }));
      void Promise.allSettled(deletions);
      await deletions[index];
      return '';
    };
    await Promise.all(
      chosen.map(({ value }, index) =>
        this.change(process, name, { kind: 'remove-version', value }, (store) => remove(store, index)),
      ),
    );
  }

  async readVersions(
    process: NodeProcess,
    bucket: BucketUnderTest,
    key: string,
    start = 0,
    end?: number,
  ): Promise<void> {
    const name = `${bucket.name}/${key}`;
    for (const { versionId, value } of this.#versions.get(name)?.slice(start, end) ?? [])
      await this.read(process, name, (store) => this.#bytesOf(store, bucket, key, { versionId }), value);
  }

  /** Changes metadata, which must leave the bytes as they are. */
  async #retag(process: NodeProcess, bucket: BucketUnderTest, key: string): Promise<void> {
    const tag = String(++this.#lastNumber);
    const reply = await this.ask(process, (store) =>
      store.updateMetadata(bucket.name, key, {}, ({ metaUser, metaSys }) => ({
        metaUser: new Map([...metaUser, ['tag', tag]]),
        metaSys,
      })),
    );
    this.#count('retag', reply);
    if (reply !== 'lost' && 'error' in reply) this.#finalize('retag', `${bucket.name}/${key}`, reply.error, process);
  }

  /** Returns the result of the work, or undefined if it was refused or its outcome is unknown. */
  async change(
    process: NodeProcess,
    name: string,
    effect: Effect,
    work: (store: Store) => Promise<string>,
    refused?: Effect,
  ): Promise<string | undefined> {
    const { world } = this.cluster;
    const startMs = world.nowMs;
    const through = process.incarnation.name;
    const reply = await this.ask(process, work);
    this.#count(effect.kind, reply);
    const endMs = world.nowMs;
    if (reply !== 'lost' && 'value' in reply) {
      this.history.add({ key: name, effect, startMs, endMs, through });
      world.note(
        `${effect.kind} of ${name} is acknowledged through ${through}: ${'value' in effect ? effect.value : ''}`,
      );
      return reply.value;
    }
    if (reply !== 'lost' && refused !== undefined && isStorageError(reply.error, 'precondition-failed')) {
      this.history.add({ key: name, effect: refused, startMs, endMs, through });
      return undefined;
    }
    this.history.add({ key: name, effect, startMs, endMs: Infinity, openMs: endMs, through });
    if (reply !== 'lost') this.#finalize(effect.kind, name, reply.error, process);
    world.note(
      `${effect.kind} of ${name} through ${through} is open: ${reply === 'lost' ? 'lost' : String(reply.error)}`,
    );
    return undefined;
  }

  /** @param version the ETag of the requested version, or undefined for a read of the latest version */
  async read(
    process: NodeProcess,
    name: string,
    work: (store: Store) => Promise<string | undefined>,
    version?: string,
  ): Promise<void> {
    const { world } = this.cluster;
    const startMs = world.nowMs;
    const reply = await this.ask(process, work);
    this.#count('read', reply);
    if (reply === 'lost') return;
    const common = { key: name, startMs, endMs: world.nowMs, through: process.incarnation.name };
    if ('value' in reply) {
      if (version !== undefined && reply.value !== version)
        this.violations.push(`${name}: asked for the version ${version}, got ${reply.value}`);
      this.history.add({
        ...common,
        effect:
          version === undefined
            ? { kind: 'read', value: reply.value }
            : { kind: 'read-version', value: version, isThere: true },
      });
    } else if (isStorageError(reply.error, 'object-not-found', 'delete-marker', 'version-not-found')) {
      this.history.add({
        ...common,
        effect:
          version === undefined
            ? { kind: 'read', value: undefined }
            : { kind: 'read-version', value: version, isThere: false },
      });
      world.note(`${name} is not there through ${process.incarnation.name}`);
    } else this.#finalize('read', name, reply.error, process);
  }

  /** Records a violation unless the error is one that a client may get during faults. */
  #finalize(what: string, name: string, error: unknown, process: NodeProcess): void {
    if (error instanceof Error && error.message === 'not serving') return;
    // A server finishes its requests before it stops, which a simulated node does not.
    const isServed = this.keepsQuorum && process.store !== undefined;
    if (isServed && isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out')) {
      this.violations.push(
        `the maintenance probe allowed every stop, but ${what} of ${name} through ${process.incarnation.name} at ${this.cluster.world.nowMs.toFixed(0)} ms failed: ${error.message}`,
      );
      return;
    }
    if (
      this.#situation === undefined &&
      isStorageError(
        error,
        'read-quorum',
        'write-quorum',
        'timed-out',
        'aborted',
        'storage-full',
        'upload-not-found',
        'part-invalid',
      )
    )
      return;
    if (what === 'retag' && isStorageError(error, 'object-not-found', 'delete-marker')) return;
    this.violations.push(
      `${this.#situation ?? 'during the faults'}, ${what} of ${name} through ${process.incarnation.name} at ${this.cluster.world.nowMs.toFixed(0)} ms failed: ${error instanceof Error ? (error.stack ?? '') : String(error)}`,
    );
  }

  async #bytesOf(
    store: Store,
    bucket: BucketUnderTest,
    key: string,
    which: { readonly versionId?: string },
  ): Promise<string> {
    const opened = await store.open(bucket.name, key, which);
    const etag = opened.info.metaUser.get('etag') ?? '';
    const wanted = this.contents.get(etag);
    const whole = opened.info.size;
    const range =
      this.cluster.world.chance.is(0.3) && whole > 2
        ? { start: Math.floor(whole / 3), length: Math.floor(whole / 2) }
        : undefined;
    const hash = createHash('md5');
    let size = 0;
    try {
      for await (const chunk of opened.read(range)) {
        hash.update(chunk);
        size += chunk.length;
      }
    } finally {
      opened.close();
    }
    const expected =
      wanted === undefined
        ? undefined
        : md5(range === undefined ? wanted : wanted.subarray(range.start, range.start + range.length));
    if (hash.digest('hex') !== expected)
      this.violations.push(`${bucket.name}/${key}: ${size} bytes that nobody wrote, etag ${etag}`);
    return etag;
  }

  #remember(bucket: BucketUnderTest, key: string, versionId: string, value: string): void {
    const name = `${bucket.name}/${key}`;
    this.#versions.set(name, [...(this.#versions.get(name) ?? []), { versionId, value }]);
  }

  #size(): number {
    const { chance, seed } = this.cluster.world;
    const size = SIZES[Number(chance.weighted(SIZE_WEIGHTS))]!;
    return size === SIZES.at(-1) && seed % 7 === 1 ? SEVERAL_RUNS_SIZE : size;
  }

  #content(size: number = this.#size()): Content {
    const number = ++this.#lastNumber;
    const bytes = new Uint8Array(size);
    let state = (number * 2_654_435_761) >>> 0;
    const words = new Uint32Array(bytes.buffer, 0, size >> 2);
    for (let i = 0; i < words.length; i++) words[i] = state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    // Empty objects get a unique ETag too, so that the history can distinguish them.
    const etag = size === 0 ? `empty-${number}` : md5(bytes);
    this.contents.set(etag, bytes);
    return { bytes, etag };
  }

  #count(what: string, reply: Reply<unknown>): void {
    const name = `${what} ${reply === 'lost' ? 'lost' : 'value' in reply ? 'ok' : 'failed'}`;
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

export function md5(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('hex');
}

export function body(bytes: Uint8Array): Body {
  // eslint-disable-next-line @typescript-eslint/require-await -- a body is an async iterable
  async function* chunks(): AsyncGenerator<Uint8Array, void> {
    for (let at = 0; at < bytes.length; at += 256 * 1024) yield bytes.subarray(at, at + 256 * 1024);
  }
  // Pass the known ETag. Large bodies would be hashed in threads, which run outside the simulated time.
  return { size: bytes.length, stream: chunks(), digests: [] };
}

async function putOptions(store: Store, bucket: BucketUnderTest, etag: string, ifAbsent: boolean): Promise<PutOptions> {
  const { versioning } = await store.bucketSettings(bucket.name);
  if ((versioning === 'enabled') !== bucket.keepsOlder) throw new Error(`the bucket ${bucket.name} is ${versioning}`);
  const finalize: FinalizeBody = () => ({ etag });
  return { metaUser: new Map(), finalize, ...(ifAbsent && { precondition: refuseIfThere }) };
}

function refuseIfThere(current: unknown): void {
  if (current !== undefined) throw new StorageError('precondition-failed', 'There is an object already');
}
