/**
 * Distributed locks: a name is held while a quorum of the nodes responsible for it (its voters) grants it. Requests of
 * one node first queue in its own process, so that they compete at the voters only with requests of other nodes.
 *
 * Grants are leases, which the requester renews. The requester times a lease from sending its request, and each voter's
 * lock table from receiving it. So the requester sees its lock expire before any table grants it to another owner.
 */
import { pause, StorageError, type Clock, type Random } from '../../../shared/base/index.js';
import { LocalLocker } from './local-locker.js';
import { LOCK_LEASE_MS, type LockClaim, type LockOwner, type LockVote, type LockVoter } from './lock-table.js';
import { Held } from './held.js';
import type { LockMode, LockRequest, Locker } from './locker.js';
import { halfOf, majorityOf } from '../quorum.js';

export interface LockGroupOptions {
  readonly owner: LockOwner;
  /** The nodes responsible for a name, in the same order on every node. Returns the same array for the same nodes. */
  readonly votersOf: (name: string) => readonly LockVoter[];
  /** All nodes. */
  readonly voters: readonly LockVoter[];
  readonly clock: Clock;
  readonly random: Random;
}

/** Lease check interval. Leases are renewed every `RENEW_TICKS` ticks, which allows several attempts before expiry. */
const TICK_MS = 500;
const RENEW_TICKS = 4;
/**
 * The holder treats a lock as expired this much earlier than the lock tables do, so that a write which has just passed
 * the lock check reaches the drives before another owner can get the lock.
 */
const LEASE_MARGIN_MS = 1000;
/** How long a request keeps retrying while fewer than a quorum of the nodes respond. */
const SILENCE_MAX_MS = 2500;
/**
 * Replaces `SILENCE_MAX_MS` if enough nodes respond, but some have just started and cannot vote yet. Such a node waits
 * until all other nodes have reported their locks, or for one lease period. If a cluster starts with one node missing,
 * every node waits the full period, and requests should not fail meanwhile.
 */
const STARTING_MAX_MS = LOCK_LEASE_MS + 500;
/** Maximum wait in the queue of the first responding node, after which the request queues again. */
const QUEUE_MS = 5000;
/**
 * How long to wait for the other nodes once the first node has granted a name. It is short, because any owner that
 * still holds the name there is already releasing it.
 */
const FOLLOW_MS = 500;
const BACKOFF_MS = 100;

export class LockGroup implements Locker {
  readonly #options: LockGroupOptions;
  readonly #local = new LocalLocker();
  readonly #holds = new Set<Hold>();
  /** For each array from `votersOf`: the time since which fewer than a quorum of its voters have been voting. */
  readonly #silentSince = new WeakMap<readonly LockVoter[], number>();
  /**
   * Voters that have been sent this node's locks since they last connected. A voter that has just started waits for
   * that report, even an empty one. Afterwards it needs no renewal calls while no lock is held.
   */
  readonly #informed = new Set<LockVoter>();
  readonly #timer: NodeJS.Timeout;
  #lastNumber = 0;
  #tickNumber = 0;
  #isClosed = false;

  constructor(options: LockGroupOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
    this.#timer.unref();
  }

