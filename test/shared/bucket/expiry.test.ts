import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import {
  datedVersion,
  dueNow,
  expiries,
  expiryRules,
  uploadDueMs,
  type DatedVersion,
  type LifecycleRule,
} from '../../../src/shared/bucket/index.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';
import { expire } from '../../support/models/bucket/expiry.js';
import { Model } from '../../support/models/bucket/model.js';
import { rulesOf, TAGS } from '../../support/models/bucket/rules.js';

const DAY_MS = 24 * 3_600_000;
const noon = (day: number): number => (day + 0.5) * DAY_MS;
const object = (day: number, more: Partial<DatedVersion> = {}): DatedVersion => ({
  modTimeMs: noon(day),
  isDeleteMarker: false,
  size: 10,
  tags: new Map(),
  ...more,
});
const marker = (day: number): DatedVersion => object(day, { isDeleteMarker: true, size: 0 });
const rule = (more: Partial<LifecycleRule>): LifecycleRule => ({
  id: 'r',
  isEnabled: true,
  filter: { tags: [] },
  isOldForm: false,
  transitions: [],
  noncurrentTransitions: [],
  ...more,
});
/** The indexes of the versions that expire at noon of the given day. */
const gone = (rules: readonly LifecycleRule[], versions: readonly DatedVersion[], day: number): number[] =>
  dueNow(rules, 'logs/a', versions, noon(day)).map(({ version }) => versions.indexOf(version));

