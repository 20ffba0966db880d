import { readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { beforeAll, expect, it } from 'vitest';

import { scaled } from '../soak.js';
import { LAYOUT_COUNT } from './layouts.js';
import { simulate } from './simulation.js';

/** Its time is virtual: it takes what the tests beside it, which mind the real one, leave of the processors. Linux has priorities for threads. */
beforeAll(() => {
  for (const thread of readdirSync('/proc/self/task')) setPriority(Number(thread), constants.priority.PRIORITY_LOW);
});

const QUICK = 6;
const LAST = scaled(1, 20) * LAYOUT_COUNT;

for (const { first, last, tags } of [
  { first: 1, last: QUICK, tags: [] },
  { first: QUICK + 1, last: LAST, tags: ['long'] },
])
  it(
    `a simulated cluster gives no wrong response, loses nothing acknowledged and heals all its drives, for the seeds ${first} to ${last}`,
    { timeout: scaled(900_000, 7_200_000), tags },
    async () => {
      const failed: string[] = [];
      const hashes: string[] = [];
      for (let seed = first; seed <= last; seed++) {
        const { findings, traceHash } = await simulate(seed);
        hashes.push(traceHash);
        if (findings.length > 0)
          failed.push(`seed ${seed} (see it with: npx tsx test/simulation/run.ts ${seed} 1):\n${findings.join('\n')}`);
      }
      expect(failed.join('\n\n')).toBe('');
      expect((await simulate(first)).traceHash, 'a seed gives the same trace again').toBe(hashes[0]);
    },
  );
