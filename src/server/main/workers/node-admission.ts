/**
 * Admission control for a node with request workers (child processes that serve S3 requests). The default limits
 * protect memory and file descriptors, which belong to a process, so each process has its own request queue. The
 * `requests_max` setting limits the whole node, so while it is set, workers use the queue of the main process.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import { PEER_TIMEOUTS, type Caller, type Peer, type PeerService } from '../../../shared/net/index.js';
import type { Admission, RequestQueue, Ticket } from '../../s3/index.js';

/** The worker's side. Its calls share one connection, so the main process (`node`) handles them in order. */
export function nodeAdmission(node: Peer, own: RequestQueue): Admission {
  let lastId = 0;
  return {
    enter(): Ticket {
      const { runningMax, waitMs } = own.limits;
      if (runningMax === undefined) return own.enter();
      const resource = 'requests_max';
      const id = ++lastId;
      let left: Promise<unknown> | undefined;
      return {
        refusal: node.call('request.enter', id, { deadlineMs: waitMs + PEER_TIMEOUTS.callMs }).then(
          (isAdmitted) => (isAdmitted === true ? undefined : resource),
          () => resource,
        ),
        leave: () => void (left ??= node.call('request.leave', id).catch(() => undefined)),
      };
    },
  };
}

/** The main process's side. When a worker's connection closes, its requests give up their places in the queue. */
export function serveAdmission(service: PeerService, admission: Admission): void {
  const held = new WeakMap<Caller, Map<unknown, Ticket>>();
  const ticketsOf = (caller: Caller): Map<unknown, Ticket> =>
    getOrInsert(held, caller, () => {
      const tickets = new Map<unknown, Ticket>();
      caller.closed.addEventListener('abort', () => tickets.forEach(({ leave }) => leave()));
      return tickets;
    });
  service.handle('request.enter', async ({ caller, payload: id }) => {
    const ticket = admission.enter();
    ticketsOf(caller).set(id, ticket);
    return (await ticket.refusal) === undefined;
  });
  service.handle('request.leave', ({ caller, payload: id }) => {
    ticketsOf(caller).get(id)?.leave();
    ticketsOf(caller).delete(id);
  });
}
