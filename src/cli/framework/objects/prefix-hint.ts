/**
 * mc treats a name as a prefix of longer names. mts refuses that, and prints a command line that selects those names.
 */
import { UsageError } from '../../../shared/base/index.js';
import { PrefixOnlyError } from '../../operations/index.js';
import { commandText, type CommandLine } from '../command/command-line.js';
import { filterFlags } from './object-flags.js';

/**
 * Adds that command line to a PrefixOnlyError. Other errors are returned unchanged, and so is this one if the command
 * has filters of its own that would combine with the added ones.
 * @param line the flags of the command, and the arguments that follow the refused one
 */
export function withPrefixCommand(error: unknown, words: string, line: CommandLine): unknown {
  if (!(error instanceof PrefixOnlyError) || line.flags.some(({ name }) => name in filterFlags && name !== 'exclude'))
    return error;
  const escaped = error.start.replace(/[*?[\]{}\\]/g, '\\$&');
  // Only a rule can escape a wildcard.
  const filters =
    escaped === error.start
      ? [{ name: 'include', value: `${escaped}*` }]
      : [`+ /${escaped}**`, '- **'].map((value) => ({ name: 'filter', value }));
  const flags = [...filters, ...line.flags.filter(({ name }) => name !== 'stdin')];
  const command = commandText(words, { flags, args: [error.parent, ...line.args] });
  return new UsageError(error.message, `To select them, run \`${command}\`.`);
}
