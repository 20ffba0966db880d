/** Directories and prefixes, as the test writes and reads them without any code of mts. */
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { elements, pathOf, send, type Headers, type Reply } from '../../support/transfers/s3.js';
import { LINK_SUFFIX, type Entry, type Tree } from './model.js';

export interface Content {
  readonly bytes: Buffer;
  /** The modification time. An object without one has only the time of its upload. */
  readonly fileMs: number | undefined;
  readonly isReduced: boolean;
}

export interface Snapshot {
  /** A symbolic link has the name and content of the object that stands for it. */
  readonly files: Tree;
  readonly folders: readonly string[];
  /** Each version as its name and content, or each file where there are no versions. */
  readonly versions: readonly (readonly [name: string, id: string])[];
  /** The time of the latest version or delete marker of each key. */
  readonly changedMs: ReadonlyMap<string, number>;
}

export const idOf = (bytes: Buffer | string): string => hash('md5', bytes);

export class Directory {
  readonly argument: string;

  constructor(root: string) {
    this.argument = `${root}/`;
  }

  /** Replaces the file by a rename, so that no reader sees a part of it. */
  put(name: string, { bytes, fileMs = Date.now() }: Content): Promise<void> {
    const path = join(this.argument, name);
    fs.mkdirSync(dirname(path), { recursive: true });
    // Stage the file in .mts-metadata, which mts ignores and which is on the same file system.
    const staged = join(dirname(path), '.mts-metadata/staged');
    const isNew = fs.mkdirSync(dirname(staged), { recursive: true }) !== undefined;
    fs.writeFileSync(staged, bytes);
    fs.utimesSync(staged, fileMs / 1000, fileMs / 1000);
    fs.renameSync(staged, path);
    if (isNew) fs.rmdirSync(dirname(staged));
    return Promise.resolve();
  }

  remove(name: string): Promise<void> {
    fs.rmSync(join(this.argument, name), { force: true, recursive: true });
    return Promise.resolve();
  }

  async snapshot(): Promise<Snapshot> {
    const [files, folders] = [new Map<string, Entry>(), [] as string[]];
    const visit = (path: string): void => {
      const [name, stats] = [relative(this.argument, path), fs.lstatSync(path)];
      if (stats.isDirectory()) {
        if (name !== '') folders.push(`${name}/`);
        for (const each of fs.readdirSync(path)) if (each !== '.mts-metadata') visit(join(path, each));
        return;
      }
      const bytes = stats.isFile() ? fs.readFileSync(path) : fs.readlinkSync(path);
      const entry = { id: idOf(bytes), size: bytes.length, timeMs: stats.mtimeMs, fileMs: stats.mtimeMs };
      files.set(stats.isFile() ? name : name + LINK_SUFFIX, entry);
    };
    try {
      if (fs.existsSync(this.argument)) visit(this.argument);
    } catch (error) {
      // A watch is changing the directory.
      if (['ENOENT', 'ENOTDIR', 'EISDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return this.snapshot();
      throw error;
    }
    return { files, folders, versions: [...files].map(([name, { id }]) => [name, id]), changedMs: new Map() };
  }
}

export const BUCKETS = ['docs', 'media'];

export class Prefix {
  readonly argument: string;
  /** The content and stored time of the versions that were read before. */
  readonly #known = new Map<string, Pick<Entry, 'id' | 'fileMs'>>();

  /** @param root `BUCKET/PREFIX/`, or empty for a whole server with the `BUCKETS` */
  constructor(
    private readonly port: number,
    alias: string,
    private readonly root: string,
    private readonly readsTimes: boolean,
  ) {
    this.argument = `${alias}/${root}`;
  }

  async put(name: string, { bytes, fileMs, isReduced }: Content): Promise<void> {
    await this.#send('PUT', this.root + name, {}, bytes, {
      ...(fileMs !== undefined && { 'x-amz-meta-mtime': String(fileMs / 1000) }),
      ...(isReduced && { 'x-amz-storage-class': 'REDUCED_REDUNDANCY' }),
    });
  }

  async remove(name: string): Promise<void> {
    await this.#send('DELETE', this.root + name);
  }

  async snapshot(): Promise<Snapshot> {
    const [files, changedMs] = [new Map<string, Entry>(), new Map<string, number>()];
    const [folders, versions]: [string[], [string, string][]] = [[], []];
    for await (const [path, xml] of this.#list()) {
      const field = (element: string): string => elements(xml, element)[0] ?? '';
      const [name, timeMs] = [path.slice(this.root.length), Date.parse(field('LastModified'))];
      const isLatest = field('IsLatest') === 'true';
      if (isLatest) changedMs.set(name, timeMs);
      if (xml.startsWith('<DeleteMarker>')) continue;
      if (path.endsWith('/')) {
        if (isLatest) folders.push(name);
        continue;
      }
      const etag = field('ETag').replace(/"|&#34;|&quot;/g, '');
      const state = [path, field('VersionId'), etag, timeMs].join(' ');
      const known = this.#known.get(state) ?? (await this.#read(path, field('VersionId'), etag));
      // A watch has replaced or removed the object.
      if (known === undefined) return this.snapshot();
      this.#known.set(state, known);
      versions.push([name, known.id]);
      const isReduced = field('StorageClass') === 'REDUCED_REDUNDANCY';
      if (isLatest) files.set(name, { ...known, size: Number(field('Size')), timeMs, isReduced });
    }
    return { files, folders, versions, changedMs };
  }

  async *#list(): AsyncGenerator<[path: string, xml: string]> {
    const [own = '', ...rest] = this.root.split('/');
    for (const bucket of own === '' ? BUCKETS : [own]) {
      for (let marker: Headers | undefined = {}; marker !== undefined;) {
        const { body } = await this.#send('GET', bucket, { versions: '', prefix: rest.join('/'), ...marker });
        for (const [xml] of String(body).matchAll(/<(Version|DeleteMarker)>.*?<\/\1>/gs))
          yield [`${bucket}/${elements(xml, 'Key')[0]}`, xml];
        const [key = '', id = ''] = ['NextKeyMarker', 'NextVersionIdMarker'].map((name) => elements(body, name)[0]);
        const isTruncated = elements(body, 'IsTruncated')[0] === 'true';
        marker = isTruncated ? { 'key-marker': key, 'version-id-marker': id } : undefined;
      }
    }
  }

  async #read(path: string, versionId: string, etag: string): Promise<Pick<Entry, 'id' | 'fileMs'> | undefined> {
    const isMultipart = etag.includes('-');
    if (!isMultipart && !this.readsTimes) return { id: etag };
    const reply = await this.#send(isMultipart ? 'GET' : 'HEAD', path, { versionId }).catch((error: unknown) => {
      if (!String(error).includes(': 404')) throw error;
    });
    if (reply?.headers.etag !== `"${etag}"`) return undefined;
    const { 'x-amz-meta-mc-attrs': attributes, 'x-amz-meta-mtime': time } = reply.headers;
    const [, seconds = time, ns = 0] = /mtime:(\d+)#(\d+)/.exec(String(attributes)) ?? [];
    const fileMs = seconds === undefined ? undefined : Number(seconds) * 1000 + Number(ns) / 1e6;
    return { id: isMultipart ? idOf(reply.body) : etag, fileMs };
  }

  #send(method: string, path: string, query?: Headers, body?: Buffer, headers?: Headers): Promise<Reply> {
    return send(this.port, method, pathOf(path, query), body, headers);
  }
}

export type Side = Directory | Prefix;
