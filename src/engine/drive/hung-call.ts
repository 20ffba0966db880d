import { StorageError } from '../../shared/base/index.js';

/** The timeout of a call that continues in the drive's thread, with the memory that it was given. */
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
