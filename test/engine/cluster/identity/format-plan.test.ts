import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { UsageError } from '../../../../src/shared/base/index.js';
import { planPool, type PoolPlan } from '../../../../src/engine/cluster/identity/format-plan.js';
import type { FormatResponse, PoolFormat } from '../../../../src/engine/cluster/identity/pool-format.js';
import { scaled } from '../../../support/soak.js';

const id = (name: string) => `00000000-0000-4000-8000-${Buffer.from(name).toString('hex').padStart(12, '0')}`;
const format = (setCount: number, setSize: number, deployment = 'dep'): PoolFormat => ({
  isSingle: setCount * setSize === 1,
  deploymentId: id(deployment),
  sets: Array.from({ length: setCount }, (_, set) =>
    Array.from({ length: setSize }, (_, slot) => id(`${deployment[0]}${set}${slot}`)),
  ),
  algorithm: 'SIPMOD+PARITY',
});
const member = (of: PoolFormat, index: number, more: object = {}): FormatResponse => ({
  kind: 'formatted',
  format: of,
  driveId: of.sets.flat()[index]!,
  isEmpty: false,
  isRootDevice: false,
  ...more,
});
const unformatted: FormatResponse = { kind: 'unformatted', isRootDevice: false };
const missing: FormatResponse = { kind: 'missing' };
const offline: FormatResponse = { kind: 'offline', reason: 'EIO' };
const damaged: FormatResponse = { kind: 'damaged', reason: 'not JSON' };
const old: FormatResponse = { kind: 'old', generation: 'erasure format version 1 (2016 to early 2018)', hint: 'h' };

function plan(answers: FormatResponse[], setSize = answers.length, allowRootDrive = false): PoolPlan {
  return planPool({ commandLine: '/d{...}', drives: answers.map((_, index) => `/d${index + 1}`), setSize }, answers, {
    allowRootDrive,
  });
}
function started(
  answers: FormatResponse[],
  setSize?: number,
  allowRootDrive?: boolean,
): Extract<PoolPlan, { kind: 'start' }> {
  const result = plan(answers, setSize, allowRootDrive);
  if (result.kind !== 'start') throw new Error('not a start');
  return result;
}
const slots = (answers: FormatResponse[], setSize?: number) =>
  started(answers, setSize).drives.map(
    ({ slotPosition }) => slotPosition && slotPosition.setIndex * (setSize ?? answers.length) + slotPosition.slot,
  );
const four = format(1, 4);
const all = (of: PoolFormat) => of.sets.flat().map((_, index) => member(of, index));

describe('drives without any format', () => {
  it('are formatted if all are online or only their directories are missing', () => {
    expect(plan([unformatted, unformatted]).kind).toBe('format-new');
    expect(plan([missing]).kind).toBe('format-new');
    expect(plan([missing, unformatted, missing, unformatted]).kind).toBe('format-new');
  });
  it.each([
    ['one cannot be read', offline, 'EIO'],
    ['one has a damaged format', damaged, 'corrupted'],
    ['one is of an old generation', old, 'version 1'],
  ])('are not formatted if %s', (_, answer, words) =>
    expect(() => plan([unformatted, answer, unformatted, unformatted])).toThrow(words),
  );

  it('are not formatted if one looks like an unmounted mount point', () => {
    const bare: FormatResponse = { kind: 'unformatted', isRootDevice: true };
    expect(() => plan([unformatted, unformatted, bare, unformatted])).toThrow('/d3 is on the root device');
    expect(plan([unformatted, unformatted, bare, unformatted], 4, true).kind).toBe('format-new');
    expect(plan([bare, bare, bare, bare]).kind).toBe('format-new');
    expect(() => plan([unformatted, unformatted, bare, bare], 2)).toThrow('/d3 is on the root device');
  });
});

