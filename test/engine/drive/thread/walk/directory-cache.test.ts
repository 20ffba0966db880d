import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { DriveRoot } from '../../../../../src/engine/drive/thread/files/root.js';
import { DirectoryCache } from '../../../../../src/engine/drive/thread/walk/directory-cache.js';
import type { DirectoryNames, NamePage } from '../../../../../src/engine/drive/thread/walk/key-parts.js';

describe('the names in a directory', () => {
  let folder: string;
  let reads = 0;
  let names: DirectoryCache;
  let last: DirectoryNames | undefined;
  const read = (): readonly string[] => {
    const opened = names.open(folder, '', true);
    if (opened !== last) reads++;
    last = opened;
    return (opened.pageAt('') as NamePage).keyParts;
  };

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'mts-names-'));
    names = new DirectoryCache(new DriveRoot(folder));
    reads = 0;
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(folder, { recursive: true, force: true });
  });

  it('are in the order of keys', () => {
    for (const name of ['b', 'a__XLDIR__', 'a', 'a-', 'a0', '\uffee', '\u{1F600}']) mkdirSync(join(folder, name));
    expect(read()).toEqual(['a', 'a-', 'a/', 'a0', 'b', '\uffee', '\u{1F600}']);
  });

  it('are reread while the directory is recently modified, and cached afterwards', () => {
    for (let index = 0; index < 300; index++) writeFileSync(join(folder, `n${index}`), '');
    read();
    read();
    expect(reads).toBe(2);
    vi.useFakeTimers({ now: Date.now() + 5000, toFake: ['Date'] });
    read();
    read();
    expect(reads).toBe(3);
    writeFileSync(join(folder, 'one-more'), '');
    expect(read()).toContain('one-more');
    expect(reads).toBe(4);
  });

  it('include a new file, however soon after the previous read of the directory it was created', async () => {
    for (let index = 0; index < 300; index++) writeFileSync(join(folder, `n${index}`), '');
    for (let index = 0; index < 10; index++) {
      await sleep(95 + index);
      read();
      writeFileSync(join(folder, `later${index}`), '');
      expect(read()).toContain(`later${index}`);
    }
  });

  it('are reread if the directory was changed and its modification time reset', () => {
    for (let index = 0; index < 300; index++) writeFileSync(join(folder, `n${index}`), '');
    utimesSync(folder, 1, 1);
    vi.useFakeTimers({ now: Date.now() + 5000, toFake: ['Date'] });
    read();
    writeFileSync(join(folder, 'one-more'), '');
    utimesSync(folder, 1, 1);
    expect(read()).toContain('one-more');
  });
});
