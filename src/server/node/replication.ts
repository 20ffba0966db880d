/** Bucket replication of a node. */
import { clientSize } from '../../content/index.js';
import type { EventDispatcher, EventSource } from '../../events/index.js';
import { NULL_VERSION_ID } from '../../format/index.js';
import { Replication, type ReplicationOptions } from '../../replication/index.js';
import type { Closing } from '../closing.js';
import type { Peers } from './peers.js';
import { SystemDocuments } from './system-documents.js';

interface Options extends Omit<ReplicationOptions, 'cluster' | 'documents' | 'onOutcome' | 'deploymentId'> {
  readonly deployment: { readonly id: string };
  readonly peers: Peers | undefined;
  /** Holds the dispatcher by the time anything is sent. */
  readonly later: { readonly events?: EventDispatcher };
}

const SOURCE: EventSource = {
  principal: '',
  address: '',
  userAgent: 'Internal: [Replication]',
  requestId: '',
  hostId: '',
};

export function openReplication({ peers, later, deployment, ...options }: Options): Replication {
  const documents = new SystemDocuments(options.store, {});
  return new Replication({
    ...options,
    deploymentId: deployment.id,
    cluster: peers && { peers: peers.all, service: peers.server },
    documents: { read: (path) => documents.readStored(path), write: (path, bytes) => documents.write(path, bytes) },
    async onOutcome({ bucket, key, version, etag = '', isFailed }) {
      const { events } = later;
      if (events === undefined || events.isIdle) return;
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
        .tell({ name, bucket, key, versionId }, SOURCE, content)
        .catch((cause: unknown) => options.log.error('a replication event could not be queued', { cause }));
    },
  });
}

/** Sending stops after the jobs that use it, and before the event targets. */
export function startReplication(replication: Replication, services: Closing): void {
  replication.start();
  services.defer(() => replication.close());
}
