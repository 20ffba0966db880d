import { parseArgs, type ParseArgsConfig } from 'node:util';

export function exitWithUsage(usage: string): never {
  console.error(`usage: ${usage}`);
  process.exit(2);
}

/** Prints the usage for an unknown flag, such as `--help`. */
export function parseOrExit<T extends ParseArgsConfig>(usage: string, config: T): ReturnType<typeof parseArgs<T>> {
  try {
    return parseArgs(config);
  } catch {
    return exitWithUsage(usage);
  }
}
