/** When the tier journal deletes a remote object, which may be the only copy of a version's data. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { exportVersion, type TierTarget } from '../../../../src/engine/store/index.js';
import { JournalSweep } from '../../../../src/engine/store/tier/journal-sweep.js';
import { TierJournal } from '../../../../src/engine/store/tier/journal.js';
import type { KeyWorkContext } from '../../../../src/engine/store/tier/key-work.js';
import { TierHealth } from '../../../../src/engine/store/tier/tier-health.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { ManualClock } from '../../../support/doubles/manual-clock.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';

const REMOTE = { key: 'key', place: { tier: 'COLD', object: 'remote', versionId: '' } };

/** Adds a journal entry for a remote object. On `holders` of the four drives, a version references that object. */
async function begin(kind: 'upload' | 'bucket', holders: number) {
  const testSet = await TestSet.begin(4);
  const store = storeOver(testSet.context);
  const written = await testSet.put('key', content(100));
  await testSet.idle();
  const fields = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': 'remote' };
  const metaSys = new Map(
    Object.entries(fields).map(([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)]),
  );
  const onTier = { ...written, metaSys };
  await store.importVersion(exportVersion(store, BUCKET, onTier), { inPlace: () => onTier });
  await store.idle();
  for (const path of testSet.paths.slice(holders)) rmSync(join(path, BUCKET, 'key'), { recursive: true });

  const [clock, deleted, failures] = [new ManualClock(), [] as string[], [] as unknown[]];
  const target: Pick<TierTarget, 'remove'> = { remove: ({ object }) => Promise.resolve(void deleted.push(object)) };
  const tiers = { target: () => Promise.resolve(target) };
  const context = { ...testSet.context, clock, tiers } as unknown as KeyWorkContext['context'];
  const journal = new TierJournal(context);
  await journal.add(
    kind === 'upload' ? { kind, bucket: BUCKET, size: 100, ...REMOTE } : { kind, bucket: BUCKET, objects: [REMOTE] },
  );
  await testSet.idle();
  const onFailure: KeyWorkContext['onFailure'] = (_, error) => void failures.push(error);
  const sweep = new JournalSweep(
    { context, journal, health: new TierHealth(context), onFailure } as KeyWorkContext,
    () => {},
  );
  return Object.assign(testSet, {
    clock,
    tiers,
    failures,
    /** Returns the number of deletions so far, and of the entries that remain. */
    async sweep(): Promise<[deletions: number, entries: number]> {
      const entries = await sweep.run(new AbortController().signal);
      return [deleted.length, entries];
    },
  });
}

const DISTURBANCES: Record<string, (testSet: TestSet) => void> = {
  online: () => {},
  offline: ({ faulty }) => faulty[3]!.pretend('offline'),
  rebuilding: ({ context, faulty }) => context.deployment.pools[0]!.sets[0]!.setHealing(faulty[3]!, true),
  failing: ({ faulty }) => void faulty[3]!.misbehave('readXlMeta', { fail: 'drive-timeout' }),
};

it.each<['upload' | 'bucket', number, string, number, number]>([
  ['upload', 4, 'online', 0, 0],
  ['upload', 3, 'offline', 0, 0],
  ['upload', 2, 'online', 0, 1],
  ['upload', 1, 'online', 0, 1],
  ['upload', 0, 'offline', 0, 1],
  ['upload', 0, 'rebuilding', 0, 1],
  ['upload', 0, 'failing', 0, 1],
  ['bucket', 4, 'online', 0, 0],
  ['bucket', 1, 'online', 0, 1],
  ['bucket', 0, 'offline', 1, 0],
])(
  'the tier journal deletes a remote object only if no drive can still reference it, and keeps its entry while that is uncertain: %s entry, %i references, one drive %s',
  async (kind, holders, state, ...outcome) => {
    await using scene = await begin(kind, holders);
    DISTURBANCES[state]!(scene);
    expect([await scene.sweep(), scene.failures]).toEqual([outcome, []]);
  },
);

it('the tier journal deletes the remote object of an interrupted upload a second time after a minute, because the tier may have completed the upload meanwhile', async () => {
  await using scene = await begin('upload', 0);
  expect(await scene.sweep()).toEqual([1, 1]);
  scene.clock.pass(59_999);
  expect(await scene.sweep()).toEqual([1, 1]);
  scene.clock.pass(1);
  expect(await scene.sweep()).toEqual([2, 0]);
});

it.each([
  ['is unreachable', new StorageError('tier-away', 'no response'), 1, 0],
  ['fails unexpectedly', new TypeError('a bug'), 1, 1],
  ['was removed', new StorageError('object-on-tier', 'no such tier'), 0, 0],
])(
  'a tier journal entry is kept unless its tier was removed, and only an unexpected error is reported: the tier %s',
  async (_, error, entries, failures) => {
    await using scene = await begin('bucket', 0);
    scene.tiers.target = () => Promise.reject(error);
    expect([await scene.sweep(), scene.failures.length]).toEqual([[0, entries], failures]);
  },
);
