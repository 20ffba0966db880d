// @module-tag long
/**
 * Random SFTP operations, mixed with S3 writes and cut connections. An in-memory map holds the expected objects, which
 * are compared with the bucket through the S3 API.
 */
import { createHash } from 'node:crypto';
import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import type { Stats } from 'ssh2';
import { expect, it } from 'vitest';

import { patterned } from '../../support/clients/tree.js';
import { stagedOn } from '../../support/servers/server-process.js';
import { generator } from '../../support/fuzzing.js';
import { ROOT } from '../../support/servers/access-fixture.js';
import { scaled } from '../../support/soak.js';
import { MIB, Session, startSftp, statusOf } from '../../support/servers/sftp-fixture.js';
import { WAIT_MS } from '../../support/wait.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 100) }, (_, index) => FIRST_SEED + index);
const DIRECTORIES = ['d', 'd2', 'ü +%2F'];
const FILES = ['', ...DIRECTORIES.map((name) => `${name}/`), 'd/e/'].flatMap((prefix) => [
  `${prefix}d.txt`,
  `${prefix}<a>&?#`,
]);
const SIZES = [0, 1, 900, 900, 32_768, 70_000, 200_000, MIB, MIB + 1, 5 * MIB + 7];
const Bucket = 'docs';

const md5 = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');

