/** A directory or a bucket that a job reads or changes, with the obstacles of real trees. */
import type { S3 } from '@aws-sdk/client-s3';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';

import type { Site } from '../servers/replication-site.js';
import { COLLEAGUE, TEAM, USER } from './programs.js';

export interface Entry {
  /** A name with a final slash is a directory or a folder object. */
  readonly name: string;
  readonly content?: Buffer;
  readonly link?: string;
  /** The entry belongs to a colleague, and the user can write it, only read it, or not read it. */
  readonly access?: 'shared' | 'read-only' | 'private' | undefined;
}

/** The digests of the regular files or objects, by name. */
export type Contents = ReadonlyMap<string, string>;

export interface Side extends Disposable {
  argument(tool: string, name: string): string;
  add(entries: readonly Entry[]): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** While the directory or bucket is full, writing a large file to it fails. */
  setFull(isFull: boolean): Promise<void>;
  contents(): Promise<Contents>;
}

const MODES = { shared: 0o775, 'read-only': 0o755, private: 0o700 };

/** The directory is a file system of its own, so that it can be full. */
export function directorySide(root: string): Side {
  fs.mkdirSync(root);
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=1g,uid=${USER},mode=755`, 'tmpfs', root]);
  const makeDirectory = (path: string): void => {
    if (fs.existsSync(path)) return;
    makeDirectory(dirname(path));
    fs.mkdirSync(path);
    fs.chownSync(path, USER, USER);
  };
  const filesIn = (prefix: string): string[] =>
    fs
      .readdirSync(join(root, prefix), { withFileTypes: true })
      .flatMap((entry) =>
        entry.isDirectory() ? filesIn(`${prefix}${entry.name}/`) : entry.isFile() ? prefix + entry.name : [],
      );
  return {
    argument: (_, name) => join(root, name),
    add(entries) {
      for (const { name, content, link, access } of entries) {
        const path = join(root, name);
        makeDirectory(name.endsWith('/') ? path : dirname(path));
        if (link !== undefined) fs.symlinkSync(link, path);
        if (content !== undefined) fs.writeFileSync(path, content);
        fs.lchownSync(path, access ? COLLEAGUE : USER, access ? TEAM : USER);
        if (access) fs.chmodSync(path, MODES[access]);
      }
      return Promise.resolve();
    },
    rename: (from, to) => fs.promises.rename(join(root, from), join(root, to)).catch(() => undefined),
    setFull(isFull) {
      const { blocks, bfree, bsize } = fs.statfsSync(root);
      execFileSync('mount', ['-o', `remount,size=${isFull ? (blocks - bfree) * bsize + 100_000 : '1g'}`, root]);
      return Promise.resolve();
    },
    contents: () =>
      Promise.resolve(new Map(filesIn('').map((name) => [name, hash('sha1', fs.readFileSync(join(root, name)))]))),
    [Symbol.dispose]: () => void execFileSync('umount', [root]),
  };
}

export async function bucketSide(s3: S3, site: Site, Bucket: string): Promise<Side> {
  await s3.createBucket({ Bucket });
  const keys = async (Prefix = ''): Promise<string[]> =>
    ((await s3.listObjectsV2({ Bucket, Prefix })).Contents ?? []).map(({ Key }) => Key!);
  const read = async (Key: string): Promise<Uint8Array> =>
    (await s3.getObject({ Bucket, Key })).Body!.transformToByteArray();
  return {
    argument: (tool, name) => `s3${tool === 'mts' ? '/' : ':'}${Bucket}/${name}`,
    async add(entries) {
      for (const { name, content = Buffer.alloc(0), link } of entries)
        await s3.putObject({ Bucket, Key: link === undefined ? name : `${name}.rclonelink`, Body: link ?? content });
    },
    async rename(from, to) {
      for (const Key of await keys(`${from}/`)) {
        await s3.putObject({ Bucket, Key: to + Key.slice(from.length), Body: await read(Key) });
        await s3.deleteObject({ Bucket, Key });
      }
    },
    async setFull(isFull) {
      const quota = JSON.stringify({ size: isFull ? 100_000 : 0, quotatype: 'hard' });
      await site.admin('PUT', 'set-bucket-quota', { bucket: Bucket }, Buffer.from(quota));
    },
    async contents() {
      const names = (await keys()).filter((key) => !key.endsWith('/'));
      return new Map(await Promise.all(names.map(async (key) => [key, hash('sha1', await read(key))] as const)));
    },
    [Symbol.dispose]: () => {},
  };
}