describe('lifecycle expiration', () => {
  it('is due at midnight after the last full day', () => {
    const expiration = { days: 3 };
    expect(expiries([rule({ expiration })], 'k', [object(100)])).toMatchObject([
      { dueMs: 104 * DAY_MS, takes: 'object', ruleId: 'r' },
    ]);
    expect(gone([rule({ expiration })], [object(100)], 103)).toEqual([]);
    expect(gone([rule({ expiration })], [object(100)], 104)).toEqual([0]);
    expect(gone([rule({ expiration: { dateMs: 102 * DAY_MS } })], [object(200)], 101)).toEqual([]);
    expect(gone([rule({ expiration: { dateMs: 102 * DAY_MS } })], [object(101)], 102)).toEqual([0]);
  });

  it('has a valid date even for an extremely long period', () => {
    const [first] = expiries([rule({ expiration: { days: 99_999_999 } })], 'k', [object(20_000)]);
    expect(new Date(first!.dueMs).toISOString()).toMatch(/^\+275760/);
    expect(uploadDueMs([], 'k', 0)).toBe(Infinity);
  });

  it("applies to objects that match a rule's prefix, tags and size", () => {
    const of = (filter: Partial<LifecycleRule['filter']>, version = object(1)): number =>
      gone([rule({ expiration: { days: 1 }, filter: { tags: [], ...filter } })], [version], 9).length;
    const tagged = object(1, { tags: new Map([['a', '1'], ['b', '2'], ['c', '3']]) }); // prettier-ignore
    expect([of({ prefix: 'logs/' }), of({ prefix: 'log' }), of({ prefix: 'tmp/' })]).toEqual([1, 1, 0]);
    expect([of({ tags: [['a', '1']] }), of({ tags: [['a', '1']] }, tagged)]).toEqual([0, 1]);
    expect([of({ tags: [['a', '1'], ['b', '2']] }, tagged), of({ tags: [['a', '1'], ['b', '3']] }, tagged)]).toEqual([1, 0]); // prettier-ignore
    expect([of({ sizeAbove: 9 }), of({ sizeAbove: 10 }), of({ sizeBelow: 10 }), of({ sizeBelow: 11 })]).toEqual([1, 0, 0, 1]); // prettier-ignore
  });

  it('applies to a version that has been noncurrent long enough, if enough newer ones remain', () => {
    const versions = [object(50), object(40), object(30), object(20)];
    expect(gone([rule({ noncurrent: { days: 5 } })], versions, 48)).toEqual([3, 2]);
    expect(gone([rule({ noncurrent: { days: 5, newerVersions: 2 } })], versions, 90)).toEqual([3]);
    expect(gone([rule({ noncurrent: { newerVersions: 1 } })], versions, 90)).toEqual([3, 2]);
  });

  it('applies to a delete marker without older versions, or to all versions of a key', () => {
    const markers = rule({ expiration: { deleteMarker: true } });
    expect(gone([markers], [marker(5)], 6)).toEqual([0]);
    expect(gone([markers], [marker(5), object(4)], 90)).toEqual([]);
    expect(gone([rule({ expiration: { days: 3 } })], [marker(5)], 8)).toEqual([]);
    expect(gone([rule({ expiration: { days: 3 } })], [marker(5)], 9)).toEqual([0]);
    expect(gone([rule({ deleteMarkerDays: 3 })], [marker(5), object(4)], 9)).toEqual([1, 0]);
    expect(gone([rule({ expiration: { days: 3, allVersions: true } })], [object(5), object(4)], 9)).toEqual([1, 0]);
  });

  it('applies to a multipart upload that was not completed in time', () => {
    const rules = [rule({ abortUploadDays: 3 }), rule({ abortUploadDays: 1, filter: { prefix: 'tmp/', tags: [] } })];
    expect(uploadDueMs(rules, 'a', noon(5))).toBe(9 * DAY_MS);
    expect(uploadDueMs(rules, 'tmp/a', noon(5))).toBe(7 * DAY_MS);
    expect(uploadDueMs([], 'a', noon(5))).toBe(Infinity);
  });

  it('is due earlier in test mode, where a day lasts seconds', () => {
    const due = (nowMs: number): number =>
      dueNow([rule({ expiration: { days: 1 } })], 'k', [object(0)], nowMs, 10_000).length;
    expect([due(noon(0) + 10_000), due(noon(0) + 20_001)]).toEqual([0, 1]);
    expect(uploadDueMs([rule({ abortUploadDays: 2 })], 'k', 25_000, 10_000)).toBe(50_000);
  });

  it('does not apply to a version whose modification time is unknown, or through a disabled rule', () => {
    const unknown = { ...object(0), modTimeMs: -62_135_596_800_000 };
    const all = { expiration: { days: 1 }, noncurrent: { days: 1 } };
    expect(gone([rule(all)], [unknown, unknown], 20_000)).toEqual([]);
    expect(gone([rule({ ...all, isEnabled: false })], [object(2), object(1)], 20_000)).toEqual([]);
  });

  it('spares a version that one rule retains, although another rule expires newer ones', () => {
    const red = object(40, { tags: new Map([['color', 'red']]) });
    const ofRed = rule({ filter: { tags: [['color', 'red']] }, noncurrent: { days: 1 } });
    const butOne = rule({ noncurrent: { days: 1, newerVersions: 1 } });
    expect(gone([ofRed, butOne], [object(50), red, object(30), object(20)], 90)).toEqual([3, 1]);
  });

  it('applies to a delete marker after the days of Expiration or of DelMarkerExpiration, whichever are fewer', () => {
    expect(gone([rule({ expiration: { days: 9 }, deleteMarkerDays: 3 })], [marker(5)], 10)).toEqual([0]);
  });

  it('waits until every affected version is replicated, and while a delete marker is kept for other sites', () => {
    const pending = object(4, { awaitsReplication: true });
    expect(gone([rule({ expiration: { days: 1, allVersions: true } })], [object(5), pending], 9)).toEqual([]);
    expect(gone([rule({ expiration: { days: 1 }, noncurrent: { days: 1 } })], [object(5), pending], 9)).toEqual([0]);
    const kept = { ...marker(5), keptUntilMs: noon(7) };
    const markers = [rule({ expiration: { deleteMarker: true } })];
    expect([6, 7].map((day) => gone(markers, [kept], day))).toEqual([[], [0]]);
  });

  it('deletes no more than the current version in a bucket with object lock', () => {
    const actions = (inner: string, objectLockEnabled: boolean): unknown[] => {
      const xml = `<LifecycleConfiguration><Rule><Status>Enabled</Status>${inner}</Rule></LifecycleConfiguration>`;
      const [first] = expiryRules({
        objectLockEnabled,
        documents: new Map([['LifecycleConfigXML', Buffer.from(xml)]]),
      });
      return [first?.expiration?.days, first?.deleteMarkerDays];
    };
    const all = '<Expiration><Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>';
    const current = '<Expiration><Days>1</Days></Expiration>';
    const markers = '<DelMarkerExpiration><Days>2</Days></DelMarkerExpiration>';
    expect(actions(all + markers, false)).toEqual([1, 2]);
    expect(actions(all, true)).toEqual([undefined, undefined]);
    expect(actions(current + markers, true)).toEqual([1, undefined]);
  });

  it('reads the time, size and tags of a stored version', () => {
    const stored = { kind: 'object', modTimeNs: 2_000_000n, size: 5, metaUser: new Map([['X-Amz-Tagging', 'a=b+c']]) };
    const tags = new Map([['a', 'b c']]);
    expect(datedVersion(stored as never)).toEqual({ modTimeMs: 2, isDeleteMarker: false, size: 5, tags });
    expect(datedVersion({ ...stored, kind: 'delete-marker' } as never)).toMatchObject({
      isDeleteMarker: true,
      size: 0,
    });
  });

  it('predicts the expiration of each noncurrent version beyond those to retain', () => {
    const versions = [object(50), object(40), object(30), object(20)];
    const predicted = expiries([rule({ noncurrent: { days: 1, newerVersions: 1 } })], 'k', versions);
    expect(predicted.map(({ dueMs }) => dueMs / DAY_MS)).toEqual([32, 42]);
  });

  it('treats a modification time of zero as unknown, and a size filter of zero as no filter', () => {
    const timeless = object(0, { modTimeMs: 0 });
    expect(gone([rule({ expiration: { days: 1 }, noncurrent: { days: 1 } })], [timeless, timeless], 9)).toEqual([]);
    const unlimited = rule({ expiration: { days: 1 }, filter: { tags: [], sizeAbove: 0, sizeBelow: 0 } });
    expect(gone([unlimited], [object(1, { size: 0 })], 9)).toEqual([0]);
  });

  it('agrees with a reference model of a bucket for random versions and rules', () => {
    const days = fc.integer({ min: 1, max: 6 });
    const version = fc.record({
      daysAfter: fc.nat(4),
      isMarker: fc.boolean(),
      size: fc.constantFrom(0, 10, 20),
      tags: TAGS,
    });
    fc.assert(
      fc.property(fc.array(version, { minLength: 1, maxLength: 5 }), rulesOf(days), days, (made, rules, daysLater) => {
        const model = new Model(new ManualClock(), 'enabled', false);
        const kept: (DatedVersion & { readonly id: string })[] = [];
        for (const [i, { daysAfter, isMarker, size, tags }] of made.entries()) {
          model.clock.pass((daysAfter + 0.1) * DAY_MS);
          const before = model.versionsOf('a').length;
          if (isMarker) model.hide('a', `${i}`);
          else model.put('a', { id: `${i}`, size, tags, retention: undefined });
          // The model creates no delete marker if there is no version to hide.
          if (model.versionsOf('a').length === before) continue;
          const facts = isMarker ? { size: 0, tags: new Map<string, string>() } : { size, tags: new Map(tags) };
          kept.unshift({ id: `${i}`, modTimeMs: model.clock.now(), isDeleteMarker: isMarker, ...facts });
        }
        model.clock.pass(daysLater * DAY_MS);
        const due = dueNow(rules, 'a', kept, model.clock.now());
        expire(model, rules, []);
        const isHidden = due.some(({ takes }) => takes === 'object');
        const removed = due.filter(({ takes }) => takes !== 'object').map(({ version: { id } }) => id);
        expect([...(isHidden ? [''] : []), ...kept.map(({ id }) => id).filter((id) => !removed.includes(id))]).toEqual(
          model.versionsOf('a').map(({ id }) => id),
        );
      }),
      { numRuns: 2000 },
    );
  });
});
