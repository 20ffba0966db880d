import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { contentTypeOf } from '../../../../src/shared/base/index.js';
import { parseChecksum } from '../../../../src/cli/operations/transfer/checksum.js';
import { fileAttributes, parseFileAttributes } from '../../../../src/cli/operations/transfer/file-attributes.js';
import { applyFileAttributes } from './scene-copies.js';

describe('content types', () => {
  it.each([
    ['a.txt', 'text/plain'],
    ['b.JPG', 'image/jpeg'],
    ['a.js', 'application/javascript'],
    ['feed.atom', 'application/atom+xml'],
    ['film.en.vtt', 'text/vtt'],
    ['list.m3u8', 'application/vnd.apple.mpegurl'],
    ...['html', '.html', 'a.html/b', 'x.unknown', 'x.constructor'].map((name) => [name, 'application/octet-stream']),
  ])('are guessed from the name %s', (name, type) => {
    expect(contentTypeOf(name)).toBe(type);
  });
});

describe('file attributes', () => {
  it('round-trip through an object', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'transfers-'));
    try {
      const [from, to] = [join(folder, 'from'), join(folder, 'to')];
      await writeFile(from, 'x', { mode: 0o640 });
      await writeFile(to, 'x', { mode: 0o600 });
      const text = fileAttributes(await stat(from, { bigint: true }));
      expect([...parseFileAttributes(text).keys()]).toEqual(
        expect.arrayContaining(['atime', 'gid', 'mode', 'mtime', 'uid']),
      );
      await applyFileAttributes(to, text.replace(/mtime:\d+#\d+/, 'mtime:1577836800#500000000'));
      const stats = await stat(to);
      expect(stats.mtimeMs).toBe(1_577_836_800_500);
      expect(stats.mode & 0o777).toBe(0o640);
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});

describe('checksums', () => {
  // eslint-disable-next-line @typescript-eslint/require-await
  async function* digits(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('1234');
    yield Buffer.from('56789');
  }
  // The published check values of "123456789".
  it.each([
    ['CRC32', 'cbf43926'],
    ['crc32c', 'e3069283'],
    ['CRC64NVME', 'ae8b14860a799888'],
    ['SHA1', 'f7c3bc1d808e04732adf679965ccc34ca7ae3441'],
    ['SHA256', '15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225'],
  ])('%s of "123456789" equals its published check value', async (name, hex) => {
    const { headers } = await parseChecksum(name)!.compute(digits());
    expect(Buffer.from(Object.values(headers)[0]!, 'base64').toString('hex')).toBe(hex);
  });

  it('refuses an unknown algorithm', () => {
    expect(() => parseChecksum('CRC7')).toThrow(/unknown checksum type: CRC7/);
  });
});
