/** Runs a command line; bin/run.js has prepared the process. */
import { createRequire } from 'node:module';
import { execute, handle } from '@oclif/core';
import { needsNormalizing, normalizeArguments, type CommandTable } from './cli/arguments.js';
import { findCommand } from './cli/find-command.js';

/** @param root the directory of package.json */
export async function main(root: string, argv: readonly string[]): Promise<void> {
  // Without a command, the help that follows is a usage error.
  if (argv.length === 0) process.exitCode = 1;
  const args = needsNormalizing(argv)
    ? normalizeArguments(argv, createRequire(import.meta.url)(`${root}/oclif.manifest.json`) as CommandTable)
    : [...argv];
  const run = findCommand(root, args);
  if (run === undefined) await execute({ dir: root, args });
  else await run().catch(handle);
}
