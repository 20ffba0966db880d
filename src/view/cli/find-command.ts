/**
 * Fast path that loads a command from the file named after it. The framework first reads the table of all commands and
 * flags twice, which takes half of a small command's run time.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { asksForHelp, runCommand, type CommandClass } from './run-command.js';

/** Returns undefined if the framework must resolve it: help, aliases, topics and unknown commands. */
export function findCommand(root: string, args: readonly string[]): (() => Promise<void>) | undefined {
  if (asksForHelp(args)) return undefined;
  const words: string[] = [];
  let folder = join(root, 'dist/commands');
  for (const word of args) {
    if (!/^[a-z][a-z0-9-]*$/.test(word)) break;
    const path = join(folder, word);
    if (!existsSync(path) && !existsSync(`${path}.js`)) break;
    words.push(word);
    folder = path;
  }
  const file = `${folder}.js`;
  if (words.length === 0 || !existsSync(file)) return undefined;
  return async () => {
    const { default: Found } = (await import(pathToFileURL(file).href)) as { default: CommandClass };
    await runCommand(root, words.join(':'), Found, args.slice(words.length));
  };
}
