import { appendFileSync, mkdtempSync, readdirSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SessionStore, type SessionPart } from '../../../../src/cli/operations/transfer/sink/sessions.js';

const TARGET = 'http://h/b/k';
const part: SessionPart = { number: 1, segment: { first: 0, last: 9, name: 'crc32', hex: '00000000' }, etag: 'e' };
/** Above the largest process ID of Linux. */
const ENDED_PID = 2 ** 22 + 1;

describe('a transfer session', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'transfers-'));
    new SessionStore(folder).create(TARGET, { stamp: 'one', handle: 'upload-1' })?.add(part);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const onlyFile = (): string => join(folder, readdirSync(folder)[0]!);
  /** Gives the session to another process, in this PID namespace unless one is named. */
  const setOwner = (pid: number, namespace = '$1'): void =>
    renameSync(
      onlyFile(),
      onlyFile().replace(/\.(\w{12})-\d+-\w{8}-(?=\d+\.jsonl$)/, `.${namespace}-${pid}-00000000-`),
    );
  const takeOver = (stamp: string, target = TARGET): unknown => {
    const { resumable, obsolete } = new SessionStore(folder).takeOver(target, stamp);
    return resumable === undefined ? obsolete.map(({ handle }) => handle) : [...resumable.parts.values()];
  };

  it('of a process that has ended is resumed with its finished parts, by only one later run', () => {
    setOwner(ENDED_PID);
    expect([takeOver('one'), takeOver('one')]).toEqual([[part], []]);
  });

  it('is obsolete if the source has changed, and is not used for another target', () => {
    setOwner(ENDED_PID);
    expect([takeOver('one', 'http://h/b/other'), takeOver('two')]).toEqual([[], ['upload-1']]);
  });

  it('survives a last line that was cut off', () => {
    setOwner(ENDED_PID);
    appendFileSync(onlyFile(), '{"number":2,"segment":{"fi');
    expect(takeOver('one')).toEqual([part]);
  });

  it('is removed if it is not readable', () => {
    setOwner(ENDED_PID);
    writeFileSync(onlyFile(), 'garbage\n');
    expect([takeOver('one'), readdirSync(folder)]).toEqual([[], []]);
  });

  it('that a running process owns is not taken over until it has been idle for a long time', () => {
    setOwner(process.ppid);
    expect([takeOver('one'), takeOver('two')]).toEqual([[], []]);
    utimesSync(onlyFile(), 1, 1);
    expect(takeOver('two')).toEqual(['upload-1']);
  });

  it('that a process in another PID namespace owns is resumed for the same source, but not discarded for a changed one', () => {
    setOwner(process.pid, '0'.repeat(12));
    expect([takeOver('two'), takeOver('one')]).toEqual([[], [part]]);
  });

  it('is resumed by its own process once that has released it', () => {
    const store = new SessionStore(folder);
    expect(store.takeOver('other', 'one').resumable).toBeUndefined();
    store.create('other', { stamp: 'one', handle: 'upload-2' })?.release();
    expect(store.takeOver('other', 'one').resumable?.handle).toBe('upload-2');
  });

  it('is not saved, and causes no error, if its directory cannot be written', () => {
    const head = { stamp: '', handle: 'upload-2' };
    expect(new SessionStore(join(onlyFile(), 'below-a-file')).create(TARGET, head)).toBeUndefined();
    const session = new SessionStore(folder).create(TARGET, head)!;
    rmSync(folder, { recursive: true });
    writeFileSync(folder, '');
    expect(() => [session.add(part), session.remove()]).not.toThrow();
  });
});
