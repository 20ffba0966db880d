// @module-tag long
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { unpackFixture } from '../support/fixtures/fixture.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { IS_SOAK } from '../support/soak.js';
import { runMts } from '../support/clients/mts.js';

let root: string;
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-untouched-'))));
afterEach(() => rmSync(root, { recursive: true }));

/** The files of metadata on a drive, one of each kind. */
function metadataOn(drive: string): string[] {
  const kinds = new Map(
    readdirSync(drive, { recursive: true, encoding: 'utf8' })
      .filter((path) => /(\.json|\/xl\.meta|\.metadata\.bin|pool\.bin|\.healing\.bin)$/.test(path))
      .map((path) => [path.slice(path.lastIndexOf('/') + 1), join(drive, path)]),
  );
  return [...kinds.values()];
}

// The fixtures are drives that were upgraded through MinIO releases since 2017. `life-fs` has no erasure coding.
it.each(['life-xl4', ...(IS_SOAK ? ['life-fs'] : [])])(
  'no command that reads the drives of %s changes their content or timestamps',
  async (name) => {
    const fixture = unpackFixture(name, root);
    const { drives } = fixture;
    const [[bucket, { objects }] = ['', { objects: {} }]] = Object.entries(fixture.manifest.buckets);
    const [key = ''] = Object.entries(objects).find(([, versions]) => versions.at(-1)!.size > 0)!;
    const out = join(root, 'out');
    mkdirSync(out);
    const before = drives.map(snapshotOf);
    const commands = [
      [
        'inspect',
        ...drives.map((drive) => join(drive, bucket, key)).filter((path) => existsSync(path) && drives.length > 1),
        ...metadataOn(drives[0]!),
      ],
      ['format', 'inspect', ...drives],
      ['convert', '--dry-run', '--to', join(root, 'new{1...4}'), ...fixture.layout],
      ...(drives.length === 1
        ? []
        : [
            ['rescue', 'scan', '--deep', '--html', join(out, 'report.html'), ...drives],
            ['rescue', 'ls', ...drives, bucket],
            ['rescue', 'cat', ...drives, `${bucket}/${key}`],
            ['rescue', 'cp', '--versions', '--partial', ...drives, '/', out],
            ['rescue', 'format', '--dry-run', ...drives],
            ['verify', ...drives],
          ]),
    ];
    for (const words of commands) {
      // A command that fails early would prove nothing, so each must succeed.
      expect(await runMts(words, {}), words.join(' ')).toMatchObject({ code: 0, stderr: '' });
    }
    drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
  },
);
