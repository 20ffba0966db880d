/** The objects or files that are written below a prefix or directory from now on, for `find --watch`. */
import { lstat } from 'node:fs/promises';
import { join, resolve } from '../../../shared/platform/index.js';
import type { Location } from '../transfer/location.js';
import type { Listed } from '../objects/list.js';
import { watchFiles } from './folder-events.js';
import { followEvents } from './follow.js';

/** `s3:ObjectCreated:*` also covers changes of tags, retention and legal hold. */
const WRITES = ['Put', 'Post', 'Copy', 'CompleteMultipartUpload'].map((name) => `s3:ObjectCreated:${name}`);
const FILE = { type: 'file', etag: '', storageClass: '', versionOrdinal: 1 } as const;

/** `onMissed` is called if writes may go unreported. */
export async function* newEntries(
  location: Location,
  signal: AbortSignal,
  onMissed: (message: string, reason?: Error) => void,
): AsyncGenerator<Listed> {
  if (location.kind === 'local') {
    const root = resolve(location.text);
    const names = await watchFiles(root, signal, (reason) => onMissed('Some changes are not reported.', reason));
    for await (const name of names) {
      const key = join(root, name);
      const stats = await lstat(key).catch(() => undefined);
      if (stats?.isFile() === true)
        yield { ...FILE, name, key, bucket: '', sizeBytes: stats.size, modifiedAt: stats.mtime };
    }
    return;
  }
  const options = { bucket: location.bucket, prefix: location.key, suffix: '', events: WRITES };
  for await (const { bucket, key, sizeBytes, time } of followEvents(location.s3, options, signal, onMissed)) {
    // The server treats `*` in a prefix as a wildcard.
    if (!key.startsWith(location.key)) continue;
    const name = location.bucket === '' ? `${bucket}/${key}` : key.slice(location.key.length);
    yield { ...FILE, name, key, bucket, sizeBytes, modifiedAt: new Date(time) };
  }
}
