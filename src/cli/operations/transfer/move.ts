/**
 * The second half of a move. The source is removed only after its copy was verified, and only if that copy is a
 * different file or object, is durable, and has everything that the source has now.
 */
import { lstatSync, statSync, unlinkSync } from 'node:fs';
import { lstat, stat } from 'node:fs/promises';
import { dirname, syncPath } from '../../../shared/platform/index.js';
import { assert, UsageError } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import type { CopyItem } from './copy-plan.js';
import { SourceChanged } from './errors.js';
import { exists, isLink, locationName, pathOf, type Location, type RemoteLocation } from './location.js';
import { setMetadataFile, syncMetadataFile } from './metadata-files.js';
import { EntrySource } from './source/entry-source.js';
import { FileSource } from './source/file-source.js';
import { ObjectSource } from './source/object-source.js';
import { currentState, isSameEtag } from './source/object-state.js';
import type { Source } from './source/source.js';
import type { Evidence } from './transfer.js';

const ontoItself = ({ source, target }: CopyItem): UsageError =>
  new UsageError(
    `\`${locationName(source)}\` and \`${locationName(target)}\` are the same ${source.kind === 'local' ? 'file' : 'object'}.`,
    'Nothing was removed.',
  );

const changed = (name: string): Error =>
  new Error(`\`${name}\` changed while it was copied, so it was not removed. Move it again when it is complete.`);

const haveSameName = (source: RemoteLocation, target: RemoteLocation): boolean =>
  target.bucket === source.bucket && target.key === source.key;

/** Throws UsageError if the source and the target are the same file or object. Call it before the copy. */
export async function refuseMoveOntoItself(item: CopyItem, opened: Source | undefined): Promise<void> {
  const { source, target } = item;
  if (source.kind === 'remote' && target.kind === 'remote') {
    if (haveSameName(source, target) && target.s3.alias.url === source.s3.alias.url) throw ontoItself(item);
  } else if ((opened instanceof FileSource || opened instanceof EntrySource) && target.kind === 'local') {
    const existing = await (isLink(target) ? lstat : stat)(pathOf(target), { bigint: true }).catch(() => undefined);
    // Also refuse to move a link onto the file that it leads to. The link would replace the only copy of the content.
    const end = isLink(source) ? await stat(opened.name, { bigint: true }).catch(() => undefined) : undefined;
    if (existing && [opened.stats, end].some((each) => each?.ino === existing.ino && each.dev === existing.dev))
      throw ontoItself(item);
  }
}

/** Removes the source of a verified copy. `evidence.source` must still be open. */
export async function removeSource(item: CopyItem, evidence: Evidence, signal: AbortSignal): Promise<void> {
  const { source, target } = item;
  if (target.kind === 'local') await syncParentDirectory(target);
  // Two aliases with different URLs can lead to the same server. If both list the same ETag and time for the same
  // bucket and key, the copy may be the source itself, which must not be removed.
  else if (source.kind === 'remote' && haveSameName(source, target))
    if ((await listedState(source, signal)) === (await listedState(target, signal))) throw ontoItself(item);
  signal.throwIfAborted();
  const snapshot = evidence.source;
  if (snapshot instanceof ObjectSource && source.kind === 'remote') return removeObject(snapshot, source, signal);
  assert(snapshot instanceof FileSource || snapshot instanceof EntrySource, 'only files, links and objects are moved');
  await snapshot.confirm(evidence.segments).catch((error: unknown) => {
    throw error instanceof SourceChanged ? changed(snapshot.name) : error;
  });
  removeFile(snapshot);
  await setMetadataFile(snapshot.name, undefined);
}

/** Removes the file unless it has changed. Synchronous, to keep the gap between the check and the removal short. */
function removeFile({ name, stats }: FileSource | EntrySource): void {
  const now = (stats.isSymbolicLink() ? lstatSync : statSync)(name, { bigint: true, throwIfNoEntry: false });
  if (now === undefined) return;
  // The ctime is not compared, because moving another hard link to the file changes it.
  if ((['dev', 'ino', 'size', 'mtimeNs'] as const).some((field) => now[field] !== stats[field])) throw changed(name);
  unlinkSync(name);
}

/** Removes the object unless it was replaced. MinIO ignores the condition of a DELETE, so a HEAD checks it first. */
async function removeObject(
  { location, state, modifiedMs }: ObjectSource,
  source: RemoteLocation,
  signal: AbortSignal,
): Promise<void> {
  const { s3, bucket, key, versionId } = location;
  const name = locationName(source);
  try {
    const now = await currentState(location, signal);
    if (state === '' || now.etag === '')
      throw new Error(
        `\`${name}\` was copied but not removed, because without an ETag it is unknown whether it has changed. Check ` +
          'that no proxy in front of the server removes that header.',
      );
    // Compare the modification time too, because replacing only the metadata keeps the ETag. Tolerate less than a
    // second, because HEAD reports whole seconds, and some services round up.
    if (!isSameEtag(now.etag, state) || (now.modifiedMs ?? 0) >= (modifiedMs ?? Infinity) + 1000) throw changed(name);
    await s3.support.attempt(bucket, { 'conditional deletes': '' }, (omitted) =>
      s3.delete(bucket, key, { versionId, headers: omitted.size > 0 ? {} : { 'if-match': `"${state}"` }, signal }),
    );
  } catch (error) {
    if (isS3Error(error, 'NoSuchKey')) return;
    if (!isS3Error(error) || error.status !== 412) throw error;
    // A 412 can also mean success: if the first response was lost, the repeated DELETE finds its own delete marker.
    if (await exists(source, signal)) throw changed(name);
  }
}

/** The ETag and modification time of an object. They come from a listing, whose times are more precise than HEAD's. */
async function listedState({ s3, bucket, key }: RemoteLocation, signal: AbortSignal): Promise<string> {
  const [entry] = (await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal })).entries;
  return `${entry?.etag} ${entry?.modifiedAt.getTime()}`;
}

/** Syncs the parent directory so that the only remaining copy survives a crash. Rejects devices and pipes. */
export async function syncParentDirectory(target: Location): Promise<void> {
  const path = pathOf(target);
  const copy = isLink(target) ? undefined : await stat(path);
  if (copy !== undefined && !copy.isFile() && !copy.isDirectory())
    throw new UsageError(`\`${path}\` is not a regular file, so the source was not removed.`);
  await syncMetadataFile(path);
  await syncPath(dirname(path));
}
