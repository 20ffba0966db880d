/**
 * Decodes a drive's metadata files other than xl.meta, as written by any MinIO release, for `mts inspect`. The file
 * type is detected from the name if possible, otherwise from the content.
 */
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { sanitize, StorageError } from '../../../shared/base/index.js';
import {
  decodeBucketMetadata,
  decodeFormatJson,
  decodeFsJson,
  decodeHealingTracker,
  decodePartMeta,
  decodePoolBin,
  decodeUploadsJson,
  decodeUsageJson,
  MAINTENANCE_PATH,
  maintenanceDocument,
  nsToMs,
  ZERO_TIME_NS,
} from '../../../shared/format/index.js';
import { readIfThere } from '../read-file.js';

export type MetadataKind =
  | 'format.json'
  | 'fs.json'
  | 'uploads.json'
  | 'part meta'
  | 'bucket metadata'
  | 'pool list'
  | 'healing tracker'
  | 'usage'
  | 'maintenance state'
  | 'json'
  | 'encrypted';

export interface MetadataReport {
  readonly path: string;
  readonly kind: MetadataKind;
  readonly size: number;
  /** Plain values only: times as ISO text, bytes as text or `hex:...`; secrets are left out. */
  readonly content: unknown;
}

/** No valid metadata file is larger. */
const SIZE_MAX = 64 * 1024 * 1024;

interface Decoder {
  readonly kind: MetadataKind;
  readonly name: RegExp;
  decode(bytes: Uint8Array): unknown;
  /**
   * Like `decode`, but for a file whose name matches no decoder. Returns undefined if the result lacks an essential
   * field, which suggests that the file is of another type.
   */
  guess(bytes: Uint8Array): unknown;
}

function decoder<T>(
  kind: MetadataKind,
  name: RegExp,
  decode: (bytes: Uint8Array) => T,
  says: (value: T) => boolean = () => true,
): Decoder {
  const guess = (bytes: Uint8Array): T | undefined => {
    const value = decode(bytes);
    return says(value) ? value : undefined;
  };
  return { kind, name, decode, guess };
}

const DECODERS: readonly Decoder[] = [
  decoder('format.json', /^format\.json/, decodeFormatJson),
  decoder('fs.json', /^fs\.json$/, decodeFsJson),
  decoder('uploads.json', /^uploads\.json$/, decodeUploadsJson, ({ length }) => length > 0),
  decoder('part meta', /^part\.\d+\.meta$/, decodePartMeta, ({ number }) => number > 0),
  decoder('bucket metadata', /\.metadata\.bin$/, decodeBucketMetadata, ({ name }) => name !== ''),
  decoder('pool list', /pool\.bin$/, decodePoolBin, ({ length }) => length > 0),
  decoder('healing tracker', /\.healing\.bin$/, decodeHealingTracker, ({ driveId }) => driveId !== ''),
  decoder('usage', /\.usage\.json$/, decodeUsageJson),
  decoder('maintenance state', /^maintenance\.json$/, (bytes) => maintenanceDocument.decode(bytes, MAINTENANCE_PATH)),
];

/** Undefined for a directory, xl.meta, xl.json or a missing file. Throws metadata-corrupt for an unrecognized file. */
export async function inspectMetadata(path: string): Promise<MetadataReport | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true || /^xl\.(?:meta|json)/.test(basename(path))) return undefined;
  const bytes = await readIfThere(path, SIZE_MAX);
  if (bytes === undefined || Buffer.from(bytes.subarray(0, 4)).toString('latin1') === 'XL2 ') return undefined;
  const named = DECODERS.filter(({ name }) => name.test(basename(path)));
  let failure: unknown;
  for (const one of named.length > 0 ? named : DECODERS) {
    try {
      const content = named.length > 0 ? one.decode(bytes) : one.guess(bytes);
      if (content !== undefined) return reportOf(path, one.kind, bytes, content);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      failure ??= error;
    }
  }
  const json = parseJson(bytes);
  // Configuration, users and policies are plain JSON.
  if (json !== undefined && (named.length === 0 || isIamFormat(json)))
    return isOldObject(json) ? undefined : reportOf(path, 'json', bytes, json);
  if (named.length > 0 && failure instanceof Error) throw failure;
  if (isSealed(bytes))
    return reportOf(path, 'encrypted', bytes, { note: 'encrypted with the root credentials or a KMS key' });
  throw new StorageError('metadata-corrupt', `${path} is not a recognized metadata file`);
}

