// @module-tag long
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { completeUpload } from '../../../../src/engine/store/multipart/complete.js';
import { putPart } from '../../../../src/engine/store/multipart/put-part.js';
import { createUpload } from '../../../../src/engine/store/multipart/create.js';
import type { PartInfo } from '../../../../src/engine/store/types.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5, md5 } from '../../../support/drives/test-set.js';
import { healingOf, journalEntries, wanting } from '../../../support/drives/healing-setup.js';
import { scaled } from '../../../support/soak.js';
import { until } from '../../../support/wait.js';

const FULL = 5 * 1024 * 1024;
const WHOLE = Buffer.concat([1, 2, 3, 4].map((number) => content(FULL, number)));

describe('an upload of which different drives missed different parts', () => {
  let testSet: TestSet;
  beforeEach(async () => {
    testSet = await TestSet.begin(6);
    const versioning = 'unversioned' as const;
    const upload = await createUpload(testSet.context, BUCKET, 'large', { versioning, metaUser: new Map() });
    const parts: PartInfo[] = [];
    for (const number of [1, 2, 3, 4]) {
      for (const slot of number <= 2 ? [2, 3] : [4, 5])
        testSet.faulty[slot]!.misbehave('writePart', { fail: 'drive-not-found' });
      parts.push(
        await putPart(testSet.context, BUCKET, 'large', upload.uploadId, number, body(content(FULL, number)), {
          finalize: finalizeWithMd5,
          versioning: () => Promise.resolve(versioning),
        }),
      );
      for (const drive of testSet.faulty) drive.behave();
    }
    await completeUpload(testSet.context, BUCKET, 'large', upload.uploadId, parts, {
      finalize: () => ({ etag: 'x' }),
      versioning: () => Promise.resolve(versioning),
    });
    await testSet.idle();
  });
  afterEach(() => testSet[Symbol.asyncDispose]());

  it('is still readable if one of the only two drives that have all parts is offline', async () => {
    for (const away of [0, 1]) {
      testSet.faulty[away]!.pretend('offline');
      expect((await testSet.get('large')).equals(WHOLE), `without drive ${away + 1}`).toBe(true);
      testSet.faulty[away]!.pretend(undefined);
    }
  });

  it('is healed on every drive that missed a part', async () => {
    // Each of the four drives that missed parts has a heal journal entry for the object on all six drives, and one for
    // the upload on the four drives that stored those parts.
    expect(await journalEntries(testSet)).toBe(4 * 6 + 4 * 4);
    const healing = healingOf(testSet);
    expect(await wanting(healing)).toMatchObject([{ outcome: 'healable' }]);
    healing.start();
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    for (const slot of [0, 1, 2]) testSet.faulty[slot]!.pretend('offline');
    expect((await testSet.get('large')).equals(WHOLE)).toBe(true);
  });
});

it('the store completes an upload with full redundancy where a drive was replaced after its parts were written', async () => {
  await using testSet = await TestSet.begin(4);
  const healing = healingOf(testSet);
  const bytes = content(700_000);
  const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');
  const { uploadId } = await createUpload(testSet.context, BUCKET, 'key', {
    versioning: 'unversioned',
    metaUser: new Map(),
    storageClass: 'REDUCED_REDUNDANCY',
  });
  const part = await putPart(testSet.context, BUCKET, 'key', uploadId, 1, body(bytes), {
    finalize: finalizeWithMd5,
    versioning,
  });
  await testSet.idle();
  rmSync(join(testSet.paths[3]!, '.minio.sys/multipart'), { recursive: true });
  await completeUpload(testSet.context, BUCKET, 'key', uploadId, [part], {
    finalize: () => ({ etag: 'x' }),
    versioning,
  });
  // The heal journal was never started.
  await healing.noticed.idle();
  testSet.faulty[0]!.pretend('offline');
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  await healing.close();
});

describe('an upload whose parts one drive missed, and whose completion another misses', () => {
  const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');

  /** Drive 1 misses every part. Returns the content, and the call that completes the upload. */
  async function upload(testSet: TestSet, count: number, size: number): Promise<[Buffer, () => Promise<unknown>]> {
    const { context, faulty } = testSet;
    const { uploadId } = await createUpload(context, BUCKET, 'key', { versioning: 'unversioned', metaUser: new Map() });
    const contents = Array.from({ length: count }, (_, index) => content(size, index));
    const parts: PartInfo[] = [];
    faulty[0]!.pretend('offline');
    for (const [index, bytes] of contents.entries()) {
      const finalize = (): { etag: string; clientSize: number } => ({ etag: md5(bytes), clientSize: FULL });
      parts.push(await putPart(context, BUCKET, 'key', uploadId, index + 1, body(bytes), { finalize, versioning }));
    }
    await testSet.idle();
    faulty[0]!.behave();
    const options = { finalize: () => ({ etag: 'x' }), versioning };
    return [Buffer.concat(contents), () => completeUpload(context, BUCKET, 'key', uploadId, parts, options)];
  }

  it.each([
    { count: 8, size: FULL },
    { count: scaled(200, 2000), size: 1000 },
  ])('survives the loss of one more drive, with $count parts', async ({ count, size }) => {
    await using testSet = await TestSet.begin(4);
    const [bytes, complete] = await upload(testSet, count, size);
    testSet.faulty[1]!.pretend('offline');
    await complete();
    // A listing for each part would make the cost quadratic.
    expect(testSet.faulty[3]!.counts.get('listDir')).toBeLessThan(count / 2 + 20);
    testSet.faulty[2]!.pretend('offline');
    expect((await testSet.get('key')).equals(bytes)).toBe(true);
  });

  it('is refused while the missing shards cannot be rebuilt, and can be completed later', async () => {
    await using testSet = await TestSet.begin(4);
    const [bytes, complete] = await upload(testSet, 2, 1000);
    testSet.faulty[0]!.misbehave('commitPart', { fail: 'drive-faulty' });
    testSet.faulty[1]!.pretend('offline');
    await expect(complete()).rejects.toMatchObject({ code: 'write-quorum' });
    testSet.faulty[1]!.behave();
    await complete();
    expect((await testSet.get('key')).equals(bytes)).toBe(true);
  });

  it.each([
    { fault: { fail: 'drive-faulty' }, isAcknowledged: false },
    { fault: { delayMs: 3000 }, isAcknowledged: true },
  ] as const)(
    'is acknowledged only if enough drives commit their shards, so a slow commit counts and a failed one does not: $fault',
    async ({ fault, isAcknowledged }) => {
      await using testSet = await TestSet.begin(4);
      const { context, faulty } = testSet;
      const { uploadId } = await createUpload(context, BUCKET, 'key', {
        versioning: 'unversioned',
        metaUser: new Map(),
      });
      const parts: PartInfo[] = [];
      for (const slot of [0, 1]) {
        faulty[slot]!.pretend('offline');
        const options = { finalize: finalizeWithMd5, versioning };
        parts.push(await putPart(context, BUCKET, 'key', uploadId, slot + 1, body(content(FULL, slot)), options));
        await testSet.idle();
        faulty[slot]!.behave();
      }
      faulty[2]!.misbehave('commit', fault);
      const options = { finalize: () => ({ etag: 'x' }), versioning };
      const completion = completeUpload(context, BUCKET, 'key', uploadId, parts, options);
      expect(await completion.then(Boolean, () => false)).toBe(isAcknowledged);
    },
  );
});
