/**
 * `--metadata-files`: for an object that is downloaded to `DIR/NAME`, the headers and tags are kept as JSON in the
 * metadata file `DIR/.mts-metadata/NAME`.
 */
import { readdir, readFile, rm, rmdir } from 'node:fs/promises';
import { decodeText, errorMessage, UsageError } from '../../../shared/base/index.js';
import { encodeTags, isDescriptive, type VersionDescription } from '../../../shared/client/index.js';
import { basename, dirname, join, syncPath } from '../../../shared/platform/index.js';
import { applicableHeaders, contentOf } from '../objects/content-headers.js';
import type { FileAttributes } from './file-attributes.js';
import { METADATA_DIRECTORY } from './location.js';
import { lstatIfPresent } from './quick-files.js';
import { writeLocalFile } from './sink/local-file.js';
import { TargetTree } from './sink/target-tree.js';

export { METADATA_DIRECTORY };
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

/**
 * Reads the metadata file of the data file at `path`; undefined if there is none. Throws UsageError if it is invalid.
 */
export async function readMetadataFile(path: string): Promise<VersionDescription | undefined> {
  const stats = (await hasDirectory(path)) ? await lstatIfPresent(fileFor(path)) : undefined;
  if (stats === undefined) return undefined;
  try {
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) throw new Error('it is not a regular file of at most 64 KiB');
    const text = decodeText(await readFile(fileFor(path)), { fatal: true });
    const { version, headers, tags, content } = (JSON.parse(text) ?? {}) as Record<string, unknown>;
    if (version !== 1 || !isTextMap(headers) || !isTextMap(tags))
      throw new Error('it does not have version 1, headers and tags');
    // Other headers could grant access to the object or lock it.
    const other = Object.keys(headers).find((name) => !isDescriptive(name));
    if (other !== undefined) throw new Error(`${other} is not a content header or user metadata in lower case`);
    // If the data file itself cannot be read, keep the headers as they are. The caller reports that error when it reads
    // the file.
    return { headers: await applicableHeaders(path, headers, content).catch(() => headers), tags: encodeTags(tags) };
  } catch (error) {
    throw new UsageError(
      `The metadata file \`${fileFor(path)}\` cannot be used: ${errorMessage(error)}.`,
      'Correct or remove it.',
    );
  }
}

/**
 * Writes the metadata file of the data file at `path`, or removes the metadata file if `description` is undefined. The
 * last argument holds the data file's owner and mode, which the metadata file gets too, without the execute bits.
 */
export async function setMetadataFile(
  path: string,
  description: VersionDescription | undefined,
  { uid, gid, mode }: FileAttributes = {},
): Promise<void> {
  if (description === undefined) {
    if (await hasDirectory(path)) await rm(fileFor(path), { force: true });
    return;
  }
  const [{ headers }, tags] = [description, Object.fromEntries(new URLSearchParams(description.tags))];
  const text = `${JSON.stringify({ version: 1, headers, tags, content: await contentOf(path, headers) })}\n`;
  await new TargetTree(dirname(path)).enter(`${METADATA_DIRECTORY}/`);
  await writeLocalFile(fileFor(path), (file) => file.writeFile(text), {
    attributes: { uid, gid, mode: mode && mode & 0o666 },
  });
}

/** If the data file at `path` has a metadata file, syncs `.mts-metadata` so that its entry there survives a crash. */
export async function syncMetadataFile(path: string): Promise<void> {
  if ((await hasDirectory(path)) && (await lstatIfPresent(fileFor(path)))) await syncPath(directoryFor(path));
}

/** Like `rmdir`, but also removes a directory in which only `.mts-metadata` is left. */
export async function removeDirectory(path: string): Promise<void> {
  const [first, ...others] = await readdir(path, { withFileTypes: true }).catch(() => []);
  if (first?.name === METADATA_DIRECTORY && first.isDirectory() && others.length === 0)
    await rm(join(path, METADATA_DIRECTORY), { recursive: true });
  await rmdir(path);
}
