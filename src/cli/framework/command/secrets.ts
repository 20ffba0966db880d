/** Keeps secrets out of `ps`, the shell history and logs: reads them from a prompt, a file or standard input. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { readSettings } from '../../operations/index.js';
import { ask } from './ask.js';
import type { FlagValues } from './command.js';

/** `password` input is not echoed. */
export interface PromptSpec {
  readonly type: 'input' | 'password';
  readonly message: string;
}

export const ACCESS_KEY_PROMPT: PromptSpec = { type: 'input', message: 'Enter Access Key:' };
export const SECRET_KEY_PROMPT: PromptSpec = { type: 'password', message: 'Enter Secret Key:' };

/** Prompts on a terminal; otherwise reads lines from standard input. */
export async function prompt(questions: readonly PromptSpec[]): Promise<string[]> {
  const answers: string[] = [];
  if (questions.length === 0) return answers;
  if (process.stdin.isTTY) {
    for (const { type, message } of questions)
      answers.push(await ask((prompts, context) => prompts[type]({ message }, context)));
    return answers;
  }
  const { createInterface } = await import('node:readline');
  for await (const line of createInterface({ input: process.stdin })) answers.push(line.trim());
  return answers;
}

export const secretFlags = {
  'secret-key': Flags.string({ description: 'secret key; visible to other users in the process list' }),
  'secret-key-file': Flags.string({
    description: 'file that contains the secret key; use - to be prompted or to read standard input',
  }),
};

/** The secret that the flags give; undefined for none. */
export async function givenSecret(flags: FlagValues<typeof secretFlags>): Promise<string | undefined> {
  const { 'secret-key': secret, 'secret-key-file': file } = flags;
  if (file === undefined) return secret;
  if (secret !== undefined) throw new UsageError('The secret key was specified twice.', 'Omit --secret-key.');
  const text = file === '-' ? (await prompt([SECRET_KEY_PROMPT]))[0] : readSettings(file)?.split(/\r?\n/)[0];
  if (text === undefined || text === '')
    throw new UsageError(`No secret key was found in ${file === '-' ? 'standard input' : file}.`);
  return text;
}
