/**
 * Copies a source into a local file or link, with its attributes and its metadata file, which holds an object's headers
 * and tags (`--metadata-files`).
 */
import { contentTypeOf } from '../../../shared/base/index.js';
import { activeLock, describeHead, type VersionDescription } from '../../../shared/client/index.js';
import { describesContent } from '../objects/content-headers.js';
import type { TransferContext } from './context.js';
import { attributesOf, storedAttributes, type FileAttributes } from './file-attributes.js';
import { hasLinkSuffix } from './location.js';
import { describeSource, type LocalEntry, type PropertyOptions } from './metadata.js';
import { readMetadataFile, setMetadataFile } from './metadata-files.js';
import { FileSink } from './sink/file-sink.js';
import { LinkSink } from './sink/link-sink.js';
import type { FileTarget } from './sink/local-target.js';
import { ObjectSource } from './source/object-source.js';
import type { Source } from './source/source.js';
import { LOCK_PROPERTY } from './accepted-properties.js';
import { transfer, type Evidence, type TransferOptions } from './transfer.js';

interface FileCopy extends PropertyOptions, TransferOptions {
  readonly keepsExisting?: boolean | undefined;
  readonly isLink: boolean;
  /** The modification time to give the file if `isPreserving` is not set. */
  readonly timeMs?: number | undefined;
}

/** The metadata in which mc and rclone describe a file. */
const OF_FILE = /^x-amz-meta-(?:mc-attrs|[abm]time|mode|[ug]id|md5chksum)$/;

/** The file attributes for a copy of `source`. An object without stored attributes gives only its modification time. */
export async function sourceAttributes(source: ObjectSource | LocalEntry): Promise<FileAttributes> {
  if (!(source instanceof ObjectSource)) return attributesOf(source.stats);
  return storedAttributes((await source.head()).headers) ?? { mtimeMs: source.modifiedMs };
}

/** The content of the metadata file for a copy of `source`; undefined if it gets none. */
export async function metadataFileOf(
  source: ObjectSource | LocalEntry,
  options: PropertyOptions,
): Promise<VersionDescription | undefined> {
  if (!(source instanceof ObjectSource)) return source.stats.isFile() ? readMetadataFile(source.name) : undefined;
  return options.writesMetadataFiles === true ? describeSource(source, options) : undefined;
}

export async function copyToFile(
  source: ObjectSource | (Source & LocalEntry),
  target: FileTarget,
  options: FileCopy,
  context: TransferContext,
): Promise<Evidence> {
  const { path, present } = target;
  const { keepsExisting, isPreserving, isLink } = options;
  const metadata = isLink ? undefined : await metadataFileOf(source, options);
  const storedMode = storedAttributes(metadata?.headers ?? {})?.mode;
  // Even without --preserve, a download takes the mode from the object's metadata if that is known here, so that a file
  // that was private when it was uploaded does not become readable for others.
  const attributes = isPreserving
    ? await sourceAttributes(source)
    : {
        mtimeMs: options.timeMs,
        mode: source.isRemote && storedMode !== undefined ? (storedMode & 0o755) | 0o600 : undefined,
      };
  // For a new file, write the metadata file first, so that the file never appears without it. For an existing file,
  // write it afterwards, so that the old content keeps its old metadata if the transfer fails.
  const isMetadataFirst = present === undefined && metadata !== undefined;
  if (isMetadataFirst) await setMetadataFile(path, metadata, attributes);
  const publishing = { attributes, keepsExisting, onLoss: context.onLoss };
  const sink = isLink ? new LinkSink(path, publishing) : new FileSink(target, publishing, context);
  const evidence = await transfer(source, sink, context, options);
  if (!isMetadataFirst || describesContent(metadata.headers)) await setMetadataFile(path, metadata, attributes);
  if (source instanceof ObjectSource && (isPreserving || metadata))
    await reportLosses(source, path, metadata !== undefined, context);
  if (isPreserving && !isLink && source.isRemote && hasLinkSuffix(path))
    context.onLoss('symbolic link', path, 'that requires --links');
  return evidence;
}

async function reportLosses(
  source: ObjectSource,
  path: string,
  hasMetadata: boolean,
  { onLoss }: TransferContext,
): Promise<void> {
  const head = await source.head();
  const { headers, lock, storageClass, encryption } = describeHead(head, '');
  // Report no losses for an object that was uploaded from a file, because that file had none of these properties.
  if (!hasMetadata && storedAttributes(headers)?.uid !== undefined) return;
  const ofObject = {
    [LOCK_PROPERTY]: activeLock(lock),
    ...(hasMetadata && { 'storage class': storageClass, encryption }),
  };
  for (const [property, value] of Object.entries(ofObject))
    if (value !== undefined) onLoss(property, path, 'a file has none');
  const isLost = ([name, value]: [string, string]): boolean =>
    name === 'content-type'
      ? !value.startsWith(contentTypeOf(path)) && !value.endsWith('/octet-stream')
      : !OF_FILE.test(name);
  if (!hasMetadata && (Number(head.headers['x-amz-tagging-count']) > 0 || Object.entries(headers).some(isLost)))
    onLoss('content type, metadata or tags', path, 'that requires --metadata-files');
}
