/**
 * The internal metadata `x-minio-internal-mts-superseded` marks a version for which another pool may have a newer
 * version of the key. The mark is written before the newer version, whose write can still fail. So the mark does not
 * prove that a newer version exists; it only tells readers to check the other pools. MinIO ignores it.
 */
import { NULL_VERSION_ID, type Version } from '../model.js';
import type { XlVersionEntry } from './types.js';

const SUPERSEDED_KEY = 'x-minio-internal-mts-superseded';
const KEY_BYTES = Buffer.from(SUPERSEDED_KEY);

export const mayBeSuperseded = ({ metaSys }: Version): boolean => metaSys.has(SUPERSEDED_KEY);

export const withSupersededMark = <T extends Version>(version: T): T => ({
  ...version,
  metaSys: new Map(version.metaSys).set(SUPERSEDED_KEY, Buffer.from('true')),
});

export function withoutSupersededMark<T extends Version>(version: T): T {
  if (!mayBeSuperseded(version)) return version;
  return { ...version, metaSys: new Map([...version.metaSys].filter(([name]) => name !== SUPERSEDED_KEY)) };
}

/**
 * Searches the version's encoded metadata for SUPERSEDED_KEY without decoding it, so user metadata that contains that
 * text gives a false positive.
 */
export const hasSupersededMark = ({ record }: XlVersionEntry): boolean =>
  Buffer.from(record.buffer, record.byteOffset, record.length).includes(KEY_BYTES);

export const hasMarkedNullVersion = (versions: readonly XlVersionEntry[]): boolean =>
  versions.some((entry) => entry.header.versionId === NULL_VERSION_ID && hasSupersededMark(entry));
