// @module-tag long
/**
 * Damages drives at random, and checks rescue against an oracle that knows every original byte. For each range of each
 * version, the oracle counts the distinct intact shards on the drives whose metadata for that version is readable.
 */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { blocksOf, FRAME_HASH_SIZE } from '../../../src/shared/erasure/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  encodeVersion,
  entryShardIndex,
  insertVersion,
  LEGACY_DATA_DIR,
  parseXlMeta,
  removeVersion,
  serializeXlMeta,
  type ObjectVersion,
  type XlMeta,
} from '../../../src/shared/format/index.js';
import { unpackFixture, type Fixture, type FixtureVersion } from '../../support/fixtures/fixture.js';
import { randomOf, saveAll, sha256Of } from '../../support/drives/rescue-harness.js';

type Random = (below: number) => number;

interface Subject {
  readonly bucket: string;
  readonly path: string;
  readonly expected: FixtureVersion;
  readonly version: ObjectVersion;
  /** Framed shards by 1-based index and part number (0: inline). */
  readonly shards: ReadonlyMap<string, Uint8Array>;
  /** The drives of the erasure set that holds the version. */
  readonly set: readonly number[];
}

let root: string;
beforeAll(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-damage-'))));
afterAll(() => rmSync(root, { recursive: true }));

/** xl.meta, or the xl.json of a release before 2021. */
function metaFile(folder: string): string {
  const today = join(folder, 'xl.meta');
  return existsSync(today) ? today : join(folder, 'xl.json');
}

function metaAt(folder: string): XlMeta | undefined {
  try {
    return parseXlMeta(readFileSync(metaFile(folder)));
  } catch {
    return undefined;
  }
}

/** The part files of an object written before 2021 are stored beside its metadata file until the object is changed. */
function partFile(folder: string, dataDir: string, number: number): string {
  const file = join(folder, dataDir, `part.${number}`);
  return dataDir === LEGACY_DATA_DIR && !existsSync(file) ? join(folder, `part.${number}`) : file;
}

/** Every object version, with the original bytes of all its shards. */
function subjectsOf({ manifest, drives }: Fixture): Subject[] {
  return Object.entries(manifest.buckets).flatMap(([bucket, { objects, versioning }]) =>
    Object.entries(objects).flatMap(([key, all]) => {
      const path = encodeObjectPath(key);
      const set = drives.flatMap((drive, i) => (existsSync(metaFile(join(drive, bucket, path))) ? [i] : []));
      return (versioning === undefined ? all.slice(-1) : all)
        .filter(({ deleteMarker }) => deleteMarker !== true)
        .map((expected): Subject => {
          const shards = new Map<string, Uint8Array>();
          let version: ObjectVersion | undefined;
          for (const i of set) {
            const folder = join(drives[i]!, bucket, path);
            const meta = metaAt(folder)!;
            const entry = meta.versions.find(({ header }) => header.versionId === (expected.versionId ?? 'null'))!;
            const decoded = decodeVersion(entry);
            if (decoded.kind !== 'object') throw new Error('an object was expected');
            version ??= decoded;
            const inline = meta.inline.get(decoded.versionId);
            if (inline !== undefined) shards.set(`${entryShardIndex(entry)} 0`, Uint8Array.from(inline));
            else
              for (const { number } of decoded.parts)
                if (decoded.size > 0)
                  shards.set(
                    `${entryShardIndex(entry)} ${number}`,
                    readFileSync(partFile(folder, decoded.dataDir, number)),
                  );
          }
          return { bucket, path, expected, version: version!, shards, set };
        });
    }),
  );
}

/** Whether the damaged drives still have enough shards of a version. */
function isLeft({ bucket, path, version, shards, set }: Subject, drives: readonly string[]): boolean {
  const { dataShards, distribution } = version.erasure;
  const holders = set.map((i, slot) => {
    const folder = join(drives[i]!, bucket, path);
    const meta = metaAt(folder);
    const entry = meta?.versions.find(
      ({ header }) => header.versionId === version.versionId && header.modTimeNs === version.modTimeNs,
    );
    return {
      folder,
      entry,
      inline: entry === undefined ? undefined : meta?.inline.get(version.versionId),
      shard: entry === undefined ? distribution[slot]! : entryShardIndex(entry),
    };
  });
  if (!holders.some(({ entry }) => entry !== undefined)) return false;
  if (version.size === 0) return true;
  const isInline = shards.has(`1 0`);
  return version.parts.every(({ number, size }) => {
    const found = holders.map(({ folder, entry, inline, shard }) => {
      const file = partFile(folder, version.dataDir, number);
      // Only a legacy object's metadata on the same drive says how its part file is hashed.
      if (version.dataDir === LEGACY_DATA_DIR && entry === undefined)
        return { bytes: undefined, shard, original: undefined, whole: false };
      const bytes = isInline
        ? entry === undefined
          ? undefined
          : inline
        : existsSync(file)
          ? readFileSync(file)
          : undefined;
      const original = shards.get(`${shard} ${isInline ? 0 : number}`);
      return {
        bytes,
        shard,
        original,
        whole: bytes !== undefined && original !== undefined && isSameFile(bytes, original),
      };
    });
    // A part file with a single bitrot hash for the whole file is usable only if all of it is intact.
    if (hasFileHash(version, number))
      return new Set(found.filter(({ whole }) => whole).map(({ shard }) => shard)).size >= dataShards;
    return [...blocksOf(size, 0, size, version.erasure)].every(({ frameOffset, shardSize }) => {
      const end = frameOffset + FRAME_HASH_SIZE + shardSize;
      const good = found.filter(
        ({ bytes, original }) =>
          bytes !== undefined &&
          bytes.length >= end &&
          Buffer.compare(bytes.subarray(frameOffset, end), original!.subarray(frameOffset, end)) === 0,
      );
      return new Set(good.map(({ shard }) => shard)).size >= dataShards;
    });
  });
}

function hasFileHash({ parts }: ObjectVersion, number: number): boolean {
  return parts.some((part) => part.number === number && part.fileHash !== undefined);
}

function isSameFile(bytes: Uint8Array, original: Uint8Array): boolean {
  return Buffer.compare(bytes.subarray(0, original.length), original) === 0;
}

/** Damages an object, mostly on as many drives as its parity, give or take one. */
function damage({ bucket, path, version, set }: Subject, drives: readonly string[], random: Random): void {
  const { parityShards } = version.erasure;
  const folders = set.map((i) => join(drives[i]!, bucket, path));
  const chosen = [...folders].sort(() => random(3) - 1).slice(0, Math.max(0, parityShards - 1 + random(3)));
  const kinds: ((folder: string) => void)[] = [
    (folder) => rmSync(folder, { recursive: true, force: true }),
    (folder) => rmSync(metaFile(folder), { force: true }),
    (folder) => eachFile(folder, (file) => truncateSync(file, random(readFileSync(file).length + 1))),
    (folder) => eachFile(folder, (file) => flip(file, random)),
    (folder) =>
      version.parts.forEach(({ number }) => rmSync(partFile(folder, version.dataDir, number), { force: true })),
    // The metadata from before this version, or from before its last overwrite.
    (folder) => makeStale(folder, version, random),
  ];
  for (const folder of chosen) if (existsSync(folder)) kinds[random(kinds.length)]!(folder);
  // An operator copied folders back to the wrong drives.
  if (random(4) === 0) swap(folders[random(folders.length)]!, folders[random(folders.length)]!);
}

function eachFile(folder: string, act: (file: string) => void): void {
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) act(join(entry.parentPath, entry.name));
}

