/**
 * Creates this node's history, the stored record of admin changes, deletions, problems and jobs, and records lifecycle
 * expirations and jobs in it.
 */
import type { OpenedDeployment } from '../../../engine/cluster/index.js';
import type { JobStatus } from '../../../engine/jobs/index.js';
import type { Expired, FsDrive } from '../../../engine/store/index.js';
import type { Clock, Log, Random } from '../../../shared/base/index.js';
import { ClusterTime, History } from '../../history/index.js';
import type { Authority } from '../../iam/index.js';
import { VERSION } from '../version.js';
import type { Peers } from './peers.js';

interface Tools {
  /** `host:port` of this node. */
  readonly self: string;
  readonly peers: Peers | undefined;
  readonly opened: OpenedDeployment;
  readonly fsDrive: FsDrive | undefined;
  readonly isReadOnly: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export function createHistory({ self, peers, opened, fsDrive, isReadOnly, clock, random, log }: Tools): History {
  return new History({
    node: self,
    isDistributed: peers !== undefined,
    version: VERSION,
    time: new ClusterTime(clock, peers?.all ?? []),
    drives: () =>
      fsDrive === undefined
        ? opened.statuses().flatMap(({ drive, isOnline }) => (isOnline && drive?.isLocal === true ? drive : []))
        : [],
    isReadOnly,
    clock,
    random,
    log,
  });
}

const LIFECYCLE = { user: 'lifecycle', service: 'lifecycle' } as const;

export function recordExpiration({ recorder }: History, { bucket, key, asked, result }: Expired): void {
  if (result.wasMissing !== true)
    recorder.deleted(LIFECYCLE, bucket, key, result.isDeleteMarker && asked === undefined);
}

export function recordJob(history: History, authority: Authority, run: string, status: JobStatus): void {
  history.job(run, status, { user: authority.ownerOf(status.startedBy) || undefined });
}
