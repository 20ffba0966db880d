/** The calls that a transaction makes on each drive, when others fail or are late. */
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { silentLog, StorageError } from '../../../../src/shared/base/index.js';
import type { Drive } from '../../../../src/engine/drive/index.js';
import { DriveQueues } from '../../../../src/engine/store/encode/drive-queues.js';
import {
  runTransaction,
  type TransactionRequest,
  type TransactionResult,
} from '../../../../src/engine/store/commit/transaction.js';
import { objectEntry, scriptedSet, uuid, type ScriptedDrive } from '../../../support/doubles/scripted-drive.js';
import { SETUP } from '../../../support/doubles/held-lock.js';

const PUT = { kind: 'put', entry: objectEntry(5) } as const;
const DONE = 'stage, commit, settle';
const DROPPED = 'stage, settle';
const JOURNALED = 'stage, commit traced, noteMissed 3, settle';

/** A set of four drives with a write quorum of three. */
class Writer extends DriveQueues {
  readonly drives = scriptedSet(...[0, 1, 2, 3].map(() => [PUT.entry])).drives;
  readonly last: ScriptedDrive = this.drives[3]!;
  readonly warnings: unknown[] = [];
  isLastOverdue = false;

  override isOverdue(drive: Drive): boolean {
    return this.isLastOverdue && drive.endpoint === this.last.endpoint;
  }

  write(more: Partial<TransactionRequest> = {}): Promise<TransactionResult> {
    const drives = this.drives as unknown as Drive[];
    const names = { id: uuid(9), bucket: 'b', key: 'k', volume: 'b', path: 'k', what: 'Writing', lock: SETUP };
    const log = { ...silentLog, warn: (_: string, details?: object) => this.warnings.push(details) };
    return runTransaction(this, { ...names, drives, changes: () => drives.map(() => PUT), quorum: 3, ...more }, log);
  }

  async changes(): Promise<string[]> {
    await this.idle(this.drives as never);
    await setImmediate();
    return this.drives.map(({ changes }) => changes);
  }
}

it('a transaction on healthy drives is committed and then cleaned up on every drive', async () => {
  const writer = new Writer();
  expect(await writer.write()).toEqual({ committed: [0, 1, 2, 3], missed: [], unreachable: [], changed: true });
  expect(await writer.changes()).toEqual([DONE, DONE, DONE, DONE]);
});

describe('the other drives record in their heal journals that a drive missed a change', () => {
  it.each<[string, (drive: ScriptedDrive) => unknown, string, number[], number]>([
    ['is offline', (drive) => (drive.state = 'offline'), 'settle', [3], 0],
    ['cannot stage it', (drive) => (drive.failures['stage'] = ['drive-full']), DROPPED, [], 1],
  ])('if that drive %s', async (_, prepare, changes, unreachable, warnings) => {
    const writer = new Writer();
    prepare(writer.last);
    expect(await writer.write()).toEqual({ committed: [0, 1, 2], missed: [3], unreachable, changed: true });
    expect(await writer.changes()).toEqual([JOURNALED, JOURNALED, JOURNALED, changes]);
    expect(writer.warnings).toHaveLength(warnings);
  });

  it('if its shards could not be written, or only some of them', async () => {
    const [skipped, incomplete] = [new Writer(), new Writer()];
    await skipped.write({ changes: () => [PUT, PUT, PUT, new StorageError('drive-faulty', 'broken')] });
    expect(await skipped.changes()).toEqual([JOURNALED, JOURNALED, JOURNALED, 'settle']);
    expect(skipped.warnings).toEqual([{ drive: 'd3', bucket: 'b', key: 'k', reason: 'broken' }]);
    await incomplete.write({ incomplete: [3] });
    expect(await incomplete.changes()).toEqual([JOURNALED, JOURNALED, JOURNALED, JOURNALED]);
  });

  it('if its slot is empty', async () => {
    const writer = new Writer();
    const drives = [...writer.drives.slice(0, 3), undefined] as never;
    expect(await writer.write({ drives })).toMatchObject({ missed: [3], unreachable: [3] });
    expect(await writer.changes()).toEqual([JOURNALED, JOURNALED, JOURNALED, '']);
  });

  it('unless the write changed nothing on any drive', async () => {
    const writer = new Writer();
    for (const drive of writer.drives) drive.stageResult = { changed: false };
    writer.last.state = 'offline';
    expect(await writer.write()).toMatchObject({ committed: [0, 1, 2], changed: false });
    expect(await writer.changes()).toEqual([DROPPED, DROPPED, DROPPED, 'settle']);
    writer.drives[0]!.stageResult = { changed: true };
    expect(await writer.write()).toMatchObject({ changed: true });
  });
});

