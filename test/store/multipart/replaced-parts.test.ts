import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { PART_SIZE_MIN } from '../../../src/base/index.js';
import type { ObjectVersion } from '../../../src/format/index.js';
import { healObject } from '../../../src/store/heal/heal-object.js';
import type { HealScan } from '../../../src/store/heal/types.js';
import { completeUpload } from '../../../src/store/multipart/complete.js';
import { createUpload } from '../../../src/store/multipart/create.js';
import { listParts } from '../../../src/store/multipart/list-parts.js';
import { putPart } from '../../../src/store/multipart/put-part.js';
import { encodeInline } from '../../../src/store/write/inline-shards.js';
import { ObjectFiles, filesBelow } from '../heal/damage.js';
import { until } from '../heal/healing-life.js';
import { BUCKET, Life, body, content, md5 } from '../life.js';

const KEY = 'key';
const SIZE = 30_000;
const ENCRYPTED = new Map([['X-Minio-Internal-Server-Side-Encryption-Iv', Buffer.from('iv')]]);
const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');

class Upload {
  readonly parts: { number: number; etag: string; bytes: Buffer }[] = [];
  version!: ObjectVersion;

  private constructor(
    readonly life: Life,
    readonly id: string,
  ) {}

  static async begin(life: Life, metaSys = new Map<string, Buffer>()): Promise<Upload> {
    const options = { versioning: 'unversioned', metaUser: new Map(), metaSys } as const;
    return new Upload(life, (await createUpload(life.context, BUCKET, KEY, options)).uploadId);
  }

  get bytes(): Buffer {
    return Buffer.concat(this.parts.map(({ bytes }) => bytes));
  }

  /** The drives in `offline` miss the part. */
  async put(number: number, bytes: Buffer, offline: readonly number[] = [], etag = md5(bytes)): Promise<void> {
    const { life } = this;
    for (const slot of offline) life.naughty[slot]!.pretend('offline');
    const judge = (): { etag: string; clientSize: number } => ({ etag, clientSize: PART_SIZE_MIN });
    await putPart(life.context, BUCKET, KEY, this.id, number, body(bytes), { judge, versioning });
    await life.idle();
    for (const slot of offline) life.naughty[slot]!.pretend(undefined);
    this.parts[number - 1] = { number, etag, bytes };
  }

  async complete(beforeCommit?: () => void): Promise<void> {
    const etag = `${md5(Buffer.from(this.parts.map((part) => part.etag).join(''), 'hex'))}-${this.parts.length}`;
    const judge = (): { etag: string } => {
      beforeCommit?.();
      return { etag };
    };
    this.version = await completeUpload(this.life.context, BUCKET, KEY, this.id, this.parts, { judge, versioning });
    await this.life.idle();
  }

  fileOf(slot: number, number: number): string {
    return join(this.life.paths[slot]!, BUCKET, KEY, this.version.dataDir, `part.${number}`);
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
    return this.life.paths.flatMap((path, slot) =>
      [...filesBelow(join(path, BUCKET, KEY, dataDir))].flatMap(([name, bytes]) =>
        bytes.equals(streams.get(name)?.[erasure.distribution[slot]! - 1] ?? Buffer.alloc(0)) ? [] : `${slot} ${name}`,
      ),
    );
  }
}

async function heal({ context }: Life, scan: HealScan): Promise<string | undefined> {
  const set = context.deployment.pools[0]!.sets[0]!;
  return (await healObject({ context, set, volume: BUCKET, path: KEY }, { isDryRun: false, scan }))[0]?.outcome;
}

async function completed(life: Life, metaSys?: Map<string, Buffer>, size = SIZE): Promise<Upload> {
  const upload = await Upload.begin(life, metaSys);
  for (const number of [1, 2, 3]) await upload.put(number, content(number === 2 ? size : SIZE, number));
  await upload.complete();
  return upload;
}

