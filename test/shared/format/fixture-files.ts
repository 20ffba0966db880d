/** Files of the drives that real servers wrote. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getOrInsert } from '../../../src/shared/base/index.js';
import { sharedFixture } from '../../support/fixtures/fixture.js';

interface FixtureFile {
  /** Path in the archive, e.g. `2025-xl4/drives/d1/bucket/key/xl.meta`. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

const listings = new Map<string, readonly FixtureFile[]>();

/** All regular files of a fixture. Each is read on first use, because most are shards that few tests need. */
export function filesOf(fixture: string): readonly FixtureFile[] {
  return getOrInsert(listings, fixture, () => {
    const root = sharedFixture(fixture);
    return readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .sort()
      .map((file) => {
        let bytes: Uint8Array | undefined;
        return {
          path: fixture + file.slice(root.length),
          get bytes() {
            return (bytes ??= new Uint8Array(readFileSync(file)));
          },
        };
      });
  });
}

/** Reads a single file that MinIO wrote, from a drive that is not kept as a complete fixture. */
export function singleFile(name: string): Uint8Array {
  return new Uint8Array(readFileSync(join(import.meta.dirname, '../../support/fixtures/single-files', name)));
}

export const FIXTURES_2025 = ['2025-xl1', '2025-xl4', '2025-xl16', '2025-sets', '2025-pools'];
