/** Runs a command line; bin/run.js has prepared the process. */
import { createRequire } from 'node:module';
import { Config, execute, handle, loadHelpClass } from '@oclif/core';
import { needsNormalizing, normalizeArguments, type CommandTable } from './command/arguments.js';
import { findCommand, type CommandModules } from './command/find-command.js';

/** @param root the directory of package.json */
export async function main(root: string, modules: CommandModules, argv: readonly string[]): Promise<void> {
  // Without a command, oclif prints the help. That counts as a usage error, so exit with 1.
  if (argv.length === 0) process.exitCode = 1;
  const args = needsNormalizing(argv)
    ? normalizeArguments(argv, createRequire(import.meta.url)(`${root}/oclif.manifest.json`) as CommandTable)
    : [...argv];
  const run = args[0] === 'help' ? () => showHelp(root, args.slice(1)) : findCommand(root, modules, args);
  if (run === undefined) await execute({ dir: root, args });
  else await run().catch(handle);
}

/** `mts help [COMMAND] [--nested-commands]` */
async function showHelp(root: string, args: readonly string[]): Promise<void> {
  const all = args.includes('--nested-commands') || args.includes('-n');
  const config = await Config.load(root);
  const Help = await loadHelpClass(config);
  await new Help(config, { all }).showHelp(args.filter((arg) => !arg.startsWith('-')));
}
