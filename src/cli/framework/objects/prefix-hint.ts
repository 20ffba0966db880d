/**
 * Given `logs/app`, mc also acts on `logs/app-1` and `logs/apple`. mts does not. If only such longer names exist, it
 * fails with a PrefixOnlyError, and suggests a command line that selects them with a filter.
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
  // --include cannot escape wildcard characters, so a name that contains one needs --filter rules.
  const filters =
    escaped === error.start
      ? [{ name: 'include', value: `${escaped}*` }]
      : [`+ /${escaped}**`, '- **'].map((value) => ({ name: 'filter', value }));
  const flags = [...filters, ...line.flags.filter(({ name }) => name !== 'stdin')];
  const command = commandText(words, { flags, args: [error.parent, ...line.args] });
  return new UsageError(error.message, `To select them, run \`${command}\`.`);
}
