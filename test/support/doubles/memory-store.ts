/**
 * An ObjectStore that keeps everything in maps: what the S3 API is tested against where drives would only be in the way.
 * It follows the contract of src/engine/store/types.ts; keys sort by code units, which suffices for tests.
 */
import { Readable } from 'node:stream';
import { createHash } from 'node:crypto';
import { StorageError } from '../../../src/shared/base/index.js';
import { NULL_VERSION_ID, type BucketDocumentName } from '../../../src/shared/format/index.js';
import { crc, type CrcName, type DigestName } from '../../../src/shared/hash/index.js';
import {
  changedLock,
  defaultRetention,
  isLocked,
  isExcludedFromVersioning,
  keyVersioning,
  lockOf,
  checkObjectLock,
  updatedReplica,
  withLock,
  type BucketSettings,
  type ReplicaUpdate,
  type VersionLock,
} from '../../../src/shared/bucket/index.js';
import type * as store from '../../../src/engine/store/index.js';

type Info = store.VersionInfo;
type ObjectInfo = store.ObjectInfo;
interface Kept {
  info: Info;
  bytes: Buffer;
}
interface Bucket {
  createdMs: number;
  objectLock: boolean;
  documents: Map<BucketDocumentName, Uint8Array>;
  /** Newest first. */
  keys: Map<string, Kept[]>;
  uploads: Map<string, Upload>;
}
interface Upload {
  info: store.UploadInfo;
  origin: store.Origin | undefined;
  parts: Map<number, { info: store.PartInfo; index?: Uint8Array | undefined; bytes: Buffer }>;
}

const PART_SIZE_MIN = 5 * 1024 * 1024;

export class MemoryStore implements store.ObjectStore {
  readonly capacity = (): never => {
    throw new Error('a store in memory has no capacity: test this on drives');
  };
  readonly buckets = new Map<string, Bucket>();

  /** @param nowMs the clock against which object lock retention is checked */
  constructor(private readonly nowMs: () => number = Date.now) {}
  #lastNs = 1_767_225_600_000_000_000n;
  #count = 0;
  /** Writes are serialized, so that a precondition still holds when its write is applied. */
  #writes: Promise<unknown> = Promise.resolve();

