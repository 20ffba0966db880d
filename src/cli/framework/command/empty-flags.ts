import { UsageError } from '../../../shared/base/index.js';

/**
 * Throws a UsageError if one of the filter flags in `names` has an empty value. Such a value usually comes from an
 * unset shell variable. If it were treated as no filter, the command would remove everything.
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
