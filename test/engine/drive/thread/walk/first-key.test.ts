import fs, { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { ThreadCalls, type WalkResponse } from '../../../../../src/engine/drive/thread/thread-calls.js';
import { serializeXlMeta } from '../../../../../src/shared/format/index.js';
import { putOf } from '../../../../support/contracts/drive-samples.js';
import { onBuiltin } from '../../../../support/doubles/builtin-spy.js';

describe('a listing of the top level of a deep tree', () => {
  let root: string;
  const makeFolder = (path: string): void => void mkdirSync(join(root, 'bucket', path), { recursive: true });
  const put = (key: string, versions = [putOf().entry]): void => {
    makeFolder(key);
    writeFileSync(join(root, 'bucket', key, 'xl.meta'), serializeXlMeta({ versions, inline: new Map() }));
  };
  const top = async (): Promise<string[]> => {
    const calls = new ThreadCalls(root);
    const options = { prefix: '', from: '', recursive: false, detail: 'records' } as const;
    const keys: string[] = [];
    let { batch } = (await calls.execute([1, 'openWalk', [1, 'bucket', options]], [])) as WalkResponse;
    for (;;) {
      if (batch.sizes.length > 0) keys.push(...batch.keys.split('\0'));
      if (batch.isLast) return keys;
      ({ batch } = (await calls.execute([1, 'nextWalk', [1]], [])) as WalkResponse);
    }
  };

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'mts-tree-'));
    mkdirSync(join(root, '.minio.sys'));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  it('includes only the folders that contain a key, whatever the structure of the preceding folder', async () => {
    put('1/a/b/key');
    makeFolder('2/a/b/key');
    put('3/a/b/key', []);
    put('4/a/b/other');
    makeFolder('5/a/b/other');
    put('5/z/key');
    put('6/key');
    makeFolder('7/key');
    expect(await top()).toEqual(['1/', '4/', '5/', '6/']);
  });

  it('reads fewer than four directories for each folder if all folders have the same seven levels', async () => {
    for (let i = 10; i < 30; i++) put(`${i}/a/b/c/d/e/f/key${i}`);
    const reads = [onBuiltin(vi.spyOn(fs, 'readdirSync')), onBuiltin(vi.spyOn(fs, 'opendirSync'))];
    expect(await top()).toHaveLength(20);
    expect(reads.flatMap(({ mock }) => mock.calls as unknown[]).length).toBeLessThan(20 * 4);
  });
});
