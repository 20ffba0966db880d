import { UsageError } from '../../../shared/base/index.js';

/**
 * Throws a UsageError naming an empty filter flag: an unset shell variable would make a command remove everything.
 * @param names the flags to check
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
