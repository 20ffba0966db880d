/** Directories and buckets, as the oracle writes and reads them. */
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Layout } from './case.js';
import { elements, pathOf, send, type Headers, type Reply } from './s3.js';

export const MIB = 1024 * 1024;

export type Snapshot = ReadonlyMap<string, Buffer>;

export type Store = Directory | Bucket;

export class Directory {
  constructor(readonly root: string) {
    fs.mkdirSync(root, { recursive: true });
  }

  /** The name on a command line. */
  argument(name: string): string {
    return join(this.root, name);
  }

  /** Replaces the file by a rename. */
  put(name: string, content: Buffer): Promise<void> {
    const [path, staged] = [this.argument(name), `${this.root}.staged`];
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(staged, content);
    fs.renameSync(staged, path);
    return Promise.resolve();
  }

  remove(name: string): Promise<void> {
    fs.rmSync(this.argument(name), { force: true });
    return Promise.resolve();
  }

  names(): string[] {
    return fs
      .readdirSync(this.root, { recursive: true, withFileTypes: true })
      .filter((entry) => !entry.isDirectory() && !entry.parentPath.endsWith('/.mts-metadata/.mts-backup'))
      .map((entry) => relative(this.root, join(entry.parentPath, entry.name)));
  }

  snapshot(): Promise<Snapshot> {
    return Promise.resolve(new Map(this.names().map((name) => [name, fs.readFileSync(this.argument(name))])));
  }
}

export interface Version {
  readonly name: string;
  readonly id: string;
  readonly content: Buffer;
}

export class Bucket {
  constructor(
    readonly alias: string,
    readonly name: string,
    private readonly port: number,
    /** Content by ETag, which saves reading an object that is known. */
    private readonly known: Map<string, Buffer>,
  ) {}

  async create(isVersioned: boolean): Promise<this> {
    await this.#send('PUT', '');
    const enabled = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
    if (isVersioned) await this.#send('PUT', '', { versioning: '' }, enabled);
    return this;
  }

  async destroy(): Promise<void> {
    await this.#send('DELETE', '', {}, '', { 'x-minio-force-delete': 'true' });
  }

  argument(name: string): string {
    return `${this.alias}/${this.name}/${name}`;
  }

  async put(name: string, content: Buffer, layout: Layout = 'single'): Promise<void> {
    const etag = layout.endsWith('-parts')
      ? await this.#putParts(name, content, layout === 'equal-parts' ? 0 : 70_001)
      : (await this.#send('PUT', name, {}, content, headersOf(layout, content))).headers.etag!;
    this.known.set(bare(etag), content);
  }

  async remove(name: string): Promise<void> {
    await this.#send('DELETE', name);
  }

  async snapshot(): Promise<Snapshot> {
    const { body } = await this.#send('GET', '', { 'list-type': '2' });
    const objects = await Promise.all(elements(body, 'Contents').map((entry) => this.#read(entry)));
    return new Map(objects.map(({ name, content }) => [name, content]));
  }

  /** All versions but delete markers. */
  async versions(): Promise<Version[]> {
    const { body } = await this.#send('GET', '', { versions: '' });
    return Promise.all(elements(body, 'Version').map((entry) => this.#read(entry)));
  }

  async openUploads(name: string): Promise<number> {
    return elements((await this.#send('GET', '', { uploads: '', prefix: name })).body, 'Upload').length;
  }

  async #read(entry: string): Promise<Version> {
    const [name, etag, id] = ['Key', 'ETag', 'VersionId'].map((field) => elements(entry, field)[0]);
    const known = this.known.get(bare(etag!));
    if (known !== undefined) return { name: name!, id: id ?? '', content: known };
    const { headers, body } = await this.#send('GET', name!, id === undefined ? {} : { versionId: id });
    this.known.set(bare(headers.etag!), body);
    return { name: name!, id: id ?? '', content: body };
  }

  /** The parts have an odd size just above the minimum, and each is `growth` bytes longer than the one before. */
  async #putParts(name: string, content: Buffer, growth: number): Promise<string> {
    const uploadId = elements((await this.#send('POST', name, { uploads: '' })).body, 'UploadId')[0]!;
    let parts = '';
    for (let number = 1, start = 0; number === 1 || start < content.length; number++) {
      const part = content.subarray(start, (start += 5 * MIB + 4099 + growth * number));
      const { headers } = await this.#send('PUT', name, { uploadId, partNumber: String(number) }, part);
      parts += `<Part><PartNumber>${number}</PartNumber><ETag>${headers.etag}</ETag></Part>`;
    }
    const list = `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`;
    return elements((await this.#send('POST', name, { uploadId }, list)).body, 'ETag')[0]!;
  }

  #send(method: string, key: string, query?: Headers, body?: Buffer | string, headers?: Headers): Promise<Reply> {
    return send(this.port, method, pathOf(key === '' ? this.name : `${this.name}/${key}`, query), body, headers);
  }
}

const bare = (etag: string): string => etag.replace(/"|&#34;|&quot;/g, '');

function headersOf(layout: Layout, content: Buffer): Headers {
  const encrypted = { 'x-amz-server-side-encryption': 'aws:kms' };
  if (layout === 'encrypted') return encrypted;
  if (layout === 'checksum') return { ...encrypted, 'x-amz-checksum-sha256': hash('sha256', content, 'base64') };
  return layout === 'gzip' ? { 'content-encoding': 'gzip' } : {};
}
