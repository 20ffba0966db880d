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

/** Compares two entries of equal size, and reads them only if the ETags cannot decide. */
export async function haveSameContent(a: Opened, b: Opened): Promise<boolean> {
  const sizeBytes = a.sizeBytes ?? 0;
  const [file, object] = a instanceof FileSource ? [a, b] : [b, a];
  if (file instanceof FileSource && object instanceof ObjectSource && (await hasEtagOf(file, object))) return true;
  const objects = [a, b].filter((each) => each instanceof ObjectSource);
  // The ETags have not matched. If they are MD5s, the contents differ. That takes a HEAD to find out, so a small object
  // is simply read instead.
  if (objects.length > 0 && sizeBytes > SMALL_BYTES_MAX && (await Promise.all(objects.map(storedMd5))).every(Boolean))
    return false;
  return readBoth(a, b).catch((error: unknown) => {
    if (!isS3Error(error, 'InvalidObjectState') || !(b instanceof ObjectSource)) throw error;
    return hasDigestOf(a, b);
  });
}

/** An archived object cannot be read, so its checksum or ETag is computed from the other entry. */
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

/** True if uploading the file in the object's parts gives the object's ETag. */
async function hasEtagOf(file: FileSource | ObjectSource, object: ObjectSource): Promise<boolean> {
  const [etag, count] = MD5_ETAG.exec(object.state) ?? [];
  if (etag === undefined) return false;
  const { sizeBytes = 0 } = file;
  // If the server does not support `partNumber`, the parts may be those of a default upload.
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