  #write<T>(work: () => Promise<T>): Promise<T> {
    const written = this.#writes.then(work);
    this.#writes = written.catch(() => undefined);
    return written;
  }

  makeBucket(name: string, options: Parameters<store.ObjectStore['makeBucket']>[1]): Promise<void> {
    return attempt(() => {
      if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name))
        throw new StorageError('bucket-name-invalid', 'bad name', { bucket: name });
      if (this.buckets.has(name)) throw new StorageError('bucket-exists', 'there', { bucket: name });
      const documents = new Map<BucketDocumentName, Uint8Array>(options.documents);
      if (options.versioning === 'enabled')
        documents.set(
          'VersioningConfigXML',
          Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'),
        );
      this.buckets.set(name, {
        createdMs: 1_767_225_600_000,
        objectLock: options.objectLock ?? false,
        documents,
        keys: new Map(),
        uploads: new Map(),
      });
    });
  }

  async bucketNames(): Promise<string[]> {
    return (await this.listBuckets()).map(({ name }) => name);
  }

  listBuckets(): Promise<store.BucketInfo[]> {
    return attempt(() => [...this.buckets].map(([name, { createdMs }]) => ({ name, createdMs })));
  }

  bucketSettings(name: string): Promise<BucketSettings> {
    return attempt(() => this.#settings(name));
  }

  #settings(name: string): BucketSettings {
    const { createdMs, objectLock, documents } = this.#bucket(name);
    const xml = Buffer.from(documents.get('VersioningConfigXML') ?? []).toString();
    const versioning = xml.includes('>Enabled<')
      ? 'enabled'
      : xml.includes('>Suspended<')
        ? 'suspended'
        : 'unversioned';
    return {
      createdMs,
      versioning,
      objectLockEnabled: objectLock,
      documents,
      updatedMs: new Map([...documents.keys()].map((name) => [name, createdMs])),
    };
  }

  updateBucket(name: string, documents: BucketSettings['documents']): Promise<void> {
    return attempt(() => {
      checkObjectLock(name, this.#settings(name), documents);
      const bucket = this.#bucket(name);
      const kept = bucket.documents;
      for (const [member, bytes] of documents) {
        if (bytes.length === 0) kept.delete(member);
        else kept.set(member, bytes);
      }
      bucket.objectLock ||= kept.has('ObjectLockConfigXML');
    });
  }

  deleteBucket(name: string, { force }: { force: boolean }): Promise<void> {
    return attempt(() => {
      if (this.#bucket(name).objectLock && force) throw new StorageError('bucket-locked', 'locked', { bucket: name });
      if (this.#bucket(name).keys.size > 0 && !force)
        throw new StorageError('bucket-not-empty', 'full', { bucket: name });
      this.buckets.delete(name);
    });
  }

  async put(bucket: string, key: string, body: store.Body, options: store.PutOptions): Promise<ObjectInfo> {
    this.#bucket(bucket);
    const bytes = await collect(body, options.signal);
    const bodyMetadata = options.finalize(digest(body.digests, bytes), bytes.length);
    const { clientSize: actualSize = bytes.length, index } = bodyMetadata;
    const parts = [{ number: 1, size: bytes.length, actualSize, ...(index && { index }) }];
    const metaUser = this.#newMetadata(bucket, options);
    return this.#write(() => this.#commit(bucket, key, bytes, parts, { ...options, metaUser }, bodyMetadata));
  }

  stat(bucket: string, key: string, options: { versionId?: string }): Promise<ObjectInfo> {
    return attempt(() => this.#find(bucket, key, options.versionId).info as ObjectInfo);
  }

  open(bucket: string, key: string, options: { versionId?: string }): Promise<store.OpenedObject> {
    return attempt(() => {
      const { info, bytes } = this.#find(bucket, key, options.versionId);
      return {
        info: info as ObjectInfo,
        close: () => {},
        async *read(range?: store.ByteRange) {
          await Promise.resolve();
          const end = range ? range.start + range.length : bytes.length;
          // Reuse one buffer for all pieces, which exposes readers that keep a piece for too long.
          const shared = Buffer.alloc(Math.min(64 * 1024, bytes.length));
          for (let start = range?.start ?? 0; start < end; start += shared.length) {
            const length = bytes.copy(shared, 0, start, Math.min(end, start + shared.length));
            yield shared.subarray(0, length);
          }
        },
      };
    });
  }

  async updateMetadata(
    ...[bucket, key, options, change]: Parameters<store.ObjectStore['updateMetadata']>
  ): Promise<ObjectInfo> {
    const kept = this.#find(bucket, key, options.versionId);
    const current = kept.info as ObjectInfo;
    const changed = await change(current);
    const info = { ...current, ...changed, metaUser: withLock(changed.metaUser, lockOf(current.metaUser)) };
    kept.info = info;
    return info;
  }

  async setLock(
    bucket: string,
    key: string,
    { versionId, mayBypass, precondition }: store.SetLockOptions,
    change: VersionLock,
  ): Promise<ObjectInfo> {
    if (!this.#bucket(bucket).objectLock) throw new StorageError('lock-unavailable', 'no locks', { bucket });
    const kept = this.#find(bucket, key, versionId);
    const current = kept.info as ObjectInfo;
    await precondition?.(current);
    const lock = changedLock(lockOf(current.metaUser), change, { nowMs: this.nowMs(), mayBypass });
    const info = { ...current, metaUser: withLock(current.metaUser, lock) };
    kept.info = info;
    return info;
  }

  updateReplica(
    bucket: string,
    key: string,
    options: store.ReplicaUpdateOptions,
    update: ReplicaUpdate,
  ): Promise<ObjectInfo> {
    return attempt(() => {
      if ((update.lock.retention ?? update.lock.legalHold) !== undefined && !this.#bucket(bucket).objectLock)
        throw new StorageError('lock-unavailable', 'no locks', { bucket });
      const kept = this.#find(bucket, key, options.versionId);
      const current = kept.info as ObjectInfo;
      options.precondition?.(current);
      const asking = { nowMs: this.nowMs(), mayBypass: options.mayBypass };
      const info = { ...current, ...updatedReplica(current, update, asking, this.#now()) };
      kept.info = info;
      return info;
    });
  }

  #newMetadata(bucket: string, { metaUser, lock, origin }: Pick<store.PutOptions, 'metaUser' | 'lock' | 'origin'>) {
    const settings = this.#settings(bucket);
    if (!settings.objectLockEnabled) {
      if (lock !== undefined) throw new StorageError('lock-unavailable', 'no locks', { bucket });
      return metaUser;
    }
    if (origin?.isReplica === true) return withLock(metaUser, lock ?? {});
    const wanted = changedLock({}, lock ?? {}, { nowMs: this.nowMs() });
    return withLock(metaUser, { ...wanted, retention: wanted.retention ?? defaultRetention(settings, this.nowMs()) });
  }

  #refuseLocked(info: Info | undefined, mayBypass?: boolean): void {
    if (info?.kind === 'object' && isLocked(lockOf(info.metaUser), { nowMs: this.nowMs(), mayBypass }))
      throw new StorageError('object-locked', 'locked', { key: info.key, versionId: info.versionId });
  }

  delete(bucket: string, key: string, options: store.DeleteOptions): Promise<store.DeleteResult> {
    return this.#write(async () => {
      const keys = this.#bucket(bucket).keys;
      const versions = keys.get(key) ?? [];
      const named = options.marker?.versionId ?? options.versionId;
      const target = named === undefined ? versions[0] : versions.find(({ info }) => info.versionId === named);
      await options.precondition?.(target?.info, () => Promise.reject(new Error('this store has no records')));
      if (named !== undefined) this.#refuseLocked(target?.info, options.mayBypass);
      const versioning = keyVersioning(this.#settings(bucket), key);
      const { marker: origin } = options;
      const isLeft = isExcludedFromVersioning(this.#settings(bucket), key);
      const isAlone = isLeft && versions.every(({ info }) => info.versionId === NULL_VERSION_ID);
      const isHiding = options.versionId === undefined && versioning !== 'unversioned' && !isAlone;
      if (isHiding && origin === undefined && target?.info.kind !== 'object')
        return target === undefined
          ? { isDeleteMarker: false, wasMissing: true }
          : { isDeleteMarker: true, versionId: target.info.versionId };
      if (origin !== undefined || isHiding) {
        const versionId = origin?.versionId ?? (versioning === 'suspended' ? NULL_VERSION_ID : this.#id());
        const marker: Info = {
          kind: 'delete-marker',
          key,
          versionId,
          modTimeNs: origin?.modTimeNs ?? this.#now(),
          metaSys: origin?.metaSys ?? new Map(),
          isFree: false,
          isLatest: true,
        };
        this.#insert(bucket, key, { info: marker, bytes: Buffer.alloc(0) });
        return { isDeleteMarker: true, versionId };
      }
      const rest = versions.filter((kept) => kept !== target);
      if (rest.length === 0) keys.delete(key);
      else keys.set(key, rest);
      const { versionId } = options;
      return {
        isDeleteMarker: target?.info.kind === 'delete-marker',
        ...(versionId !== undefined && { versionId }),
        ...(target === undefined && { wasMissing: true }),
      };
    });
  }

  list(bucket: string, options: store.ListOptions): Promise<store.ObjectListing> {
    return attempt(() => {
      const latest = [...this.#bucket(bucket).keys.values()]
        .map((versions) => versions[0]!.info)
        .filter((info) => info.kind === 'object');
      const page = paginate(latest, options, (info) => info.key > options.after);
      const next = page.last === undefined ? {} : { next: page.last };
      return { objects: page.items, prefixes: page.prefixes, isTruncated: page.isTruncated, ...next };
    });
  }

  readonly configuredTiers: store.ObjectStore['configuredTiers'] = () => Promise.resolve(new Map());
  readonly lostKeys: store.ObjectStore['lostKeys'] = () => Promise.resolve({ keys: [] });
  readonly mayBeLost: store.ObjectStore['mayBeLost'] = () => Promise.resolve(false);

  /** Nothing here is on a tier. */
  async requestRestore(bucket: string, key: string, { versionId }: store.RestoreOptions): Promise<store.RestoreResult> {
    await this.stat(bucket, key, versionId === undefined ? {} : { versionId });
    return { before: 'local' };
  }

  listVersions(
    bucket: string,
    options: store.ListOptions & { afterVersionId?: string },
  ): Promise<store.VersionListing> {
    return attempt(() => {
      const all = [...this.#bucket(bucket).keys.values()].flatMap((versions) =>
        versions.map(({ info }, index) => ({ ...info, isLatest: index === 0 })),
      );
      let isBehind = false;
      const page = paginate(all, options, (info) => {
        if (info.key !== options.after) return info.key > options.after;
        const isAfter = isBehind;
        if (info.versionId === options.afterVersionId) isBehind = true;
        return isAfter;
      });
      const last = page.items.at(-1);
      const nextKey = page.isTruncated && page.last !== undefined ? { nextKey: page.last } : {};
      const nextVersionId = page.isTruncated && last && last.key === page.last ? { nextVersionId: last.versionId } : {};
      return {
        versions: page.items,
        prefixes: page.prefixes,
        isTruncated: page.isTruncated,
        ...nextKey,
        ...nextVersionId,
      };
    });
  }

  admitPut(): ReturnType<store.ObjectStore['admitPut']> {
    return Promise.resolve({ grow: () => Promise.resolve(), release: () => Promise.resolve() });
  }

  createUpload(
    bucket: string,
    key: string,
    options: Parameters<store.ObjectStore['createUpload']>[2],
  ): Promise<store.UploadInfo> {
    return attempt(() => {
      const info = {
        key,
        uploadId: this.#id(),
        initiatedMs: 1_767_225_600_000 + this.#count,
        metaUser: this.#newMetadata(bucket, options),
        metaSys: options.metaSys ?? new Map<string, Uint8Array>(),
      };
      this.#bucket(bucket).uploads.set(info.uploadId, { info, origin: options.origin, parts: new Map() });
      return info;
    });
  }

  uploadInfo(bucket: string, key: string, uploadId: string): Promise<store.UploadInfo> {
    return attempt(() => this.#upload(bucket, key, uploadId).info);
  }

  async putPart(
    bucket: string,
    key: string,
    uploadId: string,
    number: number,
    body: store.Body,
    options: { finalize: store.FinalizeBody; signal?: AbortSignal },
  ): Promise<store.PartInfo> {
    const upload = this.#upload(bucket, key, uploadId);
    const bytes = await collect(body, options.signal);
    const bodyMetadata = options.finalize(digest(body.digests, bytes), bytes.length);
    const info = {
      number,
      etag: bodyMetadata.etag,
      size: bytes.length,
      actualSize: bodyMetadata.clientSize ?? bytes.length,
      modTimeNs: this.#now(),
      checksums: bodyMetadata.partChecksums ?? new Map<string, string>(),
    };
    upload.parts.set(number, { info, index: bodyMetadata.index, bytes });
    return info;
  }

  listParts(
    bucket: string,
    key: string,
    uploadId: string,
  ): Promise<{ upload: store.UploadInfo; parts: store.PartInfo[] }> {
    return attempt(() => {
      const { info, parts } = this.#upload(bucket, key, uploadId);
      return { upload: info, parts: [...parts.values()].map((part) => part.info).sort((a, b) => a.number - b.number) };
    });
  }

  listUploads(bucket: string, options: store.ListOptions & { afterUploadId?: string }): Promise<store.UploadListing> {
    return attempt(() => {
      const uploads = [...this.#bucket(bucket).uploads.values()].map(({ info }) => info);
      let isBehind = false;
      const page = paginate(uploads, options, (info) => {
        if (info.key !== options.after) return info.key > options.after;
        const isAfter = isBehind;
        if (info.uploadId === options.afterUploadId) isBehind = true;
        return isAfter;
      });
      const last = page.items.at(-1);
      const next =
        page.isTruncated && page.last !== undefined
          ? { nextKey: page.last, ...(last ? { nextUploadId: last.uploadId } : {}) }
          : {};
      return { uploads: page.items, prefixes: page.prefixes, isTruncated: page.isTruncated, ...next };
    });
  }

  completeUpload(
    bucket: string,
    key: string,
    uploadId: string,
    parts: readonly store.CompletePart[],
    options: Parameters<store.ObjectStore['completeUpload']>[4],
  ): Promise<ObjectInfo> {
    return this.#write(async () => {
      const upload = this.#upload(bucket, key, uploadId);
      const etagOf = (await options.etags?.(upload.info)) ?? ((kept: string) => kept);
      const chosen = parts.map((wanted, index) => {
        const kept = upload.parts.get(wanted.number);
        const part = kept && { ...kept, info: { ...kept.info, etag: etagOf(kept.info.etag) } };
        const isWrong = [...(wanted.checksums ?? [])].some(([name, value]) => part?.info.checksums.get(name) !== value);
        if (!part || part.info.etag !== wanted.etag || isWrong)
          throw new StorageError('part-invalid', 'no such part', { partNumber: wanted.number });
        if (index < parts.length - 1 && part.info.actualSize < PART_SIZE_MIN)
          throw new StorageError('part-too-small', 'small', { partNumber: wanted.number });
        return part;
      });
      const bodyMetadata = await options.finalize(
        chosen.map(({ info }) => info),
        upload.info,
      );
      const metaUser = new Map([...upload.info.metaUser].filter(([name]) => !name.startsWith('x-minio-multipart-')));
      const info = await this.#commit(
        bucket,
        key,
        Buffer.concat(chosen.map(({ bytes }) => bytes)),
        chosen.map(({ info: { number, size, actualSize }, index }) => ({
          number,
          size,
          actualSize,
          ...(index && { index }),
        })),
        {
          metaUser,
          metaSys: upload.info.metaSys,
          ...(options.precondition ? { precondition: options.precondition } : {}),
          ...(upload.origin ? { origin: upload.origin } : {}),
        },
        bodyMetadata,
        uploadId,
      );
      this.#bucket(bucket).uploads.delete(uploadId);
      return info;
    });
  }

  completedUpload(bucket: string, key: string, uploadId: string): Promise<ObjectInfo> {
    return attempt(() => {
      const current = this.#bucket(bucket).keys.get(key)?.[0]?.info;
      if (current?.kind === 'object' && current.dataDir === uploadId) return current;
      throw new StorageError('upload-not-found', 'no such upload', { bucket, key, uploadId });
    });
  }

  readonly spool: store.ObjectStore['spool'] = async (_bucket, _key, body) => {
    const chunks: Buffer[] = [];
    for await (const chunk of body.stream) chunks.push(Buffer.from(chunk));
    return { read: () => Readable.from(chunks), discard: () => Promise.resolve() };
  };

  abortUpload(bucket: string, key: string, uploadId: string): Promise<void> {
    return attempt(() => {
      this.#upload(bucket, key, uploadId);
      this.#bucket(bucket).uploads.delete(uploadId);
    });
  }

  async #commit(
    bucket: string,
    key: string,
    bytes: Buffer,
    parts: ObjectInfo['parts'],
    options: Pick<store.PutOptions, 'metaUser' | 'metaSys' | 'precondition' | 'origin'>,
    bodyMetadata: store.BodyMetadata,
    dataDir = this.#id(),
  ): Promise<ObjectInfo> {
    const current = this.#bucket(bucket).keys.get(key)?.[0]?.info;
    await options.precondition?.(current?.kind === 'object' ? current : undefined);
    const info: ObjectInfo = {
      kind: 'object',
      key,
      isLatest: true,
      versionId:
        options.origin?.versionId ??
        (keyVersioning(this.#settings(bucket), key) === 'enabled' ? this.#id() : NULL_VERSION_ID),
      modTimeNs: options.origin?.modTimeNs ?? this.#now(),
      size: bytes.length,
      dataDir,
      erasure: { dataShards: 2, parityShards: 2, blockSizeBytes: 1 << 20, distribution: [1, 2, 3, 4] },
      parts,
      metaUser: new Map([...options.metaUser, ...(bodyMetadata.metaUser ?? []), ['etag', bodyMetadata.etag]]),
      metaSys: new Map([...(options.metaSys ?? []), ...(bodyMetadata.metaSys ?? [])]),
    };
    this.#insert(bucket, key, { info, bytes });
    return info;
  }

  #insert(bucket: string, key: string, kept: Kept): void {
    const { keys } = this.#bucket(bucket);
    this.#refuseLocked(keys.get(key)?.find(({ info }) => info.versionId === kept.info.versionId)?.info);
    const others = (keys.get(key) ?? []).filter(({ info }) => info.versionId !== kept.info.versionId);
    keys.set(
      key,
      [kept, ...others].sort((a, b) => (a.info.modTimeNs < b.info.modTimeNs ? 1 : -1)),
    );
  }

  #bucket(name: string): Bucket {
    const bucket = this.buckets.get(name);
    if (!bucket) throw new StorageError('bucket-not-found', 'no such bucket', { bucket: name });
    return bucket;
  }

  #find(bucket: string, key: string, versionId: string | undefined): Kept {
    const versions = this.#bucket(bucket).keys.get(key) ?? [];
    if (versionId !== undefined && versionId !== 'null' && !/^[0-9a-f-]{36}$/.test(versionId))
      throw new StorageError('version-id-invalid', 'bad id', { bucket, key });
    const kept = versionId === undefined ? versions[0] : versions.find(({ info }) => info.versionId === versionId);
    if (!kept)
      throw new StorageError(versionId === undefined ? 'object-not-found' : 'version-not-found', 'nothing there', {
        bucket,
        key,
      });
    if (kept.info.kind === 'delete-marker')
      throw new StorageError('delete-marker', 'deleted', { bucket, key, versionId: kept.info.versionId });
    return kept;
  }

  #upload(bucket: string, key: string, uploadId: string): Upload {
    const upload = this.#bucket(bucket).uploads.get(uploadId);
    if (upload?.info.key !== key)
      throw new StorageError('upload-not-found', 'no such upload', { bucket, key, uploadId });
    return upload;
  }

  #now(): bigint {
    this.#lastNs += 1_000_000_000n;
    return this.#lastNs;
  }

  #id(): string {
    this.#count++;
    return `00000000-0000-4000-8000-${this.#count.toString(16).padStart(12, '0')}`;
  }
}

/** Turns a synchronous exception into a rejection. */
async function attempt<T>(work: () => T): Promise<T> {
  await Promise.resolve();
  return work();
}

async function collect(body: store.Body, signal?: AbortSignal): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of body.stream) {
    if (signal?.aborted) throw new StorageError('aborted', 'the client hung up', { cause: signal.reason });
    size += piece.length;
    if (body.size !== undefined && size > body.size) break;
    pieces.push(Buffer.from(piece));
  }
  if (body.size !== undefined && size !== body.size)
    throw new StorageError('size-mismatch', `${size} bytes of ${body.size}`);
  return Buffer.concat(pieces);
}