function flip(file: string, random: Random): void {
  const bytes = readFileSync(file);
  if (bytes.length === 0) return;
  const bit = random(bytes.length * 8);
  bytes[bit >> 3]! ^= 1 << (bit & 7);
  writeFileSync(file, bytes);
}

function makeStale(folder: string, version: ObjectVersion, random: Random): void {
  const meta = metaAt(folder);
  const entry = meta?.versions.find(({ header }) => header.versionId === version.versionId);
  if (metaFile(folder).endsWith('xl.json') && meta !== undefined) return makeOldStale(folder, version);
  if (meta === undefined || entry === undefined || entry.header.type === 'legacy') return;
  const before = removeVersion(meta, version.versionId);
  if (random(2) === 0) return writeFileSync(join(folder, 'xl.meta'), serializeXlMeta(before));
  const older = encodeVersion(
    { ...version, modTimeNs: version.modTimeNs - 1_000_000_000n, dataDir: 'aaaaaaaa-0000-4000-8000-00000000000a' },
    { shardIndex: entryShardIndex(entry) },
  );
  writeFileSync(
    join(folder, 'xl.meta'),
    serializeXlMeta(insertVersion(before, older, meta.inline.get(version.versionId))),
  );
}

/** Makes an xl.json stale: a second older, with hashes that do not match the part files beside it. */
function makeOldStale(folder: string, version: ObjectVersion): void {
  const document = JSON.parse(readFileSync(metaFile(folder), 'utf8')) as {
    stat: { modTime: string };
    meta: Record<string, string>;
    erasure: { checksum: { hash?: string }[] };
  };
  document.stat.modTime = new Date(Number(version.modTimeNs / 1_000_000n) - 1000).toISOString();
  document.meta['etag'] = '0'.repeat(32);
  for (const checksum of document.erasure.checksum)
    if (checksum.hash !== undefined) checksum.hash = 'ab'.repeat(checksum.hash.length / 2);
  writeFileSync(metaFile(folder), JSON.stringify(document));
}

