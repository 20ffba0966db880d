import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { completeUpload } from '../../../src/store/multipart/complete.js';
import { putPart } from '../../../src/store/multipart/put-part.js';
import { createUpload } from '../../../src/store/multipart/create.js';
import type { PartInfo } from '../../../src/store/types.js';
import { BUCKET, Life, body, content, judgeByMd5 } from '../life.js';
import { healingOf, notes, until, wanting } from './healing-life.js';

const FULL = 5 * 1024 * 1024;
const WHOLE = Buffer.concat([1, 2, 3, 4].map((number) => content(FULL, number)));

describe('an upload of which different drives missed different parts', () => {
  let life: Life;
  beforeEach(async () => {
    life = await Life.begin(6);
    const versioning = 'unversioned' as const;
    const upload = await createUpload(life.context, BUCKET, 'large', { versioning, metaUser: new Map() });
    const parts: PartInfo[] = [];
    for (const number of [1, 2, 3, 4]) {
      for (const slot of number <= 2 ? [2, 3] : [4, 5])
        life.naughty[slot]!.misbehave('writePart', { fail: 'drive-not-found' });
      parts.push(
        await putPart(life.context, BUCKET, 'large', upload.uploadId, number, body(content(FULL, number)), {
          judge: judgeByMd5,
          versioning: () => Promise.resolve(versioning),
        }),
      );
      for (const drive of life.naughty) drive.behave();
    }
    await completeUpload(life.context, BUCKET, 'large', upload.uploadId, parts, {
      judge: () => ({ etag: 'x' }),
      versioning: () => Promise.resolve(versioning),
    });
    await life.idle();
  });
  afterEach(() => life[Symbol.asyncDispose]());

  it('is read with one more drive offline: two drives have all parts, and two have each half', async () => {
    for (const away of [0, 1]) {
      life.naughty[away]!.pretend('offline');
      expect((await life.get('large')).equals(WHOLE), `without drive ${away + 1}`).toBe(true);
      life.naughty[away]!.pretend(undefined);
    }
  });

  it('is healed on each of them', async () => {
    expect(await notes(life)).toBe(4 * 6);
    const healing = healingOf(life);
    expect(await wanting(healing)).toMatchObject([{ outcome: 'healable' }]);
    healing.start();
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    for (const slot of [0, 1, 2]) life.naughty[slot]!.pretend('offline');
    expect((await life.get('large')).equals(WHOLE)).toBe(true);
  });
});

it('completes an upload with full redundancy where a drive was replaced after its parts were written', async () => {
  await using life = await Life.begin(4);
  const healing = healingOf(life);
  const bytes = content(700_000);
  const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');
  const { uploadId } = await createUpload(life.context, BUCKET, 'key', {
    versioning: 'unversioned',
    metaUser: new Map(),
    storageClass: 'REDUCED_REDUNDANCY',
  });
  const part = await putPart(life.context, BUCKET, 'key', uploadId, 1, body(bytes), { judge: judgeByMd5, versioning });
  await life.idle();
  rmSync(join(life.paths[3]!, '.minio.sys/multipart'), { recursive: true });
  await completeUpload(life.context, BUCKET, 'key', uploadId, [part], { judge: () => ({ etag: 'x' }), versioning });
  // The heal journal was never started.
  await healing.noticed.idle();
  life.naughty[0]!.pretend('offline');
  expect((await life.get('key')).equals(bytes)).toBe(true);
  await healing.close();
});