function digest(names: readonly DigestName[], bytes: Buffer): Map<DigestName, Uint8Array> {
  const compute = (name: DigestName): Uint8Array =>
    name.startsWith('crc') ? crc(name as CrcName, bytes) : createHash(name).update(bytes).digest();
  return new Map(names.map((name) => [name, compute(name)]));
}

function paginate<T extends { readonly key: string }>(
  all: readonly T[],
  options: store.ListOptions,
  isAfter: (item: T) => boolean,
) {
  const items: T[] = [];
  const prefixes: string[] = [];
  let last: string | undefined;
  const sorted = all
    .filter(({ key }) => key.startsWith(options.prefix))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  for (const item of sorted) {
    if (!isAfter(item)) continue;
    const cut = options.delimiter === '' ? -1 : item.key.indexOf(options.delimiter, options.prefix.length);
    const prefix = cut < 0 ? undefined : item.key.slice(0, cut + options.delimiter.length);
    if (prefix !== undefined && (prefix === prefixes.at(-1) || prefix <= options.after)) continue;
    if (items.length + prefixes.length >= options.limit) return { items, prefixes, isTruncated: true, last };
    if (prefix !== undefined) prefixes.push(prefix);
    else items.push(item);
    last = prefix ?? item.key;
  }
  return { items, prefixes, isTruncated: false, last };
}
