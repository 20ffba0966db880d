/** Whether two opened files or objects have the same bytes. */
import { hash } from 'node:crypto';
import { compositeEtag, isS3Error } from '../../../shared/client/index.js';
import type { Segment } from './body-digest.js';
import { digestOf } from './digests.js';
import { choosePartSize, PART_SIZE_DEFAULT, planParts, SMALL_BYTES_MAX, type ByteRange } from './parts.js';
import type { EntrySource } from './source/entry-source.js';
import { FileSource } from './source/file-source.js';
import { ObjectSource } from './source/object-source.js';
import { commonSegments } from './verification.js';

const MD5_ETAG = /^[0-9a-f]{32}(?:-(\d+))?$/;

export type Opened = FileSource | EntrySource | ObjectSource;

/**
 * Compares two files or objects of equal size. An object is downloaded only if it is small or its ETag cannot decide.
 */
export async function haveSameContent(a: Opened, b: Opened): Promise<boolean> {
  const sizeBytes = a.sizeBytes ?? 0;
  const [file, object] = a instanceof FileSource ? [a, b] : [b, a];
  if (file instanceof FileSource && object instanceof ObjectSource && (await hasEtagOf(file, object))) return true;
  const objects = [a, b].filter((each) => each instanceof ObjectSource);
  // The ETag has not shown the two to be equal, here or (for two objects) in the caller. If the ETags are plain MD5s,
  // the contents therefore differ. Finding out whether they are takes a HEAD, so a small object is simply read instead.
  if (objects.length > 0 && sizeBytes > SMALL_BYTES_MAX && (await Promise.all(objects.map(storedMd5))).every(Boolean))
    return false;
  return readBoth(a, b).catch((error: unknown) => {
    if (!isS3Error(error, 'InvalidObjectState') || !(b instanceof ObjectSource)) throw error;
    return hasDigestOf(a, b);
  });
}

/**
 * Compares with an archived object, which cannot be read: computes the checksum or ETag of `readable`, and compares it
 * with the one that is stored for `archived`.
 */
async function hasDigestOf(readable: Opened, archived: ObjectSource): Promise<boolean> {
  await archived.head();
  const whole = archived.digests.find(({ partCount }) => partCount === undefined);
  if (whole === undefined) return readable instanceof ObjectSource && hasEtagOf(readable, archived);
  return whole.hex === (await digestOf(whole.name, readable.open({ first: 0, last: (readable.sizeBytes ?? 0) - 1 })));
}

/** The ETag, if it is the MD5 of the whole object. */
async function storedMd5(object: ObjectSource): Promise<string | undefined> {
  await object.head();
  return object.digests.find(({ name, partCount }) => name === 'md5' && partCount === undefined)?.hex;
}

export async function readBoth(a: Opened, b: Opened): Promise<boolean> {
  const sizeBytes = a.sizeBytes ?? 0;
  const hasRanges = a.hasRanges && b.hasRanges;
  return (await commonSegments(a, b, planParts(sizeBytes, hasRanges ? PART_SIZE_DEFAULT : sizeBytes))) !== undefined;
}

/** True if uploading `file` with the same part boundaries as `object` would give the ETag of `object`. */
async function hasEtagOf(file: FileSource | ObjectSource, object: ObjectSource): Promise<boolean> {
  const [etag, count] = MD5_ETAG.exec(object.state) ?? [];
  if (etag === undefined) return false;
  const { sizeBytes = 0 } = file;
  // If the server does not report the object's parts (it lacks `partNumber`), assume the default part size.
  const ranges: readonly ByteRange[] =
    count === undefined
      ? planParts(sizeBytes, sizeBytes)
      : ((await object.parts()) ?? planParts(sizeBytes, choosePartSize(sizeBytes)));
  if (ranges.length !== Number(count ?? 1)) return false;
  const segments: Segment[] = [];
  for (const { first, last } of ranges) {
    const isSmall = sizeBytes <= SMALL_BYTES_MAX && ranges.length === 1;
    const hex = isSmall ? hash('md5', await file.read()) : await digestOf('md5', file.open({ first, last }));
    segments.push({ first, last, name: 'md5', hex });
  }
  await file.confirm(segments);
  const md5s = segments.map(({ hex }) => hex);
  return etag === (count === undefined ? md5s[0] : compositeEtag(md5s));
}