it('a transaction is dropped on all drives if it lacks a quorum, has lost its lock or turns out to be unnecessary', async () => {
  const writers = [new Writer(), new Writer(), new Writer()] as const;
  for (const drive of writers[0].drives.slice(2)) drive.failures['stage'] = ['drive-faulty'];
  await expect(writers[0].write()).rejects.toMatchObject({ code: 'write-quorum' });
  const lock = { check: () => Promise.reject(new Error('lost')) } as never;
  await expect(writers[1].write({ lock })).rejects.toThrow('lost');
  expect(await writers[2].write({ isNeeded: (before) => before.length !== 4 })).toMatchObject({ changed: false });
  for (const writer of writers) expect(await writer.changes()).toEqual([DROPPED, DROPPED, DROPPED, DROPPED]);
});

describe('a failed commit', () => {
  it.each([
    [1, false, [], 'stage, commit, commit, settle'],
    [2, false, [3], 'stage, commit, commit'],
    [1, true, [3], 'stage, commit'],
  ])(
    'is retried once on a drive, but only while the lock is held (failures: %i, lock lost: %s)',
    async (count, aborted, missed, changes) => {
      const writer = new Writer();
      writer.last.failures['commit'] = Array.from({ length: count }, () => 'drive-faulty');
      expect(await writer.write({ lock: { check: () => {}, signal: { aborted } } as never })).toMatchObject({ missed });
      expect((await writer.changes())[3]).toBe(changes);
    },
  );

  it('is left to recovery on all drives if it has no quorum', async () => {
    const writer = new Writer();
    for (const drive of writer.drives.slice(2)) drive.failures['commit'] = ['drive-faulty', 'drive-faulty'];
    await expect(writer.write()).rejects.toMatchObject({ code: 'write-quorum' });
    expect((await writer.changes()).join()).not.toContain('settle');
  });
});

it.each([
  [[undefined, 3n, 4n, 2n], [undefined]],
  [
    [4n, 5n, undefined, 3n],
    [undefined, 5n],
  ],
  [
    [6n, 8n, 7n, undefined],
    [undefined, 8n],
  ],
])(
  'a new version is staged again with a later time if a drive already has a version that is at least as new: %s',
  async (times, asked) => {
    const writer = new Writer();
    for (const [slot, newestModTimeNs] of times.entries())
      writer.drives[slot]!.stageResult = { changed: true, ...(newestModTimeNs && { newestModTimeNs }) };
    const seen: unknown[] = [];
    const changes = (newest: bigint | undefined): (typeof PUT)[] => (seen.push(newest), [PUT, PUT, PUT, PUT]);
    expect(await writer.write({ changes, modTimeNs: () => 5n })).toMatchObject({ missed: [] });
    expect([seen, (await writer.changes())[0]]).toEqual([asked, asked.length === 1 ? DONE : `stage, ${DONE}`]);
  },
);

it('a transaction leaves a free version (the record that tiered data must be deleted), unless another pool uses that data', async () => {
  const writer = new Writer();
  const ids: unknown[] = [];
  writer.last.stage = (...call: unknown[]) => {
    ids.push((call[3] as { freeVersionId?: string }).freeVersionId);
    return Promise.resolve({ changed: true });
  };
  await writer.write();
  await writer.write({ keepsTierData: true });
  expect(ids).toEqual([uuid(9), undefined]);
});

describe('a slow drive that finishes preparing (staging) a write only after the write was acknowledged', () => {
  const REMOVE = { kind: 'remove', versionId: uuid(5) } as const;
  const others = [objectEntry(5, { modTimeNs: 6n }), objectEntry(4, { modTimeNs: 5n })];

  it.each<[string, bigint | undefined, number, Partial<TransactionRequest>, boolean]>([
    ['has the same previous version as the others', 2n, 0, {}, true],
    ['has a newer version', 3n, 3, {}, false],
    ['changes a version in place', 2n, 3, { isInPlace: true }, false],
    ['lacks the object while a majority shows the new version', undefined, 3, {}, true],
    ['lacks the object, which may have been deleted since', undefined, 2, {}, false],
    ['removes a version', undefined, 0, { changes: () => [REMOVE, REMOVE, REMOVE, REMOVE] }, true],
  ])(
    'commits the write only if that cannot undo a later change: the drive %s',
    async (_, newestModTimeNs, showing, more, commits) => {
      const writer = new Writer();
      for (const [slot, drive] of writer.drives.entries()) {
        drive.stageResult = { changed: true, newestModTimeNs: 2n };
        drive.held = slot < showing ? [objectEntry(7), PUT.entry] : others;
      }
      writer.last.stageResult = { changed: true, ...(newestModTimeNs && { newestModTimeNs }) };
      writer.isLastOverdue = true;
      const resume = writer.last.pause('stage');
      expect(await writer.write(more)).toMatchObject({ missed: [3], unreachable: [] });
      resume();
      expect(await writer.changes()).toEqual([JOURNALED, JOURNALED, JOURNALED, commits ? JOURNALED : DROPPED]);
      expect(writer.warnings).toHaveLength(commits ? 0 : 1);
    },
  );
});
