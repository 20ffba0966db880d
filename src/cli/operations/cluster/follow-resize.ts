/**
 * Takes a resize through its steps while the operator restarts the nodes. A resize moves all data from one layout of
 * nodes and drives to another. The server reports its stage:
 *
 * - `planned`: it runs with the old layout. The step is to reserve the new drives.
 * - `ready`: it was restarted with both layouts. The step is to start moving the data.
 * - `moving`, `failed`, `moved`: the move is running, has failed, or has emptied the old layout.
 * - `done`: it was restarted with only the new layout.
 *
 * The next step depends only on the stage, so the caller can exit at any time and run again.
 */
import { errorMessage, isRejectionStatus, isTransientCode, monotonicMs } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error, type PoolsClient } from '../../../shared/client/index.js';
import type { ResizeStatus } from '../../../shared/health/index.js';

/**
 * How long to wait after a restart for all drives to come online. After this time, the move is started anyway, unless
 * the server reports a problem.
 */
const SETTLE_MS = 120_000;

type ResizeEvent =
  | { readonly kind: 'waiting'; readonly reason: string }
  | { readonly kind: 'status'; readonly status: ResizeStatus; readonly isLast: boolean };

interface FollowOptions {
  readonly drives: readonly string[];
  readonly allowsLowerTolerance: boolean;
  /** Resolves when it is time for the next request. */
  readonly pause: () => Promise<void>;
}

/** True for the errors that occur while a server is stopped or starting. */
const isTemporary = (error: unknown): boolean =>
  isS3Error(error)
    ? !isRejectionStatus(error.status, error.code)
    : error instanceof ConnectionError && (isTransientCode(error.code) || error.code === 'ENOTFOUND');

/**
 * Polls the resize and starts each step when it is possible. The last status is `done`, or one that needs the operator:
 * it has problems, the move has failed, or the stage is `ready` again because the operator has reversed the resize. A
 * temporary error is yielded as `waiting`; any other error is thrown.
 */
export async function* followResize(
  client: Pick<PoolsClient, 'list' | 'resize'>,
  { drives, allowsLowerTolerance, pause }: FollowOptions,
): AsyncGenerator<ResizeEvent, void> {
  const ask = (starts: boolean): Promise<ResizeStatus> => client.resize(drives, { starts, allowsLowerTolerance });
  let hasMoved = false;
  /**
   * The server's list of pools at the time when the new drives were reserved. Until a restart changes that list, the
   * status of the resize is not requested again, because each request makes the server count objects.
   */
  let reservedAt: string | undefined;
  let settledMs: number | undefined;
  for (; ; await pause()) {
    try {
      const pools = JSON.stringify((await client.list()).map(({ cmdline }) => cmdline));
      if (pools === reservedAt) continue;
      reservedAt = undefined;
      let status = await ask(false);
      if (status.stage === 'planned' || ((status.stage === 'ready' || status.stage === 'failed') && !hasMoved)) {
        const isWhole = status.before.capacityBytes !== undefined && status.after.capacityBytes !== undefined;
        if (status.stage === 'ready' && !isWhole && monotonicMs() < (settledMs ??= monotonicMs() + SETTLE_MS)) {
          yield { kind: 'waiting', reason: 'not all drives are online yet' };
          continue;
        }
        if (status.problems.length === 0) status = await ask(true);
      }
      const isLast =
        status.stage === 'done' || status.stage === 'ready' || status.stage === 'failed' || status.problems.length > 0;
      yield { kind: 'status', status, isLast };
      if (isLast) return;
      if (status.stage === 'planned') reservedAt = pools;
      else hasMoved = true;
    } catch (error) {
      if (!isTemporary(error)) throw error;
      settledMs = undefined;
      yield { kind: 'waiting', reason: errorMessage(error) };
    }
  }
}
