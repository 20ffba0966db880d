/**
 * Given `logs/app`, mc also acts on `logs/app-1` and `logs/apple`. mts does not. If only such longer names exist, it
 * fails with a PrefixOnlyError, and suggests a command line that selects them with a filter.
 */
import { UsageError } from '../../../shared/base/index.js';
import { PrefixOnlyError } from '../../operations/index.js';
import { commandText, type CommandLine } from '../command/command-line.js';
import { filterFlags } from './object-flags.js';

/**
 * Turns a PrefixOnlyError into an error that suggests a command line with a filter for the longer names. Other errors
 * are returned unchanged. So is a PrefixOnlyError if the user gave a name filter other than --exclude, because that
 * filter would interact with the suggested one.
 *
 * @param line the user's flags, and the arguments to put after the path that was not found, such as a copy's target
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
