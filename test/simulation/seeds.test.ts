import { readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { beforeAll, expect, it } from 'vitest';

import { simulate } from './simulation.js';

/** Its time is virtual: it takes what the tests beside it, which mind the real one, leave of the processors. Linux has priorities for threads. */
beforeAll(() => {
  for (const thread of readdirSync('/proc/self/task')) setPriority(Number(thread), constants.priority.PRIORITY_LOW);
});

for (const { first, last, tags } of [
  { first: 1, last: 20, tags: [] },
  { first: 21, last: 80, tags: ['long'] },
])
  it(
    `a simulated cluster gives no wrong answer, loses nothing acknowledged and heals all its drives, for the seeds ${first} to ${last}`,
    { timeout: 900_000, tags },
    async () => {
      const failed: string[] = [];
      const { traceHash } = await simulate(first);
      for (let seed = first; seed <= last; seed++) {
        const { findings } = await simulate(seed);
        if (findings.length > 0)
          failed.push(`seed ${seed} (see it with: npx tsx test/simulation/run.ts ${seed} 1):\n${findings.join('\n')}`);
      }
      expect(failed.join('\n\n')).toBe('');
      expect(
        (await simulate(first)).traceHash,
        'the same life again from the same seed, whatever lived in between',
      ).toBe(traceHash);
    },
  );
