/** Reads the files inside zip objects: MinIO's `x-minio-extract`. */
import { clientSize } from '../../../engine/content/index.js';
import type { ByteRange, ObjectInfo } from '../../../engine/store/index.js';
import { presented, readable, readBytes } from '../response/presented.js';
import { S3Error } from '../errors.js';
import type { S3Context } from '../handler.js';
import { extractFile, listZipFiles, rangeOf, ZipError, type ZipFile } from '../../../shared/encoding/index.js';

export interface ArchiveLocation {
  readonly bucket: string;
  /** The key of the archive itself. */
  readonly key: string;
  readonly versionId?: string | undefined;
  /** The SSE-C key. */
  readonly customer?: Uint8Array | undefined;
}

export interface Archive {
  readonly info: ObjectInfo;
  readonly files: readonly ZipFile[];
  /** @throws S3Error NotImplemented */
  readonly read: (file: ZipFile) => AsyncIterable<Uint8Array>;
}

/** `a.zip/b/c` is `b/c` in `a.zip`; undefined for a path that is not inside an archive. */
export function splitArchivePath(path: string): { readonly key: string; readonly name: string } | undefined {
  const at = path.indexOf('.zip/');
  return at < 0 ? undefined : { key: path.slice(0, at + 4), name: path.slice(at + 5) };
}

/** @throws S3Error InvalidRequest, and what the store throws */
export async function openArchive(context: S3Context, location: ArchiveLocation): Promise<Archive> {
  const { bucket, key, versionId, customer } = location;
  const choice = versionId === undefined ? {} : { versionId };
  const info = await context.store.stat(bucket, key, choice);
  const size = clientSize(info);

  async function* read(range: ByteRange): AsyncGenerator<Uint8Array> {
    const object = await context.store.open(bucket, key, choice);
    try {
      if (object.info.modTimeNs !== info.modTimeNs)
        throw new S3Error('ServiceUnavailable', 'The archive was replaced while it was read. Try again.');
      const { content } = await readable(context, bucket, object.info, customer);
      yield* readBytes(object, content, range);
    } finally {
      object.close();
    }
  }
  async function* extract(file: ZipFile): AsyncGenerator<Uint8Array> {
    try {
      yield* extractFile(read(rangeOf(file, size)), file);
    } catch (error) {
      asS3Error(error);
    }
  }
  const readAt = async (start: number, length: number): Promise<Buffer> => {
    const pieces: Buffer[] = [];
    if (length > 0) for await (const bytes of read({ start, length })) pieces.push(Buffer.from(bytes));
    return Buffer.concat(pieces);
  };
  return {
    info: await presented(context, bucket, info),
    files: await listZipFiles(readAt, size).catch(asS3Error),
    read: (file) => {
      if (!file.isReadable)
        throw new S3Error(
          'NotImplemented',
          'Zip entries that are encrypted, or compressed with a method other than deflate, are not supported.',
        );
      return extract(file);
    },
  };
}

function asS3Error(error: unknown): never {
  throw error instanceof ZipError
    ? new S3Error('InvalidRequest', `Cannot extract the object: ${error.message}.`)
    : error;
}
