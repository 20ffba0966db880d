/** The seeds of the site models. MTS_TEST_SEED sets the first one, and MTS_TEST_MINUTES runs fresh ones for that long. */
import { randomInt } from 'node:crypto';

const MINUTES = Number(process.env['MTS_TEST_MINUTES'] ?? 0);
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? (MINUTES > 0 ? randomInt(1e9) : 1));
const END_MS = MINUTES > 0 ? performance.now() + MINUTES * 60_000 : Infinity;

export const seeds = (count: number): number[] =>
  Array.from({ length: MINUTES > 0 ? Math.ceil(MINUTES * 20) : count }, (_, index) => FIRST_SEED + index);

export const isTimeUp = (): boolean => performance.now() > END_MS;
