/**
 * A request worker's part in bucket and site replication. The worker, a child process that serves S3 requests, only
 * calls the node's main process (`node`), which sends the changes to the targets.
 */
import type { Peer } from '../../../shared/net/index.js';
import { senderName, TargetClients, TargetProxy, TRANSFER_WAIT_MS } from '../../replication/index.js';
import type { RecordedChange } from '../../../engine/store/index.js';
import type { RequestQueue, SenderRefusal, SiteChecks } from '../../s3/index.js';
import type { SiteCalls } from '../../sites/index.js';

/**
 * The deadline for a bucket operation under site replication. It is long because the forced deletion of a bucket may
 * have to delete its versions one by one.
 */
const BUCKET_CHANGE_MS = 6 * 3_600_000;

/**
 * Reports a change to the main process, which replicates it. A failed report is ignored: the version is also marked as
 * pending on the drives, where the scanner finds it.
 */
export function reportingTo(node: Peer, queue: RequestQueue): (change: RecordedChange) => Promise<void> {
  return async (change) => {
    const call = node.call('replication.recorded', change, { deadlineMs: TRANSFER_WAIT_MS }).catch(() => undefined);
    if (change.targets.length > 0) await queue.withoutPlace(call);
  };
}

type ProxyTools = Pick<ConstructorParameters<typeof TargetProxy>[0], 'kms' | 'clock'> &
  Parameters<typeof senderName>[0];

export function workerProxy(node: Peer, authorities: readonly string[], tools: ProxyTools): TargetProxy {
  return new TargetProxy({
    ...tools,
    clients: new TargetClients(authorities, senderName(tools)),
    onProxied: (...counted) => void node.call('replication.proxied', counted).catch(() => undefined),
    mayAskSite: async (id) => (await node.call('sites.may-ask', id).catch(() => false)) === true,
  });
}

export function workerSites(node: Peer): SiteChecks {
  return {
    refusalOf: async (sender) =>
      ((await node.call('sites.sender', sender, { deadlineMs: TRANSFER_WAIT_MS })) ?? undefined) as
        | SenderRefusal
        | undefined,
    checkPolicy: async (...call) => void (await node.call('sites.policy', call, { deadlineMs: TRANSFER_WAIT_MS })),
  };
}

export function workerSiteCalls(node: Peer): SiteCalls {
  return {
    deliver: async () => void (await node.call('sites.deliver', '').catch(() => undefined)),
    changeBucket: async (request) => void (await node.call('sites.bucket', request, { deadlineMs: BUCKET_CHANGE_MS })),
  };
}
