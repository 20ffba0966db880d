/**
 * The short way to a command: its file has the name that was typed. The framework reads a table of all commands and their flags first, twice,
 * which takes a small command half of its time.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Config, type Command } from '@oclif/core';

/** undefined where the framework must look: for help, aliases, topics, and what is no command. */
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
    // The framework's own way of running it, but for the config, which it would load.
    await new Found(args.slice(words.length), configOf(root))['_run']();
  };
}

type FoundCommand = Omit<typeof Command, 'prototype'> & (new (argv: string[], config: Config) => Command);

/** A config that knows of no other commands: what a command asks it for. */
function configOf(root: string): Config {
  return Object.assign(new Config({ root }), {
    root,
    bin: 'mts',
    userAgent: 'mts',
    topicSeparator: ':',
    runHook: () => Promise.resolve({ successes: [], failures: [] }),
  });
}
