/**
 * One node's in-memory lock table: the holders, expiry times and waiters of each name. Grants are leases that expire
 * unless renewed, so a dead node leaves nothing locked.
 *
 * After a restart the table has lost its earlier grants. It grants nothing new until every other node has reported its
 * locks, or until one lease period has passed and all earlier grants have expired (docs/internals/locks.md).
 */
import { getOrInsert, type Clock } from '../../../shared/base/index.js';
import type { LockMode } from './locker.js';

/**
 * How long a grant lasts unless it is renewed. It is longer than the time needed to detect a dead node, yet short
 * enough that clients can wait for a dead node's locks to expire.
 */
export const LOCK_LEASE_MS = 9000;

/** How long a name stays reserved for a refused writer. A writer that has not retried by then has given up. */
const KEPT_FOR_WRITER_MS = 2000;

/** One process of one node: a restarted node is a different owner. */
export interface LockOwner {
  /** `host:port`. */
  readonly node: string;
  readonly process: string;
}

export interface LockClaim {
  /** Unique among all owners. */
  readonly id: string;
  readonly name: string;
  readonly mode: LockMode;
}

/**
 * `held`: refused, because another claim holds the name or waits for it. `starting`: the table does not yet know what
 * it granted before its node started.
 */
export type LockVote = 'granted' | 'held' | 'starting';

/** A node's lock table, local or remote. Calls reject if the node does not respond. */
export interface LockVoter {
  readonly node: string;
  /** Grants the claim, or refuses it after having waited for others to release the name for up to `waitMs`. */
  vote(owner: LockOwner, claim: LockClaim, waitMs: number): Promise<LockVote>;
  /** Releases a claim or cancels its wait. Not awaited: if the release is lost, the lease expires. */
  release(owner: LockOwner, claim: LockClaim): void;
  /**
   * Renews all locks of an owner and returns the IDs of claims that others have taken. A table that has just started
   * learns its earlier grants from this call.
   */
  renew(owner: LockOwner, claims: readonly LockClaim[]): Promise<readonly string[]>;
}

export interface LockTableOptions {
  readonly node: string;
  /** The other nodes. */
  readonly peers: readonly string[];
  readonly clock: Clock;
}

interface Grant {
  readonly owner: LockOwner;
  readonly claim: LockClaim;
  expiresMs: number;
}

interface Waiter {
  readonly owner: LockOwner;
  readonly claim: LockClaim;
  answer(vote: LockVote): void;
}

interface NameState {
  readonly grants: Map<string, Grant>;
  /** In arrival order; a waiting writer blocks later readers. */
  readonly queue: Waiter[];
  /** Readers are refused until this time, because a writer is waiting, possibly in another node's queue. */
  keptForWriterMs: number;
  /** Serves the queue again when a blocking grant expires. */
  timer: NodeJS.Timeout | undefined;
}

export class LockTable implements LockVoter {
  readonly node: string;
  readonly #clock: Clock;
  readonly #names = new Map<string, NameState>();
  /** Nodes that have not yet reported their locks. */
  readonly #unheard: Set<string>;
  readonly #opensMs: number;

  constructor({ node, peers, clock }: LockTableOptions) {
    this.node = node;
    this.#clock = clock;
    this.#unheard = new Set(peers);
    this.#opensMs = clock.monotonicMs() + LOCK_LEASE_MS;
  }

  /** The number of names that are held or waited for. */
  get size(): number {
    return this.#names.size;
  }

