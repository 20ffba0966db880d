/**
 * The confirmation of all destructive commands. The subject is what the user was shown, such as a plan or a list of
 * versions. The destructive step receives the confirmed subject and must not select its targets again, so that it
 * cannot destroy something that the user was not shown.
 */
import { UsageError, type Confirmed } from '../../../shared/base/index.js';
import { ask } from './ask.js';
import { Failure } from './failure.js';

export interface Confirmation<Subject> {
  /** The prompt. Undefined if nothing would be destroyed, so that no confirmation is needed. */
  readonly question: string | undefined;
  /** The message after the answer "no", or a function that ends the command. */
  readonly declined: string | (() => never);
  /** The error that is thrown if --yes is missing and there is no terminal to prompt on. */
  readonly unasked: Error;
  /**
   * For a destructive step whose targets the server selects itself, so that they could differ from what the user saw.
   * After the confirmation, `read` fetches the subject again, and `shown` extracts the part that the user confirmed.
   * The command is refused if that part has changed.
   */
  readonly recheck?: { readonly read: () => Promise<Subject>; readonly shown: (subject: Subject) => unknown };
}

export const needsYes = (message: string): UsageError =>
  new UsageError(message, 'Use --yes to confirm without a prompt.');

/**
 * Confirmation by a flag such as --force, for a command that needs to show no plan because its arguments name what it
 * destroys. Throws a UsageError if the flag is not given.
 */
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

/**
 * Marks a subject as confirmed without a prompt. It is for the dashboard, which controls the whole terminal, and so
 * shows the subject and reads the confirming key press itself.
 */
export const confirmedByKey = <Subject>(shown: Subject): Confirmed<Subject> => shown as Confirmed<Subject>;
