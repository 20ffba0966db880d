import { describe, expect, it } from 'vitest';

import { checkLifecycle, lifecycleDocument, parseLifecycle, storedLifecycle } from '../../src/bucket/index.js';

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
