/** `--metadata-files`: the headers and tags of the object behind `DIR/NAME` are kept as JSON in `DIR/.mts-metadata/NAME`. */
import { readFile, rm, rmdir } from 'node:fs/promises';
import { decodeText, errorMessage, isErrno, UsageError } from '../../../shared/base/index.js';
import { encodeTags, isDescriptive, type VersionDescription } from '../../../shared/client/index.js';
import { basename, dirname, join, syncPath } from '../../../shared/platform/index.js';
import type { FileAttributes } from './file-attributes.js';
import { lstatIfPresent } from './quick-files.js';
import { writeLocalFile } from './sink/local-file.js';
import { TargetTree } from './sink/target-tree.js';

export const METADATA_DIRECTORY = '.mts-metadata';
const FILE_BYTES_MAX = 64 * 1024;

const directoryFor = (path: string): string => join(dirname(path), METADATA_DIRECTORY);
const fileFor = (path: string): string => join(directoryFor(path), basename(path));
const hasDirectory = async (path: string): Promise<boolean> =>
  (await lstatIfPresent(directoryFor(path)))?.isDirectory() === true;

const isTextMap = (value: unknown): value is Record<string, string> =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  Object.values(value).every((each) => typeof each === 'string');

/** Resolves to undefined if the file at `path` has none. Throws UsageError if it is invalid. */
export async function readMetadataFile(path: string): Promise<VersionDescription | undefined> {
  const stats = (await hasDirectory(path)) ? await lstatIfPresent(fileFor(path)) : undefined;
  if (stats === undefined) return undefined;
  try {
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) throw new Error('it is not a regular file of at most 64 KiB');
    const text = decodeText(await readFile(fileFor(path)), { fatal: true });
    const { version, headers, tags } = (JSON.parse(text) ?? {}) as Record<string, unknown>;
    if (version !== 1 || !isTextMap(headers) || !isTextMap(tags))
      throw new Error('it does not have version 1, headers and tags');
    // Other headers could grant access to the object or lock it.
    const other = Object.keys(headers).find((name) => !isDescriptive(name));
    if (other !== undefined) throw new Error(`${other} is not a content header or user metadata in lower case`);
    return { headers, tags: encodeTags(tags) };
  } catch (error) {
    throw new UsageError(
      `The metadata file \`${fileFor(path)}\` cannot be used: ${errorMessage(error)}.`,
      'Correct or remove it.',
    );
  }
}

/** Stores the description of the file at `path`, which has these attributes, or removes it if it is undefined. */
export async function setMetadataFile(
  path: string,
  description: VersionDescription | undefined,
  { uid, gid, mode }: FileAttributes = {},
): Promise<void> {
  if (description === undefined) {
    if (await hasDirectory(path)) await rm(fileFor(path), { force: true });
    return;
  }
  const { headers, tags } = description;
  const text = `${JSON.stringify({ version: 1, headers, tags: Object.fromEntries(new URLSearchParams(tags)) })}\n`;
  await new TargetTree(dirname(path)).enter(`${METADATA_DIRECTORY}/`);
  await writeLocalFile(fileFor(path), (file) => file.writeFile(text), {
    attributes: { uid, gid, mode: mode && mode & 0o666 },
  });
}

/** Makes the name of the metadata file durable, if the file at `path` has one. */
export async function syncMetadataFile(path: string): Promise<void> {
  if ((await hasDirectory(path)) && (await lstatIfPresent(fileFor(path)))) await syncPath(directoryFor(path));
}

/** Like `rmdir`, also for a directory whose last metadata file was removed. */
export async function removeDirectory(path: string): Promise<void> {
  await rmdir(join(path, METADATA_DIRECTORY)).catch((error: unknown) => {
    if (!isErrno(error, 'ENOENT')) throw error;
  });
  await rmdir(path);
}