describe('drives with a format', () => {
  it('are served in the slots (positions in the erasure sets) that their format.json names', () =>
    expect(slots(all(format(2, 4)), 4)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]));

  it('may be given in any order: each gets the slot that its format.json names, and is flagged as misplaced if its position in the arguments differs', () => {
    fc.assert(
      fc.property(fc.shuffledSubarray([0, 1, 2, 3, 4, 5, 6, 7], { minLength: 8 }), (order) => {
        const eight = format(2, 4);
        const answers = order.map((index) => member(eight, index));
        expect(slots(answers, 4)).toEqual(order);
        expect(started(answers, 4).drives.map(({ isMisplaced }) => isMisplaced)).toEqual(
          order.map((slot, position) => slot !== position),
        );
      }),
    );
  });

  it('let the server start if half of them are readable, and not with fewer', () => {
    const half = [member(four, 0), member(four, 1), offline, missing];
    expect(started(half).drives.map(({ condition }) => condition)).toEqual(['ok', 'ok', 'offline', 'missing']);
    expect(() => plan([member(four, 0), offline, missing, damaged])).toThrow(
      /only 1 of 4 drives.*at least 2.*\/d2: EIO.*\/d3.*\/d4/,
    );
  });

  it('an emptied drive gets the drive ID that format.json lists for its position, so that it can be healed', () => {
    const [, , third] = started([member(four, 0), member(four, 1), unformatted, member(four, 3)]).drives;
    expect(third).toMatchObject({ condition: 'unformatted', slotPosition: { setIndex: 0, slot: 2 }, isToFormat: true });
  });

  it('an emptied drive among reordered drives gets the only free slot', () => {
    expect(started([member(four, 3), unformatted, member(four, 1), member(four, 0)]).drives[1]).toMatchObject({
      slotPosition: { slot: 2 },
      isToFormat: true,
    });
  });

  it('emptied drives among reordered drives are not formatted if their slots are ambiguous', () => {
    const [, second, third] = started([member(four, 3), unformatted, unformatted, member(four, 0)]).drives;
    for (const drive of [second, third]) {
      expect(drive).toMatchObject({ condition: 'unformatted', isToFormat: false });
      expect(drive!.slotPosition).toBeUndefined();
    }
  });

  it('emptied drives get their slots from the alphabetical order of their paths if all the formatted drives are in that order, as old MinIO releases left them', () => {
    const twelve: PoolFormat = { ...format(1, 12), algorithm: 'CRCMOD' };
    const byName = Array.from({ length: 12 }, (_, index) => `/d${index + 1}`).sort();
    const order = Array.from({ length: 12 }, (_, index) => byName.indexOf(`/d${index + 1}`));
    const emptied = [0, 2, 3, 10];
    const answers = order.map((slot, position) => (emptied.includes(position) ? unformatted : member(twelve, slot)));
    expect(slots(answers)).toEqual(order);
    expect(started(answers).drives.filter(({ isToFormat }) => isToFormat)).toHaveLength(4);
    // Name order is not trusted if one of the formatted drives is out of place.
    const disordered = [...answers];
    [disordered[1], disordered[4]] = [answers[4]!, answers[1]!];
    expect(started(disordered).drives.some(({ isToFormat }) => isToFormat)).toBe(false);
  });

  it('an emptied drive is not formatted if it looks like an unmounted mount point', () => {
    const bare: FormatResponse = { kind: 'unformatted', isRootDevice: true };
    expect(started([member(four, 0), member(four, 1), bare, member(four, 3)]).drives[2]).toMatchObject({
      isToFormat: false,
      remark: expect.stringContaining('not mounted') as string,
    });
    expect(started([member(four, 0), member(four, 1), bare, member(four, 3)], 4, true).drives[2]).toMatchObject({
      isToFormat: true,
    });
    const laptop = [0, 1, 3].map((index) => member(four, index, { isRootDevice: true }));
    expect(started([laptop[0]!, laptop[1]!, bare, laptop[2]!]).drives[2]).toMatchObject({ isToFormat: true });
  });

  it('a drive of another deployment is foreign and never formatted', () => {
    const other = started([member(four, 0), member(four, 1), member(format(1, 4, 'other'), 2), member(four, 3)])
      .drives[2];
    expect(other).toMatchObject({
      condition: 'foreign',
      isToFormat: false,
      remark: expect.stringContaining(id('other')) as string,
    });
  });

  it('of two drives with the same identity, only the one in the expected position is used', () => {
    const plans = started([member(four, 2), member(four, 1), member(four, 2), member(four, 3)]).drives;
    expect(plans.map(({ condition }) => condition)).toEqual(['doubled', 'ok', 'ok', 'ok']);
    expect(plans[0]!.remark).toContain('/d1 has the same drive ID as /d3');
  });

  it.each([
    ['damaged', damaged],
    ['old', old],
    ['offline', offline],
    ['missing', missing],
  ])(
    'a drive that is %s is not formatted, and keeps the slot that its position in the arguments implies',
    (condition, answer) => {
      expect(started([member(four, 0), answer, member(four, 2), member(four, 3)]).drives[1]).toMatchObject({
        condition,
        isToFormat: false,
        slotPosition: { slot: 1 },
      });
    },
  );

  it('of two deployments without a majority are refused, naming both', () => {
    const other = format(1, 4, 'other');
    expect(() => plan([member(four, 0), member(four, 1), member(other, 2), member(other, 3)])).toThrow(
      /\/d1, \/d2.*\/d3, \/d4/,
    );
  });

  it.each([
    ['fewer', [member(four, 0), member(four, 1)], 2, /pool of 4 drives.*specifies 2/],
    ['more', [...all(four), unformatted, unformatted], 6, /pool of 4 drives.*specifies 6/],
    [
      'one for a single-drive format and another',
      [member(format(1, 1), 0), unformatted],
      2,
      /pool of 1 drive,.*specifies 2/,
    ],
    ['one of four', [member(four, 0)], 1, /pool of 4 drives.*specifies 1/],
  ])(
    'are refused if the arguments name %s drives than format.json, and the error has both counts',
    (_, answers, setSize, words) => expect(() => plan(answers, setSize)).toThrow(words),
  );

  it('with another set size are refused, with the setting to change', () => {
    try {
      plan(all(format(2, 4)), 8);
      expect.unreachable();
    } catch (error) {
      expect(error).toMatchObject({
        message: expect.stringMatching(/4 drives per erasure set.*sets of 8/) as string,
        hint: expect.stringContaining('MINIO_ERASURE_SET_DRIVE_COUNT=4') as string,
      });
    }
  });

  it('from an interrupted first formatting allow the remaining blank drives to be formatted, unless they contain data or a drive is offline', () => {
    const answers = [member(four, 0, { isEmpty: true }), unformatted, unformatted, unformatted];
    const completed = started(answers);
    expect(completed.isFirstFormatting).toBe(true);
    expect(completed.drives.map(({ isToFormat }) => isToFormat)).toEqual([false, true, true, true]);
    expect(() => plan([member(four, 0), unformatted, unformatted, unformatted])).toThrow('only 1 of 4');
    expect(() => plan([member(four, 0, { isEmpty: true }), unformatted, offline, unformatted])).toThrow('only 1 of 4');
  });
});

