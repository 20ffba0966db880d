import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  encodeVersion,
  insertVersion,
  parseXlMeta,
  removeVersion,
  serializeXlMeta,
  SpliceableMeta,
  type ObjectVersion,
  type XlMeta,
} from '../../../src/shared/format/index.js';
import { filesOf } from './fixture-files.js';

const NOW = 1_795_373_102_221_643_314n;
const DATA_DIR = '930253f8-8c01-40b3-88eb-8ef43f2edfa7';
const IDS = ['null', ...Array.from({ length: 20 }, (_, i) => `00000000-0000-4000-8000-0000000000${10 + i}`)];

const versionOf = (versionId: string, modTimeNs: bigint): ObjectVersion => ({
  kind: 'object',
  versionId,
  modTimeNs,
  size: 1,
  dataDir: DATA_DIR,
  erasure: { dataShards: 2, parityShards: 2, blockSizeBytes: 1_048_576, distribution: [1, 2, 3, 4] },
  parts: [{ number: 1, size: 1, actualSize: 1 }],
  metaUser: new Map([['etag', 'x']]),
  metaSys: new Map(),
});

describe('an xl.meta that is spliced (one version is changed without decoding the others)', () => {
  it('equals one that is decoded and encoded again', () => {
    const step = fc.record({
      versionId: fc.constantFrom(...IDS),
      modTimeNs: fc.bigInt(NOW, NOW + 5n),
      isRemoval: fc.boolean(),
      inline: fc.option(fc.uint8Array({ maxLength: 300 }), { nil: undefined }),
    });
    fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        let meta: XlMeta = { versions: [], inline: new Map() };
        let bytes = serializeXlMeta(meta);
        for (const { versionId, modTimeNs, isRemoval, inline } of steps) {
          const entry = encodeVersion(versionOf(versionId, modTimeNs), { shardIndex: 1 });
          const file = SpliceableMeta.open(bytes)!;
          const held = meta.versions.find(({ header }) => header.versionId === versionId);
          expect(file.find(versionId)?.header).toEqual(held?.header);
          expect(file.newest).toEqual(meta.versions[0]?.header);
          meta = isRemoval ? removeVersion(meta, versionId) : insertVersion(meta, entry, inline);
          bytes = isRemoval ? file.replace(versionId) : file.replace(versionId, { entry, inline });
          expect(Buffer.compare(bytes, serializeXlMeta(meta))).toBe(0);
        }
      }),
    );
  });

  it('reports if another version may share the data directory', () => {
    const [one, other] = ['null', IDS[1]!].map((id) => encodeVersion(versionOf(id, NOW), { shardIndex: 1 }));
    const alone = SpliceableMeta.open(serializeXlMeta({ versions: [one!], inline: new Map() }))!;
    expect(alone.mayShare(DATA_DIR, 'null')).toBe(false);
    const both = SpliceableMeta.open(alone.replace(IDS[1]!, { entry: other! }))!;
    expect(both.mayShare(DATA_DIR, 'null')).toBe(true);
  });

  it('declines files of earlier layouts, and damaged ones', () => {
    const [old] = filesOf('2021-xl4').filter(({ path }) => path.endsWith('/xl.meta'));
    expect(SpliceableMeta.open(old!.bytes)).toBeUndefined();
    const today = Uint8Array.from(serializeXlMeta(parseXlMeta(old!.bytes)));
    expect(SpliceableMeta.open(today)).toBeDefined();
    today[40]! ^= 1;
    expect(SpliceableMeta.open(today)).toBeUndefined();

    // No checksum covers the name of inline data. The remains of a corrupted entry must not hide the one that a heal
    // adds.
    const entry = encodeVersion(versionOf('null', NOW), { shardIndex: 1 });
    const small = Buffer.from(serializeXlMeta({ versions: [entry], inline: new Map([['null', Buffer.from('data')]]) }));
    small[small.lastIndexOf('null') - 1]! ^= 0x80;
    expect(SpliceableMeta.open(small)).toBeUndefined();
  });
});
