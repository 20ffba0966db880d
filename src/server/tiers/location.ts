/** Where a tier keeps its objects. */
import type { Tier, TierRemote } from '../../shared/format/index.js';

/** The tier's key prefix in its remote bucket. The result is empty or ends with a slash. */
export function prefixOf({ Prefix }: TierRemote): string {
  const prefix = Prefix.replace(/\/$/, '');
  return prefix === '' ? '' : `${prefix}/`;
}

/** The endpoint of an Azure or Google Cloud tier need not be a URL. */
function bucketUrlOf({ Endpoint, Bucket }: TierRemote): string {
  return `${URL.canParse(Endpoint) ? new URL(Endpoint).origin : Endpoint}/${Bucket}`;
}

export function locationOf({ remote }: Tier): string {
  return `${bucketUrlOf(remote)}/${prefixOf(remote)}`;
}

/** The prefixes of all tiers that use the same bucket as this one. */
export function prefixesInBucket(tiers: ReadonlyMap<string, Tier>, tier: Tier): string[] {
  const url = bucketUrlOf(tier.remote);
  return [...tiers.values()].flatMap(({ remote }) => (bucketUrlOf(remote) === url ? prefixOf(remote) : []));
}
