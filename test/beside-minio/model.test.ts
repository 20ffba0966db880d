// @module-tag exhaustive
/**
 * Sends the random steps of the bucket model tests (test/engine/store/model) to MinIO and to mts through the S3 API,
 * and compares each server with the model.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { it } from 'vitest';

import type { LifecycleRule, Versioning } from '../../src/shared/bucket/index.js';
import type { S3 } from '../../src/shared/client/index.js';
import { Session } from '../../src/cli/operations/index.js';
import { putLifecycle } from '../../src/cli/operations/lifecycle/index.js';
import { ManualClock } from '../support/doubles/manual-clock.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { expire } from '../support/models/bucket/expiry.js';
import { Model } from '../support/models/bucket/model.js';
import { below, rulesOf } from '../support/models/bucket/rules.js';
import { expectSame, stepsOfNow, stepsOfThePast } from '../support/models/bucket/steps.js';
import { S3Bucket } from './s3-bucket.js';
import { MINIO } from './servers.js';

const SEQUENCES = 2000;

/** A bucket can have 1,000 rules. */
const EXPIRING_MAX = 500;
/** MinIO scans a folder in every sixteenth scan cycle, and starts up to one cycle per second. */
const WALKS_MS = 30_000;
const TRIES_MAX = 36;

const BUCKETS: Record<string, Versioning> = { plain: 'unversioned', versions: 'enabled', locked: 'enabled' };

for (const { name, tags, env, launch, steps } of [
  {
    name: 'MinIO',
    tags: ['calibration'],
    env: { MINIO_CI_CD: '1', MINIO_SCANNER_SPEED: 'fastest' },
    launch: { program: MINIO },
    steps: stepsOfThePast,
  },
  { name: 'mts', tags: [], env: { MINIO_SCANNER_CYCLE: '1s' }, launch: {}, steps: stepsOfNow },
])
  it(`${name} retains and expires the same versions as the model`, { tags, timeout: 1_800_000 }, async () => {
    using folder = temporaryFolder('model');
    await using server = await ServerProcess.start([join(folder.toString(), 'd1')], env, launch);
    const session = new Session({ configDir: folder.toString() });
    const keys = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
    const s3 = session.s3Of({ name: 'it', url: server.url, ...keys, api: 's3v4', path: 'on', source: '' });
    for (const bucket of Object.keys(BUCKETS)) await s3.createBucket(bucket, { withLock: bucket === 'locked' });

    const reported: { readonly model: Model; readonly real: S3Bucket }[] = [];
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(...Object.entries(BUCKETS)),
        fc.commands(steps, { maxCommands: 12 }),
        async ([bucket, versioning], commands) => {
          const clock = new ManualClock(Math.floor(Date.now() / 1000) * 1000);
          const model = new Model(clock, versioning, bucket === 'locked');
          const real = new S3Bucket(s3, bucket, `${reported.length}/`, steps === stepsOfThePast ? clock : undefined);
          if (bucket === 'versions') await real.setVersioning(versioning);
          await fc.asyncModelRun(() => ({ model, real }), commands);
          await expectSame(model, real);
          reported.push({ model, real });
        },
      ),
      { numRuns: SEQUENCES },
    );

    const rules = fc.sample(rulesOf(fc.integer({ min: 1, max: 6 })), reported.length);
    const expiring = Object.keys(BUCKETS).flatMap((bucket) =>
      reported
        .map((testSet, i) => ({
          ...testSet,
          rules: allVersionsLast(rules[i]!.filter((rule) => bucket !== 'locked' || !takesAll(rule))),
        }))
        .filter(({ real }) => real.bucket === bucket)
        .slice(0, EXPIRING_MAX),
    );
    for (const bucket of Object.keys(BUCKETS)) {
      const ofBucket = expiring.filter(({ real }) => real.bucket === bucket);
      const all = ofBucket
        .flatMap((testSet) => below(testSet.real.prefix, testSet.rules))
        .map((one, i) => ({ ...one, id: `${i}` }));
      await putLifecycle(s3, bucket, { rules: all });
    }
    await nothingGoes(s3);
    for (const { model, real, rules: its } of expiring) {
      model.clock.setOff(0);
      model.clock.pass(1000);
      await expectExpired(model, real, its);
    }
    console.log(`${name}: ${reported.length} sequences, ${expiring.length} of them with rules`);
    session.close();
  });

/** Whether a rule expires all versions of a key. Such rules are incompatible with object lock. */
const takesAll = ({ expiration, deleteMarkerDays }: LifecycleRule): boolean =>
  expiration?.allVersions !== undefined || deleteMarkerDays !== undefined;

/**
 * If several expirations are due, MinIO applies the last rule, whereas the model prefers a rule that expires all
 * versions. Sorting those rules last makes the two agree.
 */
const allVersionsLast = (rules: readonly LifecycleRule[]): LifecycleRule[] =>
  rules.toSorted((a, b) => Number(a.expiration?.allVersions === true) - Number(b.expiration?.allVersions === true));

/** Waits for the expected expirations. Scan cycles take long on a busy server. */
async function expectExpired(model: Model, real: S3Bucket, rules: readonly LifecycleRule[]): Promise<void> {
  const before = [...model.keys];
  for (let tries = 1; ; tries++) {
    const kept = await real.versions();
    // A version that one scan cycle hides behind a marker counts as noncurrent in the next cycle.
    expire(model, rules, kept);
    model.clock.pass(1000);
    expire(model, rules, kept);
    try {
      await expectSame(model, real);
      return;
    } catch (error) {
      if (tries === TRIES_MAX)
        throw new Error(`not what ${JSON.stringify(rules)} leave of ${JSON.stringify(before)}`, { cause: error });
    }
    for (const [key, versions] of before) model.keys.set(key, versions);
    await sleep(5000);
  }
}

/** Waits until full scan cycles remove nothing more. */
async function nothingGoes(s3: S3): Promise<void> {
  let [before, after] = [-1, await countVersions(s3)];
  while (before !== after) {
    await sleep(WALKS_MS);
    [before, after] = [after, await countVersions(s3)];
  }
}

async function countVersions(s3: S3): Promise<number> {
  let count = 0;
  for (const bucket of Object.keys(BUCKETS)) {
    let page = await s3.listVersions(bucket);
    for (; page.next !== undefined; page = await s3.listVersions(bucket, { marker: page.next }))
      count += page.entries.length;
    count += page.entries.length;
  }
  return count;
}
