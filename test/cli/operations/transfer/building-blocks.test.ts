/** The parts of a transfer by themselves: file snapshots, blocks, sessions, temporary files, owners and checksums. */
import { hash } from 'node:crypto';
import {
  appendFileSync,
  chownSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { basename } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { Blocks } from '../../../../src/cli/operations/transfer/blocks.js';
import { BodyDigest } from '../../../../src/cli/operations/transfer/body-digest.js';
import { digestOfBytes } from '../../../../src/cli/operations/transfer/digests.js';
import { parseChecksum } from '../../../../src/cli/operations/transfer/checksum.js';
import { childLocation } from '../../../../src/cli/operations/transfer/location.js';
import { fileAttributes, parseFileAttributes } from '../../../../src/cli/operations/transfer/file-attributes.js';
import { RangeReader } from '../../../../src/cli/operations/transfer/range-reader.js';
import { parseRateLimit } from '../../../../src/cli/operations/transfer/rate-limit.js';
import { readAhead } from '../../../../src/shared/base/read-ahead.js';
import { BlockWriter } from '../../../../src/cli/operations/transfer/sink/block-writer.js';
import { bufferedParts } from '../../../../src/cli/operations/transfer/sink/buffered-parts.js';
import { refuseCaseCollision } from '../../../../src/cli/operations/transfer/sink/case-collisions.js';
import { FileSink } from '../../../../src/cli/operations/transfer/sink/file-sink.js';
import { openTarget, ownStream } from '../../../../src/cli/operations/transfer/sink/local-target.js';
import { ObjectSink } from '../../../../src/cli/operations/transfer/sink/object-sink.js';
import { newTag, ownerState, releaseTag } from '../../../../src/cli/operations/transfer/sink/owner.js';
import { SessionStore } from '../../../../src/cli/operations/transfer/sink/sessions.js';
import {
  isTemporary,
  removeLeftovers,
  removeTemporaries,
  temporaryOwner,
  temporaryPath,
} from '../../../../src/cli/operations/transfer/sink/temporary-files.js';
import { fileChunks } from '../../../../src/cli/operations/transfer/source/file-chunks.js';
import { FileSource, isSettled } from '../../../../src/cli/operations/transfer/source/file-source.js';
import { streamSource } from '../../../../src/cli/operations/transfer/source/other-sources.js';
import type { Source } from '../../../../src/cli/operations/transfer/source/source.js';
import { describeDigest, storedDigests } from '../../../../src/cli/operations/transfer/source/stored-digests.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { transfer } from '../../../../src/cli/operations/transfer/transfer.js';
import { commonSegments, Verification } from '../../../../src/cli/operations/transfer/verification.js';
import { copy } from '../../../support/clients/copy.js';
import { applyFileAttributes } from './scene-copies.js';
import { Scene } from './scene.js';

const MIB = 2 ** 20;
const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'ok',
    (error: Error) => error.name,
  );

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  let text = '';
  for await (const chunk of chunks) text += Buffer.from(chunk).toString();
  return text;
}