it.each(SEEDS)(
  'random SFTP operations give the same objects as an in-memory model, seed %i',
  { timeout: 600_000 },
  async (seed) => {
    const server = await startSftp();
    const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
    if (seed % 2 === 0) expect(await server.status(ROOT, 'PUT', '/docs?versioning', { body })).toBe(200);
    const s3 = server.s3();
    let session = await Session.open(server);
    const model = new Map<string, Buffer>();
    const next = generator(seed);
    const below = (count: number): number => Math.floor(next() * count);
    const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;
    const keysIn = (directory: string): string[] => [...model.keys()].filter((key) => key.startsWith(`${directory}/`));
    const move = (from: string, to: string): unknown => model.set(to, model.get(from)!).delete(from);
    /** A directory still exists after its last entry is removed, because a directory marker is created for it. */
    const keepParent = (key: string): void => {
      const parent = key.replace(/\/?[^/]*$/, '');
      if (parent !== '' && keysIn(parent).length === 0) model.set(`${parent}/`, Buffer.alloc(0));
    };

    async function compare(step: string): Promise<void> {
      const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket }));
      expect(new Map(Contents.map(({ Key, ETag }) => [Key, ETag])), step).toEqual(
        new Map([...model].map(([key, bytes]) => [key, `"${md5(bytes)}"`])),
      );
    }

    async function upload(key: string, ending: 'close' | 'cut' | 'gap' | 'repeat'): Promise<void> {
      const bytes = patterned(Math.max(pick(SIZES), ending === 'close' ? 0 : 70_000), below(1e9));
      const disorder = pick([0, 200_000, 10 * MIB]);
      const pieces = [];
      for (let at = 0; at < bytes.length;)
        pieces.push({ at, rank: at + below(disorder), data: bytes.subarray(at, (at += 1 + below(31_000))) });
      if (ending === 'gap') pieces.splice(below(pieces.length - 1), 1)[0]!.data.fill(0);
      if (ending === 'repeat') pieces.push({ ...pick(pieces), rank: below(2 * bytes.length) });
      const handle = await session.openFile(`docs/${key}`, 'w');
      await Promise.allSettled(
        pieces.sort((a, b) => a.rank - b.rank).map(({ at, data }) => session.write(handle, at, data)),
      );
      await compare('before the file is closed');
      if (ending === 'cut') {
        pick([() => session.ssh.destroy(), () => session.ssh.end(), () => session.sftp.end()])();
        session = await Session.open(server);
      } else expect(await session.status('close', handle)).toBe(ending === 'repeat' ? 'unsupported' : 'ok');
      if (ending === 'close' || ending === 'gap') model.set(key, bytes);
    }

    async function rename(key: string, replaces: boolean): Promise<void> {
      const to = pick(FILES);
      const expected = !model.has(key) ? 'missing' : to !== key && model.has(to) && !replaces ? 'failure' : 'ok';
      expect(await session.status(replaces ? 'ext_openssh_rename' : 'rename', `docs/${key}`, `/docs/x/../${to}`)).toBe(
        expected,
      );
      if (expected === 'ok' && to !== key) move(key, to);
      if (expected === 'ok') keepParent(key);
    }

    const steps: Record<string, (key: string, directory: string) => Promise<void>> = {
      upload: (key) => upload(key, 'close'),
      uploadAnother: () => upload(pick(FILES), 'close'),
      irregularUpload: (key) => upload(key, pick(['cut', 'cut', 'gap', 'repeat'] as const)),
      rename: (key) => rename(key, false),
      replace: (key) => rename(key, true),
      async putObject(Key) {
        model.set(Key, patterned(pick(SIZES), below(1e9)));
        await s3.send(new PutObjectCommand({ Bucket, Key, Body: model.get(Key)! }));
      },
      async readWhileReplaced(Key) {
        const [before, after] = [patterned(3 * MIB, below(1e9)), patterned(3 * MIB, below(1e9))];
        await s3.send(new PutObjectCommand({ Bucket, Key, Body: before }));
        const handle = await session.openFile(`docs/${Key}`, 'r');
        await s3.send(new PutObjectCommand({ Bucket, Key, Body: after }));
        model.set(Key, after);
        for (const at of [below(1000), 3 * MIB - 100]) {
          const reading = session.read(handle, at, 100);
          if ((await statusOf(reading)) !== 'failure') expect(await reading).toEqual(before.subarray(at, at + 100));
        }
        await session.call('close', handle);
      },
      async read(key) {
        const bytes = model.get(key);
        if (bytes === undefined) return expect(await session.status('open', `docs/${key}`, 'r')).toBe('missing');
        expect((await session.call<Stats>('stat', `docs/${key}`)).size).toBe(bytes.length);
        const handle = await session.openFile(`docs/${key}`, 'r');
        for (let count = 0; count < 12; count++) {
          const [at, length] = [
            Math.max(0, pick([below(bytes.length + 9), MIB - 9, bytes.length - 1])),
            1 + below(31_000),
          ];
          expect(md5(await session.read(handle, at, length))).toBe(md5(bytes.subarray(at, at + length)));
        }
        await session.call('close', handle);
      },
      async remove(key) {
        expect(await session.status('unlink', `docs/${key}`)).toBe(model.has(key) ? 'ok' : 'missing');
        if (model.delete(key)) keepParent(key);
      },
      async mkdir(_, directory) {
        await session.call('mkdir', `docs/${directory}`);
        model.set(`${directory}/`, Buffer.alloc(0));
      },
      async rmdir(_, directory) {
        const isEmpty = keysIn(directory).every((key) => key === `${directory}/`);
        expect(await session.status('rmdir', `docs/${directory}`)).toBe(isEmpty ? 'ok' : 'failure');
        if (isEmpty) model.delete(`${directory}/`);
      },
      async renameDirectory(_, from) {
        const to = pick(DIRECTORIES.filter((name) => name !== from));
        const expected = keysIn(from).length === 0 ? 'missing' : keysIn(to).length > 0 ? 'failure' : 'ok';
        expect(await session.status('rename', `docs/${from}`, `docs/${to}`)).toBe(expected);
        if (expected === 'ok') for (const key of keysIn(from)) move(key, to + key.slice(from.length));
      },
      async list(_, directory) {
        const names = keysIn(directory).map((key) => /^[^/]*\/?/.exec(key.slice(directory.length + 1))![0]);
        expect(await session.status('stat', `docs/${directory}`)).toBe(names.length === 0 ? 'missing' : 'ok');
        // An upload right after the stat of its directory would add a directory marker, so stat another path first.
        // refusals-model.test.ts covers that case.
        await session.call('stat', 'docs');
        const listed = session.names(`docs/${directory}`);
        if (names.length === 0) expect(await statusOf(listed)).toBe('missing');
        else expect(await listed).toEqual([...new Set(names)].filter(Boolean).sort());
      },
    };
    for (let count = 0; count < scaled(60, 110); count++) {
      const [name, step] = pick(Object.entries(steps));
      await step(pick(FILES), pick(DIRECTORIES));
      await compare(`step ${count}: ${name}`);
    }
    for (const [Key, bytes] of model)
      expect(md5(await (await s3.send(new GetObjectCommand({ Bucket, Key }))).Body!.transformToByteArray())).toBe(
        md5(bytes),
      );
    await expect.poll(() => stagedOn([server.drive]), { timeout: WAIT_MS }).toEqual([]);
    expect(server.logged.filter((line) => line !== 'an SFTP request was refused')).toEqual([]);
  },
);
