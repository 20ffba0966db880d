import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import { DriveRoot } from '../../../../../src/engine/drive/thread/files/root.js';
import { Syncs } from '../../../../../src/engine/drive/thread/files/syncs.js';
import { AlignedMemory } from '../../../../../src/engine/drive/thread/parts/aligned-memory.js';
import { PartFile } from '../../../../../src/engine/drive/thread/parts/part-file.js';
import { temporaryFolder } from '../../../../support/folders.js';

const CHUNK_BYTES = 64 * 1024;

/** Writes a part on a file system whose direct writes fail with this errno. Returns how many were attempted. */
async function write(code: string, usesDirectIo: boolean): Promise<number> {
  using folder = temporaryFolder('part-file');
  const path = join(folder.toString(), 'part.1');
  const syncs = new Syncs(new DriveRoot(folder.toString()));
  const direct = vi.spyOn(syncs, 'direct').mockRejectedValue(Object.assign(new Error(code), { errno: -1, code }));
  const file = new PartFile(path, new AlignedMemory(CHUNK_BYTES), syncs, usesDirectIo);
  const bytes = randomBytes(3 * CHUNK_BYTES + 5);
  await file.append([bytes]).catch(async (error: unknown) => {
    await file.close();
    throw error;
  });
  await file.finish();
  await file.sync();
  expect(readFileSync(path)).toEqual(bytes);
  return direct.mock.calls.length;
}

it.each(['EINVAL', 'ENOTSUP'])(
  'writing a part file continues through the page cache after a direct write fails with %s',
  async (code) => {
    expect(await write(code, true)).toBe(1);
  },
);

it('writing a part file reports an I/O error of a direct write', async () => {
  await expect(write('EIO', true)).rejects.toThrow('EIO');
});

it('writing a part file does not use direct I/O where it is turned off', async () => {
  expect(await write('EIO', false)).toBe(0);
});

it('concurrently written part files get their own bytes, with or without spare buffers, and return all buffers', async () => {
  const appends = fc.array(fc.array(fc.nat(3 * CHUNK_BYTES), { maxLength: 4 }), { maxLength: 4 });
  await fc.assert(
    fc.asyncProperty(fc.array(appends, { maxLength: 30, size: 'max' }), async (files) => {
      using folder = temporaryFolder('part-file');
      const syncs = new Syncs(new DriveRoot(folder.toString()));
      const memory = new AlignedMemory(CHUNK_BYTES);
      const writeFile = async (sizes: number[][], index: number): Promise<void> => {
        const file = new PartFile(join(folder.toString(), `part.${index}`), memory, syncs, true);
        const calls = sizes.map((call) => call.map((size) => randomBytes(size)));
        await Promise.all(calls.map((buffers) => file.append(buffers)));
        await file.finish();
        await file.sync();
        expect(readFileSync(file.path).equals(Buffer.concat(calls.flat()))).toBe(true);
      };
      await Promise.all(files.map(writeFile));
      expect(Array.from({ length: 100 }, () => memory.take()).filter(Boolean)).toHaveLength(24);
    }),
    { numRuns: 10 },
  );
});

it.each([16, 0])(
  'a new part file gets direct I/O by taking the buffer of an idle part file, and both keep the right bytes (pool share: %i)',
  async (poolShare) => {
    using folder = temporaryFolder('part-file');
    const syncs = new Syncs(new DriveRoot(folder.toString()), poolShare);
    const memory = new AlignedMemory(CHUNK_BYTES);
    const create = (name: number): PartFile =>
      new PartFile(join(folder.toString(), `part.${name}`), memory, syncs, true);
    const bytes = randomBytes(CHUNK_BYTES + 5);
    const paused = Array.from({ length: 30 }, (_, index) => create(index));
    for (const file of paused) await file.append([bytes]);

    const laterMs = performance.now() + 1000;
    const now = vi.spyOn(performance, 'now').mockReturnValue(laterMs);
    const fast = create(30);
    now.mockRestore();
    const direct = vi.spyOn(syncs, 'direct');
    await fast.append([bytes]);
    expect(direct).toHaveBeenCalledOnce();

    for (const file of [...paused, fast]) {
      await file.append([bytes]);
      await file.finish();
      await file.sync();
      expect(readFileSync(file.path)).toEqual(Buffer.concat([bytes, bytes]));
    }
  },
);
