/** mc takes a name for the beginning of longer names. A command that refuses to do so prints the command line that does. */
import { UsageError } from '../../../shared/base/index.js';
import { PrefixOnlyError } from '../../operations/index.js';
import { commandText, type CommandLine } from '../command/command-line.js';
import { filterFlags } from './object-flags.js';

/**
 * Returns other errors as they are, and also this one if the command's own filters would combine with the added ones.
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
