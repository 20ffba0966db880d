/** A quota counts what the bucket holds, not what was ever written to it. */
import { expect, it, onTestFinished } from 'vitest';

import { SystemClock, isStorageError } from '../../../../src/shared/base/index.js';
import { createStore } from '../../../../src/engine/store/index.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

const options = { metaUser: new Map<string, string>(), finalize: finalizeWithMd5 };
const REFUSED = 'quota-exceeded';

class SkippingClock extends SystemClock {
  skippedMs = 0;
  override monotonicMs(): number {
    return super.monotonicMs() + this.skippedMs;
  }
}

const outcome = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'ok',
    (error: unknown) => (isStorageError(error) ? error.code : String(error)),
  );

/** A bucket with a quota of 100 bytes. */
async function open() {
  const testSet = await TestSet.begin(4);
  const { deployment, locker, random, log } = testSet.context;
  const clock = new SkippingClock();
  const store = createStore({
    deployment,
    locker,
    clock,
    random,
    log,
    schedule: fastPause,
    scannerCycleMs: () => 1000,
  });
  onTestFinished(async () => {
    await store.healing.close();
    await store.idle();
    await testSet[Symbol.asyncDispose]();
  });
  await store.updateBucket(BUCKET, new Map([['QuotaConfigJSON', Buffer.from('{"quota":100,"quotatype":"hard"}')]]));
  const put = (key: string, size: number): Promise<string> =>
    outcome(store.put(BUCKET, key, body(content(size)), options));
  return { testSet, store, clock, put };
}

it('a quota counts an overwritten object once, also under concurrent writes', async () => {
  const { put } = await open();
  for (let i = 0; i < 3; i++) expect(await put('state', 90)).toBe('ok');
  expect(await Promise.all([1, 2, 3, 4].map(() => put('state', 10)))).toEqual(Array(4).fill('ok'));
  expect([await put('other', 91), await put('other', 90)]).toEqual([REFUSED, 'ok']);
});

it('a quota does not count deleted objects and failed writes', async () => {
  const { store, put } = await open();
  await put('first', 90);
  await store.delete(BUCKET, 'first', {});
  expect(await outcome(store.put(BUCKET, 'cut', body(content(5), { declared: 90 }), options))).toBe('size-mismatch');
  expect([await put('second', 100), await put('third', 1)]).toEqual(['ok', REFUSED]);
});

it('a quota counts every version until it is permanently deleted', async () => {
  const { store, put } = await open();
  const versioning = Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');
  await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', versioning]]));
  const { versionId } = await store.put(BUCKET, 'key', body(content(60)), options);
  await store.delete(BUCKET, 'key', {});
  expect(await put('key', 60)).toBe(REFUSED);
  await store.delete(BUCKET, 'key', { versionId });
  expect(await put('key', 60)).toBe('ok');
});

it('a quota counts a repeated part once, and an aborted upload not at all', async () => {
  const { store, put } = await open();
  for (const ending of ['abort', 'complete', 'complete']) {
    const { uploadId } = await store.createUpload(BUCKET, 'key', options);
    await store.putPart(BUCKET, 'key', uploadId, 1, body(content(60)), options);
    const { etag } = await store.putPart(BUCKET, 'key', uploadId, 1, body(content(60)), options);
    expect(await put('other', 41)).toBe(REFUSED);
    if (ending === 'abort') await store.abortUpload(BUCKET, 'key', uploadId);
    else
      await store.completeUpload(BUCKET, 'key', uploadId, [{ number: 1, etag }], { finalize: () => ({ etag: 'a-1' }) });
  }
  expect([await put('other', 41), await put('other', 40)]).toEqual([REFUSED, 'ok']);
});

it("a quota notices a deletion by another process after a scan, even if the scan's total is unchanged", async () => {
  const { testSet, store, clock, put } = await open();
  const scanned = async (): Promise<void> => {
    const { cycle } = store.healing.scanner();
    await until(() => store.healing.scanner().cycle > cycle + 1);
  };
  await testSet.put('kept', content(10));
  store.healing.start();
  await scanned();
  await store.healing.close();
  expect(await put('gone', 90)).toBe('ok');

  const { deployment, locker, random, log } = testSet.context;
  const other = createStore({
    deployment,
    locker,
    clock,
    random,
    log,
    schedule: fastPause,
    scannerCycleMs: () => 1000,
  });
  await other.delete(BUCKET, 'gone', {});
  const { cycle } = store.healing.scanner();
  other.healing.start();
  await until(() => other.healing.scanner().cycle > cycle + 1);
  await other.healing.close();
  clock.skippedMs = 60_000;
  expect([await put('new', 91), await put('new', 90)]).toEqual([REFUSED, 'ok']);
});

it('a quota ignores the count of a deleted bucket with the same name', async () => {
  const { testSet, store, put } = await open();
  await testSet.put('old', content(90));
  const { cycle } = store.healing.scanner();
  store.healing.start();
  await until(() => store.healing.scanner().cycle > cycle + 1);
  await store.healing.close();
  const { documents } = await store.bucketSettings(BUCKET);
  await store.delete(BUCKET, 'old', {});
  await store.deleteBucket(BUCKET, { force: false });
  await store.makeBucket(BUCKET, {});
  await store.updateBucket(BUCKET, documents);
  expect([await put('new', 101), await put('new', 100)]).toEqual([REFUSED, 'ok']);
});
