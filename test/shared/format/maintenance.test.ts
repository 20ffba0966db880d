import fc from 'fast-check';
import { expect, it } from 'vitest';

import { includesMaintenance, mergeMaintenance, type MaintenanceState } from '../../../src/shared/format/index.js';

const NAMES = ['a', 'b', 'c'];
const subjects = (generationMax: number) =>
  fc
    .subarray(NAMES)
    .chain((names) =>
      fc.tuple(
        ...names.map((name) =>
          fc
            .integer({ min: 1, max: generationMax })
            .map((generation) => ({ kind: 'drive' as const, name, generation })),
        ),
      ),
    );
const state = fc.integer({ min: 1, max: 3 }).chain((generation) =>
  fc.tuple(subjects(generation), subjects(generation)).map(([added, ended]): MaintenanceState => {
    const entries = added.map((one) => ({ ...one, by: 'ada', sinceMs: 0 }));
    const copy = { deploymentId: 'id', generation, entries, ended };
    return mergeMaintenance(copy, copy);
  }),
);

it('copies of the maintenance state merge to the same result in any order', () => {
  fc.assert(
    fc.property(state, state, state, (a, b, c) => {
      const merged = mergeMaintenance(mergeMaintenance(a, b), c);
      expect(mergeMaintenance(a, mergeMaintenance(c, b))).toEqual(merged);
      for (const copy of [a, b, c])
        expect(includesMaintenance(copy, merged)).toBe(JSON.stringify(copy) === JSON.stringify(merged));
    }),
  );
});

it('merging two copies of the maintenance state keeps a node or drive out of service only if the newer copy does and neither copy has returned it to service since', () => {
  fc.assert(
    fc.property(state, state, (a, b) => {
      for (const entry of mergeMaintenance(a, b).entries) {
        expect((a.generation > b.generation ? a : b).entries).toContainEqual(entry);
        for (const { name, generation } of [...a.ended, ...b.ended])
          if (name === entry.name) expect(generation).toBeLessThan(entry.generation);
      }
    }),
  );
});
