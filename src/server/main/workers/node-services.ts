/** The main process's services for its request workers: drive changes, locks and notifications. */
import { serveNodeLocks, type Locker, type OpenedDeployment } from '../../../engine/cluster/index.js';
import { serveDrives } from '../../../engine/drive/index.js';
import type { EventTargets } from '../../events/index.js';
import type { Batch, History } from '../../history/index.js';
import type { PeerService } from '../../../shared/net/index.js';
import type { Replication } from '../../replication/index.js';
import type { Admission } from '../../s3/index.js';
import type { BucketRequest, Sites } from '../../sites/index.js';
import type { RecordedChange, Store } from '../../../engine/store/index.js';
import type { NodeDrives } from '../node/drives.js';
import { shareQueryMemory } from '../../select/index.js';
import { serveAdmission } from './node-admission.js';
import { serveQueryTurns } from './node-queries.js';
import { serveNotices } from './node-notices.js';
import { serveQuotas } from './node-quotas.js';

export interface NodeContext {
  readonly opened: OpenedDeployment;
  readonly drives: NodeDrives;
  readonly locker: Locker;
  readonly store: Store;
  /** Resolves when all other processes that serve the drives know that a bucket changed. */
  readonly announceBucket: (bucket: string) => Promise<unknown>;
  readonly targets: EventTargets;
  readonly replication: Replication;
  readonly identities: { readonly sites: Sites; readonly workerWrote: (path: string) => void };
  readonly admission: Admission;
  readonly history: History;
}

export function serveWorkers(
  service: PeerService,
  { opened, drives, locker, store, announceBucket, targets, replication, identities, admission, history }: NodeContext,
): void {
  const { sites, workerWrote } = identities;
  // Gives the workers access to the drives of all nodes. A worker identifies a drive by its path or URL as written on
  // the server's command line.
  serveDrives(service, { find: opened.findDrive, openUnattached: (name) => drives.openUnattached(name) });
  serveNodeLocks(service, locker, () => store.reported.changed());
  serveAdmission(service, admission);
  shareQueryMemory(serveQueryTurns(service));
  serveQuotas(service, store.quotas);
  service.handle('bucket.changed', async ({ payload }) => {
    store.forgetBucket(payload as string);
    await announceBucket(payload as string);
  });
  service.handle('identities.issued', ({ payload }) => workerWrote(payload as string));
  service.handle('event.tell', ({ payload }) => targets.publish(...(payload as Parameters<EventTargets['publish']>)));
  service.handle('history.batch', ({ payload }) => history.receive(payload as Batch));
  service.handle('tier.work', ({ payload }) => store.tiering.notify(...(payload as [string, string])));
  service.handle('replication.recorded', ({ payload }) => replication.recorded(payload as RecordedChange));
  service.handle('replication.proxied', ({ payload }) =>
    replication.proxied(...(payload as Parameters<Replication['proxied']>)),
  );
  service.handle('sites.deliver', () => sites.deliver());
  service.handle('sites.bucket', ({ payload }) => sites.changeBucket(payload as BucketRequest));
  service.handle('sites.policy', ({ payload }) => sites.checkPolicy(...(payload as [unknown, string])));
  service.handle('sites.may-ask', ({ payload }) => replication.sites?.mayAsk(payload as string));
  service.handle('sites.sender', ({ payload }) => sites.refusalOf(payload as string));
  serveNotices(service, opened, store.reported);
}
