/** A refused change of the tier configuration. */
export class TierError extends Error {
  override readonly name = 'TierError';

  constructor(
    readonly code:
      | 'exists'
      | 'not-found'
      | 'name-invalid'
      | 'name-reserved'
      | 'type-unsupported'
      | 'config-invalid'
      | 'credentials-missing'
      | 'credentials-invalid'
      | 'bucket-not-found'
      | 'in-use'
      | 'not-empty',
    message: string,
  ) {
    super(message);
  }
}
