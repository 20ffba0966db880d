import { describe, expect, it } from 'vitest';

import {
  checkLifecycle,
  lifecycleDocument,
  parseLifecycle,
  storedLifecycle,
} from '../../../src/shared/bucket/index.js';

const document = (...rules: readonly string[]): Buffer =>
  Buffer.from(
    `<LifecycleConfiguration>${rules.map((rule) => `<Rule>${rule}</Rule>`).join('')}</LifecycleConfiguration>`,
  );
const HEAD = '<ID>r</ID><Status>Enabled</Status>';
const DAYS = '<Expiration><Days>1</Days></Expiration>';
const refusal = (...rules: readonly string[]): unknown => {
  try {
    checkLifecycle(parseLifecycle(document(...rules)));
    return 'taken';
  } catch (error) {
    return (error as { code: string }).code;
  }
};

describe('a lifecycle document', () => {
  it("round-trips in MinIO's element order, including unsupported elements", () => {
    const rules = [
      '<ID>a</ID><Status>Enabled</Status><Filter><And><Prefix>logs/</Prefix><Tag><Key>k</Key><Value>v&amp;w</Value></Tag><ObjectSizeGreaterThan>5</ObjectSizeGreaterThan><ObjectSizeLessThan>50</ObjectSizeLessThan></And></Filter><Expiration><Days>3</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration><Transition><Days>0</Days><StorageClass>COLD</StorageClass></Transition><DelMarkerExpiration><Days>4</Days></DelMarkerExpiration><NoncurrentVersionExpiration><NoncurrentDays>5</NoncurrentDays><NewerNoncurrentVersions>6</NewerNoncurrentVersions></NoncurrentVersionExpiration><NoncurrentVersionTransition><NoncurrentDays>7</NoncurrentDays><StorageClass>COLD</StorageClass></NoncurrentVersionTransition><AbortIncompleteMultipartUpload><DaysAfterInitiation>8</DaysAfterInitiation></AbortIncompleteMultipartUpload>',
      '<ID>b</ID><Status>Disabled</Status><Prefix>old/</Prefix><Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>',
      `<ID>c</ID><Status>Enabled</Status><Filter></Filter>${DAYS}`,
      '<ID>d</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>',
    ];
    const parsed = parseLifecycle(
      Buffer.concat([
        document(...rules).subarray(0, -'</LifecycleConfiguration>'.length),
        Buffer.from('<ExpiryUpdatedAt>2026-01-02T03:04:05.678901234Z</ExpiryUpdatedAt></LifecycleConfiguration>'),
      ]),
    );
    const inner = rules.map((rule) => `<Rule>${rule}</Rule>`).join('');
    expect(lifecycleDocument(parsed)).toContain(`>${inner}</LifecycleConfiguration>`);
    expect(storedLifecycle(parsed)).toContain(
      `${inner}<ExpiryUpdatedAt>2026-01-02T03:04:05.678901234Z</ExpiryUpdatedAt>`,
    );
  });

  it.each([
    ['document-malformed', [`<Status>enabled</Status>${DAYS}`]],
    ['document-malformed', [HEAD]],
    ['document-malformed', [`${HEAD}<Expiration/>`]],
    ['document-malformed', [`${HEAD}<Expirations/>`]],
    ['document-malformed', [`${HEAD}<Expiration><Days>1</Days><Date>2030-01-01T00:00:00Z</Date></Expiration>`]],
    ['document-malformed', [`${HEAD}<Filter><Prefix>a</Prefix><Tag><Key>a</Key></Tag></Filter>${DAYS}`]],
    ['document-malformed', [`${HEAD}<NoncurrentVersionExpiration/>`]],
    ['document-contradictory', [`${HEAD}<Expiration><Days>0</Days></Expiration>`]],
    ['document-contradictory', [`${HEAD}<Expiration><Date>2030-01-01T05:00:00Z</Date></Expiration>`]],
    ['document-contradictory', [`${HEAD}<Expiration><Date>20300101</Date></Expiration>`]],
    ['document-contradictory', [`${HEAD}${DAYS}`, `${HEAD}${DAYS}`]],
    ['document-contradictory', [`<ID>${'x'.repeat(256)}</ID><Status>Enabled</Status>${DAYS}`]],
    ['taken', [`${HEAD}${DAYS}`]],
  ])('is refused if it is malformed or contradictory: %s', (code, rules) => {
    expect(refusal(...rules)).toBe(code);
  });
});

