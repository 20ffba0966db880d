/** The alias of a reporting command whose user named none. */
import type { Session } from '../../operations/index.js';
import { ArgumentError } from './positionals.js';

const LISTED_MAX = 20;

/** Throws an ArgumentError unless MTS_ALIAS names an alias, or the user has configured exactly one. */
export function chooseAlias(
  words: string,
  aliases: Session['aliases'],
  usage: readonly string[],
): { readonly name: string; readonly notice: string } {
  const wanted = process.env['MTS_ALIAS'] ?? '';
  // A path is no alias. Passed on, it would select a local directory, or a bucket for `admin heal` to heal.
  const named = aliases.find(wanted);
  if (named !== undefined)
    return { name: named.name, notice: `Using \`${named.name}\` (${named.url}) from MTS_ALIAS.` };
  const configured = aliases.configured();
  const [first] = configured;
  if (wanted === '' && first !== undefined && configured.length === 1)
    return { name: first.name, notice: `Using \`${first.name}\` (${first.url}), the only alias.` };
  const names = configured.slice(0, LISTED_MAX).map(({ name }) => name);
  const more = configured.length > names.length ? ` and ${configured.length - names.length} more` : '';
  const hint =
    first === undefined
      ? 'No alias is configured: add one with `mts alias set NAME URL`.'
      : `Specify one, or set MTS_ALIAS to one: ${names.join(', ')}${more}.`;
  // The value is not quoted if it may be a URL with credentials.
  const value = wanted.includes('@') ? 'The value of MTS_ALIAS' : `\`${wanted}\` in MTS_ALIAS`;
  throw new ArgumentError(wanted === '' ? `\`${words}\` needs an alias.` : `${value} is not an alias.`, hint, usage);
}
