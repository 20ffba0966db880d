// @module-tag long
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { PART_SIZE_MIN } from '../../../../src/shared/base/index.js';
import type { ObjectVersion } from '../../../../src/shared/format/index.js';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import type { HealScan } from '../../../../src/engine/store/repair/types.js';
import { completeUpload } from '../../../../src/engine/store/multipart/complete.js';
import { createUpload } from '../../../../src/engine/store/multipart/create.js';
import { listParts } from '../../../../src/engine/store/multipart/list-parts.js';
import { putPart } from '../../../../src/engine/store/multipart/put-part.js';
import { encodeInline } from '../../../../src/engine/store/encode/inline-shards.js';
import { ObjectFiles, filesBelow } from '../../../support/drives/damage.js';
import { BUCKET, TestSet, body, content, md5 } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

const KEY = 'key';
const SIZE = 30_000;
const ENCRYPTED = new Map([['X-Minio-Internal-Server-Side-Encryption-Iv', Buffer.from('iv')]]);
const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');

class Upload {
  readonly parts: { number: number; etag: string; bytes: Buffer }[] = [];
  version!: ObjectVersion;

  private constructor(
    readonly testSet: TestSet,
    readonly id: string,
  ) {}

  static async begin(testSet: TestSet, metaSys = new Map<string, Buffer>()): Promise<Upload> {
    const options = { versioning: 'unversioned', metaUser: new Map(), metaSys } as const;
    return new Upload(testSet, (await createUpload(testSet.context, BUCKET, KEY, options)).uploadId);
  }

  get bytes(): Buffer {
    return Buffer.concat(this.parts.map(({ bytes }) => bytes));
  }

  /** The drives in `offline` miss the part. */
  async put(number: number, bytes: Buffer, offline: readonly number[] = [], etag = md5(bytes)): Promise<void> {
    const { testSet } = this;
    for (const slot of offline) testSet.faulty[slot]!.pretend('offline');
    const finalize = (): { etag: string; clientSize: number } => ({ etag, clientSize: PART_SIZE_MIN });
    await putPart(testSet.context, BUCKET, KEY, this.id, number, body(bytes), { finalize, versioning });
    await testSet.idle();
    for (const slot of offline) testSet.faulty[slot]!.pretend(undefined);
    this.parts[number - 1] = { number, etag, bytes };
  }

  async complete(beforeCommit?: () => void): Promise<void> {
    const etag = `${md5(Buffer.from(this.parts.map((part) => part.etag).join(''), 'hex'))}-${this.parts.length}`;
    const finalize = (): { etag: string } => {
      beforeCommit?.();
      return { etag };
    };
    this.version = await completeUpload(this.testSet.context, BUCKET, KEY, this.id, this.parts, {
      finalize,
      versioning,
    });
    await this.testSet.idle();
  }

  fileOf(slot: number, number: number): string {
    return join(this.testSet.paths[slot]!, BUCKET, KEY, this.version.dataDir, `part.${number}`);
  }

  /** Gives the drives of these shards (from 0) their shard of other content, with valid bitrot hashes. */
  plant(number: number, shards: readonly number[], bytes: Buffer): void {
    const streams = encodeInline(bytes, this.version.erasure);
    for (const shard of shards) writeFileSync(this.fileOf(this.slotOf(shard), number), streams[shard]!);
  }

  slotOf(shard: number): number {
    return this.version.erasure.distribution.indexOf(shard + 1);
  }

  /** The part files on the drives that are not shards of the listed parts. */
  wrongFiles(): string[] {
    const { erasure, dataDir } = this.version;
    const streams = new Map(this.parts.map(({ number, bytes }) => [`part.${number}`, encodeInline(bytes, erasure)]));
    return this.testSet.paths.flatMap((path, slot) =>
      [...filesBelow(join(path, BUCKET, KEY, dataDir))].flatMap(([name, bytes]) =>
        bytes.equals(streams.get(name)?.[erasure.distribution[slot]! - 1] ?? Buffer.alloc(0)) ? [] : `${slot} ${name}`,
      ),
    );
  }
}