describe('a lifecycle rule', () => {
  const TAG = '<Tag><Key>k</Key><Value>v</Value></Tag>';
  const xml = (path: string, inner: string | number): string =>
    path.split('/').reduceRight((text, name) => `<${name}>${text}</${name}>`, String(inner));
  const DATE = xml('Date', '2030-01-01T00:00:00Z');
  const COLD = xml('StorageClass', 'COLD');
  const MARKERS = xml('Expiration/ExpiredObjectDeleteMarker', 'true');

  it.each([
    [xml('Prefix', 'a') + xml('Filter/Prefix', 'b') + DAYS, 'Prefix may be given only once'],
    [xml('Filter', TAG + xml('And/Prefix', 'a')) + DAYS, 'only one condition'],
    [xml('Filter/And', TAG + TAG) + DAYS, 'Duplicate Tag Keys'],
    [xml('Filter/Tag/Value', 'v') + DAYS, 'needs a Key'],
    [xml('Expiration/Date', '2030-02-31T00:00:00Z'), 'ISO 8601'],
    [xml('Expiration/Date', '2030-01-01T25:00:00Z'), 'ISO 8601'],
    [xml('Expiration', DATE + xml('ExpiredObjectAllVersions', 'true')), 'needs Days'],
    [xml('Expiration', xml('Days', 1) + xml('ExpiredObjectDeleteMarker', 'true')), 'only one of'],
    [xml('Filter', TAG) + MARKERS, 'cannot filter by tags'],
    [xml('Filter', TAG) + xml('DelMarkerExpiration/Days', 1), 'cannot filter by tags'],
    [xml('Filter', TAG) + xml('AbortIncompleteMultipartUpload/DaysAfterInitiation', 1), 'cannot filter by tags'],
    [xml('Transition/Days', 1) + xml('NoncurrentVersionTransition', xml('NoncurrentDays', 1) + COLD), 'StorageClass'],
    [xml('Transition', DATE), 'StorageClass'],
    [xml('NoncurrentVersionTransition/NoncurrentDays', 1), 'StorageClass'],
  ])('is refused with the reason if its elements conflict, repeat or are incomplete: %s', (inner, message) => {
    expect(() => checkLifecycle(parseLifecycle(document(HEAD + inner)))).toThrow(message);
  });

  it.each([
    [xml('Filter/ObjectSizeGreaterThan', 5) + DAYS],
    [xml('Filter/ObjectSizeLessThan', 5) + DAYS],
    [xml('Filter/And', xml('Prefix', 'a') + TAG) + DAYS],
    [xml('Filter', '') + xml('Expiration/ExpiredObjectDeleteMarker', 'false')],
    [xml('Filter', '') + xml('Transition', COLD)],
    [xml('Filter', '') + xml('NoncurrentVersionTransition', xml('NoncurrentDays', 0) + COLD)],
    [xml('Filter', '') + xml('NoncurrentVersionExpiration/NewerNoncurrentVersions', 2)],
    [xml('Transition', xml('Days', 0) + DATE + COLD), xml('Transition', DATE + COLD)],
    [DAYS + xml('Transition', '') + xml('NoncurrentVersionTransition', ''), DAYS],
    [xml('Expiration', DATE + xml('ExpiredObjectAllVersions', 'false')), xml('Expiration', DATE)],
    [xml('Expiration', DATE + xml('ExpiredObjectDeleteMarker', 'false')), xml('Expiration', DATE)],
    [xml('Expiration', xml('Days', 1) + xml('Date', '')), DAYS],
  ])('that is valid is accepted, and returned without its unset fields: %s', (inner, returned = inner) => {
    const parsed = parseLifecycle(document(HEAD + inner));
    checkLifecycle(parsed);
    expect(lifecycleDocument(parsed)).toContain(`${returned}</Rule>`);
  });

  it('that combines a tag filter with the expiration of delete markers is accepted if the bucket already has that rule', () => {
    expect(() =>
      checkLifecycle(parseLifecycle(document(HEAD + xml('Filter', TAG) + MARKERS)), () => true),
    ).not.toThrow();
  });

  it('may have no ID or one of 255 characters, and a document must have 1 to 1,000 rules', () => {
    const unnamed = (length: number): string[] => Array.from({ length }, () => xml('Status', 'Enabled') + DAYS);
    expect([0, 1000, 1001].map((count) => refusal(...unnamed(count)))).toEqual([
      'document-malformed',
      'taken',
      'document-contradictory',
    ]);
    expect(refusal(xml('ID', 'x'.repeat(255)) + unnamed(1).join())).toBe('taken');
  });

  it('is named in an error by its position and ID', () => {
    const check = (rule: string) => () => checkLifecycle(parseLifecycle(document(HEAD + DAYS, rule)));
    expect(check(xml('Status', 'Enabled'))).toThrow(/^Rule 2: At least one action/);
    expect(check(HEAD + DAYS)).toThrow(/^Rule 2 \(ID "r"\): Rule ID must be unique/);
  });
});
