/** The options and callbacks of an object heal. */
import type { LockHandle } from '../../cluster/index.js';
import type { XlVersionEntry } from '../../format/index.js';
import type { VersionResult } from './heal-items.js';
import type { HealSubject } from './survey.js';
import type { HealItem, HealScan } from './types.js';

export interface ObjectHealOptions {
  readonly isDryRun: boolean;
  readonly scan: HealScan;
  readonly signal?: AbortSignal | undefined;
  /** Versions with a later mod time are skipped. */
  readonly modTimeMaxNs?: bigint | undefined;
  /** Most likely there is something to heal: it is locked at once instead of being looked at first. */
  readonly isLikely?: boolean | undefined;
  /** Called with the outcome, and the slots of drives that could not say what they have, while the object is still locked. */
  readonly confirm?: ((items: readonly HealItem[], silent: ReadonlySet<number>) => Promise<void>) | undefined;
  /** Slots that are known to have missed a change of the object. */
  readonly missedBy?: ReadonlySet<number> | undefined;
  /** Judges a version that can never be read again. The caller holds the object's lock. */
  readonly onStray?:
    ((stray: DanglingVersion) => Promise<Pick<VersionResult, 'outcome' | 'reason' | 'failures'>>) | undefined;
  /** Takes what a removal left behind. The caller holds the object's lock. */
  readonly onRemnant?: ((remnant: Remnant) => Promise<Pick<VersionResult, 'outcome' | 'reason'>>) | undefined;
}

/** A version that too few drives have, whole or in parts. */
export interface DanglingVersion {
  readonly subject: HealSubject;
  readonly entry: XlVersionEntry;
  /** Slots that hold its metadata. */
  readonly holders: readonly number[];
  /** False while some drive cannot be asked or says nothing certain: it may still have what is missing. */
  readonly isCertain: boolean;
  /** What is said of it where nothing is done. */
  readonly verdict: Pick<VersionResult, 'outcome' | 'reason'>;
}

/** Metadata that cannot be read, of an object that all other drives know to be gone. */
export interface Remnant {
  readonly subject: HealSubject;
  /** Slots of the drives that have it. */
  readonly holders: readonly number[];
  readonly verdict: Pick<VersionResult, 'outcome' | 'reason'>;
}

/** With the object's lock in hand. */
export type LockedHealOptions = ObjectHealOptions & { readonly lock: LockHandle };
