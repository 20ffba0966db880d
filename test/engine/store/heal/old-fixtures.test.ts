// @module-tag long
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { flipBits, ofFixture } from '../../../support/fixtures/fixture.js';
import { FixtureDeployment, storeOver } from '../../../support/drives/deployment.js';
import { checkAll } from '../fixture-objects.js';
import { contextOver } from '../../../support/drives/test-set.js';
import { healAll } from '../../../support/drives/damage.js';

/** Simulates the permanent loss of the drives in the slots `lost` by deleting their buckets. */
function lose(fixture: FixtureDeployment, lost: readonly number[]): void {
  for (const i of lost)
    for (const bucket of Object.keys(fixture.fixture.manifest.buckets))
      rmSync(join(fixture.fixture.drives[i]!, bucket), { recursive: true, force: true });
}

for (const [name, hurt] of Object.entries({
  '2017-xl4': [0, 1],
  '2018-xl4': [1, 3],
  '2020-sets': [0, 3, 5, 6],
  'life-xl4': [0, 2],
  'life-xl6': [1, 3, 4],
}))
  it(
    `${name}: after the drives ${hurt.join()} were emptied or damaged and then healed, every object is readable without the other drives`,
    ofFixture(name),
    async () => {
      await using fixture = new FixtureDeployment(name);
      const store = storeOver(fixture);
      const total = await checkAll(contextOver(fixture.deployment), fixture.fixture);
      expect((await healAll(store, true)).filter(({ outcome, type }) => type === 'object' && outcome !== 'ok')).toEqual(
        [],
      );
      const [first, ...rest] = hurt;
      lose(fixture, [first!]);
      rest.forEach((i) => flipBits(fixture.fixture.drives[i]!, i + 40));

      const items = await healAll(store);
      expect(
        items.filter(({ outcome, type }) => type === 'object' && outcome !== 'ok' && outcome !== 'healed'),
      ).toEqual([]);
      expect((await healAll(store, true)).filter(({ outcome, type }) => type === 'object' && outcome !== 'ok')).toEqual(
        [],
      );

      const unharmed = fixture.fixture.drives.map((_, i) => i).filter((i) => !hurt.includes(i));
      lose(fixture, unharmed);
      expect(await checkAll(contextOver(fixture.deployment), fixture.fixture)).toBe(total);
      for (const i of hurt)
        expect(readdirSync(fixture.fixture.drives[i]!)).toEqual(
          expect.arrayContaining(Object.keys(fixture.fixture.manifest.buckets)),
        );
    },
  );
