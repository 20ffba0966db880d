/**
 * Lets only one process of a node at a time run an S3 Select query that needs more than that process's share of the
 * memory. The right to do so is called the turn. The main process grants it to itself or to one of its request workers
 * (child processes that serve S3 requests).
 */
import { getOrInsert } from '../../../shared/base/index.js';
import type { Caller, Peer, PeerService } from '../../../shared/net/index.js';
import { TurnOrder, type NodeTurn } from '../../select/index.js';

/** The worker's side. Its calls share one connection, so the main process (`node`) handles them in order. */
export function nodeQueryTurn(node: Peer): NodeTurn {
  const ask = (operation: string): Promise<boolean> =>
    node.call(operation, null).then(
      (result) => result === true,
      () => false,
    );
  return {
    take: () => ask('query.take'),
    release: () => void ask('query.release'),
    isContended: () => ask('query.contended'),
  };
}

/** Grants the turn to workers, which lose it when they disconnect. Returns the main process's own handle. */
export function serveQueryTurns(service: PeerService): NodeTurn {
  const order = new TurnOrder();
  const places = new WeakMap<Caller, NodeTurn>();
  const placeOf = (caller: Caller): NodeTurn =>
    getOrInsert(places, caller, () => {
      const place = order.newPlace();
      caller.closed.addEventListener('abort', () => place.release());
      return place;
    });
  service.handle('query.take', ({ caller }) => !caller.closed.aborted && placeOf(caller).take());
  service.handle('query.release', ({ caller }) => placeOf(caller).release());
  service.handle('query.contended', ({ caller }) => placeOf(caller).isContended());
  return order.newPlace();
}
