import { describe, expect, it } from 'vitest';

import {
  changedLock,
  checkObjectLock,
  defaultRetention,
  isLocked,
  legalHoldDocument,
  lockOf,
  lockText,
  OBJECT_LOCK_DOCUMENT,
  objectLockDocument,
  parseLegalHold,
  parseObjectLock,
  parseRetention,
  retentionDocument,
  withLock,
  type BucketSettings,
  type Retention,
  type VersionLock,
} from '../../../src/shared/bucket/index.js';

const xml = (path: string, inner: string): string =>
  path.split('/').reduceRight((text, name) => `<${name}>${text}</${name}>`, inner);
const bytes = (path: string, inner: string): Buffer => Buffer.from(xml(path, inner));
const withCode = (code: string): Error => expect.objectContaining({ code }) as Error;

const NOW_MS = Date.parse('2032-02-28T12:00:00Z');
const governance = (laterMs: number): Retention => ({ mode: 'GOVERNANCE', untilMs: NOW_MS + laterMs });
const compliance = (laterMs: number): Retention => ({ mode: 'COMPLIANCE', untilMs: NOW_MS + laterMs });

describe('a default retention', () => {
  const MODE = xml('Mode', 'COMPLIANCE');
  const ENABLED = xml('ObjectLockEnabled', 'Enabled');
  const document = (inner: string): Buffer =>
    bytes('ObjectLockConfiguration', ENABLED + xml('Rule/DefaultRetention', inner));
  const retentionBy = (stored?: Buffer): Retention | undefined =>
    defaultRetention({ documents: new Map(stored && [['ObjectLockConfigXML', stored]]) }, NOW_MS);

  it.each([
    ['Days', 1, '2032-02-29T12:00:00Z'],
    ['Days', 36_500, '2132-02-04T12:00:00Z'],
    ['Years', 1, '2033-02-28T12:00:00Z'],
    ['Years', 100, '2132-02-28T12:00:00Z'],
  ])('ends after its number of days or calendar years: %s %i', (unit, count, end) => {
    const sent = document(MODE + xml(unit, String(count)));
    const stored = Buffer.from(objectLockDocument(parseObjectLock(sent)));
    expect(retentionBy(stored)).toEqual({ mode: 'COMPLIANCE', untilMs: Date.parse(end) });
  });

  it('is optional', () => {
    for (const stored of [undefined, Buffer.alloc(0), Buffer.from(objectLockDocument(undefined))])
      expect(retentionBy(stored)).toBeUndefined();
  });

  it.each([
    [document(MODE + xml('Days', '0')), 'retention-period-invalid'],
    [document(MODE + xml('Days', '36501')), 'retention-period-invalid'],
    [document(MODE + xml('Years', '101')), 'retention-period-invalid'],
    [document(MODE + xml('Days', '1.5')), 'document-malformed'],
    [document(MODE + xml('Days', '1') + xml('Years', '1')), 'document-malformed'],
    [document(MODE), 'document-malformed'],
    [document(xml('Days', '1')), 'document-malformed'],
    [bytes('ObjectLockConfiguration', ENABLED + xml('Rule', '')), 'document-malformed'],
    [bytes('ObjectLockConfiguration', ''), 'document-malformed'],
  ])(
    'that is invalid is refused in a request, and causes an error instead of being ignored if it is already stored: %s',
    (invalid, code) => {
      expect(() => parseObjectLock(invalid)).toThrow(withCode(code));
      expect(() => retentionBy(invalid)).toThrow(withCode(code));
    },
  );
});

describe('object lock and versioning', () => {
  const versioning = (status: string, more = ''): string =>
    xml('VersioningConfiguration', xml('Status', status) + more);
  const documentsOf = (VersioningConfigXML?: string, ObjectLockConfigXML?: string): BucketSettings['documents'] =>
    new Map([
      ...(VersioningConfigXML === undefined
        ? []
        : [['VersioningConfigXML', Buffer.from(VersioningConfigXML)] as const]),
      ...(ObjectLockConfigXML === undefined
        ? []
        : [['ObjectLockConfigXML', Buffer.from(ObjectLockConfigXML)] as const]),
    ]);
  const change = (objectLockEnabled: boolean, current?: string, next?: string, lock?: string) => (): void =>
    checkObjectLock('docs', { objectLockEnabled, documents: documentsOf(current) }, documentsOf(next, lock));
  const ENABLED = versioning('Enabled');

  it.each([
    '',
    versioning('Suspended'),
    versioning('Enabled', xml('ExcludedPrefixes/Prefix', 'tmp/')),
    versioning('Enabled', xml('ExcludeFolders', 'true')),
  ])('are refused together unless versioning is enabled for all keys: "%s"', (partial) => {
    expect(change(false, partial, undefined, OBJECT_LOCK_DOCUMENT)).toThrow(withCode('bucket-locked'));
    expect(change(false, ENABLED, partial, OBJECT_LOCK_DOCUMENT)).toThrow(withCode('bucket-locked'));
    expect(change(true, ENABLED, partial)).toThrow(withCode('bucket-locked'));
    expect(change(false, partial, ENABLED, OBJECT_LOCK_DOCUMENT)).not.toThrow();
    expect(change(false, ENABLED, partial)).not.toThrow();
    expect(change(false, ENABLED, partial, '')).not.toThrow();
  });

  it('require versioning to be enabled first, and object lock cannot be disabled afterwards', () => {
    expect(change(false, undefined, undefined, OBJECT_LOCK_DOCUMENT)).toThrow(withCode('bucket-locked'));
    expect(change(false, ENABLED, undefined, OBJECT_LOCK_DOCUMENT)).not.toThrow();
    expect(change(true, ENABLED, ENABLED, OBJECT_LOCK_DOCUMENT)).not.toThrow();
    expect(change(true, ENABLED)).not.toThrow();
    expect(change(true, ENABLED, undefined, '')).toThrow(withCode('bucket-locked'));
  });
});

