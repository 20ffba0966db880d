/** The files of an object whose xl.meta is unreadable, so that its data directories can be found only by listing. */
import type { Drive } from '../../drive/index.js';
import type { Held } from '../../cluster/index.js';

const DATA_DIR = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\/$/;

/**
 * The data directories beside the xl.meta. A directory that is named like one but holds anything other than part files
 * is left out, because it belongs to an object with a longer key, such as `KEY/<uuid>`.
 */
export async function dataDirsBeside(drive: Drive, volume: string, path: string): Promise<string[]> {
  const directories = (await drive.listDir(volume, path))
    .filter((name) => DATA_DIR.test(name))
    .map((name) => name.slice(0, -1));
  const isData = await Promise.all(
    directories.map(async (directory) =>
      (await drive.listDir(volume, `${path}/${directory}`)).every((name) => /^part\.\d+$/.test(name)),
    ),
  );
  return directories.filter((_, index) => isData[index]);
}

/** The xl.meta is removed last, so that the removal can be retried after a crash. */
export async function removeUnreadable(drive: Drive, volume: string, path: string, lock: Held): Promise<void> {
  for (const dataDir of await dataDirsBeside(drive, volume, path))
    await lock.on(drive).remove(volume, `${path}/${dataDir}`);
  await lock.on(drive).remove(volume, `${path}/xl.meta`);
}
