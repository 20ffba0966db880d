/**
 * The server and `mts convert` both read drives without erasure coding. They must not skip a file that they cannot open
 * because file descriptors or memory have run out.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { fsFormatOf, openFsStore } from '../../../../src/engine/store/index.js';
import { fsKeys } from '../../../../src/engine/store/fs/keys.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { temporaryFolder } from '../../../support/folders.js';

it.each(['EMFILE', 'ENFILE', 'ENOMEM'])(
  'the error %s is never mistaken for a missing key, metadata file or format',
  async (code) => {
    using folder = temporaryFolder('fs');
    const root = String(folder);
    mkdirSync(join(root, 'photos'));
    writeFileSync(join(root, 'photos/cat'), 'content');
    const shortage = Object.assign(new Error(code), { code });
    const [readdir, readFile] = [onBuiltin(vi.spyOn(fs, 'readdir')), onBuiltin(vi.spyOn(fs, 'readFile'))];

    readdir.mockRejectedValueOnce(shortage);
    await expect(fsKeys(join(root, 'photos'), { prefix: '', after: '', rollUp: false }).next()).rejects.toBe(shortage);
    readFile.mockRejectedValueOnce(shortage);
    await expect(openFsStore(root, 'a test').stat('photos', 'cat', {})).rejects.toBe(shortage);
    readFile.mockRejectedValueOnce(shortage);
    await expect(fsFormatOf(root)).rejects.toBe(shortage);
  },
);
