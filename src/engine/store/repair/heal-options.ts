/**
 * The options and callbacks of an object heal.
 *
 * A slot is a drive's position in the set. If too few drives have a version to read it, its files on those drives are
 * its remains. A version that no heal can restore is a loss, and goes on the stored list of lost versions.
 */
import type { Held } from '../../cluster/index.js';
import type { XlVersionEntry } from '../../../shared/format/index.js';
import type { VersionResult } from './heal-items.js';
import type { HealSubject, Survey } from './survey.js';
import type { HealItem, HealScan } from './types.js';

export interface ObjectHealOptions {
  readonly isDryRun: boolean;
  readonly scan: HealScan;
  readonly signal?: AbortSignal | undefined;
  /** The object probably needs healing: lock it immediately instead of checking it first. */
  readonly isLikely?: boolean | undefined;
  /** Called under the object's lock with the outcome, and the slots of drives that could not report their state. */
  readonly confirm?: ((items: readonly HealItem[], silent: ReadonlySet<number>) => Promise<void>) | undefined;
  /** Slots that are known to have missed a change of the object. */
  readonly missedBy?: ReadonlySet<number> | undefined;
  /**
   * Called under the object's lock if a version is unreadable, before anything is changed. Decides whether it is lost.
   */
  readonly assess?:
    | ((subject: HealSubject, look: Survey, options: ObjectHealOptions) => Promise<Assessment>)
    | undefined;
  /** Handles a dangling version, which can never be read again. The caller holds the object's lock. */
  readonly onDangling?: ((dangling: DanglingVersion) => Promise<DanglingAction>) | undefined;
  /** Handles an unreadable xl.meta of an object that the other drives lack. The caller holds the object's lock. */
  readonly onRemnant?: ((remnant: Remnant) => Promise<Pick<VersionResult, 'outcome' | 'reason'>>) | undefined;
}

export interface DanglingAction extends Pick<VersionResult, 'outcome' | 'reason' | 'failures'> {
  /** The drives that hold the version have missed its deletion, so the heal is to remove it from them. */
  readonly isStale?: true;
  /** The heal is to quarantine the version. It passes all such versions of the key to this function in one call. */
  readonly quarantineWith?: QuarantineVersions;
}

/** Moves versions of one key to the quarantine. Returns the results by version ID. */
export type QuarantineVersions = (
  locked: Pick<DanglingVersion, 'subject' | 'lock'>,
  versions: readonly DanglingVersion[],
) => Promise<ReadonlyMap<string, Pick<VersionResult, 'outcome' | 'reason'>>>;

export interface Loss {
  readonly reason: string;
  /**
   * `open`: the loss is on the list. `closed`: it was restored or acknowledged. `unsaved`: it is not stored yet.
   * `derived`: the version is a system document that the server will write again by itself.
   */
  readonly state: 'open' | 'closed' | 'unsaved' | 'derived';
  /** MinIO probably deleted the version, so it is reported as remains. Its files are kept in case it is a loss. */
  readonly isProbablyDeleted?: boolean;
}

/**
 * Which unreadable versions are lost and which are harmless, by version ID. The empty ID stands for an unreadable
 * xl.meta. An unreadable version that is in neither collection is undecided.
 */
export interface Assessment {
  readonly lost: ReadonlyMap<string, Loss>;
  /** The remains of deletions and of failed writes. */
  readonly harmless: ReadonlySet<string>;
  /** Records which harmless remains the heal has left on the drives. */
  readonly keep: (versionIds: ReadonlySet<string>) => Promise<void>;
}

/** A version whose metadata, or whose intact shards, are on too few drives to read it. */
export interface DanglingVersion {
  readonly subject: HealSubject;
  /** The object's lock, to be checked before each change. */
  readonly lock: Held;
  readonly entry: XlVersionEntry;
  /** Slots that hold its metadata. */
  readonly holders: readonly number[];
  /** False while some drive is unreachable or inconclusive: it may still have what is missing. */
  readonly isCertain: boolean;
  readonly loss?: Loss | undefined;
  /** The result to report if no action is taken. */
  readonly result: Pick<VersionResult, 'outcome' | 'reason'>;
}

/** Unreadable metadata of an object that all other drives confirm as deleted. */
export interface Remnant extends Pick<DanglingVersion, 'subject' | 'lock' | 'result' | 'loss'> {
  /** Slots of the drives that have it. */
  readonly holders: readonly number[];
}

export type LockedHealOptions = ObjectHealOptions & { readonly lock: Held };