  /**
   * Throws a StorageError: `timed-out` if other requests hold a name until the timeout, `aborted` if the request's
   * signal aborts, and `write-quorum` if too few nodes respond.
   */
  async acquire(names: readonly string[], mode: LockMode, request: LockRequest): Promise<Held> {
    const deadlineMs = this.#options.clock.monotonicMs() + request.timeoutMs;
    const local = await this.#local.acquire(names, mode, request);
    const holds: Hold[] = [];
    const release = (): void => {
      for (const hold of holds.splice(0)) this.#release(hold);
      local.release();
    };
    try {
      for (const name of names.length === 1 ? names : [...new Set(names)].sort())
        holds.push(await this.#hold(name, mode, deadlineMs, request));
    } catch (error) {
      release();
      throw error;
    }
    const held = [...holds];
    const abort = new AbortController();
    for (const hold of held) hold.onLost = () => abort.abort(lost(hold));
    return new Held({
      signal: abort.signal,
      check: () => {
        for (const hold of held) if (!this.#isValid(hold)) throw lost(hold);
      },
      release,
    });
  }

  /** Reports the held locks to a node immediately, because a node that has just started waits for them. */
  renewAt(node: string): void {
    for (const voter of this.#options.voters) {
      if (voter.node !== node) continue;
      this.#informed.delete(voter);
      void this.#renew(voter);
    }
  }

  /** Releases all locks, so that other nodes need not wait for the leases to expire. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    for (const hold of this.#holds) this.#release(hold);
  }

  async #hold(name: string, mode: LockMode, deadlineMs: number, request: LockRequest): Promise<Hold> {
    const { clock, random } = this.#options;
    const voters = this.#options.votersOf(name);
    const quorum = lockQuorum(voters.length, mode);
    for (;;) {
      if (request.signal?.aborted === true)
        throw new StorageError('aborted', `the request was canceled while waiting to lock ${name}`);
      let hold = this.#newHold(name, mode, voters, quorum);
      let tally = await this.#ask(hold, 0);
      if (tally === 'held') {
        const { answered } = hold;
        this.#release(hold);
        hold = this.#newHold(name, mode, voters, quorum);
        tally = await this.#waitInQueue(hold, answered, Math.min(QUEUE_MS, deadlineMs - clock.monotonicMs()));
      }
      if (tally === 'granted' && this.#isValid(hold)) {
        this.#silentSince.delete(voters);
        return hold;
      }
      this.#release(hold);
      this.#noteSilence(voters, tally);
      const nowMs = clock.monotonicMs();
      const timeoutMs = tally === 'starting' ? STARTING_MAX_MS : SILENCE_MAX_MS;
      if (this.#isClosed || nowMs - (this.#silentSince.get(voters) ?? nowMs) >= timeoutMs)
        throw unavailable(name, quorum, voters.length);
      if (nowMs >= deadlineMs)
        throw new StorageError(
          'timed-out',
          `timed out after ${request.timeoutMs} ms waiting to ${mode} ${name}, which is locked by other ` +
            'requests; retry the request',
        );
      await pause(BACKOFF_MS * (0.5 + random.fraction()), request.signal);
    }
  }

  #noteSilence(voters: readonly LockVoter[], tally: Tally): void {
    if (tally !== 'unavailable' && tally !== 'starting') this.#silentSince.delete(voters);
    else if (!this.#silentSince.has(voters)) this.#silentSince.set(voters, this.#options.clock.monotonicMs());
  }

  /**
   * Waits for a held name in the queue of the first node that responded, which is the same for all requesters unless
   * nodes are offline. With that node's grant, it requests the other votes.
   */
  async #waitInQueue(hold: Hold, answered: ReadonlySet<LockVoter>, waitMs: number): Promise<Tally> {
    for (const voter of hold.voters) {
      if (!answered.has(voter)) continue;
      const vote = await this.#vote(hold, voter, waitMs);
      if (vote === 'held') return 'held';
      if (vote === 'granted') return this.#ask(hold, FOLLOW_MS);
    }
    return 'unavailable';
  }

  /** Requests the missing votes in parallel and returns the outcome as soon as it is certain. */
  #ask(hold: Hold, waitMs: number): Promise<Tally> {
    const { voters, quorum } = hold;
    return new Promise((resolve) => {
      let granted = hold.until.size;
      let missing = voters.length - granted;
      let isCertain = false;
      const decide = (tally: Tally): void => {
        isCertain = true;
        resolve(tally);
      };
      const look = (): void => {
        if (granted >= quorum) decide('granted');
        else if (granted + missing < quorum && hold.answered.size >= quorum) decide('held');
        else if (granted + missing < quorum && hold.answered.size + hold.starting.size >= quorum) decide('starting');
        else if (missing === 0) decide('unavailable');
      };
      const ask = async (voter: LockVoter): Promise<void> => {
        const vote = await this.#vote(hold, voter, waitMs);
        missing--;
        if (vote === 'granted') granted++;
        look();
        if (isCertain || vote !== 'starting') return;
        // This voter is still starting, and another has not responded. Ask this voter again, because it may become
        // ready before the other times out.
        missing++;
        await pause(BACKOFF_MS, undefined);
        if (!isCertain) await ask(voter);
      };
      for (const voter of voters) if (!hold.until.has(voter)) void ask(voter);
      look();
    });
  }

  /** Returns undefined if the node does not respond. */
  async #vote(hold: Hold, voter: LockVoter, waitMs: number): Promise<LockVote | undefined> {
    const askedMs = this.#options.clock.monotonicMs();
    hold.asked.add(voter);
    try {
      const vote = await voter.vote(this.#options.owner, hold.claim, waitMs);
      this.#noteLoss(hold);
      if (vote === 'starting') hold.starting.add(voter);
      else {
        hold.starting.delete(voter);
        hold.answered.add(voter);
      }
      // Time the lease from the request, so that it expires here before it does in the table that granted it.
      if (vote === 'granted' && !hold.isReleased) hold.until.set(voter, askedMs + LOCK_LEASE_MS);
      return vote;
    } catch {
      return undefined;
    }
  }

