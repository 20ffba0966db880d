/**
 * Executes one planned copy: upload, download, server to server, server-side, or file to file.
 */
import { mkdir, utimes } from 'node:fs/promises';
import { resolve } from 'node:path';
import { contentTypeOf, UsageError } from '../../base/index.js';
import { isS3Error, knownSize, type ObjectHead } from '../../client/index.js';
import { FileChanged, fileSource, objectSource, stateOf, type ObjectLocation } from './byte-source.js';
import type { CopyItem } from './copy-plan.js';
import {
  applyFileAttributes,
  ATTRIBUTES_HEADER,
  encodeTags,
  fileAttributes,
  metadataOf,
  tagCountOf,
} from './metadata.js';
import type { RemoteLocation } from './location.js';
import { stat } from './quick-files.js';
import { receiveObject } from './receive.js';
import { sendObject, type TransferContext } from './send.js';
import { copyOnServer, type CopyChanges } from './server-copy.js';

export interface TransferOptions extends CopyChanges {
  /** Store file attributes (mode, owner, times) with the object, and restore them on download. */
  readonly isPreserving: boolean;
}

/** Maximum attempts to upload a file that changes while it is read. */
const READINGS_MAX = 3;

/**
 * Copies one item. Resolves to a value that identifies the copy's content: the object's ETag or the file's state.
 * Rejects with the S3, network or file error that stopped it.
 */
export async function transferItem(
  item: CopyItem,
  options: TransferOptions,
  context: TransferContext,
): Promise<string> {
  const { source, target, refusal } = item;
  if (refusal !== undefined) throw refusal;
  if (target.kind === 'local' && item.sizeBytes === 0 && target.text.endsWith('/')) {
    await mkdir(target.text, { recursive: true });
    return '';
  }
  if (source.kind === 'local') {
    if (target.kind === 'remote') return upload(source.text, target, options, context);
    await copyFile(source.text, target.text, options, context);
    return stateAt(target.text);
  }
  const from: ObjectLocation = { s3: source.s3, bucket: source.bucket, key: source.key, versionId: item.versionId };
  if (target.kind === 'remote') {
    const isSameServer = source.alias === target.alias;
    if (isSameServer) return copyOnServer(from, item, objectAt(target), options, context);
    return relay(from, item, objectAt(target), options, context);
  }
  await download(from, item, target.text, options, context);
  return stateAt(target.text);
}

const stateAt = async (path: string): Promise<string> => stateOf(await stat(path));

function objectAt(location: RemoteLocation): ObjectLocation {
  if (location.bucket === '' || location.key === '') {
    throw new UsageError(
      `Object name cannot be empty: \`${location.text}\` has no object key.`,
      'Specify ALIAS/BUCKET/KEY.',
    );
  }
  return { s3: location.s3, bucket: location.bucket, key: location.key };
}

function writeHeaders(options: TransferOptions, own: Readonly<Record<string, string>>): Record<string, string> {
  return {
    ...own,
    ...(options.tags === undefined ? {} : { 'x-amz-tagging': options.tags }),
    ...(options.storageClass === undefined ? {} : { 'x-amz-storage-class': options.storageClass }),
    ...options.metadata,
  };
}

async function upload(
  path: string,
  target: RemoteLocation,
  options: TransferOptions,
  context: TransferContext,
): Promise<string> {
  const absolute = resolve(path);
  for (let attempt = 1; ; attempt += 1) {
    const stats = await stat(absolute);
    if (stats.isDirectory()) return markFolder(objectAt(target), context);
    const preserved = options.isPreserving ? { [ATTRIBUTES_HEADER]: fileAttributes(stats) } : {};
    const headers = writeHeaders(options, { 'content-type': contentTypeOf(absolute), ...preserved });
    const source = fileSource(absolute, stats);
    try {
      return await sendObject(source, objectAt(target), headers, context);
    } catch (error) {
      context.signal.throwIfAborted();
      if (isS3Error(error)) throw error;
      // A changed file surfaces as a truncated request body; report the cause instead.
      const change = await source.confirmUnchanged().catch((reason: unknown) => reason);
      if (!(change instanceof FileChanged)) throw error;
      if (attempt === READINGS_MAX) throw change;
    }
  }
}

