/**
 * xl.json: the metadata of an object of 2016 to mid 2020, one JSON document beside its part files.
 *
 * | member                 | meaning                                                                                        |
 * |------------------------|------------------------------------------------------------------------------------------------|
 * | `version`, `format`    | `1.0.0` (2016) or `1.0.1`; `xl`                                                                |
 * | `stat`                 | {`size` bytes as stored, 0 in an unfinished upload; `modTime` RFC 3339}                        |
 * | `erasure`              | {`algorithm`, `data`, `parity`, `blockSize`, `index` of this drive from 1, `distribution`, `checksum`} |
 * | `erasure.checksum`     | [{`name` "part.N", `algorithm` (see below), `hash` hex}]                                       |
 * | `minio`                | {`release`}                                                                                    |
 * | `meta`                 | client's and internal metadata, `etag` among them                                              |
 * | `parts`                | [{`number`, `name` (to 2019), `etag`, `size`, `actualSize` (since 2018-09)}]                   |
 *
 * | checksum algorithm | releases                | the hash covers                        |
 * |--------------------|-------------------------|----------------------------------------|
 * | `sha256`           | some of 2017            | the whole part file                    |
 * | `blake2b`          | 2016 to early 2018      | the whole part file                    |
 * | `highwayhash256`   | 2018                    | the whole part file                    |
 * | `highwayhash256S`  | since 2019              | each frame, in the part file; no `hash` |
 *
 * A frame is one block of a part file, stored with its own bitrot hash in front of it.
 */
import { FILE_HASH_SIZES, type FileHashAlgorithm } from '../hash/index.js';
import { corrupt } from './corrupt.js';
import { JsonDocument } from './json-document.js';
import type { ErasureLayout, FileHash } from './model.js';
import { rfc3339ToNs } from './time.js';
import { checkLayout } from './xl-meta/layout.js';

/** The decoded contents of an xl.json. */
export interface XlJson {
  readonly version: string;
  readonly size: number;
  readonly modTimeNs: bigint;
  readonly algorithm: string;
  readonly erasure: ErasureLayout;
  /** The shard index of the drive that has the file, from 1. */
  readonly shardIndex: number;
  readonly release: string;
  readonly meta: ReadonlyMap<string, string>;
  readonly parts: readonly XlJsonPart[];
}

export interface XlJsonPart {
  readonly number: number;
  readonly size: number;
  /** Original size; -1 if the release did not record it. */
  readonly actualSize: number;
  readonly etag: string;
  /** The hash of this drive's part file; undefined if the hashes are in frames. */
  readonly fileHash: FileHash | undefined;
}

const FRAMED = 'highwayhash256S';

/** Decodes an xl.json of any release, ignoring unknown members. Throws metadata-corrupt. */
export function decodeXlJson(bytes: Uint8Array): XlJson {
  const document = JsonDocument.parse(bytes, 'xl.json');
  const version = document.text('version');
  if (version !== '1.0.0' && version !== '1.0.1')
    throw corrupt(`xl.json has the unsupported version "${version.slice(0, 20)}"; expected 1.0.0 or 1.0.1`);
  if (document.text('format') !== 'xl') throw corrupt('xl.json does not have the format "xl"');
  const stat = document.object('stat');
  const modTimeNs = rfc3339ToNs(stat.text('modTime'));
  if (modTimeNs === undefined || modTimeNs <= 0n || modTimeNs >= 2n ** 63n)
    throw corrupt('xl.json has no modification time');
  const coding = document.object('erasure');
  const erasure = checkLayout({
    dataShards: coding.size('data'),
    parityShards: coding.size('parity'),
    blockSizeBytes: coding.size('blockSize'),
    distribution: coding.sizes('distribution'),
  });
  const shardIndex = coding.size('index');
  if (!erasure.distribution.includes(shardIndex))
    throw corrupt(`xl.json has the invalid shard index ${shardIndex} for ${erasure.distribution.length} shards`);
  const checksums = new Map(
    coding.objects('checksum').map((checksum) => [checksum.text('name'), fileHashOf(checksum)]),
  );
  const parts = document.objects('parts').map((part) => partOf(part, checksums));
  const release = document.has('minio') ? document.object('minio').optionalText('release') : '';
  return {
    version,
    size: stat.size('size'),
    modTimeNs,
    algorithm: coding.optionalText('algorithm'),
    erasure,
    shardIndex,
    release,
    meta: document.texts('meta'),
    parts,
  };
}

function partOf(part: JsonDocument, checksums: ReadonlyMap<string, FileHash | undefined>): XlJsonPart {
  const number = part.size('number');
  if (number < 1) throw corrupt(`xl.json has the invalid part number ${number}`);
  return {
    number,
    size: part.size('size'),
    actualSize: part.optionalInteger('actualSize'),
    etag: part.optionalText('etag'),
    fileHash: checksums.get(`part.${number}`),
  };
}

function fileHashOf(checksum: JsonDocument): FileHash | undefined {
  const name = checksum.text('algorithm');
  if (name === FRAMED) return undefined;
  const algorithm = (Object.keys(FILE_HASH_SIZES) as FileHashAlgorithm[]).find((known) => known === name);
  if (algorithm === undefined) throw corrupt(`xl.json has the unknown bitrot algorithm "${name.slice(0, 20)}"`);
  const hash = new Uint8Array(Buffer.from(checksum.text('hash'), 'hex'));
  if (hash.length !== FILE_HASH_SIZES[algorithm])
    throw corrupt(`xl.json has a ${algorithm} hash of ${hash.length} bytes`);
  return { algorithm, hash };
}
