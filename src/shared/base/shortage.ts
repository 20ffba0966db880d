/** Failures for lack of file descriptors or memory. They are overload, and say nothing about a drive or a file. */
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
  // A thread that cannot start names the errno only in its message.
  let shortage = SHORTAGES.get(code === 'ERR_WORKER_INIT_FAILED' ? error.message.replace(/.*\s/, '') : code);
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  for (const cause of causes) shortage ??= shortageOf(cause, depth + 1);
  return shortage;
}
