// @module-tag soak
/**
 * mc and mts run generated command lines on equal trees in one MinIO, and must select the same names and leave the same
 * objects and files. MTS_TEST_PROGRAM names another build's bin/run.js, and MTS_TEST_SEEDS the number of seeds.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import {
  CreateBucketCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { KINDS, scenario, type TreeFile } from './generated-commands.js';
import { MINIO } from './servers.js';

const PROGRAMS = {
  mc: [process.env['MTS_MC'] ?? 'mc'],
  mts: [process.execPath, MTS],
} as const;
const SEEDS = Array.from({ length: Number(process.env['MTS_TEST_SEEDS'] ?? scaled(1, 40)) }, (_, index) => index + 1);

const root = temporaryFolder('generated');
let server: ServerProcess;
let s3: S3Client;
beforeAll(async () => {
  const drives = join(root.toString(), 'd{1...4}');
  server = await ServerProcess.start([drives], { MINIO_CI_CD: '1' }, { program: MINIO });
  const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
  s3 = new S3Client({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
});
afterAll(async () => {
  s3.destroy();
  await server[Symbol.asyncDispose]();
  root[Symbol.dispose]();
});

type State = Record<string, { readonly body: string | undefined }>;

/** One program's buckets and working directory. */
class Workspace {
  readonly #bucket: string;
  readonly #directory: string;

  constructor(
    readonly program: keyof typeof PROGRAMS,
    name: string,
  ) {
    this.#bucket = `gen-${name}-${program}`;
    this.#directory = join(root.toString(), this.#bucket);
  }

  async fill(files: readonly TreeFile[]): Promise<void> {
    const Bucket = this.#bucket;
    for (const name of [Bucket, `${Bucket}-to`]) await s3.send(new CreateBucketCommand({ Bucket: name }));
    for (const { name, body, tags, metadata } of files) {
      const path = join(this.#directory, 'tree', name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, body);
      await s3.send(new PutObjectCommand({ Bucket, Key: name, Body: body, Tagging: tags, Metadata: metadata }));
    }
    symlinkSync('daily', join(this.#directory, 'tree/current'));
  }

  /** The exit code, and the output of the commands whose result is their output. */
  run(words: readonly string[]): { code: number | null; output: string[] } {
    const [command, ...first] = PROGRAMS[this.program];
    const { status, stdout } = spawnSync(
      command,
      [...first, ...words.map((word) => word.replace('BUCKET', this.#bucket))],
      {
        cwd: this.#directory,
        env: {
          PATH: process.env['PATH'],
          HOME: root.toString(),
          MC_HOST_m: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
        },
        input: 'standard input',
        encoding: 'utf8',
      },
    );
    const lines = ['find', 'du'].includes(words[0] ?? '') ? stdout.split('\n').filter(Boolean) : [];
    const output = lines.map((line) =>
      // mc counts a link to a directory as a file, so local totals are compared without its size.
      words.includes('./tree')
        ? String(Math.abs((JSON.parse(line) as { size: number }).size - this.#fileBytes()) <= 'daily'.length)
        : line.replaceAll(this.#bucket, 'BUCKET'),
    );
    return { code: status, output: output.sort() };
  }

  async state(): Promise<State> {
    const state: State = {};
    for (const [name, body] of this.#files()) state[`./${name}`] = { body };
    for (const suffix of ['', '-to']) {
      const Bucket = this.#bucket + suffix;
      for (const { Key = '' } of (await s3.send(new ListObjectsV2Command({ Bucket }))).Contents ?? []) {
        const object = await s3.send(new GetObjectCommand({ Bucket, Key }));
        const { ContentType, CacheControl, StorageClass, Metadata, TagCount } = object;
        // A documented difference: mc stores this response header as metadata of a copy.
        delete Metadata?.['x-amz-tagging-count'];
        const body = await object.Body?.transformToString();
        const { TagSet = [] } = TagCount ? await s3.send(new GetObjectTaggingCommand({ Bucket, Key })) : {};
        const tags = TagSet.map((tag) => `${tag.Key}=${tag.Value}`).sort();
        const facts = { body, ContentType, CacheControl, StorageClass, Metadata, tags };
        state[`BUCKET${suffix}/${Key}`] = facts;
      }
    }
    return state;
  }

  #files(directory = this.#directory): [string, string][] {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry): [string, string][] => {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) return this.#files(path);
      return entry.isFile() ? [[relative(this.#directory, path), readFileSync(path, 'utf8')]] : [];
    });
  }

  #fileBytes(): number {
    return this.#files().reduce((sum, [, body]) => sum + Buffer.byteLength(body), 0);
  }
}

test.each(KINDS.flatMap((kind) => SEEDS.map((seed) => ({ kind, seed }))))(
  'mts and mc select the same names and leave the same objects for generated `$kind` commands (seed $seed)',
  async ({ kind, seed }) => {
    const { files, lines } = scenario(kind, seed);
    const [mc, mts] = [new Workspace('mc', `${kind}${seed}`), new Workspace('mts', `${kind}${seed}`)];
    await Promise.all([mc.fill(files), mts.fill(files)]);
    for (const words of lines) {
      const line = words.join(' ');
      // A documented difference: mc loses one of two sources that have the same name.
      if (kind === 'mv' && words.filter((word) => word.endsWith('/report.csv')).length > 1) {
        const before = await mts.state();
        expect.soft(mts.run(words).code, line).toBe(1);
        expect(await mts.state(), line).toEqual(before);
        continue;
      }
      expect.soft(mts.run(words), line).toEqual(mc.run(words));
      if (kind !== 'find' && kind !== 'du') expect(await mts.state(), line).toEqual(await mc.state());
    }
  },
);
