/**
 * Checks that all pools of the deployment were specified. A pool with a mistyped path looks new or absent, so the
 * server would report its objects as missing and accept uploads that are hidden later.
 */
import { UsageError } from '../../../shared/base/index.js';
import { isEntryOf, type PoolState } from '../../../shared/format/index.js';
import type { PoolFormat } from './pool-format.js';

export interface GivenPool {
  /** The pool's drive arguments, as the operator typed them. */
  readonly commandLine: string;
  /** undefined for a pool whose drives are still empty. */
  readonly format: PoolFormat | undefined;
}

/** The list of the deployment's pools that each pool stores, as they were specified at the last server start. */
export interface PoolList {
  readonly pools: readonly PoolState[];
  readonly writtenNs: bigint;
}

/**
 * Throws a UsageError if a pool of the stored list is missing from the arguments. Pools may be added, reordered or
 * moved to other paths. A pool may be omitted if it is decommissioned, or if `without` (--without-pool) names it
 * exactly as the list does. Returns the pools that are omitted because of `without`.
 */
export function checkPools(
  given: readonly GivenPool[],
  lists: readonly PoolList[],
  without: readonly string[] = [],
  remedy = "mount the pool's drives or specify their current path",
): PoolState[] {
  const known = given.filter((pool) => pool.format !== undefined);
  refuseTwice(known);
  const newest = lists.reduce<PoolList | undefined>(
    (best, list) => (best === undefined || list.writtenNs > best.writtenNs ? list : best),
    undefined,
  );
  const isGiven = (entry: PoolState): boolean =>
    known.some(({ commandLine, format }) => isEntryOf(entry, { commandLine, id: format?.sets[0]?.[0] }));
  const expected = (newest?.pools ?? []).filter(
    (pool) => isGiven(pool) || (pool.decommission?.isComplete !== true && !without.includes(pool.commandLine)),
  );
  // A list entry without an ID (MinIO writes none) is matched by its drive arguments. If it matches no given pool, the
  // pool may only have been mounted at other paths. So it counts as missing only if fewer formatted pools are given
  // than are expected.
  const identified = expected.filter((pool) => pool.id !== undefined && !isGiven(pool));
  const missingCount = Math.max(identified.length, expected.length - known.length);
  if (missingCount <= 0)
    return (newest?.pools ?? []).filter((pool) => !expected.includes(pool) && pool.decommission?.isComplete !== true);
  const absent = expected.filter((pool) => !isGiven(pool)).map(({ commandLine }) => commandLine);
  const empty = given.filter((pool) => pool.format === undefined).map(({ commandLine }) => commandLine);
  const unmounted = absent.filter((name) => empty.includes(name));
  const mistyped = empty.filter((name) => !absent.includes(name));
  const which =
    absent.length === missingCount
      ? quoted(absent)
      : `${missingCount} of the pools previously specified as ${quoted(absent)}`;
  const facts = [
    `this deployment has ${expected.length} pools, and ${missingCount === 1 ? 'one is' : `${missingCount} are`} missing: ${which}`,
    ...(unmounted.length === 0 ? [] : [`the drives of ${quoted(unmounted)} are empty`]),
    ...(mistyped.length === 0 ? [] : [`${quoted(mistyped)} would be a new pool and was not formatted`]),
  ];
  throw new UsageError(
    facts.join('; '),
    `${remedy}; only if the drives and their objects are ` +
      'permanently lost, start once with: mts server ' +
      `${absent.map((name) => `--without-pool '${name}'`).join(' ')} ...`,
  );
}

function quoted(names: readonly string[]): string {
  return names.map((name) => `"${name}"`).join(' and ');
}

function refuseTwice(known: readonly GivenPool[]): void {
  const tables = known.map(({ format }) => JSON.stringify(format?.sets));
  const second = tables.findIndex((table, index) => tables.indexOf(table) !== index);
  if (second < 0) return;
  const first = tables.indexOf(tables[second] ?? '');
  throw new UsageError(
    `"${known[first]?.commandLine ?? ''}" and "${known[second]?.commandLine ?? ''}" are the same pool, or one is a copy of the other`,
    'specify each pool only once',
  );
}