describe('the snapshot of a file', () => {
  async function opened(content: string, mayGrow = false): Promise<{ path: string; source: FileSource }> {
    const path = new Scene(`f=${content}`).path('f');
    const source = await FileSource.open(path, mayGrow);
    onTestFinished(() => source.close());
    return { path, source };
  }

  it.each<[string, (path: string) => void, boolean, string]>([
    ['is renamed', (path) => renameSync(path, `${path}2`), false, 'ok'],
    ['is rewritten', (path) => writeFileSync(path, 'xbc'), false, 'SourceChanged'],
    ['grows', (path) => appendFileSync(path, 'd'), false, 'SourceChanged'],
    ['grows', (path) => appendFileSync(path, 'd'), true, 'ok'],
    ['grows with another end', (path) => writeFileSync(path, 'abxd'), true, 'SourceChanged'],
    ['shrinks', (path) => truncateSync(path, 2), false, 'SourceChanged'],
  ])(
    'passes the check before the commit only if the content is unchanged, or was only appended to where that is allowed: the file %s (case %#)',
    async (_, change, mayGrow, expected) => {
      const { path, source } = await opened('abc', mayGrow);
      change(path);
      expect(await outcomeOf(source.confirm([{ first: 0, last: 1, name: 'md5', hex: hash('md5', 'ab') }]))).toBe(
        expected,
      );
    },
  );

  it('fails to be read if the file was truncated, if the snapshot was closed, or if a long file has grown', async () => {
    const [short, closed, long] = [await opened('abc'), await opened('abc'), await opened('a'.repeat(MIB))];
    truncateSync(short.path, 2);
    appendFileSync(long.path, 'a');
    const reading = outcomeOf(textOf(closed.source.open({ first: 0, last: 2 })));
    await closed.source.close();
    const reads = [
      short.source.read(),
      textOf(short.source.open({ first: 0, last: 2 })),
      textOf(long.source.open({ first: 0, last: MIB - 1 })),
    ];
    expect(await Promise.all(reads.map(outcomeOf))).toEqual(Array(3).fill('SourceChanged'));
    expect([await reading, await outcomeOf(closed.source.close())]).toEqual([expect.not.stringMatching('ok'), 'ok']);
    await expect(FileSource.open('/dev/null')).rejects.toThrow('not a regular file');
  });

  it("trusts the file's timestamp only after one clock tick has passed, or two seconds if the file system stores whole seconds", () => {
    const now = vi.spyOn(Date, 'now');
    onTestFinished(() => now.mockRestore());
    const settledAt = (nowMs: number, changedMs: number): boolean => (
      now.mockReturnValue(nowMs),
      isSettled(`1-1-${changedMs}000000-1`)
    );
    expect([
      settledAt(1021, 1001),
      settledAt(1022, 1001),
      settledAt(3000, 1000),
      settledAt(3001, 1000),
      isSettled(''),
      isSettled('etag'),
    ]).toEqual([false, true, false, true, false, true]);
  });
});

describe('the owner of a file', () => {
  // Only root can give a file away.
  const other = (own: number): number => (process.getuid!() === 0 ? own + 1234 : own);

  it('is restored only from valid stored attributes, and is kept when a copy replaces the file', async () => {
    const scene = new Scene('f g h');
    const ownerOf = (name: string): number[] => [statSync(scene.path(name)).uid, statSync(scene.path(name)).gid];
    const [uid = 0, gid = 0] = ownerOf('f');
    for (const text of ['uid:99999999999', 'gid:-1/uid:x/mode:/mtime:x'])
      await applyFileAttributes(scene.path('f'), text);
    await applyFileAttributes(scene.path('g'), `gid:${other(gid)}/uid:${other(uid)}`);
    chownSync(scene.path('h'), uid, other(gid));
    await copy(scene.at('f'), scene.at('h'), scene.context());
    expect(['f', 'g', 'h'].map(ownerOf)).toEqual([
      [uid, gid],
      [other(uid), other(gid)],
      [uid, other(gid)],
    ]);
  });

  it('is stored with its user and group names only if the system has names for the IDs', () => {
    const namesOf = (id: bigint): string[] => {
      const stats = { ...statSync('/', { bigint: true }), uid: id, gid: id };
      return [...parseFileAttributes(`${fileAttributes(stats)}/:name/name`)].flatMap(([key, value]) =>
        /name$|^$/.test(key) ? `${key} ${value}` : [],
      );
    };
    expect([namesOf(0n), namesOf(987_654n)]).toEqual([['gname root', 'uname root'], []]);
  });
});

