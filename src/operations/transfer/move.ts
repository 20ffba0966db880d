/** A move: the source is removed only if the copy is a different file or object, is durable, and has all of its data. */
import { open, rm, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { UsageError } from '../../base/index.js';
import { isS3Error, knownTime } from '../../client/index.js';
import type { CopyItem } from './copy-plan.js';
import { locationName, type LocalLocation, type RemoteLocation } from './location.js';

/** Runs `copy`, then removes the source. Resolves to the result of `copy`. */
export async function moveItem(item: CopyItem, signal: AbortSignal, copy: () => Promise<string>): Promise<string> {
  const { source, target, refusal } = item;
  if (refusal !== undefined) throw refusal;
  if (source.kind === 'local') return moveFile(source, item, copy);
  const hasSameName = target.kind === 'remote' && target.bucket === source.bucket && target.key === source.key;
  if (hasSameName && target.s3.alias.url === source.s3.alias.url) throw ontoItself(item);
  const state = await copy();
  if (target.kind === 'local') await syncParentDirectory(resolve(target.text));
  // Different URLs can lead to the same server.
  if (hasSameName && (await listedState(source, signal)) === (await listedState(target, signal)))
    throw ontoItself(item);
  await removeCopied(source, item, signal);
  return state;
}

/** Removes the object unless it was replaced. MinIO ignores the condition of a DELETE, so a HEAD checks it first. */
async function removeCopied({ s3, bucket, key }: RemoteLocation, item: CopyItem, signal: AbortSignal): Promise<void> {
  const { versionId, etag, sizeBytes, modifiedMs } = item;
  const headers = etag === '' ? {} : { 'if-match': `"${etag}"` };
  const changed = (): Error =>
    new Error(`\`${locationName(item.source)}\` changed while it was copied, so it was not removed. Move it again.`);
  try {
    const head = await s3.head(bucket, key, { versionId, headers, signal });
    // An equal ETag does not rule out new metadata. HEAD has whole seconds, which some services round up.
    if (head.sizeBytes !== sizeBytes || knownTime(head).getTime() >= modifiedMs + 1000) throw changed();
    await s3.delete(bucket, key, { versionId, headers, signal }).catch((error: unknown) => {
      if (!isS3Error(error) || error.status !== 501) throw error;
      return s3.delete(bucket, key, { versionId, signal });
    });
  } catch (error) {
    if (!isS3Error(error, 'NoSuchKey')) throw isS3Error(error) && error.status === 412 ? changed() : error;
  }
}

async function moveFile(source: LocalLocation, item: CopyItem, copy: () => Promise<string>): Promise<string> {
  const { target } = item;
  const path = resolve(source.text);
  const before = await stat(path, { bigint: true });
  const existing =
    target.kind === 'local' ? await stat(target.text, { bigint: true }).catch(() => undefined) : undefined;
  if (existing?.ino === before.ino && existing.dev === before.dev) throw ontoItself(item);
  const state = await copy();
  if (target.kind === 'local') await syncParentDirectory(resolve(target.text));
  // The ctime is not compared, because moving another hard link to the file changes it.
  const after = await stat(path, { bigint: true });
  if (after.ino !== before.ino || after.size !== before.size || after.mtimeNs !== before.mtimeNs)
    throw new Error(`\`${path}\` changed while it was copied, so it was not removed. Move it when it is complete.`);
  await rm(path);
  return state;
}

const ontoItself = ({ source, target }: CopyItem): UsageError =>
  new UsageError(
    `\`${locationName(source)}\` and \`${locationName(target)}\` are the same ${source.kind === 'local' ? 'file' : 'object'}.`,
    'Nothing was removed.',
  );

/** From a listing, whose times are more precise than those of HEAD. */
async function listedState({ s3, bucket, key }: RemoteLocation, signal: AbortSignal): Promise<string> {
  const [entry] = (await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal })).entries;
  return `${entry?.etag} ${entry?.modifiedAt.getTime()}`;
}

/** Syncs the parent directory so that the only remaining copy survives a crash. Rejects devices and pipes. */
async function syncParentDirectory(path: string): Promise<void> {
  const copy = await stat(path);
  if (!copy.isFile() && !copy.isDirectory())
    throw new UsageError(`\`${path}\` is not a regular file, so the source was not removed.`);
  const folder = await open(dirname(path));
  await folder.sync().finally(() => folder.close());
}
