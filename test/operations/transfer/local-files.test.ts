import { execFileSync, spawn } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  existsSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { fileSource, type ByteSource } from '../../../src/operations/transfer/byte-source.js';
import { moveItem } from '../../../src/operations/transfer/move.js';
import { receiveObject } from '../../../src/operations/transfer/receive.js';
import { transferContext } from '../../../src/operations/transfer/run.js';

let root: string;
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-files-'))));
afterEach(() => rmSync(root, { recursive: true }));
const path = (name: string): string => join(root, name);

function source(content: string, name = 'source'): ByteSource {
  writeFileSync(path(name), content);
  return fileSource(path(name), statSync(path(name), { bigint: true }));
}
const context = () => ({ ...transferContext(path('config'), new AbortController().signal), onBytes: () => {} });
const receive = (content: string, name: string): Promise<void> =>
  receiveObject(source(content), path(name), undefined, context(), () => Promise.resolve());

describe('the target of a download', () => {
  it('may have a name of 255 bytes', async () => {
    const name = 'é'.repeat(127);
    await receive('new', `${name}x`);
    expect(readFileSync(path(`${name}x`), 'utf8')).toBe('new');
  });

  it('stays a symbolic link, and its target is written, whether or not it exists', async () => {
    writeFileSync(path('real'), 'old');
    symlinkSync('real', path('link'));
    symlinkSync('later', path('dangling'));
    await receive('new', 'link');
    await receive('new', 'dangling');
    expect([readlinkSync(path('link')), readFileSync(path('real'), 'utf8')]).toEqual(['real', 'new']);
    expect([readlinkSync(path('dangling')), readFileSync(path('later'), 'utf8')]).toEqual(['later', 'new']);
  });

  it('a file keeps its mode, and its owner', async () => {
    writeFileSync(path('secret'), 'old');
    chmodSync(path('secret'), 0o640);
    if (process.getuid?.() === 0) execFileSync('chown', ['1234:4321', path('secret')]);
    const before = statSync(path('secret'));
    await receive('new', 'secret');
    const { mode, uid, gid } = statSync(path('secret'));
    expect([mode, uid, gid]).toEqual([before.mode, before.uid, before.gid]);
  });

  it('a named pipe is written once it has a reader', async () => {
    execFileSync('mkfifo', [path('pipe')]);
    const received = receive('through', 'pipe');
    expect(await text(spawn('cat', [path('pipe')]).stdout)).toBe('through');
    await received;
    expect(statSync(path('pipe')).isFIFO()).toBe(true);
  });

  it('a directory is refused, and no temporary file is left', async () => {
    await expect(receive('new', '.')).rejects.toThrow(/is a directory/);
    expect(readdirSync(root)).toEqual(['source']);
  });
});

describe('a file that changes while it is read', () => {
  async function readWhile(change: () => void, size = 2 * 1024 * 1024): Promise<string> {
    const file = source('a'.repeat(size));
    let all = '';
    for await (const chunk of await file.open({ first: 0, last: size - 1 }, new AbortController().signal)) {
      if (all === '') change();
      all += Buffer.from(chunk).toString();
    }
    return all;
  }

  it('is not accepted as complete, whatever its timestamps', async () => {
    const at = new Date(1e12);
    const change = (): void => {
      writeFileSync(path('source'), 'b'.repeat(2 * 1024 * 1024));
      utimesSync(path('source'), at, at);
    };
    await expect(readWhile(change)).rejects.toThrow(/changed while it was being read/);
    await expect(readWhile(() => writeFileSync(path('source'), 'short'))).rejects.toThrow(/changed while/);
  });

  it('is copied in its original state if it was only appended to or renamed', async () => {
    expect(await readWhile(() => appendFileSync(path('source'), 'more'))).toBe('a'.repeat(2 * 1024 * 1024));
    expect(await readWhile(() => linkSync(path('source'), path('other')))).toHaveLength(2 * 1024 * 1024);
    expect(existsSync(path('other'))).toBe(true);
  });
});

it('a move keeps a source that grew after it was read', async () => {
  writeFileSync(path('log'), 'old');
  const [from, to] = [
    { kind: 'local', text: path('log') },
    { kind: 'local', text: path('copy') },
  ] as const;
  const item = { source: from, target: to, sizeBytes: 3, modifiedMs: 0, etag: '' };
  const move = moveItem(item, context().signal, () => {
    writeFileSync(to.text, 'old');
    appendFileSync(from.text, ' and new');
    return Promise.resolve('');
  });
  await expect(move).rejects.toThrow('changed while it was copied');
  expect(readFileSync(from.text, 'utf8')).toBe('old and new');
});