describe('temporary files', () => {
  const [namespace] = newTag().split('-');
  const TAGS = {
    ended: `${namespace}-${process.pid}-00000000-1`,
    running: newTag(),
    unknown: '000000000000-1-00000000-1',
  };

  it('have names that identify their target and whether the process that wrote them is running, has ended or is unknown', () => {
    const released = newTag();
    releaseTag(released);
    expect([...Object.values(TAGS), released].map(ownerState)).toEqual([...Object.keys(TAGS), 'ended']);
    expect(['/d/f', '/d/g', '/e/f'].map((target) => temporaryOwner(temporaryPath('/d/f'), target))).toEqual([
      'running',
      undefined,
      undefined,
    ]);
    expect(['.part.mts', 'notes.part.mts', basename(temporaryPath('/f'))].map(isTemporary)).toEqual([
      false,
      false,
      true,
    ]);
    expect([temporaryPath('/f'), temporaryPath('/f', true)].map((path) => path.endsWith('r.part.mts'))).toEqual([
      false,
      true,
    ]);
  });

  it.each<[keyof typeof TAGS, string, number, string]>([
    ['ended', '', 0, 'mirror other own'],
    ['ended', 'r', 2 * 3600, 'mirror own'],
    ['ended', 'r', 8 * 86_400, 'mirror other own'],
    ['unknown', '', 0, 'own'],
    ['unknown', '', 600, 'mirror own'],
    ['running', '', 600, ''],
    ['running', '', 2 * 3600, 'mirror other own'],
  ])(
    'are removed once their process has ended or they are long idle, and resumable ones are kept longer: process %s, mark "%s", idle for %i s',
    async (owner, mark, idleSeconds, expected) => {
      const scene = new Scene('mirror/ other/ own/ new/');
      const paths = ['mirror', 'other', 'own', 'new'].map((directory) => {
        const path = temporaryPath(scene.path(`${directory}/f`)).replace(
          /[^.]+\.part\.mts$/,
          `${TAGS[owner]}${mark}.part.mts`,
        );
        writeFileSync(path, '');
        utimesSync(path, 0, Date.now() / 1000 - idleSeconds);
        return [directory, path] as const;
      });
      await removeTemporaries([paths[0]![1], scene.path('none')]);
      for (const target of ['other/g', 'own/f', 'new/f'])
        await removeLeftovers(scene.path(target), target === 'new/f', 0);
      expect(paths.flatMap(([directory, path]) => (existsSync(path) ? [] : directory)).join(' ')).toBe(expected);
    },
  );

  it('are not renamed to a name that differs only in letter case from one just written on a case-insensitive volume', () => {
    const scene = new Scene('one ONE two TWO');
    refuseCaseCollision(scene.path('one'), scene.path('Name'));
    renameSync(scene.path('one'), scene.path('Name'));
    expect(() => refuseCaseCollision(scene.path('two'), scene.path('name'))).toThrow('ignores letter case');
  });
});

it('a transfer resumes the saved session of a target, with its valid parts, only if the source is identified as unchanged', () => {
  const { config } = new Scene();
  const store = new SessionStore(config);
  store.takeOver('first use', '');
  const part = { number: 1, segment: { first: 0, last: 0, name: 'md5', hex: '' } } as const;
  for (const [handle, stamp] of Object.entries({ a: 'same', b: 'same', c: '' }))
    store.create('target', { stamp, handle }, [part, { number: 2 } as never, { ...part, number: 2.5 }])!.release();
  const { resumable, obsolete } = new SessionStore(config).takeOver('target', 'same');
  expect([[...resumable!.parts.keys()], obsolete.length]).toEqual([[1], 2]);
  store.create('other', { stamp: '', handle: 'd' })!.release();
  expect(store.takeOver('other', '')).toMatchObject({ resumable: undefined, obsolete: [{ handle: 'd' }] });
});

it('a download target is classified as a file or a standard stream, and a directory or a link loop is refused', async () => {
  const scene = new Scene('f link>f loop>loop d/');
  expect(await openTarget(scene.path('link'), true)).toMatchObject({
    kind: 'file',
    path: expect.stringMatching(/\/f$/) as string,
  });
  for (const [name, code] of Object.entries({ loop: 'ELOOP', d: 'EISDIR' }))
    await expect(openTarget(scene.path(name), true)).rejects.toMatchObject({ code });
  const streams = ['/dev/stdout', '/dev/fd/1', '/dev/stderr', '/dev/null'].map((path) =>
    [process.stdout, process.stderr].indexOf(ownStream(path) as never),
  );
  expect([streams, await openTarget('/dev/fd/2', true)]).toEqual([[0, 0, 1, -1], { kind: 'stream' }]);
  expect(['c', 'c/k', '/k'].map((name) => childLocation(scene.at('x'), name))).toMatchObject([
    { bucket: 'c', key: '' },
    { bucket: 'c', key: 'k' },
    { bucket: '', key: 'k' },
  ]);
});

it('a download writes blocks at their offsets whether or not they are aligned for direct I/O, and reports a failed sync', async () => {
  const path = new Scene().path('f');
  const fd = openSync(path, 'w');
  const writer = new BlockWriter(fd);
  await writer.openDirect(path, 2 * MIB);
  await writer.write(Buffer.from('end'), 65_536);
  await writer.write(Buffer.alloc(65_536, 'a'), 0);
  writer.writeBack();
  await writer.sync();
  await writer.close();
  closeSync(fd);
  expect(readFileSync(path, 'utf8')).toBe(`${'a'.repeat(65_536)}end`);
  await expect(new BlockWriter(2 ** 30).sync()).rejects.toMatchObject({ code: 'EBADF' });
});

