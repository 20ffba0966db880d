/** Every write needs a token that proves that a lock is held. A system document changes only under its own lock. */
import { readFileSync } from 'node:fs';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';

import { LocalLocker, type Guard, type Held, type unshared } from '../../../src/engine/cluster/index.js';
import type { TransactionRequest } from '../../../src/engine/store/commit/transaction.js';
import { documentsOf, type Documents } from '../../../src/engine/store/documents.js';
import type { SiteContext } from '../../../src/server/sites/index.js';
import { StorageError } from '../../../src/shared/base/index.js';
import { heldLock, SETUP } from '../../support/doubles/held-lock.js';
import { FreshDeployment } from '../../support/drives/deployment.js';
import { contextOver } from '../../support/drives/test-set.js';
import { sourcesMatching } from '../../support/source-search.js';

const PATH = 'mts/counter';
const COUNTER = {
  encode: (count: number) => Buffer.from(String(count)),
  decode: (bytes: Uint8Array) => Number(Buffer.from(bytes).toString()),
};

function open() {
  const deployment = new FreshDeployment(4);
  const context = contextOver(deployment.deployment);
  onTestFinished(async () => {
    await context.driveQueues.idle(deployment.drives);
    await deployment[Symbol.asyncDispose]();
  });
  return { documents: documentsOf(context), drives: deployment.drives };
}

it('a write without a lock token, or with an imitation of one, does not compile', () => {
  expectTypeOf<Omit<TransactionRequest, 'lock'>>().not.toExtend<TransactionRequest>();
  expectTypeOf<[string, Uint8Array]>().not.toExtend<Parameters<Documents['write']>>();
  expectTypeOf<[string]>().not.toExtend<Parameters<Documents['remove']>>();
  expectTypeOf<Pick<Held, keyof Held>>().not.toExtend<Guard>();
  expectTypeOf<ReturnType<typeof unshared>>().not.toExtend<Held>();
  expectTypeOf<SiteContext['store']>().not.toHaveProperty('updateBucket');
  expect(
    sourcesMatching('src', /new (?:Held|Guard)\(/).filter((file) => !file.startsWith('engine/cluster/locks/')),
  ).toEqual([]);
});

describe('updating a system document', () => {
  it('loses none of several concurrent edits', async () => {
    const { documents } = open();
    await Promise.all(Array.from({ length: 8 }, () => documents.update(PATH, COUNTER, (count = 0) => count + 1)));
    expect(await documents.load(PATH, COUNTER)).toBe(8);
  });

  it('writes nothing if the edit changes nothing or fails', async () => {
    const { documents } = open();
    await documents.write(PATH, COUNTER.encode(1), SETUP);
    const before = await documents.find(PATH);
    await documents.update(PATH, COUNTER, (count) => count);
    await documents.update(PATH, COUNTER, () => undefined);
    await expect(documents.update(PATH, COUNTER, () => Promise.reject(new Error('refused')))).rejects.toThrow(
      'refused',
    );
    expect(await documents.find(PATH)).toEqual(before);
  });
});

it('the store refuses a lock token that is used after its lock was released', async () => {
  const { documents } = open();
  await documents.write(PATH, COUNTER.encode(1), SETUP);
  const released = await new LocalLocker().acquire(['name'], 'write', { timeoutMs: 1000 });
  released.release();
  await expect(documents.write(PATH, COUNTER.encode(2), released)).rejects.toThrow('the lock was released');
  await expect(documents.remove(PATH, released)).rejects.toThrow('the lock was released');
  expect(await documents.load(PATH, COUNTER)).toBe(1);
});

it('the store checks that its lock is still held once for simultaneous writes to several drives, and again before a later write', async () => {
  const { drives } = open();
  const check = vi.fn<() => void>();
  const lock = heldLock({ check });
  await Promise.all(drives.map((drive) => lock.on(drive).makeVolume('docs')));
  expect(check).toHaveBeenCalledOnce();
  check.mockImplementation(() => {
    throw new StorageError('write-quorum', 'the lock was lost');
  });
  await expect(lock.on(drives[0]!).deleteVolume('docs', { force: true })).rejects.toThrow('the lock was lost');
  expect(await drives[0]!.statVolume('docs')).toMatchObject({ name: 'docs' });
});

/** The calls in `src/engine/store` that change a drive without `Guard.on`, by file, each with the reason. */
const DIRECT_CHANGES: Record<string, [calls: number, reason: string]> = {
  'commit/recovery.ts': [1, 'checks its lock once before it commits on all drives'],
  'commit/transaction.ts': [2, 'checks its lock once; late drives commit after the release'],
  'multipart/commit-part.ts': [1, 'checks its lock once; late drives commit after the release'],
  'read/interrupted.ts': [1, 'repeats a commit that its writer had decided on'],
  'heal/generations.ts': [1, "the drive's own bookkeeping"],
  'heal/tracker-file.ts': [1, "the drive's own bookkeeping"],
  'heal/quarantine.ts': [4, 'changes only quarantine entries'],
  'repair/quarantine-entry.ts': [2, 'changes only quarantine entries'],
  'losses/loss-list.ts': [2, 'the mark of a lost version, which never changes'],
  'losses/deletion-marks.ts': [
    2,
    "each drive's own mark that a lost version was deleted, which holds that version's time",
  ],
  'pools/align-buckets.ts': [2, 'empty directories in pools that take no objects'],
  'pools/queue-files.ts': [1, "copies this node's own event queues"],
  'space/reclaim.ts': [1, 'only checks an orphan'],
};

it('the store changes drives only through a lock token, apart from the listed exceptions', () => {
  const call =
    /(?:[dD]rive|target|other|drives\[\w+\])\??\.(?:makeVolume|deleteVolume|writeFile|moveData|commit|commitPart|handleOrphan|remove(?=\((?:SYSTEM_VOLUME|volume|[\w.]*bucket)))\(/;
  const found = sourcesMatching('src/engine/store', call).map((file) => [
    file,
    readFileSync(`src/engine/store/${file}`, 'utf8').split(call).length - 1,
  ]);
  expect(Object.fromEntries(found)).toEqual(
    Object.fromEntries(Object.entries(DIRECT_CHANGES).map(([file, [calls]]) => [file, calls])),
  );
});
