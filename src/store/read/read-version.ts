/**
 * Resolves which version of an object a set holds. A read quorum of drives (at least half) decides if it agrees;
 * otherwise all are queried (docs/internals/reads.md).
 */
import { StorageError, isStorageError, withLimit } from '../../base/index.js';
import { halfOf, hashOrder, withCurrentDrives, writeQuorum, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { entryShardIndex, parseXlMeta, type XlMeta, type XlVersionEntry } from '../../format/index.js';
import { outcomeOf } from '../outcomes.js';
import {
  decideVersion,
  hasNewerVersion,
  skipsListedVersion,
  splitOf,
  versionsOfError,
  type AgreedVersion,
  type Decision,
  type DriveVersions,
  type Named,
} from '../quorum.js';
import { sameHeader, sameVersions } from '../same-version.js';
import { completeInterrupted } from '../write/interrupted.js';
import { acrossCommits, type Reading } from './during-commit.js';
import { isLate, markLate } from './late-drives.js';
import type { Latency } from './latency.js';
import { withoutUnhealed } from './missed-by.js';

export interface VersionQuery extends Named {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  /** True to get inline data along with the metadata. */
  readonly inline: boolean;
  /** True to query every drive. */
  readonly queryAll?: boolean;
  /**
   * True if the version will be updated on the drives that report it: waits for late drives until those form a write
   * quorum.
   */
  readonly isForChange?: boolean;
  /** Called with the drives that responded but lack the found version or have it in a different state. */
  readonly onDamage?: (slots: readonly number[]) => void;
}

export interface FoundVersion extends AgreedVersion {
  readonly set: ErasureSet;
  readonly isLatest: boolean;
  /**
   * The set's drives as queried: a drive that has since appeared under another path is in another slot, with another
   * shard.
   */
  readonly asked: ErasureSet;
  /** Parsed xl.meta by slot, for the drives that responded. */
  readonly metas: readonly (XlMeta | undefined)[];
}

/** How long a lookup for an update waits for drives that it needs. Hung drives soon go offline. */
const CHANGE_WAIT_MS = 4000;

type Answer = XlMeta | 'absent' | { readonly failure: unknown };

/** The version, or undefined where it is proven absent. Throws read-quorum. */
export function findVersion(query: VersionQuery, latency: Latency): Promise<FoundVersion | undefined> {
  const read = async (): Promise<Reading<FoundVersion | undefined>> => {
    const poll = new Poll(query, latency);
    try {
      const quick = query.queryAll === true || query.isForChange === true ? 'undecided' : await poll.queryFew();
      return quick === 'undecided' ? await poll.queryAll() : { split: undefined, conclude: () => quick };
    } finally {
      poll.isOver = true;
    }
  };
  return acrossCommits(read, () => completeInterrupted(query.set, query));
}

/**
 * Slots in query order: drives that should hold data shards first, healing and late drives last. The order is the same
 * on every node: if each preferred its own drives, a change in progress could be visible through one node and then not
 * yet through another.
 */
function readingOrder(set: ErasureSet, volume: string, path: string): number[] {
  const distribution = hashOrder(`${volume}/${path}`, set.size);
  const rank = (slot: number): number => {
    const drive = set.drives[slot];
    if (drive?.state !== 'online') return 3000;
    return (isLate(drive) ? 1000 : 0) + (set.isHealing(drive) ? 500 : 0) + (distribution[slot] ?? 0);
  };
  return set.drives.map((_, slot) => slot).sort((a, b) => rank(a) - rank(b));
}

/** The requests and responses of one lookup. */
class Poll {
  readonly #answers: (Answer | undefined)[];
  readonly #asked: ErasureSet;
  readonly #drives: readonly (Drive | undefined)[];
  readonly #pending = new Map<number, Promise<void>>();
  readonly #order: readonly number[];
  readonly #few: number;
  /** Responses that arrive afterwards are not sampled for latency. */
  isOver = false;

  constructor(
    readonly query: VersionQuery,
    readonly latency: Latency,
  ) {
    const { set } = query;
    this.#asked = withCurrentDrives(set);
    this.#drives = this.#asked.drives;
    this.#answers = new Array<Answer | undefined>(set.size).fill(undefined);
    this.#order = readingOrder(set, query.volume, query.path);
    this.#few = Math.max(halfOf(set.size), set.size - set.defaultParity);
  }

  /**
   * Queries the fewest drives that can decide. They stand for the whole set if all respond in time and agree on a
   * version. If they agree that there is none, the others are queried too: drives that lost their data look the same.
   */
  async queryFew(): Promise<FoundVersion | 'undecided'> {
    const slots = this.#order.slice(0, this.#few);
    if (slots.some((slot) => this.#drives[slot]?.state !== 'online' || isLate(this.#drives[slot]))) return 'undecided';
    for (const slot of slots) this.#ask(slot);
    await this.#answersInTime();

    const says = slots.map((slot): DriveVersions => this.#say(slot));
    const first = says[0];
    if (typeof first !== 'object' || !says.every((say) => typeof say === 'object' && sameVersions(say, first)))
      return 'undecided';
    // Decided for the whole set: a version that these drives lack, or that needs more drives, requires querying all.
    const decision = this.#decide();
    if (decision.kind !== 'found') return 'undecided';
    const { agreed } = decision;
    // An unexpected shard index can only be assessed with the records of all drives.
    if (!agreed.slots.every((slot) => this.#namesOwnShard(slot, agreed))) return 'undecided';
    if (this.query.inline && !agreed.entry.header.isInline) await this.#askNearby(slots);
    const latest = first.find(({ header }) => !header.isFreeVersion);
    return this.#found(agreed, agreed.entry.header.versionId === latest?.header.versionId);
  }

  /** Queries local drives to read data from instead of remote ones: only their own records name their shards. */
  async #askNearby(asked: readonly number[]): Promise<void> {
    const remoteCount = asked.filter((slot) => this.#drives[slot]?.isLocal === false).length;
    const near = this.#order
      .filter((slot) => !asked.includes(slot) && this.#drives[slot]?.isLocal === true && !isLate(this.#drives[slot]))
      .slice(0, remoteCount);
    if (near.length === 0) return;
    for (const slot of near) this.#ask(slot);
    await this.#answersInTime();
  }

  /** Queries all remaining drives. */
  async queryAll(): Promise<Reading<FoundVersion | undefined>> {
    for (const slot of this.#order) this.#ask(slot);
    const startedMs = performance.now();
    for (;;) {
      const decision = this.#decide();
      const isSettled =
        this.#pending.size === 0 ||
        this.#answers.filter((answer) => answer !== undefined).length === this.query.set.size;
      const elapsedMs = performance.now() - startedMs;
      if (elapsedMs >= this.latency.lateMs) this.#noteLate();
      const inTime = [...this.#pending].flatMap(([slot, question]) => (isLate(this.#drives[slot]) ? [] : [question]));
      const isCertain = decision.kind === 'found' || (decision.kind === 'absent' && decision.isFinal);
      const needsMore = decision.kind === 'found' && elapsedMs < CHANGE_WAIT_MS && this.#needsMore(decision.agreed);
      if (isSettled || (inTime.length === 0 && isCertain && !needsMore)) return this.#reading(decision);
      const next = Promise.race(this.#pending.values());
      if (inTime.length > 0) await withLimit(Promise.all(inTime), Math.max(this.latency.lateMs - elapsedMs, 1));
      else if (needsMore) await withLimit(next, CHANGE_WAIT_MS - elapsedMs);
      else await next;
    }
  }

  async #answersInTime(): Promise<void> {
    await withLimit(Promise.all(this.#pending.values()), this.latency.lateMs);
    this.#noteLate();
  }

  #noteLate(): void {
    for (const [slot, question] of this.#pending) {
      const drive = this.#drives[slot];
      if (drive !== undefined && !isLate(drive)) markLate(drive, question);
    }
  }

  /** True if the drives that have responded so far are too few for an update's write quorum. */
  #needsMore({ slots, version }: AgreedVersion): boolean {
    if (this.query.isForChange !== true || version.kind !== 'object') return false;
    return slots.length < writeQuorum(version.erasure.dataShards, version.erasure.parityShards);
  }

  #decide(): Decision {
    const says = this.#answers.map((_, slot) => this.#say(slot));
    return decideVersion(says, this.query.versionId);
  }

  async #reading(decided: Decision): Promise<Reading<FoundVersion | undefined>> {
    const { volume, path, versionId, isForChange } = this.query;
    const says = this.#answers.map((_, slot) => this.#say(slot));
    const hasNewer = hasNewerVersion(says, versionId, decided);
    // A newer version on too few drives is ignored only if the other drives cannot have lost it.
    const careful = hasNewer
      ? decideVersion(await withoutUnhealed(says, this.#drives, { volume, path }), versionId)
      : decided;
    const decision = careful.kind === 'unknown' ? careful : decided;
    const isOpen = decision.kind === 'unknown' || (hasNewer && skipsListedVersion(says, versionId, decision));
    // A change holds the key's lock, so no commit is in progress. One may have been interrupted.
    const split = (isForChange === true ? decision.kind === 'unknown' : isOpen) ? splitOf(says, versionId) : undefined;
    return { split, conclude: () => this.#conclude(decision) };
  }

  #conclude(decision: Decision): FoundVersion | undefined {
    if (decision.kind === 'found') {
      const latest =
        this.query.versionId === undefined
          ? decision
          : decideVersion(
              this.#answers.map((_, slot) => this.#say(slot)),
              undefined,
            );
      const isLatest =
        latest.kind === 'found' && latest.agreed.entry.header.versionId === decision.agreed.entry.header.versionId;
      this.#noteDamage(decision.agreed);
      return this.#found(decision.agreed, isLatest);
    }
    const { bucket, key, versionId, set } = this.query;
    if (decision.kind === 'absent') {
      if (this.#bucketIsAbsent())
        throw new StorageError('bucket-not-found', `The bucket ${bucket} does not exist`, { bucket });
      return undefined;
    }
    const failures = this.#answers.flatMap((answer): unknown[] => (isFailure(answer) ? [answer.failure] : []));
    throw new StorageError(
      'read-quorum',
      `No read quorum for ${bucket}/${key}: ${decision.why} (set ${set.setIndex + 1})`,
      {
        bucket,
        key,
        versionId,
        cause: new AggregateError(failures),
      },
    );
  }

  #noteDamage(agreed: AgreedVersion): void {
    const { onDamage } = this.query;
    if (onDamage === undefined) return;
    // MinIO's numbering by slot needs no heal as long as all drives have it.
    const isBySlot = agreed.slots.every((slot) => this.#recordedNumber(slot, agreed) === slot + 1);
    const damaged = this.#answers.flatMap((answer, slot) => {
      if (
        answer === undefined ||
        (isFailure(answer) &&
          !isStorageError(answer.failure, 'metadata-corrupt', 'file-access-denied', 'volume-not-found'))
      )
        return [];
      const held = this.#held(slot, agreed);
      const isSame = held !== undefined && sameHeader(held, agreed.entry);
      return isSame && (isBySlot || this.#namesOwnShard(slot, agreed)) ? [] : [slot];
    });
    if (damaged.length > 0) onDamage(damaged);
  }

  /** True where the drives that prove the object absent lack its whole bucket, and none has the bucket. */
  #bucketIsAbsent(): boolean {
    const gone = this.#answers.filter(
      (answer) => isFailure(answer) && isStorageError(answer.failure, 'volume-not-found'),
    ).length;
    return (
      gone >= halfOf(this.query.set.size) && !this.#answers.some((answer) => answer === 'absent' || isMeta(answer))
    );
  }

  #held(slot: number, { entry }: AgreedVersion): XlVersionEntry | undefined {
    const answer = this.#answers[slot];
    return isMeta(answer)
      ? answer.versions.find(({ header }) => header.versionId === entry.header.versionId)
      : undefined;
  }

  /** The 1-based shard index in the drive's record; 0 where it has none. */
  #recordedNumber(slot: number, agreed: AgreedVersion): number {
    const held = this.#held(slot, agreed);
    return held === undefined ? 0 : entryShardIndex(held);
  }

  #namesOwnShard(slot: number, agreed: AgreedVersion): boolean {
    const { version } = agreed;
    return version.kind !== 'object' || this.#recordedNumber(slot, agreed) === version.erasure.distribution[slot];
  }

  #found(agreed: AgreedVersion, isLatest: boolean): FoundVersion {
    return {
      set: this.query.set,
      ...agreed,
      isLatest,
      asked: this.#asked,
      metas: this.#answers.map((answer) => (isMeta(answer) ? answer : undefined)),
    };
  }

  #say(slot: number): DriveVersions {
    const answer = this.#answers[slot];
    if (answer === undefined) return 'unknown';
    const drive = this.#drives[slot];
    const isHealing = drive !== undefined && this.query.set.isHealing(drive);
    if (isMeta(answer)) return answer.versions.length === 0 && isHealing ? 'unknown' : answer.versions;
    const say = answer === 'absent' ? 'absent' : versionsOfError(answer.failure);
    return say === 'absent' && isHealing ? 'unknown' : say;
  }

  #ask(slot: number): void {
    const drive = this.#drives[slot];
    if (this.#pending.has(slot) || this.#answers[slot] !== undefined) return;
    if (drive?.state !== 'online') {
      this.#answers[slot] = {
        failure: new StorageError('drive-not-found', `The drive is ${drive?.state ?? 'missing'}`, {
          drive: drive?.endpoint,
        }),
      };
      return;
    }
    const question = this.#askDrive(drive).then((answer) => {
      this.#answers[slot] = answer;
      this.#pending.delete(slot);
    });
    this.#pending.set(slot, question);
  }

  async #askDrive(drive: Drive): Promise<Answer> {
    const { volume, path, inline } = this.query;
    const startedMs = performance.now();
    const outcome = await outcomeOf(drive.readXlMeta(volume, path, { inline }));
    if (!this.isOver) this.latency.add(performance.now() - startedMs);
    if (!outcome.ok) return isStorageError(outcome.error, 'file-not-found') ? 'absent' : { failure: outcome.error };
    try {
      return parseXlMeta(outcome.value);
    } catch (failure) {
      return { failure };
    }
  }
}

function isMeta(answer: Answer | undefined): answer is XlMeta {
  return typeof answer === 'object' && 'versions' in answer;
}

function isFailure(answer: Answer | undefined): answer is { readonly failure: unknown } {
  return typeof answer === 'object' && 'failure' in answer;
}
