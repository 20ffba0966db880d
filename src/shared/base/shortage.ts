/**
 * Recognizes errors that come from overload: a lack of file descriptors or memory in this process (a "shortage"), or
 * another server's request to slow down. Such an error does not mean that a drive, a file or a server is faulty.
 */
import { errorCode } from './error-text.js';

export type Shortage = 'files' | 'memory';

const SHORTAGES: ReadonlyMap<string, Shortage> = new Map([
  ['EMFILE', 'files'],
  ['ENFILE', 'files'],
  ['out-of-files', 'files'],
  ['ENOMEM', 'memory'],
  ['out-of-memory', 'memory'],
]);
const CAUSE_DEPTH_MAX = 8;

/** The resource whose lack caused this error or one of its causes. */
export function shortageOf(error: unknown, depth = 0): Shortage | undefined {
  if (!(error instanceof Error) || depth === CAUSE_DEPTH_MAX) return undefined;
  const code = errorCode(error);
  // If a starting thread runs out of descriptors while it loads a module, only the error's message shows that.
  if (code === 'ERR_INVALID_PACKAGE_CONFIG' && error.message.includes('too many open files')) return 'files';
  let shortage = code === 'ERR_WORKER_INIT_FAILED' ? threadShortage(error) : SHORTAGES.get(code);
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  for (const cause of causes) shortage ??= shortageOf(cause, depth + 1);
  return shortage;
}

/**
 * A thread that cannot start names the errno only in its message. EAGAIN counts as a lack of memory: the system's limit
 * of threads is reached, or there is no room for a stack.
 */
function threadShortage({ message }: Error): Shortage | undefined {
  const name = message.replace(/.*\s/, '');
  return name === 'EAGAIN' ? 'memory' : SHORTAGES.get(name);
}

/**
 * For a `catch` that treats a failure as "not found". Rethrows a shortage, because a file that could not be opened for
 * lack of descriptors may well exist. Returns undefined for any other error.
 */
export function rethrowShortage(error: unknown): undefined {
  if (shortageOf(error) !== undefined) throw error;
  return undefined;
}

/** The members of an error that was made from an HTTP response. */
interface Refusal {
  readonly status?: unknown;
  readonly headers?: Readonly<Record<string, unknown>>;
}

/** These errors also come with `Retry-After`, but are no overload: the server is starting or has lost its quorum. */
const OUTAGE_CODES: ReadonlySet<unknown> = new Set(['XMinioServerNotInitialized', 'SlowDownRead', 'SlowDownWrite']);

/**
 * True for a shortage, and if another server refused a request because of its load. A 503 with neither `SlowDown` nor
 * `Retry-After` is an outage, because load balancers respond so when they reach no server.
 */
export function isOverload(error: unknown, depth = 0): boolean {
  if (!(error instanceof Error) || depth === CAUSE_DEPTH_MAX) return false;
  const { status, headers } = error as Refusal;
  // The response to a HEAD request has its code in a header.
  const code = headers?.['x-minio-error-code'] ?? errorCode(error);
  if (status === 429 || code === 'SlowDown' || shortageOf(error) !== undefined) return true;
  if (status === 503) return headers?.['retry-after'] !== undefined && !OUTAGE_CODES.has(code);
  return isOverload(error.cause, depth + 1);
}
