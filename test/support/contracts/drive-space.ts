/** How drives measure their space, and what they refuse to remove. */
import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';

import type { Drive, Measured } from '../../../src/engine/drive/index.js';
import { SYSTEM_VOLUME } from '../../../src/shared/format/index.js';
import { bytesOf, change, putOf, putWithParts, walkAll } from './drive-samples.js';

export function describeSpace(current: () => Drive): void {
  describe('disk space', () => {
    it('is measured during a walk over the keys of a bucket, starting after any given key', async () => {
      const keys = ['a', 'a-b', 'a/b', 'c'];
      for (const key of keys) await putWithParts(current(), 'bucket', key, 'hello');
      for (const [index, measureAfter] of ['', ...keys].entries()) {
        const reports: Measured[] = [];
        await walkAll(current(), 'bucket', { detail: 'records', measureAfter, onMeasured: (one) => reports.push(one) });
        expect(reports.reduce((sum, { tally }) => sum + (tally.objects?.inodes ?? 0), 0)).toBe(
          4 * (keys.length - index),
        );
        expect(reports.at(-1)).toMatchObject({ through: 'c', isLast: true });
      }
    });

    it("is freed by a cleanup that removes a bucket's usage cache but keeps its .metadata.bin", async () => {
      for (const name of ['.metadata.bin', '.usage-cache.bin'])
        await current().writeFile(SYSTEM_VOLUME, `buckets/bucket/${name}/xl.meta`, bytesOf('x'));
      let inodes = 0;
      for await (const { tally } of current().sweep({ kind: 'remove', path: 'buckets', olderThanMs: -60_000 }))
        inodes += tally.caches?.inodes ?? 0;
      expect(inodes).toBe(2);
      expect(await current().listDir(SYSTEM_VOLUME, 'buckets/bucket')).toEqual(['.metadata.bin/']);
    });

    it('is not freed by quarantining a data directory that a version, another key, a reader or a staged change may need', async () => {
      const drive = current();
      const action = { kind: 'quarantine', entry: 'mts/quarantine/q', recordName: 'about.json', record: '{}' } as const;
      const move = async (dataDir: string): Promise<string | undefined> =>
        (await drive.handleOrphan('bucket', { path: 'key', dataDir }, action)).obstacle;
      const [child, orphan, transaction] = [randomUUID(), randomUUID(), randomUUID()];
      expect(await move(await putWithParts(drive, 'bucket', 'key', 'hello'))).toContain('a version');
      await change(drive, 'bucket', `key/${child}/part.1`, putOf({}, 'child'));
      expect(await move(child)).toContain('not a directory of part files');
      await drive.writeFile('bucket', `key/${orphan}/part.1`, bytesOf('x'));
      const reader = drive.openData('bucket', 'key', orphan);
      await reader.read(1, 0, new Uint8Array(new SharedArrayBuffer(1)));
      expect(await move(orphan)).toContain('reading');
      reader.close();
      await drive.stage(transaction, 'bucket', 'key', putOf({}, 'next'));
      expect(await move(orphan)).toContain('unfinished');
      await drive.settle(transaction);
      await expect.poll(() => move(orphan)).toBeUndefined();
      expect(await drive.listDir(SYSTEM_VOLUME, `${action.entry}/${orphan}`)).toEqual(['part.1']);
    });
  });
}
