/** Archives with secrets: only their owner may read them, and none is lost to a newer one. */
import { lstat, rename, writeFile } from 'node:fs/promises';

/** Writes a file whole or not at all. One of that name is kept, with the time behind its name; pipes and devices are written to. */
export async function saveArchive(file: string, bytes: Uint8Array): Promise<void> {
  const there = await lstat(file).catch(() => undefined);
  if (there !== undefined && !there.isFile()) return writeFile(file, bytes);
  const fresh = `${file}.${process.pid}`;
  await writeFile(fresh, bytes, { mode: 0o600, flag: 'wx' });
  if (there !== undefined) await rename(file, `${file}.${new Date().toISOString().replaceAll(':', '-')}`);
  await rename(fresh, file);
}
