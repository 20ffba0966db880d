/** Refusals of site replication calls, with the codes that MinIO's clients know. */
export type SiteErrorCode =
  | 'XMinioSiteReplicationInvalidRequest'
  | 'XMinioSiteReplicationPeerResp'
  | 'XMinioSiteReplicationConfigMissingError'
  | 'XMinioSiteReplicationIAMConfigMismatch';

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
