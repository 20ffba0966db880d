/**
 * A drive on a file system that treats different names as equal, such as a case-insensitive one. The test simulates
 * that by folding the paths of all file calls.
 */
import { randomUUID } from 'node:crypto';
import fs, { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';

import { BatchBuffer, type Calls, type CallName, type Request } from '../../../../src/engine/drive/messages.js';
import { ThreadCalls } from '../../../../src/engine/drive/thread/thread-calls.js';
import { parseXlMeta } from '../../../../src/shared/format/index.js';
import { putOf, textOf } from '../../../support/contracts/drive-samples.js';

/** The positions of the path arguments. */
const PATH_ARGUMENTS = {
  statSync: [0],
  lstatSync: [0],
  openSync: [0],
  mkdirSync: [0],
  readdirSync: [0],
  rmdirSync: [0],
  unlinkSync: [0],
  renameSync: [0, 1],
  linkSync: [0, 1],
};
const originals = { ...fs };
let root = '';

interface FileSystem {
  /** Normalizes a name. The file system treats names with the same normalized form as one file. */
  readonly fold: (name: string) => string;
  /** How a new name is stored. */
  readonly store?: (name: string) => string;
}

function mount({ fold, store = (name) => name }: FileSystem): ThreadCalls {
  root = mkdtempSync(join(tmpdir(), 'mts-spelling-'));
  for (const directory of ['.minio.sys/tmp', 'bucket']) mkdirSync(join(root, directory), { recursive: true });
  const entries = (directory: string): string[] =>
    originals.existsSync(`${directory}/.`) ? originals.readdirSync(directory) : [];
  const actual = (path: string): string =>
    path
      .slice(root.length + 1)
      .split('/')
      .reduce((at, name) => `${at}/${entries(at).find((entry) => fold(entry) === fold(name)) ?? store(name)}`, root);
  for (const [name, positions] of Object.entries(PATH_ARGUMENTS)) {
    const call = originals[name as keyof typeof PATH_ARGUMENTS] as (...args: unknown[]) => unknown;
    const isOnDrive = (arg: unknown, index: number): arg is string =>
      positions.includes(index) && typeof arg === 'string' && arg.startsWith(`${root}/`);
    Object.assign(fs, {
      [name]: (...args: unknown[]) => call(...args.map((arg, index) => (isOnDrive(arg, index) ? actual(arg) : arg))),
    });
  }
  syncBuiltinESMExports();
  return new ThreadCalls(root);
}

afterEach(() => {
  for (const name of Object.keys(PATH_ARGUMENTS)) Object.assign(fs, { [name]: originals[name as keyof typeof fs] });
  syncBuiltinESMExports();
  rmSync(root, { recursive: true, force: true, maxRetries: 3 });
});

async function call<Name extends CallName>(
  drive: ThreadCalls,
  name: Name,
  args: Calls[Name]['args'],
  buffers: ArrayBuffer[] = [],
): Promise<Calls[Name]['result']> {
  return (await drive.execute([0, name, args] as unknown as Request, buffers)) as Calls[Name]['result'];
}

/** Stages an object whose content is its key. */
async function stage(drive: ThreadCalls, key: string): Promise<string> {
  const transaction = randomUUID();
  const { entry, inline = new Uint8Array() } = putOf({}, key);
  const parcel = new BatchBuffer();
  const { signature, ...header } = entry.header;
  const refs = {
    signature: parcel.add(signature),
    headerBytes: parcel.add(entry.headerBytes),
    record: parcel.add(entry.record),
    inline: parcel.add(inline),
  };
  await call(drive, 'stage', [transaction, 'bucket', key, [{ kind: 'put', header, ...refs }]], parcel.seal());
  return transaction;
}

async function commit(drive: ThreadCalls, transaction: string): Promise<void> {
  await call(drive, 'commit', [transaction, false]).finally(() => call(drive, 'settle', [transaction]));
}

const put = async (drive: ThreadCalls, key: string): Promise<void> => commit(drive, await stage(drive, key));

async function contents(drive: ThreadCalls, key: string, volume = 'bucket'): Promise<string[]> {
  const { inline } = parseXlMeta(Uint8Array.from(await call(drive, 'readXlMeta', [volume, key, true])));
  return [...inline.values()].map(textOf);
}

const IGNORES_CASE: FileSystem = { fold: (name) => name.toLowerCase() };
const IGNORES_FORM: FileSystem = { fold: (name) => name.normalize('NFD') };
const REFUSED = { code: 'file-name-invalid' };
const NOT_FOUND = { code: 'file-not-found' };

describe.each([
  [IGNORES_CASE, 'docs/Readme', 'docs/README'],
  [IGNORES_CASE, 'Docs/a', 'docs/b'],
  [IGNORES_FORM, 'caf\u00e9', 'cafe\u0301'],
  [IGNORES_FORM, 'cafe\u0301/a', 'caf\u00e9/a'],
])('two keys whose paths collide by letter case or Unicode form (%#)', (fileSystem, first, second) => {
  it('cannot read, overwrite or remove each other', async () => {
    const drive = mount(fileSystem);
    await put(drive, first);
    await expect(put(drive, second)).rejects.toMatchObject(REFUSED);
    await expect(contents(drive, second)).rejects.toMatchObject(NOT_FOUND);
    await expect(call(drive, 'remove', ['bucket', second])).rejects.toMatchObject(NOT_FOUND);
    await put(drive, first);
    expect(await contents(drive, first)).toEqual([first]);
  });

  it('cannot both be committed after both were staged', async () => {
    const drive = mount(fileSystem);
    const [one, other] = [await stage(drive, first), await stage(drive, second)];
    await commit(drive, one);
    await expect(commit(drive, other)).rejects.toMatchObject(REFUSED);
    expect(await contents(drive, first)).toEqual([first]);
  });

  it('are separate objects on a file system that distinguishes them', async () => {
    const drive = mount({ fold: (name) => name });
    for (const key of [first, second]) await put(drive, key);
    for (const key of [first, second]) expect(await contents(drive, key)).toEqual([key]);
  });
});

it('on a case-insensitive file system, a bucket is not found under a name in another letter case', async () => {
  const drive = mount(IGNORES_CASE);
  await put(drive, 'key');
  await expect(contents(drive, 'key', 'BUCKET')).rejects.toMatchObject({ code: 'volume-not-found' });
});

it('a key that the file system would store under another spelling is refused and leaves nothing', async () => {
  const drive = mount({ ...IGNORES_FORM, store: (name) => name.normalize('NFD') });
  await expect(put(drive, 'caf\u00e9')).rejects.toMatchObject(REFUSED);
  expect(await call(drive, 'listDir', ['bucket', ''])).toEqual([]);
});
