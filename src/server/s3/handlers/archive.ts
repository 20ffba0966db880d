/** GetObject, HeadObject and ListObjectsV2 for the files in a zip archive. */
import { compareKeys, isStorageError } from '../../../shared/base/index.js';
import { element, wrap, type ZipFile } from '../../../shared/encoding/index.js';
import { openArchive, splitArchivePath, type Archive } from '../archive/archive.js';
import { S3Error } from '../errors.js';
import type { Handler, S3Context, S3Request } from '../handler.js';
import { failed, evaluateReadConditions } from '../parameters/conditions.js';
import type { ObjectsV2Parameters } from '../parameters/list.js';
import { modTimeMs } from '../parameters/metadata.js';
import type { ReadParameters } from '../parameters/read.js';
import { asMethodNotAllowed } from './delete-marker.js';
import { isoTime, shownKey, type Listed } from './listing-entries.js';

export const getArchived: Handler<ReadParameters> = async (context, request, parameters) => {
  const { archive, file, status, headers } = await findFile(context, request, parameters);
  if (status === 304 || file.size === 0) return { status, headers };
  return { status, headers, body: { stream: archive.read(file), length: file.size } };
};

export const headArchived: Handler<ReadParameters> = async (context, request, parameters) => {
  const { status, headers } = await findFile(context, request, parameters);
  return { status, headers };
};

interface Found {
  readonly archive: Archive;
  readonly file: ZipFile;
  readonly status: number;
  readonly headers: Record<string, string>;
}

async function findFile(
  context: S3Context,
  { bucket, key: path, permission }: S3Request,
  { customer, versionId, conditions, range, part, overrides }: ReadParameters,
): Promise<Found> {
  const { key, name } = splitArchivePath(path) ?? { key: path, name: '' };
  if (range !== undefined || part !== undefined)
    throw new S3Error('InvalidRange', 'Range and part requests are not supported for files in archives.');
  await permission.require('GetObject', bucket, key);
  const location = { bucket, key, versionId, customer: customer?.key };
  const archive = await openArchive(context, location).catch(asMethodNotAllowed(versionId));
  await permission.confirm(bucket, archive.info);
  const file = archive.files.find((one) => one.name === name);
  if (file === undefined) throw new S3Error('NoSuchKey');
  const conditionResult = evaluateReadConditions(conditions, archive.info);
  if (conditionResult === 'failed') throw failed('If-Match or If-Unmodified-Since');
  const headers = {
    'Last-Modified': new Date(modTimeMs(archive.info)).toUTCString(),
    'Content-Type': 'application/octet-stream',
    ...overrides,
  };
  if (conditionResult === 'not-modified') return { archive, file, status: 304, headers };
  return { archive, file, status: 200, headers: { ...headers, 'Content-Length': String(file.size) } };
}

/** A page of the files in an archive; empty if the archive does not exist. */
export async function listArchive(
  context: S3Context,
  { bucket, permission }: S3Request,
  { prefix, delimiter, limit, entries, after }: ObjectsV2Parameters,
): Promise<Listed> {
  const { key } = splitArchivePath(prefix) ?? { key: prefix };
  // Listing needs permission to read the archive, because the names of its files are part of its content.
  await permission.require('GetObject', bucket, key);
  const archive = await openArchive(context, { bucket, key }).catch(async (error: unknown) => {
    if (!isStorageError(error, 'object-not-found', 'delete-marker')) throw error;
    await context.store.bucketSettings(bucket);
    return undefined;
  });
  if (archive !== undefined) await permission.confirm(bucket, archive.info);
  /** By key; undefined for a common prefix. */
  const found = new Map<string, ZipFile | undefined>();
  for (const file of archive?.files ?? []) {
    const path = `${key}/${file.name}`;
    if (!path.startsWith(prefix)) continue;
    const end = delimiter === '' ? -1 : path.indexOf(delimiter, prefix.length);
    if (end < 0) found.set(path, file);
    else found.set(path.slice(0, end + delimiter.length), undefined);
  }
  const rest = [...found].filter(([path]) => compareKeys(path, after) > 0).sort(([a], [b]) => compareKeys(a, b));
  const page = rest.slice(0, limit);
  const time = archive === undefined ? '' : isoTime(modTimeMs(archive.info));
  const contents = page.map(([path, file]) =>
    file === undefined
      ? ''
      : wrap(
          'Contents',
          element('Key', shownKey(path, entries)) +
            element('LastModified', time) +
            element('ETag', '') +
            element('Size', file.size) +
            element('StorageClass', 'STANDARD'),
        ),
  );
  return {
    count: page.length,
    contents: Buffer.from(contents.join('')),
    prefixes: page.flatMap(([path, file]) => (file === undefined ? [path] : [])),
    isTruncated: rest.length > page.length && limit > 0,
    next: page.at(-1)?.[0],
  };
}
