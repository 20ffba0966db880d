/** Predicts a bucket's next lifecycle expirations from its listing. Works with any S3 server. */
import { expiries, type DatedVersion, type Expiry, type LifecycleRule } from '../../../shared/bucket/index.js';
import { list, type Listed } from '../objects/list.js';
import type { RemoteLocation } from '../transfer/location.js';

export interface DueExpiration {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly dueAt: Date;
  readonly ruleId: string;
  readonly takes: Expiry['takes'];
}

export interface DueList {
  /** Soonest first. */
  readonly first: readonly DueExpiration[];
  /** The total number of versions that will expire. */
  readonly count: number;
}

const SHOWN_MAX = 100;

interface ListedVersion extends DatedVersion {
  readonly versionId: string | undefined;
}

export async function dueExpirations(
  location: RemoteLocation,
  rules: readonly LifecycleRule[],
  signal: AbortSignal,
): Promise<DueList> {
  let first: DueExpiration[] = [];
  let count = 0;
  const add = async (key: string, listed: readonly Listed[]): Promise<void> => {
    const versions = await Promise.all(listed.map((one) => datedVersion(location, rules, one)));
    const soonest = new Map<ListedVersion, DueExpiration>();
    for (const { version, dueMs, ruleId, takes } of expiries(rules, key, versions))
      if (!soonest.has(version))
        soonest.set(version, { key, versionId: version.versionId, dueAt: new Date(dueMs), ruleId, takes });
    count += soonest.size;
    first.push(...soonest.values());
    if (first.length > 2 * SHOWN_MAX) first = earliest(first);
  };
  let versions: Listed[] = [];
  for await (const one of list(location, { isRecursive: true, withVersions: true, signal })) {
    if (versions[0] !== undefined && versions[0].key !== one.key) {
      await add(versions[0].key, versions);
      versions = [];
    }
    versions.push(one);
  }
  if (versions[0] !== undefined) await add(versions[0].key, versions);
  return { first: earliest(first), count };
}

const earliest = (due: readonly DueExpiration[]): DueExpiration[] =>
  due.toSorted((a, b) => a.dueAt.getTime() - b.dueAt.getTime()).slice(0, SHOWN_MAX);

/** Listings do not include tags, so they are fetched only if a rule filters on them. */
async function datedVersion(
  { s3, bucket }: RemoteLocation,
  rules: readonly LifecycleRule[],
  { key, versionId, modifiedAt, isDeleteMarker = false, sizeBytes }: Listed,
): Promise<ListedVersion> {
  const wantsTags = rules.some(
    ({ isEnabled, filter }) => isEnabled && filter.tags.length > 0 && key.startsWith(filter.prefix ?? ''),
  );
  const tags = wantsTags && !isDeleteMarker ? await s3.tagsOf(bucket, key, versionId) : {};
  return {
    versionId,
    modTimeMs: modifiedAt?.getTime() ?? 0,
    isDeleteMarker,
    size: sizeBytes,
    tags: new Map(Object.entries(tags)),
  };
}
