/**
 * `inspect-data`: a zip of each drive's copy of a file (an object's `xl.meta`, or `format.json`). The response is
 * MinIO's container: a byte 1, an AES-256 key, then the zip encrypted with it.
 */
import { isStorageError, type Random } from '../../../shared/base/index.js';
import { allSets } from '../../../engine/cluster/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import { sealChunks, writeZip } from '../../../shared/encoding/index.js';
import { refuseDenied } from '../../s3/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';

const FORM_SIZE_MAX = 64 * 1024;
/** Limit on the files of all drives together, because the response is built in memory. */
const ANSWER_SIZE_MAX = 128 * 1024 * 1024;

export async function inspectData(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { volume, file } = await wantedFile(request);
  if (volume === '' || file === '') throw invalidArgument('Specify a volume and a file.');
  // KEY/xl.meta and KEY/DATADIR/part.N hold the object's data, so a Deny of GetObject on KEY applies to them.
  const key = file.replace(/\/(?:xl\.meta[^/]*|xl\.json|(?:[\da-f-]{36}\/)?part\.\d+)$/, '');
  await refuseDenied(request.permission, 'GetObject', volume, key);
  return inspectDrives(drivesOf(context), volume, file, context.random);
}

type InspectedDrive = Pick<Drive, 'endpoint' | 'readFile'>;

export async function inspectDrives(
  drives: readonly InspectedDrive[],
  volume: string,
  file: string,
  random: Random,
): Promise<{ readonly bytes: Buffer; readonly contentType: string }> {
  const files = await Promise.all(drives.map((drive) => readFrom(drive, volume, file)));
  const found = files.flatMap((read) => ('bytes' in read ? [read] : []));
  if (found.reduce((sum, { bytes }) => sum + bytes.length, 0) > ANSWER_SIZE_MAX)
    throw invalidArgument('The files are too large to inspect.');
  const manifest = files.map((read, index) => ({
    drive: read.drive,
    name: nameOf(read.drive, index, volume, file),
    ...('reason' in read && { error: read.reason }),
  }));
  const zip = writeZip([
    ...files.flatMap((read, index) =>
      'bytes' in read ? [{ name: nameOf(read.drive, index, volume, file), bytes: read.bytes }] : [],
    ),
    { name: 'manifest.json', bytes: Buffer.from(JSON.stringify({ volume, file, files: manifest }, undefined, 1)) },
  ]);
  const key = random.bytes(32);
  return {
    bytes: Buffer.concat([Uint8Array.of(1), key, sealChunks(key, zip)]),
    contentType: 'application/octet-stream',
  };
}

async function wantedFile(request: AdminRequest): Promise<{ readonly volume: string; readonly file: string }> {
  const form =
    request.method === 'POST' ? new URLSearchParams((await request.body(FORM_SIZE_MAX)).toString('utf8')) : undefined;
  const value = (name: string): string => form?.get(name) ?? request.query.get(name) ?? '';
  return { volume: value('volume'), file: value('file').replace(/^\//, '') };
}

/**
 * All configured drives, including those that have no position in an erasure set. The `format.json` of such a drive is
 * of particular interest, because it may show why.
 */
function drivesOf({ statuses, deployment }: AdminContext): Drive[] {
  const all = [
    ...statuses().flatMap(({ drive }) => drive ?? []),
    ...allSets(deployment).flatMap((set) => set.drives.flatMap((drive) => drive ?? [])),
  ];
  return [...new Set(all)];
}

type Read =
  | { readonly drive: string; readonly bytes: Uint8Array }
  | { readonly drive: string; readonly reason: string };

async function readFrom(drive: InspectedDrive, volume: string, file: string): Promise<Read> {
  try {
    return { drive: drive.endpoint, bytes: await drive.readFile(volume, file) };
  } catch (error) {
    return { drive: drive.endpoint, reason: isStorageError(error) ? error.code : String(error) };
  }
}

/** A unique, readable name that cannot escape the directory in which the zip is extracted. */
function nameOf(drive: string, index: number, volume: string, file: string): string {
  const safe = (text: string): string =>
    text
      .split('/')
      .filter((part) => part !== '' && part !== '.' && part !== '..')
      .join('/');
  return `drive${index + 1}/${safe(drive.replace(/^https?:\/\//, ''))}/${safe(volume)}/${safe(file)}`;
}