  /** The grants whose leases have not expired, by mode. */
  grantCounts(): Record<LockMode, number> {
    const counts = { read: 0, write: 0 };
    const nowMs = this.#clock.monotonicMs();
    for (const { grants } of this.#names.values())
      for (const { claim, expiresMs } of grants.values()) if (expiresMs > nowMs) counts[claim.mode]++;
    return counts;
  }

  async vote(owner: LockOwner, claim: LockClaim, waitMs: number): Promise<LockVote> {
    if (!this.#isOpen) return 'starting';
    const state = this.#stateOf(claim.name);
    dropPreviousProcessGrants(state, owner);
    this.#dropExpired(state);
    const isKept = claim.mode === 'read' && this.#clock.monotonicMs() < state.keptForWriterMs;
    if (state.queue.length === 0 && isFree(state, claim) && !isKept) {
      this.#grant(state, owner, claim);
      return 'granted';
    }
    if (claim.mode === 'write') state.keptForWriterMs = this.#clock.monotonicMs() + KEPT_FOR_WRITER_MS;
    if (waitMs <= 0) return 'held';
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#leaveQueue(state, waiter);
        resolve('held');
      }, waitMs);
      const waiter: Waiter = {
        owner,
        claim,
        answer: (vote) => {
          clearTimeout(timer);
          resolve(vote);
        },
      };
      state.queue.push(waiter);
      this.#serve(claim.name, state);
    });
  }

  release(_owner: LockOwner, { id, name }: LockClaim): void {
    const state = this.#names.get(name);
    if (state === undefined) return;
    state.grants.delete(id);
    const waiter = state.queue.find(({ claim }) => claim.id === id);
    if (waiter !== undefined) {
      waiter.answer('held');
      this.#leaveQueue(state, waiter);
    }
    this.#serve(name, state);
  }

  renew(owner: LockOwner, claims: readonly LockClaim[]): Promise<readonly string[]> {
    for (const [name, state] of this.#names) {
      dropPreviousProcessGrants(state, owner);
      this.#serve(name, state);
    }
    const lost = claims.filter((claim) => {
      const state = this.#stateOf(claim.name);
      this.#dropExpired(state);
      // A claim that this table does not know, for example after a restart, is granted again unless another owner holds
      // the name.
      if (!state.grants.has(claim.id) && !isFree(state, claim)) return true;
      this.#grant(state, owner, claim);
      return false;
    });
    this.#unheard.delete(owner.node);
    return Promise.resolve(lost.map(({ id }) => id));
  }

  /** Refuses all waiters. */
  close(): void {
    for (const state of this.#names.values()) {
      clearTimeout(state.timer);
      for (const waiter of state.queue.splice(0)) waiter.answer('held');
    }
    this.#names.clear();
  }

  get #isOpen(): boolean {
    return this.#unheard.size === 0 || this.#clock.monotonicMs() >= this.#opensMs;
  }

  #grant(state: NameState, owner: LockOwner, claim: LockClaim): void {
    if (claim.mode === 'write') state.keptForWriterMs = 0;
    state.grants.set(claim.id, { owner, claim, expiresMs: this.#clock.monotonicMs() + LOCK_LEASE_MS });
  }

  #dropExpired(state: NameState): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, { expiresMs }] of state.grants) if (expiresMs <= nowMs) state.grants.delete(id);
  }

  #leaveQueue(state: NameState, waiter: Waiter): void {
    const index = state.queue.indexOf(waiter);
    if (index >= 0) state.queue.splice(index, 1);
    this.#serve(waiter.claim.name, state);
  }

  /** Grants the name to the eligible waiters at the head of its queue, and schedules a retry for the rest. */
  #serve(name: string, state: NameState): void {
    this.#dropExpired(state);
    for (let waiter = state.queue[0]; waiter !== undefined && isFree(state, waiter.claim); waiter = state.queue[0]) {
      state.queue.shift();
      this.#grant(state, waiter.owner, waiter.claim);
      waiter.answer('granted');
    }
    clearTimeout(state.timer);
    state.timer = undefined;
    if (state.queue.length > 0) {
      const firstMs = Math.min(...[...state.grants.values()].map(({ expiresMs }) => expiresMs));
      state.timer = setTimeout(() => this.#serve(name, state), Math.max(1, firstMs - this.#clock.monotonicMs()));
    } else if (state.grants.size === 0) this.#names.delete(name);
  }

  #stateOf(name: string): NameState {
    return getOrInsert(this.#names, name, () => ({
      grants: new Map(),
      queue: [],
      keptForWriterMs: 0,
      timer: undefined,
    }));
  }
}

function isFree(state: NameState, claim: LockClaim): boolean {
  for (const grant of state.grants.values())
    if (grant.claim.id !== claim.id && (claim.mode === 'write' || grant.claim.mode === 'write')) return false;
  return true;
}

/** Drops the grants of a restarted node's previous process. */
function dropPreviousProcessGrants(state: NameState, owner: LockOwner): void {
  for (const [id, grant] of state.grants)
    if (grant.owner.node === owner.node && grant.owner.process !== owner.process) state.grants.delete(id);
}