describe('the retention and legal hold documents of a version', () => {
  it('round-trip', () => {
    for (const retention of [governance(1), compliance(0), undefined])
      expect(parseRetention(Buffer.from(retentionDocument(retention)))).toEqual(retention);
    for (const hold of ['ON', 'OFF'] as const) expect(parseLegalHold(Buffer.from(legalHoldDocument(hold)))).toBe(hold);
  });

  it('mean no retention if they have only the date 0001-01-01, which Go clients send for an unset date, or only EventHold set to OFF', () => {
    expect(parseRetention(bytes('Retention/RetainUntilDate', '0001-01-01T00:00:00Z'))).toBeUndefined();
    expect(parseRetention(bytes('Retention/EventHold', 'OFF'))).toBeUndefined();
  });

  it('are refused if they are incomplete', () => {
    expect(() => parseRetention(bytes('Retention/Mode', 'GOVERNANCE'))).toThrow('RetainUntilDate must be');
    expect(() => parseRetention(bytes('Retention/RetainUntilDate', '2040-01-01T00:00:00Z'))).toThrow('Mode must be');
    expect(() => parseLegalHold(bytes('LegalHold', ''))).toThrow('Status must be');
  });
});

describe('the lock of a version', () => {
  const MODE = ['X-Amz-Object-Lock-Mode', 'governance'] as const;
  const UNTIL = ['X-Amz-Object-Lock-Retain-Until-Date', '2032-02-28T12:00:00Z'] as const;

  it('is read from metadata in any letter case, and replacing it removes the old lock entries in every spelling', () => {
    const stored = new Map<string, string>([MODE, UNTIL, ['X-Amz-Object-Lock-Legal-Hold', 'on'], ['etag', 'e']]);
    expect(lockOf(stored)).toEqual({ retention: governance(0), legalHold: 'ON' });
    expect([lockOf(new Map([MODE])), lockOf(new Map([UNTIL]))]).toEqual([{}, {}]);
    expect(withLock(stored, {})).toEqual(new Map([['etag', 'e']]));
    const lock = { retention: compliance(1), legalHold: 'OFF' } as const;
    expect(lockOf(withLock(stored, lock))).toEqual(lock);
  });

  it.each<[VersionLock, boolean, boolean]>([
    [{}, false, false],
    [{ legalHold: 'OFF' }, false, false],
    [{ legalHold: 'ON', retention: governance(-1) }, true, true],
    [{ retention: governance(1) }, true, false],
    [{ retention: compliance(0) }, true, true],
    [{ retention: compliance(-1) }, false, false],
  ])(
    'blocks a deletion during a legal hold or retention, and a bypass overrides only a governance retention: %j',
    (lock, protects, despiteBypass) => {
      expect(isLocked(lock, { nowMs: NOW_MS })).toBe(protects);
      expect(isLocked(lock, { nowMs: NOW_MS, mayBypass: true })).toBe(despiteBypass);
    },
  );

  it.each<[Retention, Retention | undefined, 'always' | 'with a bypass' | 'never']>([
    [compliance(5), compliance(6), 'always'],
    [compliance(5), compliance(5), 'always'],
    [compliance(-1), governance(1), 'always'],
    [compliance(5), compliance(4), 'never'],
    [compliance(5), governance(6), 'never'],
    [compliance(5), undefined, 'never'],
    [governance(5), governance(4), 'with a bypass'],
    [governance(5), undefined, 'with a bypass'],
  ])(
    'can always be extended, is shortened in governance mode only with a bypass, and in compliance mode never: %j to %j',
    (before, retention, when) => {
      for (const bypass of [{}, { mayBypass: true }]) {
        const change = (): VersionLock =>
          changedLock({ retention: before, legalHold: 'ON' }, { retention }, { nowMs: NOW_MS, ...bypass });
        if (when === 'never' || (when === 'with a bypass' && !('mayBypass' in bypass)))
          expect(change).toThrow(withCode('object-locked'));
        else expect(change()).toEqual({ retention, legalHold: 'ON' });
      }
    },
  );

  it('keeps its retention when the legal hold changes, and refuses a retention date in the past', () => {
    const current = { retention: compliance(5) };
    expect(changedLock(current, { legalHold: 'OFF' }, { nowMs: NOW_MS })).toEqual({ ...current, legalHold: 'OFF' });
    expect(() => changedLock({}, { retention: governance(-1) }, { nowMs: NOW_MS })).toThrow(withCode('retention-past'));
  });

  it('is described for error messages as not locked, under legal hold, or by its retention mode and date', () => {
    expect([{}, { legalHold: 'ON' } as const, { retention: compliance(0) }].map(lockText)).toEqual([
      'not locked',
      'under legal hold',
      'locked in compliance mode until 2032-02-28T12:00:00.000Z',
    ]);
  });
});
