// @module-tag long
import { ListPartsCommand, type S3Client } from '@aws-sdk/client-s3';
import { describe, expect, it } from 'vitest';
import { emptyDrive, flipBits, unpackFixture, type Fixture } from '../support/fixtures/fixture.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { expectEverything, writeTimes } from '../support/fixtures/served.js';
import { isHealed } from './drive-states.js';
import { serve } from '../support/servers/serve-fixture.js';
import { temporaryFolder } from '../support/folders.js';
import { until } from '../support/wait.js';

interface Shape {
  readonly name: string;
  /** The drives that are damaged first, numbered from 1: in each set, as many drives as its parity. */
  readonly first?: readonly number[];
  /**
   * The same number of other drives, which are emptied after the heal. If half of the shards are parity, only the
   * `first` drives then remain.
   */
  readonly next?: readonly number[];
}

const range = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, i) => first + i);

const SHAPES: readonly Shape[] = [
  { name: '2017-xl4', first: [1, 4], next: [2, 3] },
  { name: '2017-xl6', first: [2, 3, 6], next: [1, 4, 5] },
  { name: '2017-xl16', first: range(1, 8), next: range(9, 16) },
  { name: '2017-spoilt-by-2025', first: [1, 3], next: [2, 4] },
  { name: '2018-xl4', first: [2, 3], next: [1, 4] },
  { name: '2018-xl8-sets', first: [...range(1, 8), ...range(17, 24)], next: [...range(9, 16), ...range(25, 32)] },
  { name: '2020-xl4', first: [3, 4], next: [1, 2] },
  { name: '2020-sets', first: [1, 2, 7, 8], next: [3, 4, 5, 6] },
  { name: '2021-xl4', first: [1, 2], next: [3, 4] },
  { name: '2022-copied', first: [1, 2], next: [3, 4] },
  { name: 'life-xl4', first: [1, 3], next: [2, 4] },
  { name: 'life-xl6', first: [1, 3, 4], next: [2, 5, 6] },
  { name: '2025-xl1' },
  { name: '2025-xl4', first: [2, 3], next: [1, 4] },
  { name: '2025-xl16', first: [1, 6, 11, 16], next: [2, 3, 4, 5] },
  { name: '2025-sets', first: [1, 2, 5, 6], next: [3, 4, 7, 8] },
  { name: '2025-pools', first: [1, 3, 6, 8], next: [2, 4, 5, 7] },
  { name: '2025-sse', first: [1, 4], next: [2, 3] },
];

/** These fixtures are served only in the soak suite, because other fixtures have the same formats and layouts. */
const SERVED_IN_SOAK = [
  '2017-xl6',
  '2017-xl16',
  '2018-xl8-sets',
  '2020-xl4',
  '2025-xl16',
  '2018-xl4',
  'life-xl4',
  '2025-sets',
  '2017-spoilt-by-2025',
  '2022-copied',
  'life-xl6',
  '2025-xl4',
];
const HEALED_IN_CI = ['2017-xl4'];

async function expectUploads(s3: S3Client, { manifest }: Fixture): Promise<void> {
  for (const [name, { unfinishedUploads = [] }] of Object.entries(manifest.buckets)) {
    for (const { key, uploadId, parts } of unfinishedUploads) {
      const { Parts = [] } = await s3.send(new ListPartsCommand({ Bucket: name, Key: key, UploadId: uploadId }));
      expect(Parts.length, `parts of ${key}`).toBe(parts);
    }
  }
}

for (const { name, first = [], next = [] } of SHAPES)
  describe(`drives of a real MinIO: ${name}`, () => {
    it(
      `are served completely and left unchanged, read-only, with a bit flipped in every file of ${first.length} drives`,
      { tags: SERVED_IN_SOAK.includes(name) ? ['soak'] : [] },
      async () => {
        using folder = temporaryFolder(name);
        const fixture = unpackFixture(name, folder.toString(), { isWhole: true });
        const times = writeTimes(fixture);
        for (const number of first) flipBits(fixture.drives[number - 1]!, number);
        const before = fixture.drives.map(snapshotOf);
        {
          await using served = await serve(fixture, { readOnly: true });
          await expectEverything(served.s3, fixture, times);
          await expectUploads(served.s3, fixture);
        }
        fixture.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
      },
    );

    if (first.length === 0) return;
    it(
      `are served completely without drives ${next.join()}, once ${first.join()} were emptied and healed`,
      { tags: HEALED_IN_CI.includes(name) ? [] : ['soak'] },
      async () => {
        using folder = temporaryFolder(name);
        const fixture = unpackFixture(name, folder.toString(), { isWhole: true });
        const times = writeTimes(fixture);
        for (const number of first) emptyDrive(fixture.drives[number - 1]!);
        {
          await using served = await serve(fixture);
          await expectUploads(served.s3, fixture);
          await until(() => first.every((number) => isHealed(fixture.drives[number - 1]!)), 'the drives are healed');
        }
        for (const number of next) emptyDrive(fixture.drives[number - 1]!);
        await using served = await serve(fixture);
        await expectEverything(served.s3, fixture, times);
      },
    );
  });
