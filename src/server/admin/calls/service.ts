/**
 * `service`: restart, stop, freeze and unfreeze of all nodes, and the restart of one node. The node that handles the
 * request sends its response before it performs the action itself.
 */
import type { Held } from '../../../engine/cluster/index.js';
import { StorageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { decideStop } from '../../../shared/health/index.js';
import { AdminError, invalidArgument } from '../errors.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import type { ServiceAction } from '../node-report.js';
import { ANSWERED_MS } from '../peer-nodes.js';

const ACTIONS: readonly ServiceAction[] = ['restart', 'stop', 'freeze', 'unfreeze'];

const NEEDS: Readonly<Record<ServiceAction, string>> = {
  restart: 'ServiceRestart',
  stop: 'ServiceStop',
  freeze: 'ServiceFreeze',
  unfreeze: 'ServiceFreeze',
};

export async function service(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const wanted = request.query.get('action') ?? '';
  const action = ACTIONS.find((candidate) => candidate === wanted);
  if (action === undefined)
    throw invalidArgument(`The action must be one of ${ACTIONS.join(', ')}, not "${wanted.slice(0, 40)}".`);
  request.demand([NEEDS[action]]);
  const isDryRun = request.query.get('dry-run') === 'true';
  if (isDryRun) request.note('unrecorded');
  const others = isDryRun ? [] : await context.nodes.announce(action);
  const self = context.nodes.isDistributed ? context.nodes.self : (request.message.headers.host ?? context.nodes.self);
  const results = [
    { host: self },
    ...others.map(({ host, error }) => (error === undefined ? { host } : { host, err: error })),
  ];
  return {
    json: { action, dryRun: isDryRun, ...((action === 'restart' || action === 'stop') && { results }) },
    ...(!isDryRun && { afterwards: () => context.service[action]() }),
  };
}

const RESTART_LOCK = `${SYSTEM_VOLUME}/mts/restart-node`;
const LOCK_TIMEOUT_MS = 10_000;

/**
 * The cluster-wide lock for restarting a node, cordoning a node (draining it before a stop) and taking a drive offline.
 * Without it, two operators could each find that the cluster can spare one more drive, and together break its quorum.
 */
export const lockMaintenance = ({ locker }: AdminContext): Promise<Held> =>
  locker.acquire([RESTART_LOCK], 'write', { timeoutMs: LOCK_TIMEOUT_MS });

/** Restarts one node, unless the cluster cannot spare it. */
export async function restartNode(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { health, nodes } = context;
  const node = request.query.get('node') ?? '';
  const lock = await lockMaintenance(context);
  try {
    const facts = await health.gather();
    const known = facts.nodes.find(({ name }) => name === node);
    if (known === undefined) throw invalidArgument(`The cluster has no node "${node.slice(0, 300)}".`);
    const reasons = decideStop(facts, node).obstacles.map(({ reason }) => reason);
    if (!known.isOnline) reasons.unshift(`${node} is not online`);
    if (reasons.length > 0) throw new AdminError('XMinioAdminNodeNotStoppable', reasons.join('; '));
    await lock.check();
    if (node === nodes.self) {
      health.leave();
      setTimeout(() => context.service.restart(), ANSWERED_MS);
    } else {
      const [result] = await nodes.announce('restart', node);
      if (result?.error !== undefined) throw new StorageError('timed-out', `${node} did not confirm: ${result.error}`);
    }
    return { json: { node } };
  } finally {
    lock.release();
  }
}
