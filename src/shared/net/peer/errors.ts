import { formatSize, isStorageError, StorageError } from '../../base/index.js';

/**
 * Why an internode call or stream failed. `unreachable`: there is no connection, it broke, or the peer canceled.
 * `late`: no response in time, or too much is queued. `unsupported`: the peer does not know the operation because it
 * runs another release.
 */
export type PeerFault = 'unreachable' | 'late' | 'unsupported';

/** A failure of the connection or of the whole node. A handler's own error arrives as that error instead. */
export class PeerError extends Error {
  override readonly name = 'PeerError';

  constructor(
    readonly fault: PeerFault,
    message: string,
  ) {
    super(message);
  }
}

/**
 * The error for an oversized message, which fails one call or stream but leaves the connection open. `direction` is `to
 * node N` or `from node N`.
 */
export function messageTooLarge(direction: string, bytes: number, limit?: number): StorageError {
  return new StorageError(
    'message-too-large',
    `a message of ${formatSize(bytes)} ${direction} exceeds the limit${limit === undefined ? '' : ` of ${limit / 2 ** 20} MiB`}; ` +
      'if it holds the metadata of an object, delete old versions of that object, and upgrade all nodes',
  );
}

/** True for errors that a handler may throw; any other is a bug in the handler. */
export function isExpected(error: unknown): boolean {
  return error instanceof PeerError || isStorageError(error);
}
