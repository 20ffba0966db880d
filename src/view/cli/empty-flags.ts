import { UsageError } from '../../base/index.js';

/**
 * For flags that narrow what a command removes: with an empty variable in one, all would go. Throws a UsageError that names it.
 * @param names those that count, of all flags
 */
export function refuseEmptyFlags<F extends Readonly<Record<string, unknown>>>(
  flags: F,
  names: readonly (keyof F & string)[],
): void {
  const name = names.find((each) => ([flags[each]].flat() as unknown[]).includes(''));
  if (name !== undefined)
    throw new UsageError(
      `--${name} is empty; ignoring this filter would remove more than intended.`,
      'Check for an unset shell variable. To match everything, omit the flag.',
    );
}
