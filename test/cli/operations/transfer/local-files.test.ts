import { execFileSync, spawn } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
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
import { copy, contextIn, local } from '../../../support/clients/copy.js';

let root: string;
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-files-'))));
afterEach(() => rmSync(root, { recursive: true }));
const path = (name: string): string => join(root, name);

const MIB = 1024 * 1024;
const read = (name: string): string => readFileSync(path(name), 'utf8');
const temporaries = (): string[] => readdirSync(root).filter((name) => name.endsWith('.part.mts'));

/** Copies the file `source` with this content to `name`. */
function receive(content: string, name: string, choices: Parameters<typeof copy>[3] = {}): Promise<unknown> {
  writeFileSync(path('source'), content);
  return copy(local(path('source')), local(path(name)), contextIn(path('config')), choices);
}

/** Calls `change` during the first `count` reads of the source. */
function during(change: () => void, count = 1): { onBytes: (bytes: number) => void } {
  let [total, calls] = [0, 0];
  return {
    onBytes: (bytes) => {
      if (total === 0 && calls++ < count) change();
      total += bytes;
    },
  };
}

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

  it('keeps its mode and owner if it is an existing file', async () => {
    writeFileSync(path('secret'), 'old');
    chmodSync(path('secret'), 0o640);
    if (process.getuid?.() === 0) execFileSync('chown', ['1234:4321', path('secret')]);
    const before = statSync(path('secret'));
    await receive('new', 'secret');
    const { mode, uid, gid } = statSync(path('secret'));
    expect([mode, uid, gid]).toEqual([before.mode, before.uid, before.gid]);
  });

  it('may be a named pipe, which is written once it has a reader', async () => {
    execFileSync('mkfifo', [path('pipe')]);
    const received = receive('through', 'pipe');
    expect(await text(spawn('cat', [path('pipe')]).stdout)).toBe('through');
    await received;
    expect(statSync(path('pipe')).isFIFO()).toBe(true);
  });

  it('is refused if it is a directory, and no temporary file is left', async () => {
    await expect(receive('new', '.')).rejects.toThrow(/is a directory/);
    expect(readdirSync(root)).toEqual(['source']);
  });
});

it('a file that states a size of 0 but has content is refused, not taken as empty', async () => {
  const attempt = copy(local('/proc/self/status'), local(path('copy')), contextIn(path('config')));
  await expect(attempt).rejects.toThrow('states a size of 0');
  expect(readdirSync(root)).toEqual([]);
});

describe('temporary files', () => {
  const OLD = 'a'.repeat(2 * MIB);

  it('that another process removes during a download do not prevent the download from completing', async () => {
    await receive(
      OLD,
      'copy',
      during(() => rmSync(path(temporaries()[0]!))),
    );
    expect([read('copy') === OLD, temporaries()]).toEqual([true, []]);
  });

  it('have the restrictive mode of the file that they replace while they are being written', async () => {
    writeFileSync(path('secret'), 'old', { mode: 0o600 });
    const modes: number[] = [];
    await receive(
      OLD,
      'secret',
      during(() => modes.push(statSync(path(temporaries()[0]!)).mode & 0o777)),
    );
    expect(modes).toEqual([0o600]);
  });

  it('do not replace a target file that appears during the transfer, if overwriting is disabled', async () => {
    const choices = { keepsExisting: true, isMove: true, ...during(() => writeFileSync(path('copy'), 'other')) };
    expect(await receive(OLD, 'copy', choices)).toBeUndefined();
    expect([read('copy'), read('source') === OLD, temporaries()]).toEqual(['other', true, []]);
  });

  it('of other runs are removed unless they are in use or can be resumed', async () => {
    let own = '';
    await receive(
      OLD,
      'copy',
      during(() => ([own = ''] = temporaries())),
    );
    const [, target, namespace] = /^\.(\w+)\.(\w+)-/.exec(own) ?? [];
    const [other, container, ended] = ['0'.repeat(16), '0'.repeat(12), 2 ** 22 + 1];
    const kept = [
      `.${target}.${namespace}-${process.ppid}-00000000-1.part.mts`,
      `.${other}.${namespace}-${ended}-00000000-1r.part.mts`,
      `.${other}.${container}-1-00000000-1.part.mts`,
      '.notes.part.mts',
    ];
    const removed = [
      `.${target}.${namespace}-${ended}-00000000-1r.part.mts`,
      `.${target}.${container}-1-00000000-1.part.mts`,
      `.${target}.part.mts`,
      `.${other}.${namespace}-${ended}-00000000-1.part.mts`,
    ];
    mkdirSync(path('used'));
    for (const name of [...kept, ...removed]) writeFileSync(path(`used/${name}`), '');
    await receive('new', 'used/copy');
    expect(readdirSync(path('used')).sort()).toEqual([...kept, 'copy'].sort());
  });
});

describe('a file that changes while it is read', () => {
  const [OLD, NEW] = ['a'.repeat(2 * MIB), 'b'.repeat(2 * MIB)];
  const rewrite = (content: string): void => {
    const { mtime } = statSync(path('source'));
    writeFileSync(path('source'), content);
    utimesSync(path('source'), mtime, mtime);
  };

  it.each([
    ['of the same length', NEW],
    ['shorter', 'short'],
    ['longer', `${NEW}more`],
    ['longer with the same beginning', `${OLD}more`],
  ])('is read again if it becomes %s, whatever its timestamps', async (_, content) => {
    await receive(
      OLD,
      'copy',
      during(() => rewrite(content)),
    );
    expect(read('copy') === content).toBe(true);
  });

  it('is reported if it keeps changing', async () => {
    let count = 0;
    const choices = during(() => rewrite(String(++count).repeat(2 * MIB + count)), Infinity);
    await expect(receive(OLD, 'copy', choices)).rejects.toThrow('changed while it was being read');
    expect(readdirSync(root)).toEqual(['source']);
  });

  it('is copied as it was when it was opened if it keeps being appended to', async () => {
    await receive(
      OLD,
      'copy',
      during(() => appendFileSync(path('source'), 'more'), Infinity),
    );
    expect(read('copy') === `${OLD}more`).toBe(true);
  });

  it.each([
    ['linked', () => linkSync(path('source'), path('other'))],
    ['replaced', () => renameSync(path('next'), path('source'))],
  ])('is copied in its original state if it is %s', async (_, change) => {
    writeFileSync(path('next'), `${NEW}more`);
    await receive(OLD, 'copy', during(change));
    expect(read('copy') === OLD).toBe(true);
  });

  it.each([
    ['keeps growing', () => appendFileSync(path('source'), 'more')],
    ['is replaced', () => renameSync(path('next'), path('source'))],
  ])('is not removed by a move if it %s', async (_, change) => {
    writeFileSync(path('next'), NEW);
    const move = receive(OLD, 'copy', { isMove: true, ...during(change, Infinity) });
    await expect(move).rejects.toThrow('changed while it was copied');
    expect(read('source')).not.toBe(read('copy'));
  });

  it('is skipped if its new modification time no longer passes the age filter', async () => {
    const choices = { isMove: true, planned: { modifiedMs: 1, ages: { beforeMs: 5000 } } };
    expect([await receive(OLD, 'copy', choices), readdirSync(root)]).toEqual([undefined, ['source']]);
  });
});