  #tick(): void {
    this.#tickNumber = (this.#tickNumber + 1) % RENEW_TICKS;
    if (this.#tickNumber === 0) for (const voter of this.#options.voters) void this.#renew(voter);
    for (const hold of this.#holds) this.#noteLoss(hold);
  }

  /**
   * Marks the lock as permanently lost if its leases have expired. Without `isLost` the lock could become valid again,
   * because a lock table renews an expired claim whose name is free. But another owner may have held the name in
   * between.
   */
  #noteLoss(hold: Hold): void {
    if (hold.onLost === undefined || hold.isLost || hold.isReleased || this.#isValid(hold)) return;
    hold.isLost = true;
    hold.onLost();
  }

  async #renew(voter: LockVoter): Promise<void> {
    const askedMs = this.#options.clock.monotonicMs();
    // Report the valid locks that this voter is responsible for, and also those that it has granted but that are still
    // being acquired. If the voter has restarted since its grant, it would not know of them otherwise.
    const holds = [...this.#holds].filter(
      (hold) =>
        hold.until.has(voter) || (hold.onLost !== undefined && hold.voters.includes(voter) && this.#isValid(hold)),
    );
    if (holds.length === 0 && this.#informed.has(voter)) return;
    try {
      const gone = new Set(
        await voter.renew(
          this.#options.owner,
          holds.map(({ claim }) => claim),
        ),
      );
      this.#informed.add(voter);
      for (const hold of holds) {
        if (hold.isReleased) continue;
        // Check for expiry first: the renewed lease would hide a gap in which the lock was not valid.
        this.#noteLoss(hold);
        if (gone.has(hold.claim.id)) hold.until.delete(voter);
        else hold.until.set(voter, askedMs + LOCK_LEASE_MS);
      }
    } catch {
      // An unresponsive node renews nothing; either enough others do, or the locks are lost.
    }
  }

  /** True while a quorum of leases has been valid without interruption. */
  #isValid(hold: Hold): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    let running = 0;
    for (const untilMs of hold.until.values()) if (untilMs - LEASE_MARGIN_MS > nowMs) running++;
    return running >= hold.quorum && !hold.isReleased && !hold.isLost;
  }

  #newHold(name: string, mode: LockMode, voters: readonly LockVoter[], quorum: number): Hold {
    const { owner } = this.#options;
    const claim = { id: `${owner.process}/${++this.#lastNumber}`, name, mode };
    const hold: Hold = {
      claim,
      voters,
      quorum,
      asked: new Set(),
      answered: new Set(),
      starting: new Set(),
      until: new Map(),
      isReleased: false,
      isLost: false,
      onLost: undefined,
    };
    this.#holds.add(hold);
    return hold;
  }

  #release(hold: Hold): void {
    if (hold.isReleased) return;
    hold.isReleased = true;
    this.#holds.delete(hold);
    for (const voter of hold.asked) voter.release(this.#options.owner, hold.claim);
    hold.until.clear();
  }
}

/**
 * The outcome of a vote. `granted`: a quorum granted the name. `held`: a quorum voted, but another request holds the
 * name. `starting`: a quorum responded, but some have just started and cannot vote yet. `unavailable`: fewer nodes than
 * the quorum responded.
 */
type Tally = 'granted' | 'held' | 'starting' | 'unavailable';

/** A name that is being acquired or is held. */
interface Hold {
  readonly claim: LockClaim;
  readonly voters: readonly LockVoter[];
  readonly quorum: number;
  readonly asked: Set<LockVoter>;
  /** Voters that granted or refused it. */
  readonly answered: Set<LockVoter>;
  /** Voters that have just started and cannot vote yet. */
  readonly starting: Set<LockVoter>;
  /** Voters that granted it, each with the earliest time at which that voter may consider the lease expired. */
  readonly until: Map<LockVoter, number>;
  isReleased: boolean;
  isLost: boolean;
  /** Set when the lock is returned to its requester. */
  onLost: (() => void) | undefined;
}

/** Votes required of `count` nodes. A write quorum overlaps every read quorum and every other write quorum. */
export function lockQuorum(count: number, mode: LockMode): number {
  return mode === 'write' ? majorityOf(count) : halfOf(count);
}

function lost({ claim, quorum, voters }: Hold): StorageError {
  return new StorageError(
    'write-quorum',
    `the lock on ${claim.name} was lost: fewer than ${quorum} of ${voters.length} nodes responded in time; ` +
      'retry the request',
  );
}

function unavailable(name: string, quorum: number, count: number): StorageError {
  return new StorageError(
    'write-quorum',
    `${name} cannot be locked: fewer than the required ${quorum} of ${count} nodes responded`,
  );
}
