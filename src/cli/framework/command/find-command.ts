/**
 * A fast path that loads a command directly from the file named after it. oclif would first read the table of all
 * commands and flags twice, which takes half of a small command's run time.
 */
import { requestsHelp, runCommand, type CommandClass } from './run-command.js';

/** Loaders of the bundled commands, by the path of their compiled file: `dist/commands/admin/info.js`. */
export type CommandModules = Readonly<Record<string, () => Promise<{ readonly default: CommandClass }>>>;

/** Returns undefined if oclif must resolve the command line: help, command aliases, topics and unknown commands. */
export function findCommand(
  root: string,
  modules: CommandModules,
  args: readonly string[],
): (() => Promise<void>) | undefined {
  if (requestsHelp(args)) return undefined;
  const files = Object.keys(modules);
  const words: string[] = [];
  let folder = 'dist/commands';
  for (const word of args) {
    if (!/^[a-z][a-z0-9-]*$/.test(word)) break;
    const path = `${folder}/${word}`;
    if (!files.some((file) => file === `${path}.js` || file.startsWith(`${path}/`))) break;
    words.push(word);
    folder = path;
  }
  const load = modules[`${folder}.js`];
  if (load === undefined) return undefined;
  return async () => runCommand(root, words.join(':'), (await load()).default, args.slice(words.length));
}
