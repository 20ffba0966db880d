/** An embedded server for tests: a free port, temporary drives, one call to start and one to close. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { silentLog, UsageError, type Log } from '../../shared/base/index.js';
import { isLoopbackHost, reachableHosts, requireCertificate, urlOf } from '../../shared/net/index.js';
import { openServer } from './server.js';
import { checkKeys, DEFAULT_ACCESS_KEY, DEFAULT_SECRET_KEY } from './settings/index.js';
import { WINDOWS_NOTICE } from '../../engine/drive/index.js';
import { IS_WINDOWS } from '../../shared/platform/index.js';

export interface StartServerOptions {
  /**
   * Drive arguments as for `mts server`, or a number of temporary drives. Only temporary drives are removed on close.
   * Default 1.
   */
  readonly drives?: readonly string[] | number;
  /** Default 0: a free port. */
  readonly port?: number;
  /** Host to listen on. Default `127.0.0.1`. */
  readonly address?: string;
  /** At least 3 characters. Default `minioadmin`. */
  readonly accessKey?: string;
  /** At least 8 characters. If omitted, it is `minioadmin`, and the credentials work only through localhost. */
  readonly secretKey?: string;
  /** Required in signatures and reported as the bucket location. Default: any region is accepted. */
  readonly region?: string;
  /** Directory with `public.crt` and `private.key`. Default: plain HTTP. */
  readonly certsDir?: string;
  /** Leaves the drives unmodified and rejects every write. Default: false. */
  readonly readOnly?: boolean;
  /** Path of a file for `mts apply`, which is applied before the server is returned. Default: none. */
  readonly apply?: string;
  /** Receives the server's log. Default: no logging. */
  readonly log?: Log;
}

export interface RunningServer extends AsyncDisposable {
  /** For instance `http://127.0.0.1:40123`. */
  readonly url: string;
  /** The same as `url`, under the name that S3 clients use. */
  readonly endpoint: string;
  readonly host: string;
  readonly port: number;
  readonly accessKey: string;
  readonly secretKey: string;
  /** Finishes requests in flight, closes the server and removes temporary drives. Idempotent. */
  close(): Promise<void>;
}

const CLOSE_LIMIT_MS = 5000;

/** Starts a server on this thread. Throws a UsageError if it cannot start. */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  const { accessKey = DEFAULT_ACCESS_KEY, secretKey = DEFAULT_SECRET_KEY, port = 0, address = '127.0.0.1' } = options;
  checkKeys(accessKey, secretKey, { access: 'the option accessKey', secret: 'the option secretKey' });
  const isRootLocalOnly = options.secretKey === undefined;
  if (isRootLocalOnly && !isLoopbackHost(address))
    throw new UsageError(
      `the default credentials work only through localhost, but the server would listen on ${address}`,
      'set the options accessKey and secretKey',
    );
  const certificate = options.certsDir === undefined ? undefined : await requireCertificate(options.certsDir);
  const folders = await drivesOf(options.drives ?? 1);
  try {
    const server = await openServer({
      drives: folders.drives,
      address: `${address.includes(':') ? `[${address}]` : address}:${port}`,
      accessKey,
      secretKey,
      isRootLocalOnly,
      environment: { MINIO_SITE_REGION: options.region },
      certificate,
      allowRootDrive: true,
      isReadOnly: options.readOnly ?? false,
      apply: options.apply === undefined ? undefined : { path: options.apply, variables: process.env },
      log: options.log ?? silentLog,
    });
    if (IS_WINDOWS) warnOfWindows(options.log);
    const host = reachableHosts(server.address.host).at(-1) ?? '127.0.0.1';
    const url = urlOf(server.scheme, host, server.port);
    let closed: Promise<void> | undefined;
    const close = (): Promise<void> => (closed ??= server.close(CLOSE_LIMIT_MS).finally(folders.remove));
    return { url, endpoint: url, host, port: server.port, accessKey, secretKey, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await folders.remove();
    throw error;
  }
}

let hasWarned = false;

function warnOfWindows(log: Log | undefined): void {
  if (log !== undefined) return log.warn(WINDOWS_NOTICE);
  if (!hasWarned) process.emitWarning(WINDOWS_NOTICE);
  hasWarned = true;
}

async function drivesOf(
  drives: readonly string[] | number,
): Promise<{ readonly drives: readonly string[]; readonly remove: () => Promise<void> }> {
  if (typeof drives !== 'number') return { drives, remove: () => Promise.resolve() };
  if (!Number.isInteger(drives) || drives < 1)
    throw new UsageError(
      `invalid number of temporary drives: ${drives}`,
      'use 1, or a number of drives that can be divided into erasure sets of 2 to 16',
    );
  const root = await mkdtemp(join(tmpdir(), 'mts-'));
  const names =
    drives === 1
      ? [join(root, 'drive')]
      : Array.from({ length: drives }, (_, index) => join(root, `drive${index + 1}`));
  return { drives: names, remove: () => rm(root, { recursive: true, force: true }) };
}