it('a download has at most three block writes in flight, reuses their buffers, and reports a failed write', async () => {
  const [waiting, blocks]: [(() => void)[], Uint8Array[]] = [[], []];
  const filling = new Blocks((block) => new Promise<void>((resume) => void [waiting.push(resume), blocks.push(block)]));
  const adding = filling.add(Buffer.alloc(5 * MIB + 1)).then(() => filling.finish());
  const counts: number[] = [];
  for (let turn = 0; turn < 6; turn++) {
    await setImmediate();
    counts.push(blocks.length);
    waiting.shift()!();
  }
  await adding;
  expect([counts, blocks.map(({ length }) => length)]).toEqual([
    [3, 4, 5, 6, 6, 6],
    [...Array<number>(5).fill(MIB), 1],
  ]);
  expect(blocks[4]!.byteOffset).toBe(blocks[0]!.byteOffset);
  const failing = new Blocks(() => Promise.reject(new Error('full')));
  await failing.add(Buffer.from('a'));
  await expect(failing.finish()).rejects.toThrow('full');
});

it.each([0, 1, 2])(
  'a transfer reports the failure of block %i of the three that are in flight at the end',
  async (failing) => {
    let count = 0;
    const blocks = new Blocks(() => (count++ === failing ? Promise.reject(new Error('full')) : Promise.resolve()));
    await blocks.add(Buffer.alloc(2 * MIB + 1));
    await expect(blocks.finish()).rejects.toThrow('full');
  },
);

it('cutting a stream into parts yields one part for an empty stream, and reuses the buffer of a released part of the same size', async () => {
  const partsOf = async (text: string, sizes: number[]): Promise<unknown[]> => {
    const [texts, memory] = [[] as string[], new Set<ArrayBufferLike>()];
    for await (const part of bufferedParts(Readable.from([Buffer.from(text)]), (number) => sizes[number - 1]!)) {
      texts.push(String(part.bytes));
      memory.add(part.bytes.buffer);
      part.release();
    }
    return [texts, memory.size];
  };
  expect([await partsOf('', [2]), await partsOf('abcdefg', [2, 2, 3])]).toEqual([
    [[''], 1],
    [['ab', 'cd', 'efg'], 2],
  ]);
});

it('reading a list of transfers ahead announces each item, signals when the look-ahead limit is reached, and ends when its consumer stops', async () => {
  const [seen, onEnd] = [[] as string[], vi.fn()];
  const items = readAhead(
    Readable.from([1, 2, 3, 4, 5, 6]),
    3,
    (item: number, isFull) => seen.push(`${item}${isFull ? '!' : ''}`),
    onEnd,
  );
  await items.next();
  await setImmediate();
  await items.return(undefined);
  expect([seen, onEnd.mock.calls.length]).toEqual([['1', '2', '3', '4!'], 1]);
});

