/**
 * Applies random changes, interrupted commits and heals to one key. Different drives are offline at each step, and
 * nothing heals in the background. A read must return the last acknowledged value, or the value of a later write that
 * failed.
 * @module-tag long
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { isStorageError } from '../../../src/shared/base/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { statObject } from '../../../src/engine/store/get.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { batchesOf } from '../../support/batches.js';
import { sampled, scaled } from '../../support/soak.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';

/**
 * Sets a legal hold status together with each tag. If the order of two metadata records is unknown, the store keeps the
 * stronger lock, and the test must notice if that undoes a change.
 */
const withValue = (metadata: ReadonlyMap<string, string>, tag: string): Map<string, string> =>
  new Map(metadata)
    .set('tag', tag)
    .set('x-amz-object-lock-legal-hold', ['first', '3', '6'].includes(tag) ? 'ON' : 'OFF');

function stepsOf(driveCount: number) {
  const slots = [...Array(driveCount).keys()];
  const some = (minLength: number, maxLength: number) => fc.shuffledSubarray(slots, { minLength, maxLength });
  const half = driveCount / 2;
  const step = fc.record({
    action: fc.constantFrom('change', 'change', 'change', 'change', 'heal', 'overwrite'),
    offline: fc.oneof(some(0, half - 1), some(half - 1, half - 1)),
    /** The writer's commit does not reach these drives. */
    interrupted: fc.oneof(fc.constant<number[]>([]), some(half, driveCount - 1)),
    /** The offline drives of each read that follows. */
    reads: fc.array(some(half - 1, half), { minLength: 2, maxLength: 2 }),
  });
  return fc.noBias(fc.array(step, { minLength: 6, maxLength: 10 }));
}

const RUNS = sampled([6], [4]).flatMap((drives) =>
  batchesOf(scaled(15, 1000), 100).map((batch) => ({ drives, ...batch })),
);

it.each(RUNS)(
  'no acknowledged change of an object is undone while different drives go offline in turn, in a set of $drives drives (seed $seed)',
  async ({ drives: driveCount, ...batch }) => {
    await using testSet = await TestSet.begin(driveCount);
    const { context, faulty } = testSet;
    const set = context.deployment.pools[0]!.sets[0]!;
    const setOffline = (slots: readonly number[]): void =>
      faulty.forEach((drive, slot) => (slots.includes(slot) ? drive.pretend('offline') : drive.behave()));
    const unlessQuorumFails = <T>(work: Promise<T>): Promise<T | undefined> =>
      work.catch((error: unknown) => {
        if (!isStorageError(error, 'read-quorum', 'write-quorum')) throw error;
        return undefined;
      });
    let count = 0;
    const property = fc.asyncProperty(stepsOf(driveCount), async (steps) => {
      const key = `key${++count}`;
      const writes = {
        overwrite: (tag: string) => testSet.put(key, content(100), { metaUser: withValue(new Map(), tag) }),
        change: (tag: string) =>
          updateMetadata(context, BUCKET, key, {}, ({ metaUser, metaSys }) => ({
            metaUser: withValue(metaUser, tag),
            metaSys,
          })),
      };
      const read = async (): Promise<string> => {
        const { metaUser } = await statObject(context, BUCKET, key, {});
        const tag = metaUser.get('tag') ?? '';
        expect(metaUser).toEqual(withValue(metaUser, tag));
        return tag;
      };
      setOffline([]);
      await writes.overwrite('first');
      let possible = ['first'];
      for (const [index, { action, offline, interrupted, reads }] of steps.entries()) {
        setOffline(offline);
        if (action === 'heal')
          await unlessQuorumFails(
            healObject({ context, set, volume: BUCKET, path: key }, { isDryRun: false, scan: 'normal' }),
          );
        else {
          // An interrupted overwrite may take effect after later changes, which the model does not allow for.
          if (action === 'change' || index === steps.length - 1)
            for (const slot of interrupted) faulty[slot]!.misbehave('commit', { fail: 'drive-faulty' });
          if ((await unlessQuorumFails(writes[action](`${index}`))) !== undefined) possible = [];
          possible.push(`${index}`);
        }
        await testSet.idle();
        // A real drive learns that the writer has gone, and then lets a read complete its commit.
        if (action === 'overwrite' && index === steps.length - 1)
          for (const { inner } of faulty) await inner.listStaged({ abandonedMs: 0 });
        // After an overwrite, half of the drives can have too few shards, and a read would wait for a commit.
        const isOneVersion = steps.slice(0, index + 1).every((step) => step.action !== 'overwrite');
        for (const slots of isOneVersion ? reads : [[]]) {
          setOffline(slots);
          expect(possible).toContain(await read());
        }
      }
    });
    await fc.assert(property, { ...batch, endOnFailure: true });
  },
);
