/**
 * Which version of an object a set holds. Half of the drives decide where they agree, all are asked where they do not
 * (docs/internals/reads.md).
 */
import { StorageError, isStorageError, withLimit } from '../../base/index.js';
import { hashOrder, withCurrentDrives, writeQuorum, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { entryShardIndex, parseXlMeta, type XlMeta, type XlVersionEntry } from '../../format/index.js';
import { outcomeOf } from '../outcomes.js';
import {
  absenceQuorumOf,
  decideVersion,
  hasNewerVersion,
  versionsOfError,
  type AgreedVersion,
  type Decision,
  type DriveVersions,
  type Named,
} from '../quorum.js';
import { sameHeader, sameVersions } from '../same-version.js';
import { isLate, markLate } from './late-drives.js';
import type { Latency } from './latency.js';
import { withoutUnhealed } from './missed-by.js';

export interface VersionQuery extends Named {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  /** True to get inline data along with the metadata. */
  readonly inline: boolean;
  /** True to have every drive asked. */
  readonly askAll?: boolean;
  /** True where the version is going to be changed on the drives that say they have it: late ones are waited for until those make a write quorum. */
  readonly isForChange?: boolean;
  /** Told of drives that answered and do not have the version that was found as the others have it. */
  readonly onDamage?: (slots: readonly number[]) => void;
}

export interface FoundVersion extends AgreedVersion {
  readonly set: ErasureSet;
  readonly isLatest: boolean;
  /** With the drives that were asked: one that came under another path meanwhile is in another slot of the set, and has another shard. */
  readonly asked: ErasureSet;
  /** Parsed xl.meta by slot, of the drives that were asked and answered. */
  readonly metas: readonly (XlMeta | undefined)[];
}

/** How long a look-up that prepares a change waits for drives that it cannot do without. Those that hang are away soon. */
const CHANGE_WAIT_MS = 4000;

type Answer = XlMeta | 'absent' | { readonly failure: unknown };

/** The version, or undefined where it is proven absent. Throws read-quorum. */
export async function findVersion(query: VersionQuery, latency: Latency): Promise<FoundVersion | undefined> {
  const poll = new Poll(query, latency);
  try {
    const quick = query.askAll === true || query.isForChange === true ? 'undecided' : await poll.askFew();
    return quick === 'undecided' ? await poll.askAll() : quick;
  } finally {
    poll.isOver = true;
  }
}

/**
 * Slots in the order to ask them: drives that should hold data shards first, those being healed and late ones last. It is the same on every
 * node: were each to ask its own drives, a change under way could be seen through one, and then not yet through another.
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

/** The questions and answers of one look-up. */
class Poll {
  readonly #answers: (Answer | undefined)[];
  readonly #asked: ErasureSet;
  readonly #drives: readonly (Drive | undefined)[];
  readonly #pending = new Map<number, Promise<void>>();
  readonly #order: readonly number[];
  readonly #few: number;
  /** Answers that come later say nothing about how long one should wait. */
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
    this.#few = Math.max(absenceQuorumOf(set.size), set.size - set.defaultParity);
  }

  /**
   * Asks as many drives as can decide: they stand for the whole set if they agree on a version, all in time. Where they agree
   * that there is none, the others are asked too: drives that lost what they had look the same.
   */
  async askFew(): Promise<FoundVersion | 'undecided'> {
    const slots = this.#order.slice(0, this.#few);
    if (slots.some((slot) => this.#drives[slot]?.state !== 'online' || isLate(this.#drives[slot]))) return 'undecided';
    for (const slot of slots) this.#ask(slot);
    await this.#answersInTime();

    const says = slots.map((slot): DriveVersions => this.#say(slot));
    const first = says[0];
    if (typeof first !== 'object' || !says.every((say) => typeof say === 'object' && sameVersions(say, first)))
      return 'undecided';
    // Of the whole set: a version that the few do not have, or that needs more drives than were asked, is for all to decide.
    const decision = this.#decide();
    if (decision.kind !== 'found') return 'undecided';
    const { agreed } = decision;
    // An unexpected shard index can only be judged with the records of all drives.
    if (!agreed.slots.every((slot) => this.#namesOwnShard(slot, agreed))) return 'undecided';
    if (this.query.inline && !agreed.entry.header.isInline) await this.#askNearby(slots);
    const latest = first.find(({ header }) => !header.isFreeVersion);
    return this.#found(agreed, agreed.entry.header.versionId === latest?.header.versionId);
  }

  /** Asks drives of this node in place of remote ones for the data: what shard they hold only their own records tell. */
  async #askNearby(asked: readonly number[]): Promise<void> {
    const remoteCount = asked.filter((slot) => this.#drives[slot]?.isLocal === false).length;
    const near = this.#order
      .filter((slot) => !asked.includes(slot) && this.#drives[slot]?.isLocal === true && !isLate(this.#drives[slot]))
      .slice(0, remoteCount);
    if (near.length === 0) return;
    for (const slot of near) this.#ask(slot);
    await this.#answersInTime();
  }

  /** Asks every drive that was not asked yet. */
  async askAll(): Promise<FoundVersion | undefined> {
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
      if (isSettled || (inTime.length === 0 && isCertain && !needsMore))
        return this.#conclude(await this.#reconsider(decision));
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

  /** True where a change would reach too few drives, were it made on those only that have answered. */
  #needsMore({ slots, version }: AgreedVersion): boolean {
    if (this.query.isForChange !== true || version.kind !== 'object') return false;
    return slots.length < writeQuorum(version.erasure.dataShards, version.erasure.parityShards);
  }

  #decide(): Decision {
    const says = this.#answers.map((_, slot) => this.#say(slot));
    return decideVersion(says, this.query.versionId);
  }

  /** A newer version that too few drives hold is passed over only where the others cannot have lost it. */
  async #reconsider(decision: Decision): Promise<Decision> {
    const { volume, path, versionId } = this.query;
    const says = this.#answers.map((_, slot) => this.#say(slot));
    if (!hasNewerVersion(says, versionId, decision)) return decision;
    const careful = decideVersion(await withoutUnhealed(says, this.#drives, { volume, path }), versionId);
    return careful.kind === 'unknown' ? careful : decision;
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
      gone >= absenceQuorumOf(this.query.set.size) &&
      !this.#answers.some((answer) => answer === 'absent' || isMeta(answer))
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
      ...agreed,
      set: this.query.set,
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
