/** The decision table of `mirror` and `diff`. */
import { expect, it } from 'vitest';

import { decide, decideWith, type Facts, type Decision } from '../../../../src/cli/operations/mirror/decide.js';

/** Two files that differ, without any flag. */
const LISTED = {
  ...{ source: 'file', target: 'file', excludedBy: 'nothing', origin: 'other', overwrite: 'no' },
  ...{ isImplied: false, isValidName: true, remove: false, keepsBackups: false, watchesFiles: false },
} as Facts;
const COSTLY = {
  isOccupied: false,
  isObstructed: false,
  isObstructedByExtra: false,
  isTargetNewer: false,
  isWritable: true,
  hasSameContent: false,
  hasSameProperties: true,
  isFragment: false,
};
const ALL = { overwrite: 'yes', remove: true } as const;

it.each<[Partial<Facts>, Decision]>([
  [{}, 'conflict'],
  [{ ...ALL, excludedBy: 'filter' }, 'ignored'],
  [{ ...ALL, excludedBy: 'filter', source: 'absent' }, 'ignored'],
  [{ ...ALL, excludedBy: 'filter', source: 'unreadable' }, 'ignored'],
  [{ ...ALL, excludedBy: 'size', isFragment: true }, 'ignored'],
  [{ ...ALL, excludedBy: 'size', origin: 'growing' }, 'ignored'],
  [{ excludedBy: 'size', origin: 'growing', isFragment: true }, 'replace'],
  [{ ...ALL, source: 'covered' }, 'ignored'],
  [{ ...ALL, source: 'doubtful', target: 'absent' }, 'ignored'],
  [{ ...ALL, source: 'doubtful' }, 'source-obstacle'],
  [{ ...ALL, source: 'special' }, 'source-obstacle'],
  [{ ...ALL, source: 'unreadable', target: 'absent' }, 'source-obstacle'],
  [{ ...ALL, source: 'absent', target: 'special' }, 'target-obstacle'],
  [{ source: 'absent', target: 'unreadable' }, 'target-obstacle'],
  [{ source: 'absent', remove: true }, 'remove'],
  [{ source: 'absent', remove: true, target: 'folder' }, 'remove'],
  [{ source: 'absent', remove: true, target: 'folder', isImplied: true }, 'ignored'],
  [{ source: 'absent', overwrite: 'yes' }, 'ignored'],
  [{ source: 'folder', target: 'absent' }, 'create'],
  [{ source: 'folder', target: 'absent', isImplied: true }, 'ignored'],
  [{ source: 'folder', target: 'folder' }, 'ignored'],
  [{ source: 'folder', target: 'folder', hasSameProperties: false }, 'update'],
  [{ source: 'folder', target: 'covered', hasSameProperties: false }, 'ignored'],
  [{ ...ALL, target: 'absent', isValidName: false }, 'refused'],
  [{ target: 'absent' }, 'create'],
  [{ target: 'absent', overwrite: 'never' }, 'create'],
  [{ target: 'absent', overwrite: 'yes', isOccupied: true }, 'create'],
  [{ target: 'absent', overwrite: 'never', isOccupied: true }, 'kept'],
  [{ target: 'absent', isOccupied: true, hasSameContent: true }, 'conflict'],
  [{ overwrite: 'never', hasSameContent: true }, 'kept'],
  [{ overwrite: 'never', watchesFiles: true, isFragment: true }, 'kept'],
  [{ overwrite: 'never', target: 'special', isWritable: false }, 'kept'],
  [{ overwrite: 'never', target: 'covered', isWritable: false }, 'refused'],
  [{ ...ALL, isWritable: false }, 'refused'],
  [{ ...ALL, hasSameContent: true }, 'equal'],
  [{ ...ALL, hasSameContent: true, hasSameProperties: false }, 'update'],
  [{ ...ALL }, 'replace'],
  [{ ...ALL, isWritable: false, hasSameContent: true }, 'equal'],
  [{ ...ALL, target: 'absent', isObstructed: true, isObstructedByExtra: true }, 'displace'],
  [{ ...ALL, target: 'absent', isObstructed: true }, 'refused'],
  [{ overwrite: 'never', target: 'absent', isObstructed: true, isObstructedByExtra: true }, 'refused'],
  [{ source: 'folder', target: 'absent', isObstructed: true, isObstructedByExtra: true }, 'refused'],
  [{ source: 'folder', target: 'absent', isObstructed: true }, 'ignored'],
  [{ overwrite: 'older' }, 'replace'],
  [{ overwrite: 'older', isTargetNewer: true }, 'kept'],
  [{ overwrite: 'older', hasSameContent: true, hasSameProperties: false }, 'update'],
  [{ overwrite: 'older', target: 'absent', isOccupied: true, isTargetNewer: true }, 'kept'],
  [{ ...ALL, origin: 'growing', keepsBackups: true, isFragment: true }, 'complete'],
  [{ ...ALL, origin: 'growing', keepsBackups: true }, 'replace'],
  [{ ...ALL, origin: 'initial', keepsBackups: true, isFragment: true }, 'replace'],
  [{ origin: 'growing', overwrite: 'never' }, 'replace'],
  [{ origin: 'initial', watchesFiles: true }, 'conflict'],
  [{ origin: 'initial', watchesFiles: true, overwrite: 'never' }, 'kept'],
  [{ origin: 'initial', watchesFiles: true, overwrite: 'never', isFragment: true }, 'replace'],
  [{ watchesFiles: true, isFragment: true }, 'replace'],
  [{ isFragment: true }, 'conflict'],
])(
  'mirror copies, replaces, keeps, removes or ignores an entry as its decision table specifies: %j gives %s',
  (facts, decision) => {
    expect(decide({ ...LISTED, ...COSTLY, ...facts })).toBe(decision);
  },
);

it.each<[Partial<Facts>, string]>([
  [{ excludedBy: 'filter' }, ''],
  [{ overwrite: 'never' }, ''],
  [{ ...ALL, target: 'absent' }, 'isObstructedByExtra isObstructed'],
  [{ ...ALL, source: 'absent' }, ''],
  [{ target: 'absent' }, 'isObstructed isOccupied'],
  [{ overwrite: 'older' }, 'isWritable hasSameContent isTargetNewer'],
  [{ ...ALL, origin: 'growing' }, 'isWritable hasSameContent'],
  [{ watchesFiles: true }, 'isWritable hasSameContent isFragment'],
])(
  'mirror makes an expensive check, such as comparing contents, only if its decision depends on the result: %j',
  async (facts, expected) => {
    const asked: string[] = [];
    await decideWith({ ...LISTED, ...facts }, (fact) => (asked.push(fact), COSTLY[fact]));
    expect(asked.join(' ')).toBe(expected);
  },
);