function reportOf(path: string, kind: MetadataKind, bytes: Uint8Array, content: unknown): MetadataReport {
  return { path, kind, size: bytes.length, content: plain(content) };
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as unknown;
  } catch {
    return undefined;
  }
}

/** True for config/iam/format.json, which has the name of a drive's format.json but contains only a version. */
function isIamFormat(json: unknown): boolean {
  return typeof json === 'object' && json !== null && Object.keys(json).join() === 'version';
}

/** True if the JSON is the content of an xl.json, the object metadata file of old MinIO releases. */
function isOldObject(json: unknown): boolean {
  return typeof json === 'object' && json !== null && 'erasure' in json && 'stat' in json;
}

/**
 * True if the bytes look encrypted. They start with a version byte of MinIO's DARE format (0x10 or 0x20) or, if
 * encrypted with the root credentials, with a 32-byte salt and a cipher ID of 0 or 1.
 */
function isSealed(bytes: Uint8Array): boolean {
  return bytes.length >= 32 && (bytes[0] === 0x20 || bytes[0] === 0x10 || bytes[32] === 0 || bytes[32] === 1);
}

/** Secret fields that `sanitize` does not know. */
const SECRETS = /^(?:passphrase|license|dsn_?string|connection_?string)$/i;
const HIDDEN = '(not shown)';

const hasSecret = (text: string, name: string): boolean =>
  SECRETS.test(name) || sanitize(text, { name, isJsonValue: true }) !== text;

/** Converts a value for display as JSON or in a table. */
function plain(value: unknown, name = ''): unknown {
  if (typeof value === 'string' && value !== '' && hasSecret(value, name)) return HIDDEN;
  if (typeof value === 'bigint') return name.endsWith('Ns') ? timeText(value) : String(value);
  if (value instanceof Uint8Array) return bytesText(value);
  if (value instanceof Map)
    return Object.fromEntries(
      [...(value as Map<unknown, unknown>)].map(([key, of]) => [
        String(key),
        plain(of, typeof of === 'bigint' ? 'Ns' : String(key)),
      ]),
    );
  if (Array.isArray(value)) return value.map((item: unknown) => plain(item));
  if (typeof value !== 'object' || value === null) return value;
  // Server settings are stored as `{"key": NAME, "value": VALUE}`, so NAME decides whether VALUE is hidden as a secret.
  const setting = 'key' in value && typeof value.key === 'string' ? value.key : undefined;
  return Object.fromEntries(
    Object.entries(value).map(([key, of]: [string, unknown]) => [
      typeof of === 'bigint' ? key.replace(/Ns$/, '') : key,
      plain(of, key === 'value' ? (setting ?? key) : key),
    ]),
  );
}

function timeText(ns: bigint): string {
  return ns === ZERO_TIME_NS ? 'never' : new Date(nsToMs(ns)).toISOString();
}

function bytesText(bytes: Uint8Array): unknown {
  if (bytes.length === 0) return '';
  const json = parseJson(bytes);
  if (typeof json === 'object' && json !== null) return plain(json);
  const text = Buffer.from(bytes).toString('utf8');
  return /^[\t\n\r\x20-\x7e\u00a0-\uffff]*$/.test(text) && !text.includes('\ufffd')
    ? text
    : `hex:${Buffer.from(bytes).toString('hex')}`;
}
