/** The entry point of a bundle that contains only one command, and so loads faster. bin/run.js calls it. */
import { handle } from '@oclif/core';
import { normalizeArguments } from './command/arguments.js';
import { requestsHelp, runCommand, type CommandClass } from './command/run-command.js';

/** Resolves to false, having done nothing, if the arguments name another command or ask for help. */
export async function runBundled(
  root: string,
  id: string,
  Bundled: CommandClass,
  argv: readonly string[],
): Promise<boolean> {
  const flags = { ...Bundled.baseFlags, ...Bundled.flags };
  const [first, ...args] = normalizeArguments(argv, { commands: { [id]: { flags } } });
  if (first !== id || requestsHelp(args)) return false;
  await runCommand(root, id, Bundled, args).catch(handle);
  return true;
}
