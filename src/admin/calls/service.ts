/** `service`: restart, stop, freeze and unfreeze. The response is sent first. */
import { invalidArgument } from '../errors.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import type { ServiceAction } from '../node-report.js';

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
