/**
 * The primary of a site replication, as the admin API of mts reports it.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites, its
 * followers, copy them from it. A promotion makes another site the primary.
 */

/** An identity, bucket or bucket setting that differs between sites. */
export interface ItemDifference {
  /** Such as `user alice` or `policy of bucket photos`. */
  readonly item: string;
  /** By site name: `missing`, or a description without secret keys. */
  readonly states: Readonly<Record<string, string>>;
}

export interface FollowerStatus {
  readonly name: string;
  readonly online: boolean;
  /** The number of changes that the site lacks; null if that is unknown, as with a MinIO primary. */
  readonly lagChanges: number | null;
  /** The time since the site last had all changes. */
  readonly copiedSecondsAgo: number | null;
  /** The number of accounts that were disabled on this follower, but are not yet disabled on the primary. */
  readonly heldAccounts: number;
  readonly error?: string;
}

export interface PrimaryStatus {
  /** Empty while the sites have no primary. */
  readonly name: string;
  readonly term: number;
  readonly online: boolean;
  readonly followers: readonly FollowerStatus[];
  /** Why the queried site refuses changes of identities and buckets. */
  readonly problem?: { readonly kind: string; readonly reason: string; readonly command: string };
  /** Empty unless the sites have no primary. */
  readonly differences: readonly ItemDifference[];
  /**
   * For each site, the changes that it lost when a forced promotion replaced its state, with the command that clears
   * the list.
   */
  readonly saved: readonly {
    readonly site: string;
    readonly command: string;
    readonly changes: readonly ItemDifference[];
  }[];
}

export interface PromotionPlan {
  /** The promoted site. */
  readonly site: string;
  /** The new primary: the promoted site, unless one of the sites runs MinIO. The MinIO site is then the primary. */
  readonly primary: string;
  readonly term: number;
  readonly needsForce: boolean;
  /** The mts sites that did not respond, and so could not be compared with the promoted site. */
  readonly offline: readonly string[];
  readonly differences: readonly ItemDifference[];
}
