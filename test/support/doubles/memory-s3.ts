/** The calls of the S3 client that transfers use, on objects in memory. Tests inject faults with spies. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';

import {
  compositeEtag,
  S3Error,
  type CompletedPart,
  type CopySource,
  type DeleteItem,
  type DeleteOutcome,
  type GetOptions,
  type ObjectBody,
  type ObjectHead,
  type Page,
  type S3,
  type S3Body,
  type VersionEntry,
  type WriteOptions,
  type Written,
} from '../../../src/shared/client/index.js';
import { Support } from '../../../src/shared/client/support.js';
import type { RemoteLocation } from '../../../src/cli/operations/transfer/location.js';

export const s3Error = (status: number, Code: string): S3Error => new S3Error(status, { Code, Message: Code } as never);

/** A response body with only the properties that transfers use. */
export const responseBody = (chunks: Iterable<Buffer> | AsyncIterable<Buffer>, headers = {}): ObjectBody['body'] =>
  Object.assign(Readable.from(chunks), { headers, socket: {} }) as unknown as ObjectBody['body'];

export interface Stored {
  readonly data: Buffer;
  readonly etag: string;
  readonly versionId: string;
  readonly modifiedAt: Date;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly storageClass: string;
  readonly isDeleteMarker?: boolean;
  readonly parts?: readonly number[];
}

type Listing = NonNullable<Parameters<S3['listObjects']>[1]>;

/** Runs `work` asynchronously, so that an exception becomes a rejection, as with a real request. */
const later = <T>(work: () => T): Promise<T> => Promise.resolve().then(work);

export async function bytesOf(body: S3Body): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of body instanceof Uint8Array ? [body] : body.open()) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

export class MemoryS3 {
  readonly alias: { readonly url: string };
  readonly buckets = new Set(['b']);
  /** By `BUCKET/KEY`, newest first. */
  readonly objects = new Map<string, Stored[]>();
  readonly uploads = new Map<string, { key: string; headers: Stored['headers']; parts: Map<number, Buffer> }>();
  /** The bodies of all responses. A real body would hold a connection until it is destroyed. */
  readonly bodies = new Set<Readable>();
  readonly support = new Support();
  hasVerifiedChunks = false;
  isVersioned = false;
  throttledCount = 0;
  #serial = 0;

  constructor(readonly name = 'x') {
    this.alias = { url: `https://${name}.invalid` };
  }

  /** @param path `BUCKET/KEY`, `BUCKET` or the empty string */
  at(path: string): RemoteLocation {
    const [bucket = '', key = ''] = path.split(/\/(.*)/s);
    return { kind: 'remote', text: `${this.name}/${path}`, alias: this.name, s3: this as unknown as S3, bucket, key };
  }

