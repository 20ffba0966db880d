/**
 * The admin calls that list locks, measure speed and take profiles. They are never retried, because they cause load.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import { rejectWebPage, responseBytes } from './response.js';
import { jsonObjects } from './json-stream.js';

export interface LockEntry {
  readonly time: string;
  /** Nanoseconds. */
  readonly elapsed: number;
  readonly resource: string;
  readonly type: string;
  readonly owner: string;
}

/** Throughputs are in bytes per second. */
export interface DriveSpeedRow {
  readonly node: string;
  readonly path: string;
  readonly readThroughput: number;
  readonly writeThroughput: number;
  readonly error?: string;
}

export interface NetworkSpeedRow {
  readonly endpoint: string;
  readonly tx: number;
  readonly rx: number;
  readonly error?: string;
}

interface NodeDriveSpeeds {
  /** Empty in the JSON objects that the server sends only to keep the connection alive. */
  readonly endpoint: string;
  readonly drivePerf?: readonly Omit<DriveSpeedRow, 'node'>[];
  /** The node's error. */
  readonly string?: string;
}

export class Diagnostics {
  constructor(
    private readonly s3: S3,
    private readonly signal: AbortSignal,
  ) {}

  async locks(count: number): Promise<readonly LockEntry[]> {
    return (await this.#json<LockEntry[] | null>('GET', 'top/locks', { count: String(count), stale: 'false' })) ?? [];
  }

  async driveSpeed(blockBytes: number, fileBytes: number): Promise<DriveSpeedRow[]> {
    const query = { blocksize: String(blockBytes), filesize: String(fileBytes) };
    const rows: DriveSpeedRow[] = [];
    for await (const result of jsonObjects((await this.#call('POST', 'speedtest/drive', query)).body)) {
      const { endpoint: node, drivePerf = [], string: error } = result as NodeDriveSpeeds;
      rows.push(...drivePerf.map((drive) => ({ node, ...drive })));
      if (error !== undefined) rows.push({ node, path: '', readThroughput: 0, writeThroughput: 0, error });
    }
    return rows;
  }

  async networkSpeed(durationMs: number): Promise<readonly NetworkSpeedRow[]> {
    const query = { duration: `${durationMs}ms` };
    try {
      return (
        (await this.#json<{ nodeResults: NetworkSpeedRow[] | null }>('POST', 'speedtest/net', query)).nodeResults ?? []
      );
    } catch (error) {
      // Replace MinIO's message for a single node, which misleadingly blames an unsupported header.
      if (isS3Error(error, 'NotImplemented'))
        throw new Error('The network test requires a cluster of several nodes.', { cause: error });
      throw error;
    }
  }

  /** A zip archive with the profiles of all nodes, and the nodes that mts could not profile, each with the reason. */
  async cpuProfile(durationMs: number): Promise<{ archive: Buffer; failures: string[] }> {
    const query = { profilerType: 'cpu', duration: `${durationMs}ms` };
    const archive = await responseBytes(await this.#call('POST', 'profile', query));
    return { archive, failures: await failuresIn(archive) };
  }

  async #json<T>(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>>): Promise<T> {
    return JSON.parse((await responseBytes(await this.#call(method, path, query))).toString('utf8')) as T;
  }

  async #call(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>>) {
    const { signal } = this;
    const request = { method, plainPath: `/minio/admin/v3/${path}`, query, signal, attempts: 1, isSlow: true };
    return rejectWebPage(await this.s3.request(request), this.s3.alias.url);
  }
}

/** Extracts only `errors.txt`, because the profiles can be large. Throws a ZipError for an invalid archive. */
async function failuresIn(archive: Buffer): Promise<string[]> {
  const { extractFile, listZipFiles, rangeOf } = await import('../../encoding/index.js');
  const files = await listZipFiles((at, length) => Promise.resolve(archive.subarray(at, at + length)), archive.length);
  const file = files.find(({ name }) => name === 'errors.txt');
  if (file === undefined) return [];
  const { start, length } = rangeOf(file, archive.length);
  const lines = await text(extractFile(Readable.from([archive.subarray(start, start + length)]), file));
  return lines.trimEnd().split('\n');
}
