/** Validates an erasure layout that was read from a drive. */
import { SET_DRIVES_MAX } from '../../base/index.js';
import { corrupt } from '../corrupt.js';
import type { ErasureLayout } from '../model.js';

/** Every MinIO release wrote blocks of 1 or 10 MiB. A larger size is corrupt and would make readers waste memory. */
const BLOCK_SIZE_BYTES_MAX = 10 * 1024 * 1024;

/** Rejects an impossible layout, because the layout determines buffer sizes and drive indexes. */
export function checkLayout(layout: ErasureLayout): ErasureLayout {
  const { dataShards, parityShards, blockSizeBytes, distribution } = layout;
  const count = dataShards + parityShards;
  if (dataShards < 1 || dataShards < parityShards || count > SET_DRIVES_MAX) {
    throw corrupt(`an object version claims ${dataShards} data and ${parityShards} parity shards`);
  }
  if (blockSizeBytes < 1 || blockSizeBytes > BLOCK_SIZE_BYTES_MAX)
    throw corrupt(`an object version claims blocks of ${blockSizeBytes} bytes`);
  let seen = 0;
  for (const index of distribution) if (index >= 1 && index <= count) seen |= 1 << index;
  if (distribution.length !== count || seen !== (1 << (count + 1)) - 2) {
    throw corrupt(
      `an object version has an invalid distribution for ${count} shards: [${distribution.slice(0, 20).join()}]`,
    );
  }
  return layout;
}
