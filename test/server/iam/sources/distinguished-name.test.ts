import { describe, expect, it } from 'vitest';

import { isInSubtree } from '../../../../src/shared/policy/distinguished-name.js';
import { normalName, readableName } from '../../../../src/shared/policy/index.js';

describe('distinguished names', () => {
  it.each([
    ['UID=ada, OU=People ,dc=Example', 'uid=ada,ou=People,dc=Example'],
    ['cn=zoë', String.raw`cn=zo\c3\ab`],
    [String.raw`cn=a\2cb\+c`, String.raw`cn=a\,b\+c`],
    [String.raw`cn=\ a\ ,dc=x`, String.raw`cn=\ a\ ,dc=x`],
    ['sn=b+CN=a;dc=x', 'cn=a+sn=b,dc=x'],
    ['cn=a=b', 'cn=a=b'],
    ['ada', undefined],
    ['', undefined],
    ['cn=a,', undefined],
    ['=a', undefined],
    ['cn=a\\', undefined],
  ])('are normalized in attribute case, spacing and escapes, or rejected if malformed: %j', (name, kept) => {
    expect(normalName(name)).toBe(kept);
    if (kept !== undefined) expect(normalName(kept), 'that stays').toBe(kept);
  });

  it('are displayed readably, and matched to their subtree', () => {
    expect(readableName(String.raw`cn=zo\c3\ab`)).toBe('cn=zoë');
    expect(isInSubtree('uid=ada,OU=people,dc=x', 'ou=People, dc=x')).toBe(true);
    expect(isInSubtree(String.raw`uid=ada\,ou=people,dc=x`, 'ou=people,dc=x')).toBe(false);
    expect(isInSubtree('dc=x', 'ou=people,dc=x')).toBe(false);
  });
});
