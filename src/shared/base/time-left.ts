/** The time that a piece of work still needs, once there is a basis for an estimate. */

/**
 * An estimate is given once the work has reached both the `share` and the `elapsedMs` of any one row. Earlier estimates
 * would be unreliable, because a job spends its first seconds on setup.
 */
const BASES = [
  { share: 0.5, elapsedMs: 0 },
  { share: 0.05, elapsedMs: 10_000 },
  { share: 0.001, elapsedMs: 600_000 },
] as const;

/**
 * Assumes the average pace so far. Undefined until enough work is done, and once all of it is.
 * @param share the finished part of the work, from 0 to 1
 */
export function estimatedTimeLeftMs(share: number, elapsedMs: number): number | undefined {
  const hasBasis = BASES.some((basis) => share >= basis.share && elapsedMs >= basis.elapsedMs);
  return hasBasis && share < 1 ? Math.round((elapsedMs * (1 - share)) / share) : undefined;
}
