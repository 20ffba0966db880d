/** Lists a mirrored directory, bucket or server in a common format and order. */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { remoteAt, type Place, type RemotePlace } from '../transfer/place.js';
import { walkObjectsInOrder, firstNonDirectory, walkTree, type WalkEntry } from '../transfer/walk.js';

/** One file, folder or object of either side. */
export interface MirrorEntry {
  /** Relative to the mirrored folder, with slashes. A folder's ends with one. */
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** Objects: ETag without quotes. Files: empty. */
  readonly etag: string;
  /** Objects: as listed. Files: empty. */
  readonly storageClass: string;
  /** Changes when the content may have changed: the ETag, or the file's stat fields. */
  readonly state: string;
  /** A non-empty local directory. On a server, its contents imply it. */
  readonly isImplied?: boolean;
  /** A file reached through a link. */
  readonly isLink?: boolean;
  /** Why the entry cannot be read or written. If the name ends with a slash, its contents are unknown. */
  readonly obstacle?: Error;
}

export const isFolder = (entry: MirrorEntry): boolean => entry.name.endsWith('/') && entry.sizeBytes === 0;

/** Everything under a folder, sorted by name. A folder or prefix that does not exist is empty; a missing bucket is not. */
export async function* listFolder(folder: Place, signal: AbortSignal): AsyncGenerator<MirrorEntry> {
  if (folder.kind === 'local') {
    yield* listLocal(folder.text, signal);
  } else if (folder.bucket !== '') {
    yield* listPrefix(folder, '', signal);
  } else {
    // Sorted with their slash, as the names below them are.
    const buckets = (await folder.s3.listBuckets(signal)).map((bucket) => `${bucket.name}/`).sort();
    for (const name of buckets) {
      yield { ...BARE, name };
      yield* listPrefix(remoteAt(folder, name.slice(0, -1), ''), name, signal);
    }
  }
}

const BARE = { sizeBytes: 0, modifiedMs: 0, etag: '', storageClass: '', state: '' } as const;

async function* listLocal(folder: string, signal: AbortSignal): AsyncGenerator<MirrorEntry> {
  const present = await stat(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (!present) return;
  for await (const entry of walkTree(resolve(folder), signal)) yield localEntry(entry);
}

/** What a listing of a local target has at `name` or in place of one of its parent directories. */
export async function entryInTheWay(target: Place, name: string): Promise<MirrorEntry | undefined> {
  const entry = target.kind === 'local' ? await firstNonDirectory(resolve(target.text), name) : undefined;
  return entry && localEntry(entry);
}

function localEntry(entry: WalkEntry): MirrorEntry {
  const { name } = entry;
  if (entry.kind === 'obstacle') return { ...BARE, name, obstacle: entry.reason };
  if (entry.kind === 'folder') return { ...BARE, name, modifiedMs: entry.modifiedMs, isImplied: !entry.isEmpty };
  const { sizeBytes, modifiedMs, state, isLink } = entry;
  return { ...BARE, name, sizeBytes, modifiedMs, state, isLink };
}

async function* listPrefix(folder: RemotePlace, leading: string, signal: AbortSignal): AsyncGenerator<MirrorEntry> {
  const prefix = folder.key === '' || folder.key.endsWith('/') ? folder.key : `${folder.key}/`;
  for await (const entry of walkObjectsInOrder(folder.s3, folder.bucket, prefix, signal)) {
    const name = leading + entry.key.slice(prefix.length);
    if (name === leading) continue;
    const { sizeBytes, etag, storageClass } = entry;
    yield { name, sizeBytes, modifiedMs: entry.modifiedAt.getTime(), etag, storageClass, state: etag };
  }
}
