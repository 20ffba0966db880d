import fc from 'fast-check';
import { it } from 'vitest';

import type { Versioning } from '../../../../src/shared/bucket/index.js';
import { ManualClock } from '../../../support/doubles/manual-clock.js';
import { FreshDeployment, storeOver } from '../../../support/drives/deployment.js';
import { Model } from '../../../support/models/bucket/model.js';
import { expectSame, steps } from '../../../support/models/bucket/steps.js';
import { StoreBucket } from '../../../support/models/bucket/store-bucket.js';

const BUCKETS: Record<string, { readonly versioning: Versioning; readonly objectLock?: boolean }> = {
  plain: { versioning: 'unversioned' },
  versions: { versioning: 'enabled' },
  locked: { versioning: 'enabled', objectLock: true },
};

async function run(sequences: number): Promise<void> {
  await using fresh = new FreshDeployment(1);
  for (const [bucket, options] of Object.entries(BUCKETS)) await storeOver(fresh).makeBucket(bucket, options);
  let count = 0;
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(...Object.entries(BUCKETS)),
      fc.commands(steps, { maxCommands: 15 }),
      async ([bucket, { versioning, objectLock = false }], commands) => {
        const clock = new ManualClock();
        const store = storeOver(fresh, [], clock);
        const model = new Model(clock, versioning, objectLock);
        const real = new StoreBucket(store, fresh, clock, bucket, `${++count}/`);
        if (bucket === 'versions') await real.setVersioning('enabled');
        await fc.asyncModelRun(() => ({ model, real }), commands);
        await expectSame(model, real);
        await store.idle();
      },
    ),
    { numRuns: sequences },
  );
}

it('a bucket behaves like an in-memory reference model for any sequence of operations', () => run(100));

it(
  'a bucket behaves like an in-memory reference model for 2,000 sequences of operations',
  { tags: ['soak'], timeout: 600_000 },
  () => run(2000),
);