async function heal({ context }: TestSet, scan: HealScan): Promise<string | undefined> {
  const set = context.deployment.pools[0]!.sets[0]!;
  return (await healObject({ context, set, volume: BUCKET, path: KEY }, { isDryRun: false, scan }))[0]?.outcome;
}

async function completed(testSet: TestSet, metaSys?: Map<string, Buffer>, size = SIZE): Promise<Upload> {
  const upload = await Upload.begin(testSet, metaSys);
  for (const number of [1, 2, 3]) await upload.put(number, content(number === 2 ? size : SIZE, number));
  await upload.complete();
  return upload;
}

it('the store treats a part as missing if a power failure left its metadata empty, and accepts a new upload of that part', async () => {
  await using testSet = await TestSet.begin(4);
  const upload = await Upload.begin(testSet);
  for (const number of [1, 2]) await upload.put(number, content(SIZE, number));
  for (const path of testSet.paths)
    for (const name of filesBelow(path).keys()) if (name.endsWith('part.2.meta')) writeFileSync(join(path, name), '');
  await expect(upload.complete()).rejects.toMatchObject({ code: 'part-invalid', partNumber: 2 });
  await upload.put(2, content(SIZE, 3));
  await upload.complete();
  expect(md5(await testSet.get(KEY))).toBe(md5(upload.bytes));
});

describe('completing an upload with a replaced part', () => {
  it.each([
    { drives: 4, first: [0], second: [1] },
    { drives: 5, first: [0, 1], second: [2, 3] },
    { drives: 16, first: [0, 1, 2, 3], second: [4, 5, 6, 7] },
  ])('commits no shard of the earlier part on $drives drives', async ({ drives, first, second }) => {
    await using testSet = await TestSet.begin(drives);
    const upload = await Upload.begin(testSet);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), first);
    await upload.put(2, content(SIZE, 2), second);
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(testSet, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('distinguishes two uploads of an encrypted part that have the same ETag', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await Upload.begin(testSet, ENCRYPTED);
    await upload.put(1, content(SIZE, 9), [], 'aa');
    await upload.put(1, content(SIZE, 1), [0], 'aa');
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('succeeds if the quorum needs a drive that has only the earlier part', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await Upload.begin(testSet);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), [0]);
    testSet.faulty[1]!.pretend('offline');
    await upload.complete();
    testSet.faulty[2]!.pretend('offline');
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
  });

  it('leaves out a drive that cannot remove the earlier part', async () => {
    await using testSet = await TestSet.begin(6);
    const upload = await Upload.begin(testSet);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), [0]);
    await upload.put(2, content(SIZE, 2), [1]);
    await upload.put(3, content(SIZE, 3), [2]);
    testSet.faulty[0]!.misbehave('removeFiles', { fail: 'drive-faulty' });
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
  });

  it('removes an earlier part that reaches a drive just before the commit', async () => {
    await using testSet = await TestSet.begin(4);
    const [uploads, saved] = [
      join(testSet.paths[0]!, '.minio.sys/multipart'),
      join(testSet.paths[0]!, '.minio.sys/saved'),
    ];
    const upload = await Upload.begin(testSet);
    await upload.put(1, content(SIZE, 9));
    cpSync(uploads, saved, { recursive: true });
    await upload.put(1, content(SIZE, 1));
    await upload.complete(() => cpSync(saved, uploads, { recursive: true }));
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('ListParts returns the new part if it is called while only 8 of 16 drives have committed the replacement', async () => {
    await using testSet = await TestSet.begin(16);
    const upload = await Upload.begin(testSet);
    await upload.put(1, content(SIZE, 9));
    const held = testSet.faulty.slice(8);
    for (const drive of held) drive.misbehave('commitPart', { hang: true });
    const replacing = upload.put(1, content(SIZE, 1));
    const hasNew = (path: string): boolean =>
      [...filesBelow(join(path, '.minio.sys/multipart')).values()].some((file) => file.includes(md5(content(SIZE, 1))));
    await until(() => testSet.paths.slice(0, 8).every(hasNew));
    const before = held[0]!.counts.get('statParts') ?? 0;
    const listing = listParts(testSet.context, BUCKET, KEY, upload.id, { after: 0, limit: 0 });
    await until(() => (held[0]!.counts.get('statParts') ?? 0) > before + 1);
    for (const drive of held) drive.behave();
    expect((await listing).parts).toMatchObject([{ number: 1, etag: md5(content(SIZE, 1)) }]);
    await replacing;
  });
});

