/** Checks that the tiers still have the data of a key's versions. */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import {
  tierAloneOf,
  tierLocation,
  isHidden,
  type TierLocation,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { survey, type HealSubject, type SurveyedVersion } from '../repair/survey.js';
import type { Tiers } from '../types.js';

const TIMEOUT_MS = 30_000;

interface TierCheck {
  readonly entry: XlVersionEntry;
  /** `unknown`: the tier gave no answer about this object. */
  readonly data: 'present' | 'missing' | 'unknown';
  readonly reason: string;
}

/** Undefined unless only a tier has the version's data. */
export function tierLocationOf({ state }: SurveyedVersion): TierLocation | undefined {
  if (state.kind !== 'agreed' || isHidden(state.agreed.entry)) return undefined;
  const { version } = state.agreed;
  return version.kind === 'object' && version.size > 0 && tierAloneOf(version) !== undefined
    ? tierLocation(version)
    : undefined;
}

/** Reads the last byte of each version, which shows missing and truncated data. */
export async function checkTiers(tiers: Pick<Tiers, 'read'>, subject: HealSubject): Promise<TierCheck[]> {
  const checks: TierCheck[] = [];
  for (const one of (await survey(subject, 'normal')).versions) {
    const location = tierLocationOf(one);
    if (location === undefined || one.state.kind !== 'agreed' || one.state.agreed.version.kind !== 'object') continue;
    const { entry, version } = one.state.agreed;
    try {
      const range = { start: version.size - 1, length: 1 };
      for await (const chunk of tiers.read(location, range, AbortSignal.timeout(TIMEOUT_MS))) void chunk;
      checks.push({ entry, data: 'present', reason: '' });
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // A deletion or a recall changes the drives before it removes the remote data.
      const [now] = (await survey(subject, 'normal', one.state.versionId)).versions;
      if (now === undefined || tierLocationOf(now)?.object !== location.object) continue;
      checks.push({
        entry,
        data: isStorageError(error, 'tier-data-lost') ? 'missing' : 'unknown',
        reason: error.message,
      });
    }
  }
  return checks;
}
