/** The native Snappy codec. Its binary is an optional dependency, so an installation may lack it. */
import type * as Snappy from 'snappy';

let loaded: Promise<typeof Snappy | undefined> | undefined;

/** Undefined if it cannot be loaded. Most servers never need it. */
export function loadSnappy(): Promise<typeof Snappy | undefined> {
  return (loaded ??= import('snappy').catch(() => undefined));
}