  /** Each write is ten seconds after the one before, from 1970. */
  set(path: string, content: string | Buffer, more: Partial<Stored> = {}): Written {
    const [data, serial] = [Buffer.from(content), ++this.#serial];
    const [etag, versionId] = [hash('md5', data), this.isVersioned ? `v${serial}` : 'null'];
    const stored = {
      data,
      etag,
      versionId,
      modifiedAt: new Date(serial * 10_000),
      headers: {},
      storageClass: 'STANDARD',
      ...more,
    };
    this.buckets.add(this.at(path).bucket);
    this.objects.set(path, [
      stored,
      ...(this.objects.get(path) ?? []).filter((other) => other.versionId !== versionId),
    ]);
    return { etag: stored.etag, versionId, headers: {} };
  }

  /** `BUCKET/KEY=CONTENT` of the current objects. */
  get contents(): string[] {
    return [...this.objects]
      .flatMap(([path, [latest]]) => (latest && !latest.isDeleteMarker ? `${path}=${String(latest.data)}` : []))
      .sort();
  }

  plainUrl = (bucket: string, key: string): string => `${this.alias.url}/${bucket}/${key}`;
  identify = (): Promise<string> => later(() => 'other');
  runs = (): Promise<boolean> => later(() => false);
  encryptionStamp = (): string => '';
  tagsOf = (): Promise<object> => later(() => ({ team: 'a b' }));
  listBuckets = (): Promise<{ name: string }[]> => later(() => [...this.buckets].map((name) => ({ name })));
  createBucket = (bucket: string): Promise<unknown> => later(() => this.buckets.add(bucket));
  listObjects = (bucket: string, options: Listing = {}): Promise<Page<VersionEntry>> =>
    later(() => this.#list(bucket, options, false));
  listVersions = (bucket: string, options: Listing = {}): Promise<Page<VersionEntry>> =>
    later(() => this.#list(bucket, options, true));
  head = (bucket: string, key: string, options: GetOptions = {}): Promise<ObjectHead> =>
    later(() => this.#read(bucket, key, options).head);

  get = (bucket: string, key: string, options: GetOptions = {}): Promise<ObjectBody> =>
    later(() => {
      const { head, bytes, firstByte } = this.#read(bucket, key, options);
      const body = responseBody([Buffer.from(bytes)], head.headers);
      this.bodies.add(body);
      return { ...head, body, firstByte, bodyBytes: bytes.length };
    });

  checksChunksOverTls = (): Promise<boolean> => Promise.resolve(false);

  put = async (bucket: string, key: string, body: S3Body, { headers = {} }: WriteOptions = {}): Promise<Written> =>
    this.#write(`${bucket}/${key}`, await bytesOf(body), headers, { headers });

  copy = (source: CopySource, bucket: string, key: string, { headers = {} }: WriteOptions = {}): Promise<Written> =>
    later(() => {
      const condition = { 'if-match': headers['x-amz-copy-source-if-match'] };
      const { bytes } = this.#read(source.bucket, source.key, { versionId: source.versionId, headers: condition });
      return this.#write(`${bucket}/${key}`, bytes, headers, { headers });
    });

  delete = (bucket: string, key: string, { versionId }: GetOptions = {}): Promise<DeleteOutcome> =>
    later(() => {
      const path = `${bucket}/${key}`;
      const isMarked = this.isVersioned && versionId === undefined;
      const marker = isMarked ? this.set(path, '', { isDeleteMarker: true }).versionId : undefined;
      const others = this.objects.get(path)?.filter((other) => other.versionId !== (versionId ?? 'null'));
      if (!isMarked) this.objects.set(path, others ?? []);
      return { key, versionId, isDeleteMarker: isMarked, deleteMarkerVersionId: marker };
    });

  deleteMany = (bucket: string, items: readonly DeleteItem[], _options?: WriteOptions): Promise<DeleteOutcome[]> =>
    Promise.all(items.map(({ key, versionId }) => this.delete(bucket, key, { versionId })));

  createUpload = (_bucket: string, key: string, { headers = {} }: WriteOptions = {}): Promise<string> =>
    later(() => {
      const id = `u${++this.#serial}`;
      this.uploads.set(id, { key, headers, parts: new Map() });
      return id;
    });

  uploadPart = async (_bucket: string, _key: string, id: string, number: number, body: S3Body): Promise<Written> => {
    const bytes = await bytesOf(body);
    this.#upload(id).parts.set(number, bytes);
    return { etag: hash('md5', bytes), versionId: undefined, headers: {} };
  };

  listParts = (_bucket: string, _key: string, id: string): Promise<object[]> =>
    later(() =>
      [...this.#upload(id).parts].map(([partNumber, bytes]) => ({
        partNumber,
        etag: hash('md5', bytes),
        sizeBytes: bytes.length,
      })),
    );

  completeUpload = (
    bucket: string,
    key: string,
    id: string,
    named: readonly CompletedPart[],
    options: WriteOptions,
  ): Promise<Written> =>
    later(() => {
      const { parts, headers } = this.#upload(id);
      const all = named.map(({ partNumber }) => parts.get(partNumber)!);
      if (all.some((bytes, index) => hash('md5', bytes) !== named[index]!.etag)) throw s3Error(400, 'InvalidPart');
      const more = {
        headers,
        etag: compositeEtag(named.map(({ etag }) => etag)),
        parts: all.map(({ length }) => length),
      };
      const written = this.#write(`${bucket}/${key}`, Buffer.concat(all), options.headers ?? {}, more);
      this.uploads.delete(id);
      return written;
    });

  dropUpload = (_bucket: string, _key: string, id: string): Promise<boolean> =>
    later(() => (this.uploads.delete(id), true));
  abortUpload = this.dropUpload;
  listUploads = (_bucket: string, { prefix = '' }: Listing): Promise<object> =>
    later(() => ({
      entries: [...this.uploads].flatMap(([uploadId, { key }]) =>
        key.startsWith(prefix) ? { key, uploadId, startedAt: new Date(5) } : [],
      ),
    }));

  #upload(id: string): NonNullable<ReturnType<MemoryS3['uploads']['get']>> {
    const upload = this.uploads.get(id);
    if (upload === undefined) throw s3Error(404, 'NoSuchUpload');
    return upload;
  }

  #write(path: string, data: Buffer, conditions: Stored['headers'], more: Partial<Stored>): Written {
    if (!this.buckets.has(this.at(path).bucket)) throw s3Error(404, 'NoSuchBucket');
    if (conditions['if-none-match'] === '*' && this.objects.get(path)?.length) throw s3Error(412, 'PreconditionFailed');
    return this.set(path, data, more);
  }

