/**
 * Fast path that loads a command from the file named after it. The framework first reads the table of all commands and
 * flags twice, which takes half of a small command's run time.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Config, type Command } from '@oclif/core';

/** Returns undefined if the framework must resolve it: help, aliases, topics and unknown commands. */
export function findCommand(root: string, args: readonly string[]): (() => Promise<void>) | undefined {
  const end = args.indexOf('--');
  if (args.slice(0, end < 0 ? args.length : end).includes('--help')) return undefined;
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
    const { default: Found } = (await import(pathToFileURL(file).href)) as { default: FoundCommand };
    Found.id = words.join(':');
    // Runs the command as the framework does, but without loading the config.
    await new Found(args.slice(words.length), configOf(root))['_run']();
  };
}

type FoundCommand = Omit<typeof Command, 'prototype'> & (new (argv: string[], config: Config) => Command);

/** A minimal config with only what a command needs, and no command table. */
function configOf(root: string): Config {
  return Object.assign(new Config({ root }), {
    root,
    bin: 'mts',
    userAgent: 'mts',
    topicSeparator: ':',
    runHook: () => Promise.resolve({ successes: [], failures: [] }),
  });
}
