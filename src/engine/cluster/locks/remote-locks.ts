/**
 * RPC client and handlers for the nodes' lock tables. The calls use the control connection, which is separate from the
 * data connection between two nodes, so that they never wait behind object data.
 */
import { isRecord } from '../../../shared/base/index.js';
import { PeerError, type Caller, type Peer, type PeerService } from '../../../shared/net/index.js';
import type { LockClaim, LockOwner, LockTable, LockVote, LockVoter } from './lock-table.js';

/** A node that takes longer than this to respond from memory is considered unresponsive. */
const RESPONSE_TIMEOUT_MS = 2000;
const CONTROL = { connectionKind: 'control' } as const;

export class RemoteLocks implements LockVoter {
  constructor(private readonly peer: Peer) {}

  get node(): string {
    return this.peer.node;
  }

  async vote(_owner: LockOwner, claim: LockClaim, waitMs: number): Promise<LockVote> {
    const vote = await this.peer.call(
      'lock.vote',
      { claim, waitMs },
      { ...CONTROL, deadlineMs: waitMs + RESPONSE_TIMEOUT_MS },
    );
    if (vote === 'granted' || vote === 'held' || vote === 'starting') return vote;
    throw malformed(this.node);
  }

  release(_owner: LockOwner, claim: LockClaim): void {
    this.peer.call('lock.release', { claim }, { ...CONTROL, deadlineMs: RESPONSE_TIMEOUT_MS }).catch(() => undefined);
  }

  async renew(_owner: LockOwner, claims: readonly LockClaim[]): Promise<readonly string[]> {
    const lost = await this.peer.call('lock.renew', { claims }, { ...CONTROL, deadlineMs: RESPONSE_TIMEOUT_MS });
    if (!Array.isArray(lost)) throw malformed(this.node);
    return (lost as unknown[]).map(String);
  }
}

/** Serves this node's lock table to the other nodes. */
export function serveLocks(service: PeerService, table: LockTable): void {
  service.handle('lock.vote', ({ caller, payload }) =>
    table.vote(ownerOf(caller), claimIn(payload, caller), waitIn(payload)),
  );
  service.handle('lock.release', ({ caller, payload }) => table.release(ownerOf(caller), claimIn(payload, caller)));
  service.handle('lock.renew', ({ caller, payload }) => {
    const claims = field(payload, 'claims');
    if (!Array.isArray(claims)) throw malformed(caller.node);
    return table.renew(
      ownerOf(caller),
      (claims as unknown[]).map((claim) => claimIn({ claim }, caller)),
    );
  });
}

function ownerOf({ node, processId }: Caller): LockOwner {
  return { node, process: processId };
}

function claimIn(payload: unknown, caller: Caller): LockClaim {
  const claim = field(payload, 'claim');
  const id = field(claim, 'id');
  const name = field(claim, 'name');
  const mode = field(claim, 'mode');
  if (typeof id !== 'string' || typeof name !== 'string' || (mode !== 'read' && mode !== 'write'))
    throw malformed(caller.node);
  return { id, name, mode };
}

/** The longest that another node's vote request may wait in this node's queue for a lock. */
const WAIT_MAX_MS = 60_000;

function waitIn(payload: unknown): number {
  const waitMs = field(payload, 'waitMs');
  return typeof waitMs === 'number' && waitMs > 0 ? Math.min(waitMs, WAIT_MAX_MS) : 0;
}

function field(value: unknown, name: string): unknown {
  return isRecord(value) ? value[name] : undefined;
}

function malformed(node: string): PeerError {
  return new PeerError('unsupported', `node ${node} sent a lock response that this version does not recognize`);
}
