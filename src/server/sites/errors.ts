/** Refusals of site replication calls, with the codes that MinIO's clients know. */
export type SiteErrorCode =
  | 'XMinioSiteReplicationInvalidRequest'
  | 'XMinioSiteReplicationPeerResp'
  | 'XMinioSiteReplicationConfigMissingError'
  | 'XMinioSiteReplicationIAMConfigMismatch';

/** The message about a peer that no longer lists this site. */
export const REMOVED_BY_PEER = 'It has removed this site; run "mts admin replicate remove --all --force" here';

export class SiteError extends Error {
  override readonly name = 'SiteError';
  /** Never 5xx, which MinIO's client would retry for minutes. */
  readonly status = 400;

  constructor(
    message: string,
    readonly code: SiteErrorCode = 'XMinioSiteReplicationInvalidRequest',
  ) {
    super(message);
  }
}

/**
 * A site's drives hold data that was discarded when the site last joined the others, for example because they were
 * restored from an older backup.
 */
export class OutdatedSite extends SiteError {
  constructor(site: string) {
    super(
      `Site ${site} was restored from a backup that is older than its last join; remove it on all sites, then add it again`,
    );
  }
}

/** A peer has removed a site that this one still lists. */
export class RemovedSite extends SiteError {
  constructor(
    readonly site: string,
    readonly remover: string,
  ) {
    super(
      `Site ${remover} has removed ${site === remover ? 'itself' : `the site ${site}`}. ` +
        `Run "mts admin replicate remove ALIAS ${site} --force" for each other site that lists it, and ` +
        `"mts admin replicate remove ALIAS --all --force" for ${site}. ` +
        `If ${remover} was restored from a backup instead, stop it, restart the other sites, and then remove it`,
    );
  }
}
