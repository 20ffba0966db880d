import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { WalkOptions } from '../../../../../src/engine/drive/index.js';
import { ThreadCalls, type WalkResponse } from '../../../../../src/engine/drive/thread/thread-calls.js';
import { briefOf, encodeVersion, readBrief, serializeXlMeta } from '../../../../../src/shared/format/index.js';
import { putOf } from '../../../../support/contracts/drive-samples.js';

/** Returns the xl.meta of an object of `size` bytes. */
function metaOf(size: number): Uint8Array {
  return serializeXlMeta({ versions: [putOf({ size }).entry], inline: new Map() });
}

describe('the object cache of a walk', () => {
  let root: string;
  let calls: ThreadCalls;
  const folder = (key: string): string => join(root, 'bucket', key);
  const put = (key: string, size: number): void => {
    mkdirSync(folder(key), { recursive: true });
    writeFileSync(join(folder(key), 'new'), metaOf(size));
    renameSync(join(folder(key), 'new'), join(folder(key), 'xl.meta'));
  };
  /** The metadata that a walk reports for each object. */
  const walk = async (detail: WalkOptions['detail']): Promise<Map<string, Uint8Array>> => {
    const reported = new Map<string, Uint8Array>();
    const options = { prefix: '', from: '', recursive: true, detail, expected: 1000 };
    let { batch } = (await calls.execute([1, 'openWalk', [1, 'bucket', options]], [])) as WalkResponse;
    for (;;) {
      let at = 0;
      if (batch.sizes.length > 0)
        for (const [i, key] of batch.keys.split('\0').entries())
          reported.set(key, batch.metas.subarray(at, (at += batch.sizes[i] ?? 0)));
      if (batch.isLast) return reported;
      ({ batch } = (await calls.execute([1, 'nextWalk', [1]], [])) as WalkResponse);
    }
  };
  /** Sizes by key. */
  const sizes = async (): Promise<Record<string, number | undefined>> =>
    Object.fromEntries([...(await walk('brief'))].map(([key, meta]) => [key, readBrief(meta)?.size]));
  const names = Array.from({ length: 40 }, (_, i) => `k${i + 10}`);
  const unchanged = Object.fromEntries(names.map((name) => [name, 1]));

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'mts-notes-'));
    mkdirSync(join(root, '.minio.sys'));
    for (const name of names) put(name, 1);
    calls = new ThreadCalls(root);
    vi.useFakeTimers({ now: Date.now() + 5000, toFake: ['Date'] });
    expect(await sizes()).toEqual(unchanged);
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(root, { recursive: true, force: true });
  });

  it('returns the cached metadata without reading it again', async () => {
    // Overwrite the file in place, which no server does. Only a walk that looks for damage reads it again.
    writeFileSync(join(folder('k20'), 'xl.meta'), 'damaged');
    expect(await sizes()).toEqual(unchanged);
    expect((await walk('records')).get('k20')).toHaveLength(0);
  });

  it('is invalidated by any change', async () => {
    put('k20', 2);
    expect(await sizes()).toEqual({ ...unchanged, k20: 2 });
    put('k20/below', 3);
    expect(await sizes()).toEqual({ ...unchanged, k20: 2, 'k20/below': 3 });
    rmSync(join(folder('k20'), 'xl.meta'));
    expect(await sizes()).toEqual({ ...unchanged, k20: undefined, 'k20/below': 3 });
    rmSync(folder('k20'), { recursive: true });
    const { k20: _, ...others } = unchanged;
    expect(await sizes()).toEqual(others);
    put('a', 4);
    put('z', 5);
    expect(await sizes()).toEqual({ ...others, a: 4, z: 5 });
    expect(readdirSync(join(root, 'bucket'))).toHaveLength(41);
  });
});

describe('an object summary', () => {
  const brief = (options: Parameters<typeof putOf>[0]): ReturnType<typeof readBrief> => {
    const { entry } = putOf(options, 'x');
    const bytes = briefOf(serializeXlMeta({ versions: [entry], inline: new Map() }));
    return bytes && readBrief(bytes);
  };
  const text = (value: string): Uint8Array => new Uint8Array(Buffer.from(value));

  it('has the modification time, size, ETag and checksum that a listing shows', () => {
    const modTimeNs = 1_798_093_061_148_000_000n;
    const etag = '5d41402abc4b2a76b9719d911017c592-3';
    const shown = { modTimeMs: 1_798_093_061_148, size: 2 ** 40 + 1, etag };
    const metaUser = new Map([['etag', etag]]);
    expect(brief({ modTimeNs, size: shown.size, metaUser })).toEqual({ ...shown, checksum: undefined });
    const metaSys = new Map([['x-minio-internal-crc', text('record')]]);
    const { checksum, ...others } = brief({ modTimeNs, size: shown.size, metaUser, metaSys })!;
    expect(others).toEqual(shown);
    expect(Buffer.from(checksum!).toString()).toBe('record');
  });

  it('is undefined if a listing needs more metadata or must omit the object', () => {
    for (const name of [
      'x-minio-internal-compression',
      'X-Minio-Internal-Server-Side-Encryption-Iv',
      'x-minio-internal-actual-size',
      'x-minio-internal-transition-status',
      'x-minio-internal-purgestatus',
    ])
      expect(brief({ metaSys: new Map([[name, text('x')]]) }), name).toBeUndefined();
    expect(brief({ metaUser: new Map([['X-Amz-Storage-Class', 'REDUCED_REDUNDANCY']]) })).toBeUndefined();
    const marker = encodeVersion(
      { kind: 'delete-marker', versionId: 'null', modTimeNs: 5n, metaSys: new Map(), isFree: false },
      { shardIndex: 1 },
    );
    expect(briefOf(serializeXlMeta({ versions: [marker], inline: new Map() }))).toBeUndefined();
    expect(briefOf(serializeXlMeta({ versions: [marker, putOf().entry], inline: new Map() }))).toBeUndefined();
  });
});
