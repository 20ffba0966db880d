/** The listener's limits on clients, each with its reason. */
export interface ListenerLimits {
  /** S3: request headers are at most 8 KiB in all. */
  readonly headersSize: number;
  /** The request line must hold a percent-encoded object key of 1,024 bytes and the query of a presigned URL. */
  readonly requestLineSize: number;
  /** The request line and headers must arrive within this time. */
  readonly headersTimeoutMs: number;
  /** An upload that sends nothing for this long while the server reads is aborted. Any progress resets the time. */
  readonly uploadIdleMs: number;
  /** A download that the client does not read for this long is aborted. */
  readonly downloadIdleMs: number;
  /**
   * How long an idle connection stays open. Common clients keep idle connections for a shorter time, so it is the
   * client that closes them, not the server.
   */
  readonly keepAliveMs: number;
}

export const LISTENER_LIMITS: ListenerLimits = {
  headersSize: 8 * 1024,
  requestLineSize: 16 * 1024,
  headersTimeoutMs: 20_000,
  uploadIdleMs: 60_000,
  downloadIdleMs: 300_000,
  keepAliveMs: 75_000,
};
