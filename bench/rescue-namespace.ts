/**
 * Fills the drives of one set (2 + 2 by default) with small objects without a server, to benchmark `mts rescue`:
 *
 *     npx tsx bench/rescue-namespace.ts /mnt/bench/rescue 1000000 1024 [DRIVES] [linked] [parts]
 *     /usr/bin/time -v mts rescue scan /mnt/bench/rescue/d{1...4}
 *
 * `linked`: all objects have the same bytes and identical files are hard links, so a million fit into the memory of a
 * small machine. `parts`: the shards are in part files instead of xl.meta.
 */
import { createHash, randomUUID } from 'node:crypto';
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hashOrder } from '../src/engine/cluster/index.js';
import {
  encodeFormatJson,
  encodeVersion,
  INLINE_DATA_KEY,
  serializeXlMeta,
  type ObjectVersion,
} from '../src/shared/format/index.js';
import { encodeInline } from '../src/engine/store/encode/inline-shards.js';

const BUCKET = 'bench';
/** Objects per prefix. */
const PER_FOLDER = 1000;
/** ext4 allows 65,000 links to a file. */
const LINKS_MAX = 60_000;
const START_NS = 1_795_000_000_000_000_000n;

const [folder = '', countText = '100000', sizeText = '1024', drivesText = '4', linkedText = '', form = ''] =
  process.argv.slice(2);
if (folder === '') throw new Error('usage: rescue-namespace.ts FOLDER [COUNT] [SIZE] [DRIVES] [linked] [parts]');
const [count, size, driveCount] = [Number(countText), Number(sizeText), Number(drivesText)];
const parityShards = Math.min(4, Math.floor(driveCount / 2));
const drives = Array.from({ length: driveCount }, (_, i) => join(folder, `d${i + 1}`));
const ids = drives.map(() => randomUUID());
const deploymentId = randomUUID();
for (const [i, drive] of drives.entries()) {
  mkdirSync(join(drive, '.minio.sys'), { recursive: true });
  writeFileSync(
    join(drive, '.minio.sys/format.json'),
    encodeFormatJson({ isSingle: false, deploymentId, driveId: ids[i] ?? '', sets: [ids], algorithm: 'SIPMOD+PARITY' }),
  );
}
const isLinked = linkedText === 'linked';
const hasParts = form === 'parts';
const metaSys = new Map(hasParts ? [] : [[INLINE_DATA_KEY, Buffer.from('true')]]);
const dataDir = randomUUID();
const names = ['xl.meta', ...(hasParts ? [`${dataDir}/part.1`] : [])];

/** The files of one object, by shard from 0 and in the order of `names`. */
function filesOf(index: number, body: Buffer, distribution: readonly number[]): Uint8Array[][] {
  const erasure = { dataShards: driveCount - parityShards, parityShards, blockSizeBytes: 1024 * 1024, distribution };
  const version: ObjectVersion = {
    kind: 'object',
    versionId: 'null',
    modTimeNs: START_NS + BigInt(index),
    size,
    dataDir,
    erasure,
    parts: [{ number: 1, size, actualSize: size }],
    metaUser: new Map([
      ['etag', createHash('md5').update(body).digest('hex')],
      ['content-type', 'application/octet-stream'],
    ]),
    metaSys,
  };
  return encodeInline(body, erasure).map((stream, shard) => [
    Buffer.from(
      serializeXlMeta({
        versions: [encodeVersion(version, { shardIndex: shard + 1 })],
        inline: new Map(hasParts ? [] : [['null', stream]]),
      }),
    ),
    stream,
  ]);
}

/** The objects whose files the hard links point to. */
const originals = new Map<string, string>();
const startedMs = performance.now();
for (let i = 0; i < count; i++) {
  const prefix = `p${String(Math.floor(i / PER_FOLDER)).padStart(6, '0')}`;
  const key = `${prefix}/object-${String(i).padStart(9, '0')}.bin`;
  if (i % PER_FOLDER === 0) for (const drive of drives) mkdirSync(join(drive, BUCKET, prefix), { recursive: true });
  if (i % LINKS_MAX === 0) originals.clear();
  const distribution = hashOrder(`${BUCKET}/${key}`, driveCount);
  let files: Uint8Array[][] | undefined;
  for (const [slot, drive] of drives.entries()) {
    const shard = (distribution[slot] ?? 1) - 1;
    const object = join(drive, BUCKET, key);
    mkdirSync(object);
    if (hasParts) mkdirSync(join(object, dataDir));
    const alike = `${distribution.join()} ${shard}`;
    const original = originals.get(alike);
    if (original !== undefined) {
      for (const name of names) linkSync(join(original, name), join(object, name));
      continue;
    }
    files ??= filesOf(i, Buffer.alloc(size, isLinked ? 'alike' : key), distribution);
    for (const [index, name] of names.entries()) writeFileSync(join(object, name), files[shard]?.[index] ?? '');
    if (isLinked) originals.set(alike, object);
  }
}
console.log(
  `${count} objects of ${size} bytes on ${driveCount} drives in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`,
);
