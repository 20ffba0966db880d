/** Runs a command as oclif does, but without loading oclif's configuration and the table of all commands. */
import type { Command, Config } from '@oclif/core';

interface ConcreteCommand extends Command {
  run(): Promise<unknown>;
}

export type CommandClass = Omit<typeof Command, 'prototype'> &
  (new (argv: string[], config: Config) => ConcreteCommand);

/** True if --help comes before any `--`. Help needs the table of all commands, so `runCommand` cannot show it. */
export function requestsHelp(args: readonly string[]): boolean {
  const end = args.indexOf('--');
  return args.slice(0, end < 0 ? args.length : end).includes('--help');
}

/** @param root the directory of package.json */
export async function runCommand(root: string, id: string, Found: CommandClass, args: string[]): Promise<void> {
  const config: Partial<Config> = {
    root,
    bin: 'mts',
    userAgent: 'mts',
    topicSeparator: ':',
    runHook: () => Promise.resolve({ successes: [], failures: [] }),
  };
  Found.id = id;
  // `Command.run` would load the configuration, so this calls the documented lifecycle methods itself.
  class Runnable extends Found {
    async execute(): Promise<void> {
      let failure: Error | undefined;
      try {
        await this.init();
        await this.run();
      } catch (error) {
        await this.catch((failure = error as Error));
      } finally {
        await this.finally(failure);
      }
    }
  }
  await new Runnable(args, config as Config).execute();
}
