// @module-tag long
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { completeUpload } from '../../../../src/engine/store/multipart/complete.js';
import { putPart } from '../../../../src/engine/store/multipart/put-part.js';
import { createUpload } from '../../../../src/engine/store/multipart/create.js';
import type { PartInfo } from '../../../../src/engine/store/types.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { healingOf, journalEntries, wanting } from '../../../support/drives/healing-setup.js';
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

  it('is read with one more drive offline: two drives have all parts, and two have each half', async () => {
    for (const away of [0, 1]) {
      testSet.faulty[away]!.pretend('offline');
      expect((await testSet.get('large')).equals(WHOLE), `without drive ${away + 1}`).toBe(true);
      testSet.faulty[away]!.pretend(undefined);
    }
  });

  it('is healed on each of them', async () => {
    // Four drives have an entry for the object on every drive, and one for the upload on those that took the part.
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

it('completes an upload with full redundancy where a drive was replaced after its parts were written', async () => {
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
