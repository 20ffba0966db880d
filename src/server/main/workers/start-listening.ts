/** Opens the node's port, with or without request workers. */
import type { ClusterLayout } from '../../../engine/cluster/index.js';
import { charges, setMemoryBudget } from '../../../shared/base/index.js';
import { listen, type Listener } from '../../../shared/net/index.js';
import type { RequestRouter } from '../endpoints/request-router.js';
import { ownFolders } from '../node/layout.js';
import type { Peers } from '../node/peers.js';
import { availableResources } from '../process/resources.js';
import { processBudget } from '../settings/memory.js';
import { NoSocketError } from './node-endpoint.js';
import { RequestWorkers, type RequestWorkersOptions } from './request-workers.js';
import { defaultWorkerCount, queryMemoryLimits } from './worker-count.js';

interface ListeningTools extends Pick<RequestWorkersOptions, 'clock' | 'log' | 'tracer'> {
  readonly layout: ClusterLayout;
  readonly front: RequestRouter;
  readonly environment: NodeJS.ProcessEnv;
  readonly peers: Peers | undefined;
}

/**
 * Called before any drive is opened. That way, a start that fails because the port is in use leaves the drives
 * unchanged, and health probes get responses while the drives are being opened.
 */
export async function startListening(
  wanted: number | 'auto',
  settings: RequestWorkersOptions['settings'],
  { layout, front, peers, environment, ...tools }: ListeningTools,
): Promise<{ readonly workers: RequestWorkers | undefined; readonly listener: Listener }> {
  const handler = front.answer;
  const resources = availableResources();
  const count = wanted === 'auto' ? defaultWorkerCount(resources, ownFolders(layout).length) : wanted;
  const divideMemory = (workerCount: number): void => {
    setMemoryBudget(processBudget(environment, resources.memoryBytes, workerCount));
    Object.assign(charges, queryMemoryLimits(resources, workerCount));
  };
  divideMemory(count);
  if (count > 1) {
    try {
      const workers = await RequestWorkers.start({
        ...tools,
        count,
        isOnDemand: wanted === 'auto',
        settings,
        handler,
        gate: front.gate,
        peers: peers?.server,
      });
      if (wanted === 'auto')
        tools.log.info(`${count} request workers start under load; MTS_REQUEST_WORKERS sets a fixed number`);
      front.follow(workers);
      return { workers, listener: workers };
    } catch (error) {
      if (wanted !== 'auto' || !(error instanceof NoSocketError)) throw error;
      tools.log.warn(`${error.message}; serving requests in one process (set TMPDIR to a writable directory)`);
      divideMemory(1);
    }
  }
  const { address, certificate, clientAuthorities, trustedProxies } = settings;
  const listener = await listen({
    address,
    certificate,
    clientAuthorities,
    trustedProxies,
    handler,
    upgrades: peers?.server,
  });
  front.follow(listener);
  return { workers: undefined, listener };
}