describe('a reader of a range', () => {
  const readerOf = (open: () => Readable, more: object = {}) => {
    const [range, onBytes] = [{ first: 0, last: 3 }, vi.fn()];
    const options = {
      digestName: 'crc32',
      segments: [range],
      limit: undefined,
      signal: new AbortController().signal,
      onBytes,
      ...more,
    } as const;
    return { onBytes, reader: new RangeReader({ name: 's', open } as unknown as Source, range, options) };
  };
  const twoChunks = (): Readable => Readable.from([Buffer.from('ab'), Buffer.from('cd')]);

  it('subtracts the bytes of an abandoned read from the progress, and has digests only after a complete read', async () => {
    const { reader, onBytes } = readerOf(twoChunks);
    const abandoned = reader.chunks();
    await abandoned.next();
    await expect(reader.segments()).rejects.toThrow('before it had received all');
    expect([await textOf(reader.chunks(true)), await textOf(abandoned), await reader.md5()]).toEqual([
      'abcd',
      '',
      hash('md5', 'abcd'),
    ]);
    expect([onBytes.mock.calls.flat(), reader.isFast]).toEqual([[2, -2, 2, 2], true]);
    expect(await reader.segments()).toMatchObject([{ hex: await digestOfBytes('crc32', Buffer.from('abcd')) }]);
  });

  it('runs its end-of-data check once, refuses to give a digest before the end, and does not take the fast path if a rate limit is set', async () => {
    const beforeEnd = vi.fn(() => Promise.resolve());
    const { reader } = readerOf(twoChunks, { beforeEnd, limit: parseRateLimit('1GiB/s', '') });
    await expect(reader.md5()).rejects.toThrow('before it had received all');
    expect([await textOf(reader.chunks()), await reader.md5(), reader.isFast]).toEqual(['abcd', undefined, false]);
    expect(beforeEnd).toHaveBeenCalledOnce();
    reader.close();
    await expect(reader.segments()).rejects.toThrow('before it had received all');
  });

  it('does not mistake an interrupted stream for a complete one', async () => {
    const stop = new AbortController();
    const ending = (): Readable => Readable.from([]).on('end', () => stop.abort());
    await expect(readerOf(ending, { signal: stop.signal }).reader.blocks(vi.fn())).rejects.toThrow('aborted');
  });

  it('withholds the last chunk if the verification fails, and records the cause separately from the error of the stream', async () => {
    const beforeEnd = vi.fn(() => Promise.reject(new Error('mismatch')));
    const { reader } = readerOf(twoChunks, { beforeEnd });
    const chunks = reader.chunks();
    await chunks.next();
    await expect(chunks.next()).rejects.toThrow('could not be read');
    expect(reader.failure?.message).toBe('mismatch');
    const full = (): Promise<void> => Promise.reject(new Error('full'));
    await expect(readerOf(twoChunks).reader.blocks(full)).rejects.toThrow('full');
    await expect(readerOf(twoChunks, { signal: AbortSignal.abort() }).reader.blocks(vi.fn())).rejects.toThrow(
      'aborted',
    );
  });
});

describe('a stored digest', () => {
  const [MD5, CRC] = [hash('md5', 'abcd'), crc32('abcd').toString(16)];

  it.each([
    [{ 'x-amz-checksum-crc32': 'AAAAAA==' }, 'crc32 2, md5 2'],
    [{ 'x-amz-checksum-crc32': 'AAAAAA==-3' }, 'crc32 3, md5 2'],
    [{ 'x-amz-checksum-crc32': 'AAAAAA==', 'x-amz-checksum-type': 'FULL_OBJECT' }, 'crc32 undefined, md5 2'],
    [{ 'x-amz-checksum-crc64nvme': 'AAAAAAAAAAA=' }, 'crc64nvme undefined, md5 2'],
    [{ 'x-amz-checksum-sha1': 'AAAA', 'x-amz-server-side-encryption': 'aws:kms' }, ''],
  ])(
    'of a multipart object is taken from its checksum headers and ETag, except for malformed checksums and SSE-KMS ETags: %j',
    (headers, expected) => {
      expect(
        storedDigests(`${MD5}-2`, headers)
          .map(({ name, partCount }) => `${name} ${partCount}`)
          .join(', '),
      ).toBe(expected);
    },
  );

  it('is shown in messages in the server\'s notation, such as "CRC32 checksum AAAAAQ==-2"', () => {
    const digests = [...storedDigests(`${MD5}-2`, { 'x-amz-checksum-crc32': 'AAAAAQ==' }), ...storedDigests(MD5, {})];
    expect(digests.map(describeDigest)).toEqual(['CRC32 checksum AAAAAQ==-2', `ETag ${MD5}-2`, `ETag ${MD5}`]);
  });

  it('of a multipart object can be recomputed only from ranges that match its parts', () => {
    const rangesAt = (...firsts: number[]) => firsts.map((first) => ({ number: 1, first, last: first }));
    const source = { digests: storedDigests(`${MD5}-2`, {}) } as unknown as Source;
    const verification = new Verification(source, rangesAt(0, 2), false);
    const others = [rangesAt(0, 2), rangesAt(0, 3), rangesAt(0), rangesAt(0, 2, 3)];
    expect(others.map((ranges) => verification.followsFrom(ranges))).toEqual([true, false, false, false]);
  });

  it.each<[object, string, string]>([
    [{ name: 'crc32', hex: CRC }, 'xxxx', 'ok'],
    [{ name: 'crc32', hex: '00000000' }, 'abcd', 'Mismatch'],
    [{ name: 'md5', hex: MD5 }, 'xxxx', 'ok'],
    [{ name: 'md5', hex: '00' }, 'abcd', 'ok'],
    [{ name: 'md5', hex: '00' }, 'abxd', 'Mismatch'],
    [{ name: 'crc32', hex: '00', partCount: 2 }, 'abcd', 'ok'],
  ])(
    'accepts a download that matches it; if an ETag or a composite checksum does not match, a second read must return the same bytes: %j, second read "%s"',
    async (digest, second, expected) => {
      const halves = [0, 2].map((first, index) => ({
        number: index + 1,
        first,
        last: first + 1,
        name: 'crc32' as const,
        hex: crc32('abcd'.slice(first, first + 2)).toString(16),
      }));
      const open = ({ first, last }: (typeof halves)[0]): Readable =>
        Readable.from([Buffer.from(second.slice(first, last + 1))]);
      const source = { digests: [digest], sizeBytes: 4, hasRanges: true, confirm: () => {}, open } as unknown as Source;
      expect(
        await outcomeOf(
          new Verification(source, halves, false).verify(halves, () => Readable.from([Buffer.from('abcd')])),
        ),
      ).toBe(expected);
    },
  );
});