  #read(bucket: string, key: string, { versionId, headers, range, partNumber }: GetOptions) {
    const stored = this.objects
      .get(`${bucket}/${key}`)
      ?.find((each) => (versionId ?? each.versionId) === each.versionId);
    if (stored?.isDeleteMarker && versionId !== undefined) throw s3Error(405, 'MethodNotAllowed');
    if (stored === undefined || stored.isDeleteMarker) throw s3Error(404, 'NoSuchKey');
    const { data, parts = [data.length], ...rest } = stored;
    if (![undefined, `"${stored.etag}"`].includes(headers?.['if-match'])) throw s3Error(412, 'PreconditionFailed');
    const before = (count: number): number => parts.slice(0, count).reduce((sum, size) => sum + size, 0);
    const [firstByte, end] = partNumber
      ? [before(partNumber - 1), before(partNumber)]
      : [range?.first ?? 0, (range?.last ?? Infinity) + 1];
    const bytes = data.subarray(firstByte, end);
    const all = { ...stored.headers, 'content-length': String(bytes.length) };
    const head: ObjectHead = {
      ...rest,
      key,
      sizeBytes: data.length,
      isDeleteMarker: false,
      contentType: '',
      headers: all,
    };
    return { head, bytes, firstByte };
  }

  #list(
    bucket: string,
    { prefix = '', startAfter = '', marker, maxKeys = 1000 }: Listing,
    hasVersions: boolean,
  ): Page<VersionEntry> {
    if (!this.buckets.has(bucket)) throw s3Error(404, 'NoSuchBucket');
    const after = `${bucket}/${(marker as unknown as string | undefined) ?? startAfter}`;
    const paths = [...this.objects.keys()].filter((path) => path.startsWith(`${bucket}/${prefix}`) && path > after);
    const all = paths.sort().flatMap((path) =>
      this.objects.get(path)!.flatMap(({ data, versionId, ...stored }, index) => {
        const entry = { ...stored, key: path.slice(bucket.length + 1), sizeBytes: data.length };
        if (hasVersions) return { ...entry, versionId, isLatest: index === 0 };
        return index === 0 && !stored.isDeleteMarker ? entry : [];
      }),
    );
    const next = all.length > maxKeys ? all[maxKeys - 1]!.key : undefined;
    return { entries: all.slice(0, maxKeys), prefixes: [], next } as unknown as Page<VersionEntry>;
  }
}