/** Stores an empty directory as S3 consoles do: as an empty object whose key ends with a slash. */
async function markFolder({ s3, bucket, key }: ObjectLocation, { signal }: TransferContext): Promise<string> {
  return (await s3.put(bucket, key.endsWith('/') ? key : `${key}/`, new Uint8Array(0), { signal })).etag;
}

async function download(
  from: ObjectLocation,
  item: CopyItem,
  path: string,
  options: TransferOptions,
  context: TransferContext,
): Promise<void> {
  const { s3, bucket, key, versionId } = from;
  const attributes = options.isPreserving
    ? (await s3.head(bucket, key, { versionId, signal: context.signal })).headers[ATTRIBUTES_HEADER]
    : undefined;
  const partSizeBytes = await uploadPartSize(from, item, context);
  await receiveObject(objectSource(from, item), resolve(path), partSizeBytes, context, async (temporaryPath) => {
    if (typeof attributes === 'string') await applyFileAttributes(temporaryPath, attributes);
    else if (options.isPreserving) await utimes(temporaryPath, new Date(), item.modifiedMs / 1000);
  });
}

/** The part size of a multipart object whose parts, but for the last, are equal; undefined when they are not, or unknown. */
async function uploadPartSize(
  from: ObjectLocation,
  item: CopyItem,
  context: TransferContext,
): Promise<number | undefined> {
  const count = Number(/-(\d+)$/.exec(item.etag)?.[1] ?? 0);
  if (count === 0 || item.sizeBytes <= context.partSizeBytes) return undefined;
  const { s3, bucket, key, versionId } = from;
  const sizeOf = async (partNumber: number): Promise<number> => {
    const head: ObjectHead = await s3.head(bucket, key, { versionId, partNumber, signal: context.signal });
    return Number(head.headers['content-length'] ?? 0);
  };
  try {
    const [first, last] = [await sizeOf(1), await sizeOf(count)];
    const isUniform = first > 0 && last <= first && first * (count - 1) + last === item.sizeBytes;
    return isUniform ? first : undefined;
  } catch {
    context.signal.throwIfAborted();
    return undefined;
  }
}

/** Reuses the source's part size so that the copy gets the same ETag, which later shows that the two are equal. */
async function relay(
  from: ObjectLocation,
  item: CopyItem,
  target: ObjectLocation,
  options: TransferOptions,
  context: TransferContext,
): Promise<string> {
  const { s3, bucket, key, versionId } = from;
  const head = await s3.head(bucket, key, { versionId, signal: context.signal });
  const tags = options.tags ?? (tagCountOf(head) > 0 ? encodeTags(await s3.tagsOf(bucket, key, versionId)) : undefined);
  const headers = writeHeaders({ ...options, tags }, metadataOf(head));
  const partSizeBytes = (await uploadPartSize(from, item, { ...context, partSizeBytes: 0 })) ?? context.partSizeBytes;
  return sendObject(objectSource(from, { ...head, sizeBytes: knownSize(head) }), target, headers, {
    ...context,
    partSizeBytes,
  });
}

async function copyFile(from: string, to: string, options: TransferOptions, context: TransferContext): Promise<void> {
  const [source, path] = [resolve(from), resolve(to)];
  const stats = await stat(source);
  const present = await stat(path).catch(() => undefined);
  if (present?.ino === stats.ino && present.dev === stats.dev) {
    context.onBytes(Number(stats.size));
    return;
  }
  // Read sequentially: a local disk gains nothing from ranges.
  const whole = { ...context, isMultipartDisabled: true };
  await receiveObject(fileSource(source, stats), path, undefined, whole, async (temporaryPath) => {
    if (options.isPreserving) await applyFileAttributes(temporaryPath, fileAttributes(stats));
  });
}
