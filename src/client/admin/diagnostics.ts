/**
 * The admin calls that list locks, measure speed and take profiles. They are never retried, because they cause load.
 */
import type { S3 } from '../s3.js';
import { responseBytes } from './answer.js';
import { jsonObjects } from './json-stream.js';

export interface LockEntry {
  readonly time: string;
  /** Nanoseconds. */
  readonly elapsed: number;
  readonly resource: string;
  readonly type: string;
  readonly owner: string;
}

/** Bytes per second. */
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
  /** Empty in the objects that keep the connection alive. */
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
    return (
      (await this.#json<{ nodeResults: NetworkSpeedRow[] | null }>('POST', 'speedtest/net', query)).nodeResults ?? []
    );
  }

  /** A zip archive with the profiles of all nodes. */
  async cpuProfile(durationMs: number): Promise<Buffer> {
    return responseBytes(await this.#call('POST', 'profile', { profilerType: 'cpu', duration: `${durationMs}ms` }));
  }

  async #json<T>(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>>): Promise<T> {
    return JSON.parse((await responseBytes(await this.#call(method, path, query))).toString('utf8')) as T;
  }

  #call(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>>) {
    const { signal } = this;
    return this.s3.request({ method, plainPath: `/minio/admin/v3/${path}`, query, signal, attempts: 1, isSlow: true });
  }
}
