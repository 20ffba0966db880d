/**
 * The operations that are applied to both a real bucket and its model. To add one, write a function here and add a row
 * to `steps`. The function sends the request to the bucket, compares the response with what the model expects, and
 * updates the model.
 */
import fc from 'fast-check';
import { expect } from 'vitest';

import type { RetentionMode } from '../../../../src/shared/bucket/index.js';
import { expire as expireModel } from './expiry.js';
import type { Model } from './model.js';
import type { ExpiringBucket, RealBucket } from './real.js';
import { rulesOf, TAGS } from './rules.js';

type Step<Real extends RealBucket = RealBucket> = fc.AsyncCommand<Model, Real>;

const DAY_MS = 24 * 60 * 60 * 1000;
const key = fc.constantFrom('a', 'b');
const nth = fc.nat(3);
const mode = fc.constantFrom<RetentionMode>('GOVERNANCE', 'COMPLIANCE');
const days = fc.integer({ min: 1, max: 6 });

const step = <Real extends RealBucket = RealBucket>(
  name: string,
  run: Step<Real>['run'],
  check: Step['check'] = () => true,
): Step<Real> => ({ check, run, toString: () => name });
const hasLocks: Step['check'] = (model) => model.hasLocks;

const put = fc
  .tuple(key, fc.constantFrom(0, 10, 20), TAGS, fc.option(fc.record({ mode, days }), { nil: undefined }))
  .map(([name, size, itsTags, options]) =>
    step(`put ${name} ${size} ${JSON.stringify([itsTags, options])}`, async (model, real) => {
      const retention =
        options && model.hasLocks
          ? { mode: options.mode, untilMs: model.clock.rightMs + options.days * DAY_MS }
          : undefined;
      const id = await real.put(name, size, itsTags, retention);
      expect(id === 'null').toBe(model.versioning !== 'enabled');
      model.put(name, { id, size, tags: itsTags, retention });
    }),
  );

const hide = key.map((name) =>
  step(`hide ${name}`, async (model, real) => {
    const [latest] = model.versionsOf(name);
    const id = await real.hide(name);
    if (model.versioning === 'unversioned' || latest?.isMarker !== false)
      expect(id).toBe(latest?.isMarker === true ? latest.id : undefined);
    else expect(id === 'null').toBe(model.versioning === 'suspended');
    model.hide(name, id ?? '');
  }),
);

const remove = fc.tuple(key, nth, fc.boolean()).map(([name, index, mayBypass]) =>
  step(`remove ${name} ${index} ${mayBypass}`, async (model, real) => {
    const version = model.version(name, index);
    if (version === undefined) return;
    const isLocked = model.isLocked(version, mayBypass);
    expect(await real.remove(name, version.id, mayBypass)).toBe(isLocked ? 'locked' : 'done');
    if (!isLocked) model.keep(name, (one) => one !== version);
  }),
);

const tag = fc.tuple(key, nth, TAGS).map(([name, index, wanted]) =>
  step(`tag ${name} ${index} ${JSON.stringify(wanted)}`, async (model, real) => {
    const version = model.version(name, index);
    if (version === undefined || version.isMarker) return;
    await real.tag(name, version.id, wanted);
    version.tags = wanted;
  }),
);

const retain = fc.tuple(key, nth, mode, fc.option(days), fc.boolean()).map(([name, index, wanted, many, mayBypass]) =>
  step(
    `retain ${name} ${index} ${wanted} ${many} ${mayBypass}`,
    async (model, real) => {
      const version = model.version(name, index);
      if (version === undefined || version.isMarker) return;
      const retention = many === null ? undefined : { mode: wanted, untilMs: model.clock.rightMs + many * DAY_MS };
      const before = version.retention;
      const isLoosened = retention?.mode !== before?.mode || (retention?.untilMs ?? 0) < (before?.untilMs ?? 0);
      const isRefused = isLoosened && model.isRetained(version, mayBypass);
      expect(await real.retain(name, version.id, retention, mayBypass)).toBe(isRefused ? 'locked' : 'done');
      if (!isRefused) version.retention = retention;
    },
    hasLocks,
  ),
);

const hold = fc.tuple(key, nth, fc.constantFrom('ON', 'OFF')).map(([name, index, legalHold]) =>
  step(
    `hold ${name} ${index} ${legalHold}`,
    async (model, real) => {
      const version = model.version(name, index);
      if (version === undefined || version.isMarker) return;
      await real.hold(name, version.id, legalHold);
      version.legalHold = legalHold;
    },
    hasLocks,
  ),
);

const version = fc.constantFrom('enabled', 'suspended').map((versioning) =>
  step(
    `versioning ${versioning}`,
    async (model, real) => {
      await real.setVersioning(versioning);
      model.versioning = versioning;
    },
    ({ versioning: before, hasLocks: isLocked }) => before !== 'unversioned' && !isLocked,
  ),
);

const expire = rulesOf(days).map((rules) =>
  step(`expire ${JSON.stringify(rules)}`, async (model, real: ExpiringBucket) => {
    await real.expire(rules);
    expireModel(model, rules, await real.versions());
  }),
);

const pass = days.map((many) => step(`${many} days pass`, (model) => Promise.resolve(model.clock.pass(many * DAY_MS))));

/**
 * A step that sets the clock wrong by one of the given numbers of days. Later writes get their time from that clock.
 */
const setClock = (...offs: readonly number[]): fc.Arbitrary<Step> =>
  fc
    .constantFrom(...offs)
    .map((off) => step(`clock off by ${off} days`, (model) => Promise.resolve(model.clock.setOff(off * DAY_MS))));

export const stepsOfNow = [put, hide, remove, tag, retain, hold, version];
export const steps = [...stepsOfNow, expire, pass, setClock(-400, 0, 400)];
/** Steps for a bucket whose clock cannot advance: instead, writes may be dated some days back. */
export const stepsOfThePast = [...stepsOfNow, setClock(-9, -7, -5, -3, -1)];

export async function expectSame(model: Model, real: RealBucket): Promise<void> {
  expect(await real.versions()).toEqual(
    [...model.keys]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([name, versions]) =>
        versions.map(({ id, isMarker, tags: its, retention, legalHold }) => ({
          key: name,
          id,
          isMarker,
          tags: its,
          ...(retention && { retention }),
          ...(legalHold && { legalHold }),
        })),
      ),
  );
}