describe('completing an upload with a replaced part', () => {
  it.each([
    { drives: 4, first: [0], second: [1] },
    { drives: 5, first: [0, 1], second: [2, 3] },
    { drives: 16, first: [0, 1, 2, 3], second: [4, 5, 6, 7] },
  ])('commits no shard of the earlier part on $drives drives', async ({ drives, first, second }) => {
    await using life = await Life.begin(drives);
    const upload = await Upload.begin(life);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), first);
    await upload.put(2, content(SIZE, 2), second);
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(life, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('distinguishes two uploads of an encrypted part that have the same ETag', async () => {
    await using life = await Life.begin(4);
    const upload = await Upload.begin(life, ENCRYPTED);
    await upload.put(1, content(SIZE, 9), [], 'aa');
    await upload.put(1, content(SIZE, 1), [0], 'aa');
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('succeeds if the quorum needs a drive that has only the earlier part', async () => {
    await using life = await Life.begin(4);
    const upload = await Upload.begin(life);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), [0]);
    life.naughty[1]!.pretend('offline');
    await upload.complete();
    expect(await heal(life, 'normal')).toBe('healed');
    life.naughty[2]!.pretend('offline');
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
  });

  it('leaves out a drive that cannot remove the earlier part', async () => {
    await using life = await Life.begin(4);
    const upload = await Upload.begin(life);
    await upload.put(1, content(SIZE, 9));
    await upload.put(1, content(SIZE, 1), [0]);
    await upload.put(2, content(SIZE, 2), [1]);
    life.naughty[0]!.misbehave('remove', { fail: 'drive-faulty' });
    await upload.complete();
    expect(upload.wrongFiles()).toEqual([]);
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
  });

  it('removes an earlier part that reaches a drive just before the commit', async () => {
    await using life = await Life.begin(4);
    const [uploads, saved] = [join(life.paths[0]!, '.minio.sys/multipart'), join(life.paths[0]!, '.minio.sys/saved')];
    const upload = await Upload.begin(life);
    await upload.put(1, content(SIZE, 9));
    cpSync(uploads, saved, { recursive: true });
    await upload.put(1, content(SIZE, 1));
    await upload.complete(() => cpSync(saved, uploads, { recursive: true }));
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('lists a part while half of a wide set has its replacement', async () => {
    await using life = await Life.begin(16);
    const upload = await Upload.begin(life);
    await upload.put(1, content(SIZE, 9));
    const held = life.naughty.slice(8);
    for (const drive of held) drive.misbehave('commitPart', { hang: true });
    const replacing = upload.put(1, content(SIZE, 1));
    const hasNew = (path: string): boolean =>
      [...filesBelow(join(path, '.minio.sys/multipart')).values()].some((file) => file.includes(md5(content(SIZE, 1))));
    await until(() => life.paths.slice(0, 8).every(hasNew));
    const before = held[0]!.counts.get('listDir') ?? 0;
    const listing = listParts(life.context, BUCKET, KEY, upload.id, { after: 0, limit: 0 });
    await until(() => (held[0]!.counts.get('listDir') ?? 0) > before + 1);
    for (const drive of held) drive.behave();
    expect((await listing).parts).toMatchObject([{ number: 1, etag: md5(content(SIZE, 1)) }]);
    await replacing;
  });
});

describe('an object that was completed with shards of a replaced part', () => {
  it.each([
    { drives: 2, shards: [0] },
    { drives: 4, shards: [0] },
    { drives: 4, shards: [3] },
    { drives: 5, shards: [0, 1] },
    { drives: 16, shards: [2, 7, 13] },
  ])('is read and healed with shards $shards of $drives outdated', async ({ drives, shards }) => {
    await using life = await Life.begin(drives);
    const upload = await completed(life);
    upload.plant(2, shards, content(SIZE, 9));
    const range = { start: SIZE + 5, length: 100 };
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await life.get(KEY, { range })).toEqual(upload.bytes.subarray(SIZE + 5, SIZE + 105));
    expect(await heal(life, 'deep')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('is healed if each part is outdated on another drive', async () => {
    await using life = await Life.begin(4);
    const upload = await completed(life);
    for (const number of [1, 2, 3]) upload.plant(number, [number - 1], content(SIZE, 9));
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(life, 'parity')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  /** As after a heal that derived shard 2 from the outdated shard 0 and the correct shard 1. */
  function spread(upload: Upload): void {
    upload.plant(2, [0, 2], Buffer.concat([content(SIZE / 2, 9), upload.parts[1]!.bytes.subarray(SIZE / 2)]));
  }

  it('is decided by its ETag where most shards agree on the wrong content', async () => {
    await using life = await Life.begin(4);
    const upload = await completed(life);
    spread(upload);
    expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
    expect(await heal(life, 'parity')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('is reported and left unchanged if it is encrypted and one spare shard is the only evidence', async () => {
    await using life = await Life.begin(4);
    spread(await completed(life, ENCRYPTED));
    const files = new ObjectFiles(life, BUCKET, KEY);
    expect(await heal(life, 'parity')).toBe('failed');
    expect(files.changed()).toEqual([]);
  });

  it('is healed by parity if it is encrypted and two spare shards agree', async () => {
    await using life = await Life.begin(6);
    const upload = await completed(life, ENCRYPTED);
    upload.plant(1, [1], content(SIZE, 9));
    expect(await heal(life, 'deep')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('fails to be read, and is left unchanged, if no shards give its ETag', async () => {
    await using life = await Life.begin(4);
    (await completed(life)).plant(1, [0, 1, 2], content(SIZE, 9));
    const files = new ObjectFiles(life, BUCKET, KEY);
    await expect(life.get(KEY)).rejects.toMatchObject({ code: 'read-quorum' });
    expect(await heal(life, 'parity')).toBe('failed');
    expect(files.changed()).toEqual([]);
  });

  it('does not pass the outdated shard on to a replaced drive', async () => {
    await using life = await Life.begin(4);
    const upload = await completed(life);
    upload.plant(2, [0], content(SIZE, 9));
    rmSync(join(life.paths[upload.slotOf(2)]!, BUCKET, KEY), { recursive: true });
    expect(await heal(life, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
  });

  it('keeps the correct shard of a drive that lacks another part, wherever the two uploads differ', async () => {
    await using life = await Life.begin(4);
    const upload = await completed(life, undefined, 1_200_000);
    upload.plant(2, [0], Buffer.from(upload.parts[1]!.bytes).fill(7, 1_100_000, 1_100_010));
    rmSync(upload.fileOf(upload.slotOf(2), 3));
    expect(await heal(life, 'normal')).toBe('healed');
    expect(upload.wrongFiles()).toEqual([]);
    expect(readdirSync(join(upload.fileOf(upload.slotOf(2), 3), '..'))).toHaveLength(3);
  });
});

it('reads a multipart object whose sample has bitrot', async () => {
  await using life = await Life.begin(4);
  const upload = await completed(life);
  const file = upload.fileOf(upload.slotOf(0), 1);
  writeFileSync(file, readFileSync(file).fill(0, 40, 50));
  expect((await life.get(KEY)).equals(upload.bytes)).toBe(true);
});
