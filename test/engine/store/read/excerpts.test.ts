/** Lookups in a key with many versions, of which the drives send excerpts. */
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { hashOrder } from '../../../../src/engine/cluster/index.js';
import type { ReadMetaOptions } from '../../../../src/engine/drive/index.js';
import { versionInfo } from '../../../../src/engine/store/object-info.js';
import { Latency } from '../../../../src/engine/store/read/latency.js';
import { findVersion } from '../../../../src/engine/store/read/read-version.js';
import {
  excerptOf,
  hasManyVersions,
  parseExcerpt,
  serializeXlMeta,
  type XlVersionEntry,
} from '../../../../src/shared/format/index.js';
import {
  erasureOf,
  internal,
  markerEntry,
  objectEntry,
  ON_TIER,
  scriptedSet,
  uuid,
} from '../../../support/doubles/scripted-drive.js';
import { scaled } from '../../../support/soak.js';

const REF = { bucket: 'bucket', key: 'key', path: 'key' };
const erasure = { ...erasureOf(2, 2), distribution: hashOrder('bucket/key', 4) };
const timeOf = (seconds: number): bigint => BigInt(1_700_000_000 + seconds) * 1_000_000_000n;

function excerpt(file: Uint8Array, { inline, only }: ReadMetaOptions, onRead?: (bytes: number) => void): Uint8Array {
  const read = (position: number, target: Uint8Array): Uint8Array => {
    const bytes = file.subarray(position, position + target.length);
    onRead?.(bytes.length);
    target.set(bytes);
    return target.subarray(0, bytes.length);
  };
  const data = inline ? { size: file.length, read } : undefined;
  return (only && hasManyVersions(file) && excerptOf(file, only, data)) || file;
}

const versions = fc.array(
  fc.record({
    kind: fc.constantFrom('object', 'object', 'object', 'marker', 'free'),
    /** A bit mask of the drives that have this version. */
    holders: fc.oneof(fc.constant(15), fc.nat(15), fc.constantFrom(1, 2)),
    /** Shifts the version's time, to produce versions with equal times and an xl.meta that is not sorted. */
    shift: fc.constantFrom(0, 0, 0, 0, 0, 1, 5),
    dataBytes: fc.constantFrom(0, 40, 9000),
  }),
  { minLength: 9, maxLength: 24 },
);

it('a lookup gives the same result whether the drives send only the relevant versions of xl.meta (an excerpt), the whole file, or a mix of both', async () => {
  let excerptCount = 0;
  const query = fc.record({ number: fc.option(fc.nat(24)), queryAll: fc.boolean(), oldDrives: fc.nat(7) });
  const property = fc.asyncProperty(versions, query, async (history, { number, queryAll, oldDrives }) => {
    const files = erasure.distribution.map((shard, slot) => {
      const inline = new Map<string, Uint8Array>();
      const entries = history.flatMap(({ kind, holders, shift, dataBytes }, at): XlVersionEntry | [] => {
        if ((holders & (1 << slot)) === 0) return [];
        const modTimeNs = timeOf(shift - at);
        if (kind === 'marker') return markerEntry(at + 1, { modTimeNs });
        if (kind === 'free')
          return markerEntry(at + 1, {
            modTimeNs,
            isFree: true,
            metaSys: internal({ ...ON_TIER, 'free-version': '' }),
          });
        if (dataBytes > 0) inline.set(uuid(at + 1), Buffer.alloc(dataBytes, `${at} ${slot} `));
        return objectEntry(at + 1, { modTimeNs, erasure, dataDir: uuid(9000 + at) }, shard);
      });
      return serializeXlMeta({ versions: entries, inline });
    });
    const lookUp = async (wholeFiles: number, asksAll: boolean): Promise<unknown> => {
      const { set, drives } = scriptedSet([], [], [], []);
      for (const [slot, drive] of drives.entries())
        drive.readXlMeta = (...args: unknown[]) => {
          const file = files[slot]!;
          const bytes = (wholeFiles & (1 << slot)) === 0 ? excerpt(file, args[2] as ReadMetaOptions) : file;
          excerptCount += Number(bytes !== file);
          return Promise.resolve(bytes);
        };
      const versionId = number === null ? undefined : uuid(number + 1);
      let damaged: readonly number[] = [];
      const onDamage = (slots: readonly number[]): void => void (damaged = [...damaged, ...slots]);
      const how = asksAll ? { queryAll, isForChange: true, onDamage } : {};
      const found = await findVersion(
        { ...REF, set, volume: 'bucket', versionId, inline: true, ...how },
        new Latency(),
      );
      if (found === undefined) return damaged;
      const shards = found.slots.map((slot) => found.metas[slot]?.inline.get(found.version.versionId)?.join());
      const counts = queryAll ? found.metas.map((meta) => meta?.versions.length) : [];
      return [versionInfo(REF, found), found.slots, shards, damaged, counts];
    };
    const whole = await lookUp(15, true);
    expect(await lookUp(0, true)).toEqual(whole);
    expect(await lookUp(oldDrives, true)).toEqual(whole);
  });
  await fc.assert(property, { numRuns: scaled(150, 5000) });
  expect(excerptCount).toBeGreaterThan(100);
});

const long = (count: number, dataBytes: number): Uint8Array => {
  const numbers = Array.from({ length: count }, (_, at) => count - at);
  return serializeXlMeta({
    versions: numbers.map((number) => objectEntry(number, { modTimeNs: timeOf(number), dataDir: uuid(9000 + number) })),
    inline: new Map(numbers.toReversed().map((number) => [uuid(number), Buffer.alloc(dataBytes, `${number} `)])),
  });
};

it('a drive extracts the requested versions from xl.meta without reading the inline data of the other versions', () => {
  let readBytes = 0;
  const only = { versionIds: [uuid(300), uuid(1000)] };
  const bytes = excerpt(long(500, 15_000), { inline: true, only }, (count) => (readBytes += count));
  const { versions: records, inline, horizonNs } = parseExcerpt(bytes);
  expect(records.map(({ header }) => header.versionId)).toEqual([500, 499, 301, 300].map(uuid));
  expect([[...inline.keys()], horizonNs]).toEqual([[uuid(300)], timeOf(498)]);
  expect(Buffer.alloc(15_000, '300 ').equals(inline.get(uuid(300))!)).toBe(true);
  expect(readBytes).toBeLessThan(200_000);
});

it('an excerpt of a truncated xl.meta omits the inline data that is cut off, and one of a file with a damaged index is refused', () => {
  const file = long(20, 100);
  const options = { inline: true, only: { versionIds: [uuid(3)], latest: true } };
  expect([...parseExcerpt(excerpt(file.subarray(0, -1), options)).inline.keys()]).toEqual([3, 19].map(uuid));
  file[3000] = file[3000]! ^ 1;
  expect(() => excerpt(file, options)).toThrow('checksum');
});
