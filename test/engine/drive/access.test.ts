import { chownSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { accessHint } from '../../../src/engine/drive/access.js';

const isRoot = process.getuid?.() === 0;

describe('the fix that the server suggests when access to a file is denied', () => {
  let root: string;
  let folder: string;
  let moved: readonly string[];
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'mts-test-access-'));
    folder = `${root}/bucket/it's mine`;
    mkdirSync(`${folder}/below`, { recursive: true });
    moved = [`${folder}/below/xl.meta`, `${root}/.minio.sys/tmp/1`];
  });
  afterEach(() => rmSync(root, { recursive: true }));
  const refused = (path: string): 'EACCES' | undefined => (path.startsWith(folder) ? 'EACCES' : undefined);

  it('is chmod of the topmost blocking directory if the server owns it', () => {
    expect(accessHint(moved, root, refused)).toBe(
      `the file mode denies access; run: chmod -R u+rwX '${root}/bucket/it'\\''s mine'`,
    );
  });

  it.runIf(isRoot)('is chown if another user owns the blocking directory', { tags: ['system'] }, () => {
    chownSync(folder, 1234, 1234);
    expect(accessHint(moved, root, refused)).toMatch(
      new RegExp(`: chown -R ${userInfo().username}: '${root}/bucket/it'.*s mine'$`),
    );
  });

  it('is to clear the immutable attribute if even the owner is denied', () => {
    const marked = (path: string): 'EPERM' | undefined => (path.startsWith(folder) ? 'EPERM' : undefined);
    expect(accessHint(moved, root, marked)).toMatch(/immutable attribute is set; run: chattr -R -i '/);
  });
});
