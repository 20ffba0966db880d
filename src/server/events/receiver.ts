/**
 * The interface through which queued events are sent to a target (a webhook, broker or database), and the errors that
 * distinguish a rejected event from an outage.
 */
import { withTimeout } from '../../shared/base/index.js';

/** Applies to connecting, and to sending unless the receiver sets its own. */
const TIMEOUT_MS = 15_000;

/** An open connection to a service. */
export interface Receiver<E> {
  /**
   * Resolves when the service has acknowledged the event. Rejects with a RejectedError if the event itself may be the
   * cause. Any other error is an outage.
   */
  send(event: E): Promise<void>;
  close(): Promise<void>;
  readonly timeoutMs?: number;
}

interface RejectionOptions {
  /**
   * True if an outage can cause the same failure, as with HTTP 500. An event that is rejected too often is moved to the
   * dead-letter store. An ambiguous rejection counts toward that limit only while the target accepts other events.
   */
  readonly isAmbiguous?: boolean;
  /** The connection is unusable afterwards. */
  readonly closesConnection?: boolean;
}

/** The service is reachable, but did not accept this event. */
export class RejectedError extends Error {
  override readonly name = 'RejectedError';
  readonly isAmbiguous: boolean;
  readonly closesConnection: boolean;

  constructor(message: string, { isAmbiguous = false, closesConnection = false }: RejectionOptions = {}) {
    super(message);
    this.isAmbiguous = isAmbiguous;
    this.closesConnection = closesConnection;
  }
}

/** Rejects if the target does not respond in time. */
export const limited = <T>(work: Promise<T>, timeoutMs = TIMEOUT_MS): Promise<T> =>
  withTimeout(work, timeoutMs, () => new Error(`no response within ${timeoutMs / 1000} s`));

/** The message of an error, or of its causes if it has none. */
export function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join('; ');
  return error instanceof Error ? error.message || reasonOf(error.cause) : String(error);
}
