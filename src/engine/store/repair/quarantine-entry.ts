/**
 * The files of a quarantine entry, and the move of an intact version into one. The quarantine is a directory on each
 * drive for versions that are taken out of their bucket but may be the only copy, so that an operator can restore them.
 */
import { createHash } from 'node:crypto';
import { errorMessage, StorageError } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import {
  decodeVersion,
  entryDataDir,
  findName,
  NULL_VERSION_ID,
  serializeXlMeta,
  SYSTEM_VOLUME,
  tierAloneOf,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { writeQuorum, type Held } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { ObjectRef } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { readVersions } from '../read/drive-versions.js';
import type { FoundVersion } from '../read/read-version.js';
import type { HealFailure } from './types.js';

export const DIRECTORY = 'mts/quarantine';
/**
 * The prefix of the entry IDs of versions that site replication has removed because another site deleted them. With it,
 * these entries can be counted from a directory listing, without reading their files.
 */
export const DROPPED_PREFIX = 'site-';

/** The content of an entry's `about.json`. `versionId` is empty where the version's metadata cannot be read. */
export interface EntryInfo extends HealFailure {
  readonly size: number;
  readonly quarantinedMs: number;
  /** Set for orphaned data, which has no metadata. */
  readonly dataDir?: string | undefined;
}

export const entryInfoDocument = storedDocument<EntryInfo>({
  name: 'quarantine record',
  version: 1,
  schema: (v) =>
    v.openFields({
      bucket: v.pipe(v.string(), v.nonEmpty()),
      object: v.pipe(v.string(), v.nonEmpty()),
      versionId: v.string(),
      size: v.number(),
      quarantinedMs: v.number(),
      reason: v.string(),
      dataDir: v.optional(v.string()),
    }),
});

export const INFO_FILE = 'about.json';
export const entryInfoPath = (id: string): string => `${DIRECTORY}/${id}/${INFO_FILE}`;

export function idOf({ subject, entry }: { subject: { volume: string; path: string }; entry: XlVersionEntry }): string {
  const { versionId, modTimeNs } = entry.header;
  return hashOf(`${subject.volume}/${subject.path}\0${versionId}\0${modTimeNs}`);
}

/**
 * The size and ETag, which become part of a null version's entry ID. Null versions from different sites can have the
 * same time, and would otherwise get the same entry.
 */
export function contentOf(entry: XlVersionEntry): string {
  const version = decodeVersion(entry);
  return version.kind === 'object' ? `${version.size} ${findName(version.metaUser, 'etag')}` : '';
}

export function hashOf(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 32);
}

/** Writes the version's metadata as this drive has it, with its inline data, to an entry. */
export async function writeEntry(
  drive: Drive,
  id: string,
  { entry, inline }: { readonly entry: XlVersionEntry; readonly inline: Uint8Array | undefined },
  info: EntryInfo,
): Promise<void> {
  const own = { versions: [entry], inline: new Map(inline === undefined ? [] : [[entry.header.versionId, inline]]) };
  await drive.writeFile(SYSTEM_VOLUME, `${DIRECTORY}/${id}/xl.meta`, serializeXlMeta(own));
  await drive.writeFile(SYSTEM_VOLUME, entryInfoPath(id), entryInfoDocument.encode(info));
}

/**
 * Moves the shards of a version to the quarantine, before the caller removes the version from xl.meta under the same
 * lock. No shard moves until a write quorum of drives has the entry's metadata. A retry uses the same entry. Throws
 * write-quorum.
 */
export async function quarantineShards(
  { ref, found, lock }: { readonly ref: ObjectRef; readonly found: FoundVersion; readonly lock: Held },
  about: Pick<EntryInfo, 'reason' | 'quarantinedMs'>,
): Promise<void> {
  const { version, queried, slots } = found;
  if (version.kind !== 'object') return;
  const { bucket, key, path } = ref;
  const { versionId, size, erasure } = version;
  const digest = idOf({ subject: { volume: bucket, path }, entry: found.entry });
  const id = DROPPED_PREFIX + (versionId === NULL_VERSION_ID ? hashOf(digest + contentOf(found.entry)) : digest);
  const onQuorum = async <T>(work: readonly Promise<T>[]): Promise<T[]> => {
    const outcomes = await Promise.all(work.map(outcomeOf));
    const values = outcomes.flatMap((one) => (one.ok ? [one.value] : []));
    if (values.length >= writeQuorum(erasure.dataShards, erasure.parityShards)) return values;
    const [reason = 'drives are offline or lack it'] = outcomes.flatMap((one) =>
      one.ok ? [] : errorMessage(one.error),
    );
    const message = `${bucket}/${key} cannot be moved to the quarantine (${reason}); run "mts admin heal", then retry`;
    throw new StorageError('write-quorum', message, { bucket, key, versionId });
  };
  const prepare = async (drive: Drive): Promise<{ drive: Drive; dataDir: string | undefined }> => {
    const meta = await readVersions(drive, bucket, path, true, { versionIds: [versionId], allRecords: true });
    const entry = meta.versions.find(({ header }) => header.versionId === versionId);
    if (entry === undefined) throw new StorageError('file-not-found', `${drive.endpoint} lacks the version`);
    const inline = meta.inline.get(versionId);
    const hasFiles = inline === undefined && size > 0 && tierAloneOf(version) === undefined;
    const dataDir = hasFiles ? entryDataDir(entry) : undefined;
    if (dataDir !== undefined && meta.versions.some((other) => other !== entry && entryDataDir(other) === dataDir))
      throw new StorageError('precondition-failed', 'it shares its data with another version');
    await writeEntry(drive, id, { entry, inline }, { bucket, object: key, versionId, size, ...about });
    return { drive, dataDir };
  };
  const holders = await onQuorum(slots.flatMap((slot) => queried.drives[slot] ?? []).map(prepare));
  await onQuorum(
    holders.map(async ({ drive, dataDir }) => {
      if (dataDir !== undefined && !(await hasData(drive, id, dataDir)))
        await lock.on(drive).moveData(bucket, path, dataDir, `${DIRECTORY}/${id}/${dataDir}`);
    }),
  );
}

export async function hasData(drive: Drive, id: string, dataDir: string): Promise<boolean> {
  return (await drive.listDir(SYSTEM_VOLUME, `${DIRECTORY}/${id}`)).includes(`${dataDir}/`);
}
