/** Checks that the tiers still have the intact data of a key's versions. */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import {
  tierAloneOf,
  tierChecksum,
  tierLocation,
  isHidden,
  type TierLocation,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { tierReader } from '../read/tier-reader.js';
import { survey, type HealSubject, type SurveyedVersion } from '../repair/survey.js';
import type { Tiers } from '../types.js';

const TIMEOUT_MS = 30_000;
/** A download gets further time for its size, at this rate. */
const BYTES_PER_MS_MIN = 1000;
/** A `sample` check downloads objects up to this size in full, which costs about as much as a request for one byte. */
const SAMPLE_BYTES_MAX = 1024 ** 2;

/**
 * How much of a version is read from its tier. `sample` reads the last byte, which detects missing and truncated data.
 * `whole` reads everything if the version has a checksum, which also detects corruption; without one it is like
 * `sample`.
 */
export type TierExtent = 'none' | 'sample' | 'whole';

export interface TierCheckOptions {
  readonly isDryRun: boolean;
  /** A read of the key has failed. */
  readonly isSuspect: boolean;
  readonly signal?: AbortSignal | undefined;
}

interface TierCheck {
  readonly entry: XlVersionEntry;
  /** `unknown`: the read failed without showing whether the data is intact, for example because the tier is offline. */
  readonly data: 'present' | 'lost' | 'unknown';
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

/** Omits the versions whose extent is `none`. */
export async function checkTiers(
  tiers: Pick<Tiers, 'read'>,
  subject: HealSubject,
  extentOf: (entry: XlVersionEntry) => Promise<TierExtent>,
  signal: AbortSignal,
): Promise<TierCheck[]> {
  const checks: TierCheck[] = [];
  for (const one of (await survey(subject, 'normal')).versions) {
    const location = tierLocationOf(one);
    if (location === undefined || one.state.kind !== 'agreed' || one.state.agreed.version.kind !== 'object') continue;
    const { entry, version } = one.state.agreed;
    const { size } = version;
    const extent = await extentOf(entry);
    if (extent === 'none') continue;
    const isWhole = tierChecksum(version) !== undefined && (extent === 'whole' || size <= SAMPLE_BYTES_MAX);
    const range = isWhole ? { start: 0, length: size } : { start: size - 1, length: 1 };
    const timeout = AbortSignal.timeout(Math.min(TIMEOUT_MS + Math.ceil(range.length / BYTES_PER_MS_MIN), 2 ** 31 - 1));
    try {
      for await (const chunk of tierReader(tiers, version, AbortSignal.any([signal, timeout]))(range)) void chunk;
      checks.push({ entry, data: 'present', reason: '' });
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // The read also fails if the version was deleted meanwhile, or its data was moved back to the drives, which is no
      // loss. Both operations change xl.meta before they remove the remote data, so report the failure only if xl.meta
      // still names this remote object.
      const [now] = (await survey(subject, 'normal', one.state.versionId)).versions;
      if (now === undefined || tierLocationOf(now)?.object !== location.object) continue;
      checks.push({
        entry,
        data: isStorageError(error, 'tier-data-lost') ? 'lost' : 'unknown',
        reason: timeout.aborted ? `the tier ${location.tier} did not send it in time` : error.message,
      });
    }
  }
  return checks;
}
