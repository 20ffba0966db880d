/** Bucket replication of a node. */
import type { Log } from '../../../shared/base/index.js';
import { clientSize } from '../../../engine/content/index.js';
import type { EventDispatcher, EventSource } from '../../events/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import { Replication, type ReplicationOptions } from '../../replication/index.js';
import type { Closing } from '../closing.js';
import type { Peers } from './peers.js';
import { Documents } from '../../../engine/store/index.js';

interface Options extends Omit<ReplicationOptions, 'cluster' | 'documents'> {
  readonly peers: Peers | undefined;
}

const SOURCE: EventSource = {
  principal: '',
  address: '',
  userAgent: 'Internal: [Replication]',
  requestId: '',
  hostId: '',
};

export function openReplication({ peers, ...options }: Options): Replication {
  return new Replication({
    ...options,
    cluster: peers && { peers: peers.all, service: peers.server },
    documents: new Documents(options.store),
  });
}

/**
 * Call it after opening the event targets and before starting the jobs. Services close in reverse order, so replication
 * then stops after the jobs that use it, and before the targets to which it sends events.
 */
export function startReplication(replication: Replication, services: Closing): void {
  replication.start();
  services.defer(() => replication.close());
}

export type ReplicationOutcome = Parameters<ReplicationOptions['onOutcome']>[0];

export async function publishReplicationOutcome(
  events: EventDispatcher,
  { bucket, key, version, etag = '', isFailed }: ReplicationOutcome,
  log: Log,
): Promise<void> {
  if (events.isIdle) return;
  const name = `s3:Replication:Operation${isFailed ? 'Failed' : 'Completed'}Replication` as const;
  const versionId = version.versionId === NULL_VERSION_ID ? undefined : version.versionId;
  const content =
    version.kind === 'object'
      ? () => {
          const metadata = new Map([...version.metaUser].filter(([one]) => !/^(etag|x-amz-tagging)$/i.test(one)));
          metadata.set('X-Amz-Replication-Status', isFailed ? 'FAILED' : 'COMPLETED');
          return Promise.resolve({ size: clientSize(version), etag, metadata });
        }
      : undefined;
  await events
    .publish({ name, bucket, key, versionId }, SOURCE, content)
    .catch((cause: unknown) => log.error('a replication event could not be queued', { cause }));
}
