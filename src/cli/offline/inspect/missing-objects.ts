/**
 * Finds the writes and buckets that the drives of a stopped server lack, without reading any object. It compares the
 * bucket directories, and counts the entries of the heal journal: in `.minio.sys/mts/missed/SLOT`, the other drives of
 * an erasure set record each write that the drive at position SLOT missed.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isBucketName } from '../../../shared/bucket/index.js';
import type { DriveView } from '../../operations/index.js';

/** Annotates the drives of one erasure set with the writes or the bucket directory that they lack. */
export async function withMissingObjects(drives: readonly DriveView[]): Promise<DriveView[]> {
  const buckets = await Promise.all(
    drives.map(async ({ path }) => new Set((await namesIn(path)).filter((name) => isBucketName(name)))),
  );
  const names = new Set(buckets.flatMap((own) => [...own]));
  return Promise.all(
    drives.map(async (drive, index): Promise<DriveView> => {
      if (drive.state !== 'online') return drive;
      const lost = [...names].find(
        (name) =>
          buckets[index]?.has(name) === false && buckets.filter((own) => own.has(name)).length >= drives.length / 2,
      );
      const notes = await Promise.all(
        drives.map(({ path }) => namesIn(join(path, '.minio.sys/mts/missed', String(drive.slot)))),
      );
      const missedChanges = Math.max(...notes.map(({ length }) => length));
      if (lost === undefined && missedChanges === 0) return drive;
      const what = lost === undefined ? `${missedChanges} writes` : `the directory of bucket ${lost}`;
      return {
        ...drive,
        missedChanges,
        isHindered: true,
        remark: `missing ${what}: healing starts when the server runs`,
      };
    }),
  );
}

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
