/**
 * Lets one process of a node at a time run a Select query that needs more than its own part of the memory. The main
 * process assigns this turn among itself and the request workers.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import type { Caller, Peer, PeerService } from '../../../shared/net/index.js';
import { TurnOrder, type NodeTurn } from '../../select/index.js';

/** The worker's side. Its calls share one connection, so the node handles them in order. */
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