describe('any combination of drives', () => {
  it('is refused with a hint, or planned so that no slot is given twice and only empty drives are formatted', () => {
    const eight = format(2, 4);
    const other = format(2, 4, 'other');
    const answer = fc.oneof(
      { weight: 5, arbitrary: fc.nat(7).map((index) => member(eight, index)) },
      fc.nat(7).map((index) => member(other, index)),
      fc.constantFrom(unformatted, missing, offline, damaged, old, {
        kind: 'unformatted',
        isRootDevice: true,
      } as const),
    );
    fc.assert(
      fc.property(fc.array(answer, { minLength: 8, maxLength: 8 }), (answers) => {
        let result: PoolPlan;
        try {
          result = plan(answers, 4);
        } catch (error) {
          expect(error).toBeInstanceOf(UsageError);
          expect((error as UsageError).hint).toBeTruthy();
          return;
        }
        if (result.kind === 'format-new') {
          expect(answers.every(({ kind }) => kind === 'unformatted' || kind === 'missing')).toBe(true);
          return;
        }
        const { drives, format: reference } = result;
        const taken = drives.flatMap(({ slotPosition }) =>
          slotPosition === undefined ? [] : [slotPosition.setIndex * 4 + slotPosition.slot],
        );
        expect(new Set(taken).size).toBe(taken.length);
        drives.forEach((drive, position) => {
          const said = answers[position]!;
          if (drive.isToFormat) expect(said.kind).toBe('unformatted');
          if (drive.condition === 'ok')
            expect(said).toMatchObject({
              kind: 'formatted',
              driveId: reference.sets[drive.slotPosition!.setIndex]![drive.slotPosition!.slot],
            });
          else expect(drive.remark).toContain(drive.path);
        });
        expect(drives.filter(({ condition }) => condition === 'ok').length).toBeGreaterThanOrEqual(1);
      }),
      { numRuns: scaled(600, 3000) },
    );
  });
});

