/** What batch jobs need, and how they fail. */
import type { Recorder } from '../../shared/history/index.js';
import type { Clock, Log, Random } from '../../shared/base/index.js';
import type { Deployment } from '../../engine/cluster/index.js';
import type { Kms } from '../../engine/content/index.js';
import type { EventDispatcher } from '../events/index.js';
import type { Authority } from '../iam/index.js';
import type { RequestHandler } from '../../shared/net/index.js';
import type { Store } from '../../engine/store/index.js';

export const BATCH_TYPES = ['replicate', 'keyrotate', 'expire'] as const;
export type BatchType = (typeof BATCH_TYPES)[number];

export interface BatchTools {
  readonly store: Store;
  readonly deployment: Deployment;
  readonly kms: Kms | undefined;
  readonly authority: Authority;
  /** Additional CA certificates, PEM. */
  readonly authorities: readonly string[];
  /**
   * True if the server was started with `--isolated`. It then refuses jobs with a remote bucket, and sends nothing to a
   * job's `notify` endpoint.
   */
  readonly isIsolated?: boolean | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export interface BatchRunTools extends BatchTools {
  readonly events: Pick<EventDispatcher, 'publish'>;
  readonly recorder?: Recorder | undefined;
  /**
   * This server's S3 API, to which a replicate job writes the objects that it copies from another server. Background
   * jobs slow down while there is client traffic; requests to this handler do not count as such traffic.
   */
  readonly localS3: () => RequestHandler;
}

/** A job that cannot start or continue. */
export class BatchError extends Error {
  override readonly name = 'BatchError';

  constructor(
    readonly code: 'invalid' | 'denied',
    message: string,
  ) {
    super(message);
  }
}
