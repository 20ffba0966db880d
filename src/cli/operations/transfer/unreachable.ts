/** Ends a transfer of many items when the server is down, instead of spending all retries on each remaining item. */
import { ConnectionError } from '../../../shared/client/index.js';
import type { TransferListener } from './run.js';

/**
 * The transfer ends when this many items have failed to connect, each after its own retries, with no successful item
 * between them.
 */
const FAILURES_MAX = 3;

export class ServerUnreachable extends Error {
  override readonly name = 'ServerUnreachable';
}

/** Wraps a listener so that its `onFailed` throws ServerUnreachable once `FAILURES_MAX` is reached. */
export function untilUnreachable(listener: TransferListener): TransferListener {
  let failures = 0;
  return {
    ...listener,
    onDone: (item, evidence) => {
      failures = 0;
      listener.onDone?.(item, evidence);
    },
    onFailed: (item, error) => {
      if (error instanceof ConnectionError) failures += 1;
      listener.onFailed(item, error);
      if (failures >= FAILURES_MAX)
        throw new ServerUnreachable(
          'The server is unreachable, so the remaining items were not tried. Run the command again when it is back.',
        );
    },
  };
}
