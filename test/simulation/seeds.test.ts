// @module-tag long
import { readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { beforeAll, expect, it } from 'vitest';

import { lossDrill } from '../support/simulation/losses.js';
import { resizeDrill } from '../support/simulation/resize.js';
import { World } from '../support/simulation/world.js';
import { IS_SOAK, scaled } from '../support/soak.js';
import { drill, DRILL_SEEDS } from '../support/simulation/drill.js';
import { LAYOUT_COUNT } from '../support/simulation/layouts.js';
import { simulate } from '../support/simulation/simulation.js';

/** Simulations use virtual time, so they yield the CPU to other tests. Linux sets priorities per thread. */
beforeAll(() => {
  for (const thread of readdirSync('/proc/self/task')) setPriority(Number(thread), constants.priority.PRIORITY_LOW);
});

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
/** Seeds that once failed. */
const FIXED = [93, 654, 9151024, 33, 83, 124, 554, 149, 170, 7708833, 9022992, 61];
const FIXED_DRILLS = [3961902];
const FIXED_RESIZES = [11];
const FIXED_LOSS_DRILLS = [52076, 52084, 52102];
/** CI runs every second layout, which includes the one with two pools. */
const GENERATED = Array.from({ length: scaled(1, 20) * LAYOUT_COUNT }, (_, index) => FIRST_SEED + index).filter(
  (seed) => IS_SOAK || seed % 2 === 0,
);
const SEEDS = [...new Set([...GENERATED, ...FIXED])];

it.each(SEEDS)(
  'a simulated cluster gives no wrong response, loses nothing acknowledged and heals all its drives (seed %i)',
  { timeout: 900_000 },
  async (seed) => {
    const { findings, traceHash } = await simulate(seed);
    expect(findings.join('\n'), `see it with: npx tsx test/support/simulation/run.ts ${seed} 1`).toBe('');
    if (seed === SEEDS[1])
      expect((await simulate(seed)).traceHash, 'a seed gives the same trace again').toBe(traceHash);
  },
);

it.each([...Array.from({ length: scaled(1, 10 * DRILL_SEEDS) }, (_, index) => FIRST_SEED + index), ...FIXED_DRILLS])(
  'the maintenance probe allows only safe node stops, and healing ends with complete drives (seed %i)',
  { timeout: 900_000 },
  async (seed) => expect(await drill(seed)).toEqual([]),
);

it.each([...Array.from({ length: scaled(1, 200) }, (_, index) => FIRST_SEED + index), ...FIXED_LOSS_DRILLS])(
  'as many drive failures as the status promises to tolerate lose nothing, and every version lost to further failures is listed (seed %i)',
  { timeout: 900_000 },
  async (seed) => expect(await lossDrill(new World(seed))).toEqual([]),
);

// CI runs seed 5, which grows one node to three.
it.each([
  ...new Set([...Array.from({ length: scaled(1, 300) }, (_, index) => FIRST_SEED + 4 + index), ...FIXED_RESIZES]),
])(
  'resizing a cluster neither loses nor hides an object, and either completes or reports what it needs to continue (seed %i)',
  { timeout: 900_000 },
  async (seed) => expect(await resizeDrill(new World(seed))).toEqual([]),
);
