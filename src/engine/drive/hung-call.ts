import { StorageError } from '../../shared/base/index.js';

/** A call has timed out but continues in the drive's thread, where it may still use the memory that it was given. */
export class HungCallError extends StorageError {
  /** @param ended resolves when the call has returned, which may be never */
  constructor(
    message: string,
    drive: string,
    readonly ended: Promise<void>,
  ) {
    super('drive-timeout', message, { drive });
  }
}
