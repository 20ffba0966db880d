/**
 * MinIO releases of 2018 to 2020 stored keys that end in a slash as empty directories without metadata. This
 * synthesizes an xl.meta for such a key, as current releases write it for an empty object; only the shard index differs
 * between the drives of a set.
 */
import { NULL_VERSION_ID } from '../model.js';
import { encodeVersion } from './encode-record.js';
import { serializeXlMeta } from './file.js';
import { INLINE_DATA_KEY } from './meta-sys.js';

/** A fixed time, because the real one is unknown: each drive created the directory at a slightly different moment. */
const UNKNOWN_TIME_NS = 1_000_000_000n;
const EMPTY_MD5 = 'd41d8cd98f00b204e9800998ecf8427e';

/** @param slot the drive's position in its erasure set, from 0 */
export function encodeOldFolder(setSize: number, slot: number): Uint8Array {
  const parityShards = Math.floor(setSize / 2);
  const distribution = Array.from({ length: setSize }, (_, i) => i + 1);
  const entry = encodeVersion(
    {
      kind: 'object',
      versionId: NULL_VERSION_ID,
      modTimeNs: UNKNOWN_TIME_NS,
      size: 0,
      dataDir: '00000000-0000-0000-0000-000000000001',
      erasure: { dataShards: setSize - parityShards, parityShards, blockSizeBytes: 1024 * 1024, distribution },
      parts: [{ number: 1, size: 0, actualSize: 0 }],
      metaUser: new Map([
        ['etag', EMPTY_MD5],
        ['content-type', 'application/octet-stream'],
      ]),
      metaSys: new Map([[INLINE_DATA_KEY, Buffer.from('true')]]),
    },
    { shardIndex: slot + 1 },
  );
  return serializeXlMeta({ versions: [entry], inline: new Map([[NULL_VERSION_ID, new Uint8Array()]]) });
}
