/** A response body that is shorter or longer than its declared length, or that does not match its digest. */
export class ShortBody extends Error {
  override readonly name = 'ShortBody';
  /** Makes it transient, like the S3 error for a request body with that fault. */
  readonly code = 'IncompleteBody';
}
