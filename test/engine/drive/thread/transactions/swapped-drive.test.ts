/**
 * All drives of a set use the same file names for a transaction. If one drive is mounted in place of another, a cleanup
 * that was meant for the first drive could therefore delete files of the second.
 */
import { randomUUID } from 'node:crypto';
import fs, { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { LocalDrive } from '../../../../../src/engine/drive/index.js';
import type { CallName, Calls, Request } from '../../../../../src/engine/drive/messages.js';
import { ThreadCalls } from '../../../../../src/engine/drive/thread/thread-calls.js';
import { SYSTEM_VOLUME } from '../../../../../src/shared/format/index.js';
import { putOf, putWithParts } from '../../../../support/contracts/drive-samples.js';

const OVERWRITE = 'overwrite';

let base: string;
let root: string;
let other: string;
let replaced: string;
let calls: ThreadCalls;

const call = async <Name extends CallName>(name: Name, args: Calls[Name]['args']): Promise<unknown> =>
  await calls.execute([0, name, args] as unknown as Request, []);

const filesOf = (drive: string): string[] => readdirSync(drive, { recursive: true, encoding: 'utf8' }).sort();

function format(drive: string): string {
  const id = randomUUID();
  const document = { version: '1', format: 'xl', id: 'd', xl: { version: '3', this: id, sets: [[id]] } };
  fs.writeFileSync(join(drive, SYSTEM_VOLUME, 'format.json'), JSON.stringify(document));
  return id;
}

function swap(): void {
  renameSync(root, `${root}-out`);
  renameSync(other, root);
  renameSync(`${root}-out`, other);
}

/** Both drives have committed an overwrite, and still hold the data that it replaced. */
beforeEach(async () => {
  base = mkdtempSync(join(tmpdir(), 'mts-drive-'));
  [root, other] = [join(base, 'root'), join(base, 'other')];
  mkdirSync(join(root, 'bucket'), { recursive: true });
  const drive = new LocalDrive(root);
  replaced = await putWithParts(drive, 'bucket', 'key', 'old', { modTimeNs: 1n });
  await drive.stage(OVERWRITE, 'bucket', 'key', putOf({ modTimeNs: 2n }, 'new'));
  await drive.commit(OVERWRITE);
  await drive.close();
  cpSync(root, other, { recursive: true, verbatimSymlinks: true });
  format(other);
  calls = new ThreadCalls(root);
  await call('attach', [format(root)]);
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(base, { recursive: true, force: true });
});

it('the cleanup of a transaction changes nothing on a drive that was swapped in before the last reader closed', async () => {
  const before = filesOf(other);
  await call('openData', [1, 'bucket', 'key', replaced, 1]);
  await call('settle', [OVERWRITE]);
  swap();
  await call('closeData', [1]);
  await setImmediate();
  expect(filesOf(root)).toEqual(before);
});

it("if a drive is swapped for its copy while an overwrite's old data is being deleted, the copy keeps that data until recovery removes it", async () => {
  const { unlinkSync } = fs;
  const unlink = vi.spyOn(fs, 'unlinkSync').mockImplementation((path) => {
    unlinkSync(path);
    if (String(path).endsWith('/part.1')) swap();
  });
  syncBuiltinESMExports();
  await call('settle', [OVERWRITE]).catch(() => undefined);
  unlink.mockRestore();
  syncBuiltinESMExports();
  expect(existsSync(join(root, 'bucket/key', replaced, 'part.1'))).toBe(true);

  const reopened = new LocalDrive(root);
  for (const { id } of await reopened.listStaged()) await reopened.settle(id);
  await reopened.close();
  expect(readdirSync(join(root, 'bucket/key'))).toEqual(['xl.meta']);
});