function swap(one: string, other: string): void {
  if (one === other || !existsSync(one) || !existsSync(other)) return;
  renameSync(one, `${one}.aside`);
  renameSync(other, one);
  renameSync(`${one}.aside`, other);
}

/** Damages a copy of the drives and compares what rescue gives with what the oracle says. */
async function attempt(
  fixture: Fixture,
  subjects: readonly Subject[],
  seed: number,
): Promise<{ readonly left: number; readonly lost: number }> {
  const random = randomOf(seed);
  const into = join(root, `seed-${seed}`);
  const drives = fixture.drives.map((drive, i) => {
    cpSync(drive, join(into, `d${i}`), { recursive: true, preserveTimestamps: true });
    return join(into, `d${i}`);
  });
  for (const subject of subjects) if (random(5) > 0) damage(subject, drives, random);
  const results = await saveAll(drives, join(into, 'saved'), { allVersions: true, isPartial: random(2) === 0 });
  let left = 0;
  for (const subject of subjects) {
    const { bucket, path, expected, version } = subject;
    const where = `seed ${seed}: ${bucket}/${path} ${version.versionId}`;
    const own = results.filter(
      (result) =>
        result.bucket === bucket &&
        encodeObjectPath(result.key) === path &&
        result.versionId === version.versionId &&
        result.outcome === 'copied' &&
        result.size === version.size &&
        result.modTime.getTime() === Number(version.modTimeNs / 1_000_000n),
    );
    for (const { target } of own) expect(sha256Of(target), `${where}: wrong bytes`).toBe(expected.sha256);
    const isSaved = own.length > 0;
    const isThere = isLeft(subject, drives);
    if (isThere) left++;
    expect(
      isSaved,
      `${where}: ${isThere ? 'enough shards are left' : 'too few shards are left'}; ${JSON.stringify(
        results.filter((result) => result.bucket === bucket && result.key === path),
        (_, value: unknown) => (value instanceof Map ? undefined : value),
      )}`,
    ).toBe(isThere);
  }
  // Every copied version must be one of the originals. Any other would have been invented by rescue.
  expect(
    results
      .filter(({ outcome }) => outcome === 'copied')
      .every(({ bucket, key, target }) =>
        subjects.some(
          ({ bucket: b, path, expected }) =>
            b === bucket && path === encodeObjectPath(key) && expected.sha256 === sha256Of(target),
        ),
      ),
  ).toBe(true);
  rmSync(into, { recursive: true });
  return { left, lost: subjects.length - left };
}

describe('after random damage', () => {
  for (const [name, firstSeed, count] of [
    ['2025-sets', 1, 8],
    ['2025-xl16', 1001, 3],
    ['2021-xl4', 2001, 2],
    ['2020-sets', 3001, 4],
    ['2018-xl4', 4001, 2],
    ['2017-xl6', 5001, 2],
    ['life-xl6', 6001, 3],
  ] as const)
    it(`rescue from the drives of ${name} returns every version that has enough shards, and never wrong bytes`, async () => {
      const fixture = unpackFixture(name, join(root, name));
      const subjects = subjectsOf(fixture);
      const sums = { left: 0, lost: 0 };
      for (let seed = firstSeed; seed < firstSeed + count; seed++) {
        const { left, lost } = await attempt(fixture, subjects, seed);
        sums.left += left;
        sums.lost += lost;
      }
      // The test would prove nothing if the damage destroyed no version, or every version.
      expect(sums.left).toBeGreaterThan(subjects.length);
      expect(sums.lost).toBeGreaterThan(0);
    });
});