describe('an object that was completed while some drives had outdated shards of a re-uploaded part', () => {
  it.each([
    { drives: 2, shards: [0] },
    { drives: 4, shards: [0] },
    { drives: 4, shards: [3] },
    { drives: 5, shards: [0, 1] },
    { drives: 16, shards: [2, 7, 13] },
  ])('is read and healed if the shards $shards on $drives drives are outdated', async ({ drives, shards }) => {
    await using testSet = await TestSet.begin(drives);
    const upload = await completed(testSet);
    upload.plant(2, shards, content(SIZE, 9));
    const range = { start: SIZE + 5, length: 100 };
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await testSet.get(KEY, { range })).toEqual(upload.bytes.subarray(SIZE + 5, SIZE + 105));
    expect(await heal(testSet, 'deep')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('is healed if each part is outdated on another drive', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await completed(testSet);
    for (const number of [1, 2, 3]) upload.plant(number, [number - 1], content(SIZE, 9));
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(testSet, 'parity')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  /** As after a heal that derived shard 2 from the outdated shard 0 and the correct shard 1. */
  function spread(upload: Upload): void {
    upload.plant(2, [0, 2], Buffer.concat([content(SIZE / 2, 9), upload.parts[1]!.bytes.subarray(SIZE / 2)]));
  }

  it('is repaired according to its ETag if most shards agree on the wrong content', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await completed(testSet);
    spread(upload);
    expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(testSet, 'parity')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('fails to heal and is left unchanged if it is encrypted, so that its ETag proves nothing, and has only one spare shard to compare', async () => {
    await using testSet = await TestSet.begin(4);
    spread(await completed(testSet, ENCRYPTED));
    const files = new ObjectFiles(testSet, BUCKET, KEY);
    expect(await heal(testSet, 'parity')).toBe('failed');
    expect(files.changed()).toEqual([]);
  });

  it('is healed by parity if it is encrypted and two spare shards agree', async () => {
    await using testSet = await TestSet.begin(6);
    const upload = await completed(testSet, ENCRYPTED);
    upload.plant(1, [1], content(SIZE, 9));
    expect(await heal(testSet, 'deep')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('cannot be read, and is left unchanged by a heal, if no combination of shards matches its ETag', async () => {
    await using testSet = await TestSet.begin(4);
    (await completed(testSet)).plant(1, [0, 1, 2], content(SIZE, 9));
    const files = new ObjectFiles(testSet, BUCKET, KEY);
    await expect(testSet.get(KEY)).rejects.toMatchObject({ code: 'read-quorum' });
    expect(await heal(testSet, 'parity')).toBe('failed');
    expect(files.changed()).toEqual([]);
  });

  it('does not pass the outdated shard on to a replaced drive', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await completed(testSet);
    upload.plant(2, [0], content(SIZE, 9));
    rmSync(join(testSet.paths[upload.slotOf(2)]!, BUCKET, KEY), { recursive: true });
    expect(await heal(testSet, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('is healed correctly if one drive has an outdated shard that differs only near its end, and another drive lacks a different part', async () => {
    await using testSet = await TestSet.begin(4);
    const upload = await completed(testSet, undefined, 1_200_000);
    upload.plant(2, [0], Buffer.from(upload.parts[1]!.bytes).fill(7, 1_100_000, 1_100_010));
    rmSync(upload.fileOf(upload.slotOf(2), 3));
    expect(await heal(testSet, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
    expect(readdirSync(join(upload.fileOf(upload.slotOf(2), 3), '..'))).toHaveLength(3);
  });
});

it('a multipart object is read correctly if the first bytes of one of its shards have bitrot', async () => {
  await using testSet = await TestSet.begin(4);
  const upload = await completed(testSet);
  const file = upload.fileOf(upload.slotOf(0), 1);
  writeFileSync(file, readFileSync(file).fill(0, 40, 50));
  expect((await testSet.get(KEY)).equals(upload.bytes)).toBe(true);
});
