/** The servers' internal data: small objects under `.minio.sys`, stored like client objects. */
import { orUndefined, type OuterLock } from '../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import type { StoreContext } from './context.js';
import { openObject } from './get.js';
import { deleteObject } from './write/delete.js';
import { putObject } from './write/put.js';

/** Whole small objects below `.minio.sys`, at the highest parity. */
export interface SystemObjects {
  /** Throws object-not-found. */
  read(path: string): Promise<Uint8Array>;
  /** As `read`, with the time of writing; undefined if the object does not exist. */
  readonly readDated: (path: string) => Promise<{ readonly bytes: Uint8Array; readonly modTimeNs: bigint } | undefined>;
  write(path: string, bytes: Uint8Array, outerLock?: OuterLock): Promise<void>;
  /** Harmless if the object does not exist. */
  remove(path: string): Promise<void>;
}

export function systemObjects(context: StoreContext): SystemObjects {
  const readDated = async (path: string): Promise<{ bytes: Uint8Array; modTimeNs: bigint }> => {
    const opened = await openObject(context, SYSTEM_VOLUME, path, {});
    const chunks: Uint8Array[] = [];
    for await (const chunk of opened.read()) chunks.push(Uint8Array.from(chunk));
    return { bytes: Buffer.concat(chunks), modTimeNs: opened.info.modTimeNs };
  };
  return {
    async read(path) {
      return (await readDated(path)).bytes;
    },
    readDated: (path) => orUndefined(readDated(path), 'object-not-found', 'delete-marker'),
    async remove(path) {
      await orUndefined(
        deleteObject(context, SYSTEM_VOLUME, path, { versioning: 'unversioned' }),
        'object-not-found',
        'delete-marker',
      );
    },
    async write(path, bytes, outerLock) {
      const body = { size: bytes.length, stream: oneChunk(bytes), digests: ['md5'] as const };
      await putObject(context, SYSTEM_VOLUME, path, body, {
        outerLock,
        versioning: 'unversioned',
        metaUser: new Map([['content-type', 'application/octet-stream']]),
        finalize: (digests) => ({ etag: Buffer.from(digests.get('md5') ?? []).toString('hex') }),
      });
    },
  };
}

// eslint-disable-next-line @typescript-eslint/require-await -- a body is an async iterable
async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  if (bytes.length > 0) yield bytes;
}
