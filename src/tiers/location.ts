/** Where a tier keeps its objects. */
import type { Tier, TierPlace } from '../format/index.js';

/** Empty, or ends with a slash. */
export function prefixOf({ Prefix }: TierPlace): string {
  const prefix = Prefix.replace(/\/$/, '');
  return prefix === '' ? '' : `${prefix}/`;
}

/** The endpoint of an Azure or Google Cloud tier need not be a URL. */
function bucketUrlOf({ Endpoint, Bucket }: TierPlace): string {
  return `${URL.canParse(Endpoint) ? new URL(Endpoint).origin : Endpoint}/${Bucket}`;
}

export function locationOf({ place }: Tier): string {
  return `${bucketUrlOf(place)}/${prefixOf(place)}`;
}

/** The prefixes of all tiers that use the same bucket as this one. */
export function prefixesInBucket(tiers: ReadonlyMap<string, Tier>, tier: Tier): string[] {
  const url = bucketUrlOf(tier.place);
  return [...tiers.values()].flatMap(({ place }) => (bucketUrlOf(place) === url ? prefixOf(place) : []));
}
