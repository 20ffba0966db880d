/**
 * Resolves which version of an object a set holds. A read quorum of drives (at least half) decides if it agrees;
 * otherwise all are queried (docs/internals/reads.md).
 *
 * A drive's slot is its position in the set. A record is a version's entry in a drive's xl.meta. For a key with many
 * versions, a drive returns only an excerpt of that file, which a `VersionSelection` chooses. A drive is late while one
 * of its responses has taken longer than `Latency.lateMs`.
 */
import { StorageError, isStorageError, withLimit } from '../../../shared/base/index.js';
import { halfOf, hashOrder, withCurrentDrives, writeQuorum, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  entryShardIndex,
  type VersionSelection,
  type XlExcerpt,
  type XlMeta,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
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
import { readVersions } from './drive-versions.js';
import { completeInterrupted } from './interrupted.js';
import { acrossCommits, type Reading } from './during-commit.js';
import { isLate, markLate } from './late-drives.js';
import type { Latency } from './latency.js';
import { withoutUnhealed } from './missed-by.js';

export interface VersionQuery extends Named {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  /** True to get the inline data of the found version along with the metadata. */
  readonly inline: boolean;
  /** True to query every drive, for the records of all versions. */
  readonly queryAll?: boolean;
  /** True to get the records of all versions, and with `inline` the inline data of all of them. */
  readonly withAllData?: boolean;
  /**
   * True if the version will be updated on the drives that report it. The lookup then also waits for late drives, until
   * the drives that report the version form a write quorum.
   */
  readonly isForChange?: boolean;
  /**
   * With `isForChange`: wait for every late drive, because an update without them has failed to reach a write quorum.
   */
  readonly needsLateDrives?: boolean;
  /** Called with the drives that responded but lack the found version or have it in a different state. */
  readonly onDamage?: (slots: readonly number[]) => void;
}

export interface FoundVersion extends AgreedVersion {
  readonly set: ErasureSet;
  readonly isLatest: boolean;
  /**
   * The set's drives as they were when queried. A drive that has since reappeared under another path has another slot.
   */
  readonly queried: ErasureSet;
  /**
   * Parsed xl.meta by slot, for the drives that responded. Without `queryAll` or `withAllData`, it may have only this
   * version and the next newer one.
   */
  readonly metas: readonly (XlMeta | undefined)[];
}

/** How long a lookup for an update waits for drives that it needs. Hung drives soon go offline. */
const CHANGE_WAIT_MS = 4000;

type DriveResponse = XlExcerpt | 'absent' | { readonly failure: unknown };

/** The version, or undefined where it is proven absent. Throws read-quorum. */
export function findVersion(query: VersionQuery, latency: Latency): Promise<FoundVersion | undefined> {
  const read = async (): Promise<Reading<FoundVersion | undefined>> => {
    let asksAll = query.queryAll === true || query.isForChange === true;
    for (let selection = firstSelection(query); ; asksAll = true) {
      const lookup = new VersionLookup(query, latency, selection);
      try {
        const quick = asksAll ? 'undecided' : await lookup.queryFew();
        if (quick !== 'undecided') return { split: undefined, conclude: () => quick };
        const result = await lookup.queryAll();
        if ('conclude' in result) return result;
        selection = result;
      } finally {
        lookup.isFinished = true;
      }
    }
  };
  return acrossCommits(read, () => completeInterrupted(query.set, query));
}

/** The excerpt to request first. Undefined requests the whole xl.meta. */
function firstSelection({ versionId, queryAll = false, withAllData }: VersionQuery): VersionSelection | undefined {
  if (withAllData === true) return undefined;
  if (versionId === undefined) return { versionIds: [], latest: true, allRecords: queryAll };
  return { versionIds: [versionId], allRecords: queryAll };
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
class VersionLookup {
  readonly #responses: (DriveResponse | undefined)[];
  readonly #queried: ErasureSet;
  readonly #drives: readonly (Drive | undefined)[];
  readonly #pending = new Map<number, Promise<void>>();
  readonly #order: readonly number[];
  readonly #few: number;
  /** Set when the lookup has ended. Responses that arrive later are not sampled for latency. */
  isFinished = false;

  constructor(
    readonly query: VersionQuery,
    readonly latency: Latency,
    readonly selection: VersionSelection | undefined,
  ) {
    const { set } = query;
    this.#queried = withCurrentDrives(set);
    this.#drives = this.#queried.drives;
    this.#responses = new Array<DriveResponse | undefined>(set.size).fill(undefined);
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
    for (const slot of slots) this.#query(slot);
    await this.#respondsInTime();

    const reports = slots.map((slot): DriveVersions => this.#versionsOf(slot));
    const first = reports[0];
    if (
      typeof first !== 'object' ||
      !reports.every((report) => typeof report === 'object' && sameVersions(report, first))
    )
      return 'undecided';
    // `#decide` applies the quorums of the whole set. If these drives lack the version, or are too few for its read
    // quorum, all drives must be queried.
    const decision = this.#decide();
    if (decision.kind !== 'found') return 'undecided';
    if (this.query.versionId === undefined && !this.#isAboveHorizons(decision)) return 'undecided';
    const { agreed } = decision;
    // If a drive's record names another shard than its slot should hold, the records of all drives are needed to find
    // out which shard the drive has.
    if (!agreed.slots.every((slot) => this.#namesOwnShard(slot, agreed))) return 'undecided';
    if (this.query.inline && !agreed.entry.header.isInline) await this.#queryLocal(slots);
    const latest = first.find(({ header }) => !header.isFreeVersion);
    return this.#found(agreed, agreed.entry.header.versionId === latest?.header.versionId);
  }

  /**
   * Also queries local drives, whose shards are cheaper to read than remote ones. A reader needs a drive's own record
   * to read that drive's shard.
   */
  async #queryLocal(requested: readonly number[]): Promise<void> {
    const remoteCount = requested.filter((slot) => this.#drives[slot]?.isLocal === false).length;
    const near = this.#order
      .filter(
        (slot) => !requested.includes(slot) && this.#drives[slot]?.isLocal === true && !isLate(this.#drives[slot]),
      )
      .slice(0, remoteCount);
    if (near.length === 0) return;
    for (const slot of near) this.#query(slot);
    await this.#respondsInTime();
  }

  /** Queries all remaining drives. Returns a wider selection for another lookup if the excerpts are too short. */
  async queryAll(): Promise<Reading<FoundVersion | undefined> | VersionSelection> {
    for (const slot of this.#order) this.#query(slot);
    const startedMs = performance.now();
    for (;;) {
      const decision = this.#decide();
      const isSettled =
        this.#pending.size === 0 ||
        this.#responses.filter((response) => response !== undefined).length === this.query.set.size;
      const elapsedMs = performance.now() - startedMs;
      if (elapsedMs >= this.latency.lateMs) this.#markLate();
      const inTime = [...this.#pending].flatMap(([slot, request]) => (isLate(this.#drives[slot]) ? [] : [request]));
      const isCertain = decision.kind === 'found' || (decision.kind === 'absent' && decision.isFinal);
      const needsMore = decision.kind === 'found' && elapsedMs < CHANGE_WAIT_MS && this.#needsMore(decision.agreed);
      const wider = isSettled || inTime.length === 0 ? this.#widerSelection(decision) : undefined;
      if (wider !== undefined) return wider;
      if (isSettled || (inTime.length === 0 && isCertain && !needsMore)) return this.#reading(decision);
      const next = Promise.race(this.#pending.values());
      if (inTime.length > 0) await withLimit(Promise.all(inTime), Math.max(this.latency.lateMs - elapsedMs, 1));
      else if (needsMore) await withLimit(next, CHANGE_WAIT_MS - elapsedMs);
      else await next;
    }
  }

  async #respondsInTime(): Promise<void> {
    await withLimit(Promise.all(this.#pending.values()), this.latency.lateMs);
    this.#markLate();
  }

  #markLate(): void {
    for (const [slot, request] of this.#pending) {
      const drive = this.#drives[slot];
      if (drive !== undefined && !isLate(drive)) markLate(drive, request);
    }
  }

  /** True if the drives that have responded so far are too few for an update's write quorum. */
  #needsMore({ slots, version }: AgreedVersion): boolean {
    if (this.query.isForChange !== true || version.kind !== 'object') return false;
    return (
      this.query.needsLateDrives === true ||
      slots.length < writeQuorum(version.erasure.dataShards, version.erasure.parityShards)
    );
  }

  #decide(): Decision {
    const reports = this.#responses.map((_, slot) => this.#versionsOf(slot));
    return decideVersion(reports, this.query.versionId);
  }

  /**
   * Drives send excerpts of long histories, which omit the versions up to `horizonNs`. True if the version decided to
   * be the latest is newer than all omitted ones, so that the whole files would give the same decision.
   */
  #isAboveHorizons(latest: Decision): boolean {
    return this.#responses.every(
      (response) =>
        !isMeta(response) ||
        response.horizonNs === undefined ||
        (latest.kind === 'found' && latest.agreed.entry.header.modTimeNs > response.horizonNs),
    );
  }

  /** The selection for another lookup, or undefined if the excerpts have all that the decision and the caller need. */
  #widerSelection(decision: Decision): VersionSelection | undefined {
    const { selection, query } = this;
    if (selection === undefined) return undefined;
    const withAllRecords = selection.allRecords === true ? undefined : { ...selection, allRecords: true };
    if (query.versionId !== undefined) {
      // Each drive's excerpt has every entry with the requested ID, so the decision stands. All records are needed only
      // if the excerpts cannot show whether that version is the latest.
      const reports = this.#responses.map((_, slot) => this.#versionsOf(slot));
      const isExact = decision.kind !== 'found' || this.#isAboveHorizons(decideVersion(reports, undefined));
      return isExact ? undefined : withAllRecords;
    }
    if (this.#isAboveHorizons(decision)) return undefined;
    const foundId = decision.kind === 'found' ? decision.agreed.entry.header.versionId : undefined;
    if (!query.inline || foundId === undefined || selection.versionIds.includes(foundId)) return withAllRecords;
    return { latest: true, allRecords: true, versionIds: [...selection.versionIds, foundId] };
  }

  async #reading(decided: Decision): Promise<Reading<FoundVersion | undefined> | VersionSelection> {
    const { volume, path, versionId, isForChange } = this.query;
    const reports = this.#responses.map((_, slot) => this.#versionsOf(slot));
    const hasNewer = hasNewerVersion(reports, versionId, decided);
    // Some drives have a newer version than the decided one. It may be ignored only if the other drives cannot have
    // lost it, for example in a failed rebuild. So decide again, with the drives that may have lost it counted as
    // unknown.
    const verified = hasNewer
      ? decideVersion(await withoutUnhealed(reports, this.#drives, { volume, path }), versionId)
      : decided;
    const wider = hasNewer ? this.#widerSelection(verified) : undefined;
    if (wider !== undefined) return wider;
    // Report the newer version, so that a heal finds out whether it is lost.
    if (hasNewer) this.query.onDamage?.(reports.flatMap((report, slot) => (typeof report === 'string' ? [] : slot)));
    const decision = verified.kind === 'unknown' ? verified : decided;
    const isOpen = decision.kind === 'unknown' || (hasNewer && skipsListedVersion(reports, versionId, decision));
    // A `split` describes how the drives disagree, and makes `acrossCommits` repeat the lookup, because a commit may be
    // under way. A lookup for a change holds the key's lock, so no other commit is running. It is repeated only if it
    // has no result, which lets `acrossCommits` complete a commit that a crash interrupted.
    const split = (isForChange === true ? decision.kind === 'unknown' : isOpen)
      ? splitOf(reports, versionId)
      : undefined;
    return { split, conclude: () => this.#conclude(decision) };
  }

  #conclude(decision: Decision): FoundVersion | undefined {
    if (decision.kind === 'found') {
      const latest =
        this.query.versionId === undefined
          ? decision
          : decideVersion(
              this.#responses.map((_, slot) => this.#versionsOf(slot)),
              undefined,
            );
      const isLatest =
        latest.kind === 'found' && latest.agreed.entry.header.versionId === decision.agreed.entry.header.versionId;
      this.#reportDamage(decision.agreed);
      return this.#found(decision.agreed, isLatest);
    }
    const { bucket, key, versionId, set } = this.query;
    if (decision.kind === 'absent') {
      if (this.#bucketIsAbsent())
        throw new StorageError('bucket-not-found', `The bucket ${bucket} does not exist`, { bucket });
      return undefined;
    }
    const failures = this.#responses.flatMap((response): unknown[] => (isFailure(response) ? [response.failure] : []));
    throw new StorageError(
      'read-quorum',
      `No read quorum for ${bucket}/${key}: ${decision.reason} (set ${set.setIndex + 1})`,
      {
        bucket,
        key,
        versionId,
        cause: new AggregateError(failures),
      },
    );
  }

  #reportDamage(agreed: AgreedVersion): void {
    const { onDamage } = this.query;
    if (onDamage === undefined) return;
    // After some metadata updates, MinIO records each drive's slot as its shard index. That needs no heal if all drives
    // agree.
    const isBySlot = agreed.slots.every((slot) => this.#recordedNumber(slot, agreed) === slot + 1);
    const damaged = this.#responses.flatMap((response, slot) => {
      if (
        response === undefined ||
        (isFailure(response) &&
          !isStorageError(response.failure, 'metadata-corrupt', 'file-access-denied', 'volume-not-found'))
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
    const gone = this.#responses.filter(
      (response) => isFailure(response) && isStorageError(response.failure, 'volume-not-found'),
    ).length;
    return (
      gone >= halfOf(this.query.set.size) &&
      !this.#responses.some((response) => response === 'absent' || isMeta(response))
    );
  }

  #held(slot: number, { entry }: AgreedVersion): XlVersionEntry | undefined {
    const response = this.#responses[slot];
    return isMeta(response)
      ? response.versions.find(({ header }) => header.versionId === entry.header.versionId)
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
      queried: this.#queried,
      metas: this.#responses.map((response) => (isMeta(response) ? response : undefined)),
    };
  }

  #versionsOf(slot: number): DriveVersions {
    const response = this.#responses[slot];
    if (response === undefined) return 'unknown';
    const drive = this.#drives[slot];
    const isHealing = drive !== undefined && this.query.set.isHealing(drive);
    if (isMeta(response)) return response.versions.length === 0 && isHealing ? 'unknown' : response.versions;
    const report = response === 'absent' ? 'absent' : versionsOfError(response.failure);
    return report === 'absent' && isHealing ? 'unknown' : report;
  }

  #query(slot: number): void {
    const drive = this.#drives[slot];
    if (this.#pending.has(slot) || this.#responses[slot] !== undefined) return;
    if (drive?.state !== 'online') {
      this.#responses[slot] = {
        failure: new StorageError('drive-not-found', `The drive is ${drive?.state ?? 'missing'}`, {
          drive: drive?.endpoint,
        }),
      };
      return;
    }
    const request = this.#queryDrive(drive).then((response) => {
      this.#responses[slot] = response;
      this.#pending.delete(slot);
    });
    this.#pending.set(slot, request);
  }

  async #queryDrive(drive: Drive): Promise<DriveResponse> {
    const { volume, path, inline } = this.query;
    const startedMs = performance.now();
    const outcome = await outcomeOf(readVersions(drive, volume, path, inline, this.selection));
    if (!this.isFinished) this.latency.add(performance.now() - startedMs);
    if (outcome.ok) return outcome.value;
    return isStorageError(outcome.error, 'file-not-found') ? 'absent' : { failure: outcome.error };
  }
}

function isMeta(response: DriveResponse | undefined): response is XlExcerpt {
  return typeof response === 'object' && 'versions' in response;
}

function isFailure(response: DriveResponse | undefined): response is { readonly failure: unknown } {
  return typeof response === 'object' && 'failure' in response;
}
