/**
 * Takes a resize through its steps while the operator restarts the nodes. Each step follows from the server's stage, so
 * the caller can end at any time and begin again.
 */
import { errorMessage, isRejectionStatus, isTransientCode, monotonicMs } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error, type PoolsClient } from '../../../shared/client/index.js';
import type { ResizeStatus } from '../../../shared/health/index.js';

/** How long the nodes of a restart may take to bring all drives online, before the plan decides without them. */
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

/** A server that is stopped or starting. */
const isTemporary = (error: unknown): boolean =>
  isS3Error(error)
    ? !isRejectionStatus(error.status, error.code)
    : error instanceof ConnectionError && (isTransientCode(error.code) || error.code === 'ENOTFOUND');

/**
 * Polls the resize and starts each step when it is possible. The last status is `done`, or one that needs the operator:
 * it has problems, the move has failed, or the stage is `ready` again because the operator has reversed the resize.
 * Throws the errors that waiting does not resolve.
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
