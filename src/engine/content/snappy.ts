/** The native Snappy codec. Its binary is an optional dependency, so an installation may lack it. */
import type * as Snappy from 'snappy';

let loaded: Promise<typeof Snappy | undefined> | undefined;

/** Loads the codec on first use, because most servers never need it. Undefined if it cannot be loaded. */
export function loadSnappy(): Promise<typeof Snappy | undefined> {
  return (loaded ??= import('snappy').catch(() => undefined));
}