describe('the target of a transfer (sink)', () => {
  const partsOf = (...sizes: number[]) => sizes.map((size) => ({ number: 1, first: 0, last: size * MIB - 1 }));

  it('reuses the part boundaries of a multipart source only if the part sizes are valid for an object or a file target', () => {
    const scene = new Scene();
    const [object, file] = [
      new ObjectSink(scene.x.at('b/k'), { headers: {} }, scene.context()),
      new FileSink({} as never, {}, scene.context()),
    ];
    expect(
      [[5, 5, 5], [5, 1], [4, 1], [5, 6], [6, 6, 5, 1], [5]].map((sizes) => object.takesParts(partsOf(...sizes))),
    ).toEqual([true, true, false, false, false, false]);
    expect(
      [
        [1, 128, 0.5],
        [0.5, 1],
        [1, 129],
      ].map((sizes) => file.takesParts(partsOf(...sizes))),
    ).toEqual([true, false, false]);
  });

  it.each([
    [5 * 2 ** 40 + 1, false, 'maximum S3 object size'],
    [5 * 2 ** 30 + 1, true, undefined],
    [undefined, true, 'is unknown'],
    [5 * 2 ** 30, true, undefined],
    [5 * 2 ** 40, false, undefined],
  ])(
    'refuses at the start a source above 5 TiB, or one of unknown size if multipart is disabled: %s bytes, multipart disabled: %s',
    async (sizeBytes, isMultipartDisabled, reason) => {
      const scene = new Scene();
      const sink = new ObjectSink(scene.x.at('b/k'), { headers: {} }, scene.context({ isMultipartDisabled }));
      const failure = await sink
        .begin({ name: 's', state: '', sizeBytes } as Source, partsOf(1))
        .then(() => undefined, String);
      expect(failure).toEqual(reason && expect.stringContaining(reason));
    },
  );

  it('stores a stream of unknown size completely, as an object or as a file', async () => {
    const scene = new Scene();

    const context = scene.context({ partSizeBytes: 2 });
    for (const sink of [
      new ObjectSink(scene.x.at('b/k'), { headers: {} }, context),
      new FileSink({ kind: 'file', path: scene.path('d/f'), present: undefined }, {}, context),
    ])
      expect((await transfer(streamSource('s', Readable.from([Buffer.from('abc')])), sink, context)).sizeBytes).toBe(3);
    expect([scene.state, readdirSync(scene.path('d'))]).toEqual(['d/f=abc x/b/k=abc', ['f']]);
  });

  it.each([4, 200_000])('uploads a file of %i bytes with the checksum that --checksum selects', async (size) => {
    const scene = new Scene(`f=${'a'.repeat(size)}`);
    await copy(scene.at('f'), scene.at('x/b/k'), scene.context({ checksum: parseChecksum('sha1') }));
    expect(scene.x.objects.get('b/k')![0]!.headers['x-amz-checksum-sha1']).toBe(
      hash('sha1', 'a'.repeat(size), 'base64'),
    );
  });
});

it('a transfer shows no progress for reading a small file', async () => {
  const totals = new TransferTotals(true);
  expect(
    await totals.whileReading({ name: 'f', sizeBytes: 1 }, 1, (onBytes) =>
      Promise.resolve((onBytes(1), totals.movedBytes)),
    ),
  ).toBe(0);
});

