/**
 * The confirmation of all destructive commands. The subject is what the user was shown, such as a plan or a list of
 * versions. The destructive step receives the confirmed subject and must not select its targets again, so that it
 * cannot destroy something that the user was not shown.
 */
import { UsageError, type Confirmed } from '../../../shared/base/index.js';
import { ask } from './ask.js';
import { Failure } from './failure.js';

export interface Confirmation<Subject> {
  /** Undefined if the subject destroys nothing. */
  readonly question: string | undefined;
  /** The message after the answer "no", or a function that ends the command. */
  readonly declined: string | (() => never);
  /** The error without --yes and without a terminal. */
  readonly unasked: Error;
  /**
   * For a step that the server cannot limit to the subject. After the answer, `read` fetches the subject again, and the
   * command is refused if `shown` gives another value for it than before.
   */
  readonly recheck?: { readonly read: () => Promise<Subject>; readonly shown: (subject: Subject) => unknown };
}

export const needsYes = (message: string): UsageError =>
  new UsageError(message, 'Use --yes to confirm without a prompt.');

/** For a command that shows nothing, because its arguments name what it destroys. Throws a UsageError without its flag. */
export function confirmByFlag(isGiven: boolean, refusal: string, hint?: string): void {
  if (!isGiven) throw new UsageError(refusal, hint);
}

export async function confirmShown<Subject>(
  subject: Subject,
  { question, declined, unasked, recheck }: Confirmation<Subject>,
  { isGiven, canPrompt }: { readonly isGiven: boolean; readonly canPrompt: boolean },
): Promise<Confirmed<Subject>> {
  if (question === undefined) return subject as Confirmed<Subject>;
  if (!isGiven && !canPrompt) throw unasked;
  if (!isGiven && !(await ask((prompts, context) => prompts.confirm({ message: question, default: false }, context))))
    throw new Failure(typeof declined === 'string' ? declined : declined());
  const current = recheck === undefined ? subject : await recheck.read();
  if (JSON.stringify(recheck?.shown(current)) === JSON.stringify(recheck?.shown(subject)))
    return current as Confirmed<Subject>;
  throw new UsageError('Nothing was changed, because the server has changed meanwhile.', 'Run the command again.');
}

/** For the dashboard, which owns the terminal, and has shown the subject and read the answer itself. */
export const confirmedByKey = <Subject>(shown: Subject): Confirmed<Subject> => shown as Confirmed<Subject>;