describe('a directory that looks like an unmounted mount point', () => {
  const pool = format(2, 4);
  const toFormat = (answers: FormatResponse[]): number[] =>
    started(answers, 4, true).drives.flatMap(({ isToFormat }, index) => (isToFormat ? index : []));
  const second = (...answers: FormatResponse[]): FormatResponse[] => [
    ...[0, 1, 2, 3].map((index) => member(pool, index)),
    ...answers,
  ];

  it('is formatted only if half of the drives of its erasure set are present; otherwise its status suggests mts format rebuild', () => {
    const emptySet = second(unformatted, unformatted, unformatted, unformatted);
    expect(toFormat(emptySet)).toEqual([]);
    expect(started(emptySet, 4).drives[4]?.remark).toContain(
      '`mts format rebuild /d5 /d6 /d7 /d8 --from /d1 --slot 1/2/1 --slot 1/2/2 --slot 1/2/3 --slot 1/2/4`',
    );
    expect(toFormat(second(member(pool, 4), unformatted, unformatted, unformatted))).toEqual([]);
    expect(toFormat(second(offline, offline, missing, unformatted))).toEqual([]);
    expect(toFormat(second(member(pool, 4), member(pool, 5), unformatted, unformatted))).toEqual([6, 7]);
  });

  it('is formatted anyway if an interrupted first formatting did not reach its erasure set', () => {
    const first = [0, 1, 2, 3].map((index) => member(pool, index, { isEmpty: true }));
    expect(toFormat([...first, unformatted, unformatted, unformatted, unformatted])).toEqual([4, 5, 6, 7]);
  });

  it('is recognized by the root drive threshold, in a new pool and in an existing one', () => {
    const sized = (totalBytes: number): FormatResponse => ({ kind: 'unformatted', isRootDevice: false, totalBytes });
    const layout = { commandLine: '/d{1...2}', drives: ['/d1', '/d2'], setSize: 2 };
    const options = { allowRootDrive: false, rootThresholdBytes: 1000 };
    expect(planPool(layout, [sized(1001), sized(1001)], options).kind).toBe('format-new');
    expect(() => planPool(layout, [sized(1001), sized(1000)], options)).toThrow(/d2 .*ROOTDRIVE_THRESHOLD/);
    expect(planPool(layout, [member(format(1, 2), 0), sized(1000)], options)).toMatchObject({
      drives: [{ condition: 'ok' }, { isToFormat: false }],
    });
  });
});

it('a drive that belongs to another pool is reported as misplaced, without advice to wipe it', () => {
  const [own, other] = [format(1, 4), { ...format(1, 4, 'x'), deploymentId: id('dep') }];
  const [, drive] = started([member(own, 0), member(other, 1), member(own, 2), member(own, 3)]).drives;
  expect(drive).toMatchObject({ condition: 'misplaced', isToFormat: false });
  expect(drive?.remark).not.toMatch(/wipe|erase/);
  expect(() => plan([member(own, 0), member(own, 1), member(other, 2), member(other, 3)])).toThrow('different pools');
});
