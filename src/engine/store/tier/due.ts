/**
 * Decides which transitions to a tier, restores from a tier, and expirations of restored copies are due for the
 * versions of a key. Does no I/O.
 */
import {
  datedVersion,
  DAY_MS,
  dueNow,
  dueTier,
  expiryRules,
  transitionRules,
  type BucketSettings,
  type DatedVersion,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import {
  decodeVersion,
  isHidden,
  nsToMs,
  tierLocation,
  restoreState,
  tieredObject,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';

export interface TierAction {
  readonly kind: 'transition' | 'restore' | 'expire-copy';
  readonly versionId: string;
  readonly tier: string;
}

export interface TierRules {
  readonly transitions: readonly LifecycleRule[];
  /**
   * The expiration rules, so that a version about to expire is not uploaded first. Empty in a bucket with object lock,
   * where a version can outlast its expiration date.
   */
  readonly expirations: readonly LifecycleRule[];
}

export const NO_TIER_RULES: TierRules = { transitions: [], expirations: [] };

/** Throws for a lifecycle configuration that cannot be parsed. */
export function tierRules(settings: BucketSettings): TierRules {
  if (!settings.documents.has('LifecycleConfigXML')) return NO_TIER_RULES;
  const rules = expiryRules(settings);
  return { transitions: transitionRules(rules), expirations: settings.objectLockEnabled ? [] : rules };
}

/** @param entries all versions of the key, newest first */
export function dueActions(
  { clock, lifecycleDayMs: dayMs = DAY_MS }: Pick<StoreContext, 'clock' | 'lifecycleDayMs'>,
  { transitions, expirations }: TierRules,
  key: string,
  entries: readonly XlVersionEntry[],
): TierAction[] {
  const nowMs = clock.now();
  const visible = entries.filter((entry) => !isHidden(entry));
  const versions = transitions.length === 0 ? [] : visible.map(dated);
  let expiring: ReadonlySet<DatedVersion | undefined> | undefined;
  return visible.flatMap((entry, index): TierAction | [] => {
    const { versionId } = entry.header;
    if (tieredObject(entry) !== undefined) {
      const version = decodeVersion(entry);
      const state = version.kind === 'object' ? restoreState(version) : undefined;
      const { tier } = tierLocation(version);
      if (state?.kind === 'ongoing') return { kind: 'restore', versionId, tier };
      return state !== undefined && state.expiryMs <= nowMs ? { kind: 'expire-copy', versionId, tier } : [];
    }
    const tier = dueTier(transitions, { key, versions, index }, nowMs, dayMs);
    if (tier === undefined) return [];
    expiring ??= new Set(dueNow(expirations, key, versions, nowMs, dayMs).map(({ version }) => version));
    return expiring.has(versions[index]) ? [] : { kind: 'transition', versionId, tier };
  });
}

/** Decodes the entry only when its size or tags are read, which happens once the version is old enough for a rule. */
function dated(entry: XlVersionEntry): DatedVersion {
  let decoded: DatedVersion | undefined;
  const details = (): DatedVersion => (decoded ??= datedVersion(decodeVersion(entry)));
  return {
    modTimeMs: nsToMs(entry.header.modTimeNs),
    isDeleteMarker: entry.header.type === 'delete-marker',
    get size() {
      return details().size;
    },
    get tags() {
      return details().tags;
    },
  };
}
