/** Runs a command as the framework does, but without loading its configuration and the table of all commands. */
import { Config, type Command } from '@oclif/core';

export type CommandClass = Omit<typeof Command, 'prototype'> & (new (argv: string[], config: Config) => Command);

/** Help needs the table of all commands. */
export function requestsHelp(args: readonly string[]): boolean {
  const end = args.indexOf('--');
  return args.slice(0, end < 0 ? args.length : end).includes('--help');
}

/** @param root the directory of package.json */
export async function runCommand(root: string, id: string, Found: CommandClass, args: string[]): Promise<void> {
  const config = Object.assign(new Config({ root }), {
    root,
    bin: 'mts',
    userAgent: 'mts',
    topicSeparator: ':',
    runHook: () => Promise.resolve({ successes: [], failures: [] }),
  });
  Found.id = id;
  await new Found(args, config)['_run']();
}
