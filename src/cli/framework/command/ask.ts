/** Interactive prompts on the terminal. All commands must prompt through `ask`. */
import type * as Prompts from '@inquirer/prompts';
import { Failure } from './failure.js';

/**
 * Runs a prompt. Ctrl-D and the end of input throw a Failure, and Ctrl-C interrupts the command. Left to itself, the
 * Inquirer library would hang or throw an error of its own in these cases.
 */
export async function ask<Answer>(
  question: (prompts: typeof Prompts, context: { readonly signal: AbortSignal }) => Promise<Answer>,
): Promise<Answer> {
  const prompts = await import('@inquirer/prompts');
  const { stdin } = process;
  const closed = new AbortController();
  const close = (): void => closed.abort();
  const onKey = (text: string | undefined): void =>
    void ((text === '\u0003' || text === '\u0004') && closed.abort(text));
  if (!stdin.readable) close();
  stdin.on('keypress', onKey).on('end', close);
  try {
    return await question(prompts, { signal: closed.signal });
  } catch (error) {
    if (!closed.signal.aborted) throw error;
    if (closed.signal.reason === '\u0003') process.emit('SIGINT', 'SIGINT');
    throw new Failure('The prompt was closed without an answer.');
  } finally {
    stdin.off('keypress', onKey).off('end', close);
  }
}
