/**
 * A download can save an object's headers, so that a later upload of the file restores them. Some of those headers
 * describe the object's bytes: checksums, modification times and Content-Encoding. This module drops them if the file
 * was edited in between.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib';

type Headers = Readonly<Record<string, string>>;

/** The checksum and time that rclone stores. */
const OWN_HEADER = /^x-amz-meta-(?:md5chksum|mtime)$/;
/** The headers in which mc and s3cmd store a checksum and a time as fields among other file attributes. */
const ATTRIBUTES = /^x-amz-meta-(?:mc|s3cmd)-attrs$/;
const OWN_FIELD = /^(?:md5|mtime):/;

const DECODERS = { gzip: createGunzip, 'x-gzip': createGunzip, deflate: createInflate, br: createBrotliDecompress };
const ZSTD_MAGIC = '28b52ffd';

/** Identifies the content of a file. If the ctime is unchanged, the file need not be read to compare its hash. */
interface Content {
  readonly ctime: string;
  readonly sha256: string;
}

export const describesContent = (headers: Headers): boolean =>
  Object.keys(headers).some((name) => name === 'content-encoding' || OWN_HEADER.test(name) || ATTRIBUTES.test(name));

const changeTime = async (path: string): Promise<string> => String((await stat(path, { bigint: true })).ctimeNs);

async function contentHash(path: string): Promise<string> {
  const digest = createHash('sha256');
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) digest.update(chunk);
  return digest.digest('hex');
}

/** Undefined if no header depends on the content, or the file cannot be read. */
export async function contentOf(path: string, headers: Headers): Promise<Content | undefined> {
  if (!describesContent(headers)) return undefined;
  try {
    return { ctime: await changeTime(path), sha256: await contentHash(path) };
  } catch {
    return undefined;
  }
}

/**
 * The saved headers that still apply to the file at `path`. An edited file loses the checksums and times, and keeps
 * Content-Encoding only if its bytes still have that encoding.
 * @param content the result of `contentOf` at the time of the download. mts 0.5.0 did not save that, so for the files
 * that it downloaded, only the encoding is checked.
 */
export async function applicableHeaders(path: string, headers: Headers, content: unknown): Promise<Headers> {
  const { ctime, sha256 } = (content ?? {}) as Partial<Content>;
  if (!describesContent(headers) || ctime === (await changeTime(path))) return headers;
  if (sha256 !== undefined && sha256 === (await contentHash(path))) return headers;
  const kept: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (name === 'content-encoding' && !(await mayHaveEncoding(path, value))) continue;
    if (sha256 === undefined || !(OWN_HEADER.test(name) || ATTRIBUTES.test(name))) kept[name] = value;
    else if (ATTRIBUTES.test(name))
      kept[name] = value
        .split('/')
        .filter((field) => !OWN_FIELD.test(field))
        .join('/');
  }
  return kept;
}

/** False if the content is not in the outermost of the listed encodings. */
async function mayHaveEncoding(path: string, encodings: string): Promise<boolean> {
  const names = encodings.toLowerCase().split(/\s*,\s*/);
  const name = names.findLast((each) => each !== 'identity' && each !== 'aws-chunked');
  if (name === 'zstd') return (await createReadStream(path, { end: 3, encoding: 'hex' }).toArray())[0] === ZSTD_MAGIC;
  const decoder = Object.entries(DECODERS).find(([each]) => each === name)?.[1]();
  if (decoder === undefined) return true;
  const file = createReadStream(path);
  return new Promise<boolean>((resolve, reject) => {
    // Brotli has no signature, and its decoder ends without an error on some plain text. So require that it has
    // consumed all that was read.
    decoder.once('end', () => resolve(name !== 'br' || decoder.bytesWritten === file.bytesRead));
    decoder.once('error', () => resolve(false));
    file.once('error', reject).pipe(decoder).resume();
  }).finally(() => file.destroy());
}