it('a transfer ends a failed download only when no block is being written any more', async () => {
  async function* failing(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.alloc(MIB));
    throw new Error('reset');
  }
  const range = { first: 0, last: 2 * MIB };
  const options = {
    digestName: 'crc32',
    segments: [range],
    limit: undefined,
    signal: new AbortController().signal,
    onBytes: () => {},
  } as const;
  const events: string[] = [];
  const reader = new RangeReader({ open: failing } as unknown as Source, range, options);
  const write = (): Promise<void> => setImmediate().then(() => void events.push('written'));
  await reader.blocks(write).catch(() => events.push('failed'));
  expect(events).toEqual(['written', 'failed']);
});

it.each([
  ['md5', 8 * MIB - 1, false, false],
  ['md5', 8 * MIB, false, true],
  ['md5', 8 * MIB, true, false],
  ['md5', 128 * MIB, true, false],
  ['md5', 128 * MIB + 1, true, true],
  ['sha256', 8 * MIB, true, true],
  ['crc32', 8 * MIB, false, false],
] as const)(
  'a transfer computes MD5 and SHA-256 in a separate thread only for large bodies, and CRC32 never: %s of %i bytes, read in blocks: %s',
  (name, size, takesBlocks, isThreaded) => {
    const ranges = [{ first: 0, last: size - 1 }];
    const digest = takesBlocks ? new BodyDigest(name, ranges, true) : new BodyDigest(name, ranges);
    digest.close();
    expect(digest.isThreaded).toBe(isThreaded);
  },
);

it('a transfer reuses the buffer of a discarded write block, and the buffer of a finished file read', async () => {
  const offsets: number[] = [];
  for (const end of ['finish', 'drop', 'finish'] as const) {
    const blocks = new Blocks((block) => Promise.resolve(offsets.push(block.byteOffset)));
    await blocks.add(Buffer.from('a'));
    await blocks[end]();
    await blocks.finish();
  }
  expect(offsets).toEqual([offsets[0], offsets[0]]);
  await using file = await open(new Scene('f').path('f'));
  const memory = new Set<ArrayBufferLike>();
  for (let count = 0; count < 2; count++)
    for await (const { buffer } of fileChunks(file.fd, { first: 0, last: 9 })) memory.add(buffer);
  expect(memory.size).toBe(1);
});

it('a comparison of two files or objects passes the digests of the equal ranges to both, so that each can verify that it has not changed', async () => {
  const sourceOf = () => ({ open: () => Readable.from([Buffer.from('a')]), confirm: vi.fn() });
  const [a, b] = [sourceOf(), sourceOf()];
  const segments = await commonSegments(a as unknown as Source, b as unknown as Source, [{ first: 0, last: 0 }]);
  expect(segments).toEqual([{ first: 0, last: 0, name: 'md5', hex: hash('md5', 'a') }]);
  expect([a.confirm.mock.calls, b.confirm.mock.calls]).toEqual([[[segments]], [[segments]]]);
});

it('the digest of a body hashes each range separately even if a range ends inside a chunk', async () => {
  const digest = new BodyDigest('md5', [
    { first: 0, last: 0 },
    { first: 1, last: 2 },
  ]);
  await digest.add(Buffer.from('abc'));
  expect((await digest.finish()).map(({ hex }) => hex)).toEqual([hash('md5', 'a'), hash('md5', 'bc')]);
});

it.each([
  [undefined, undefined, undefined],
  ['md5', {}, {}],
  ['crc32', { 'x-amz-checksum-algorithm': 'CRC32' }, { ChecksumCRC32: 'AAAAAA==' }],
  [
    'crc64nvme',
    { 'x-amz-checksum-algorithm': 'CRC64NVME', 'x-amz-checksum-type': 'FULL_OBJECT' },
    { ChecksumCRC64NVME: 'AAAAAAAAAAA=' },
  ],
])(
  'the --checksum algorithm determines the checksum fields of CreateMultipartUpload and CompleteMultipartUpload: %s',
  async (name, headers, element) => {
    const checksum = parseChecksum(name ?? '');
    expect([checksum?.uploadHeaders, (await checksum?.compute([]))?.element]).toEqual([headers, element]);
  },
);
