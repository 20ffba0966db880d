import { expect, it } from 'vitest';
import { policyPermissions } from '../../../src/shared/policy/index.js';

it.each([
  ['IpAddress', '10.1.2.3', '10.1.2.3/32', '10.1.2.2'],
  ['NotIpAddress', '10.1.255.3/20', '10.1.240.0/20', '10.1.224.0/20'],
  ['IpAddress', '2001:DB8:0::1/64', '2001:db8::/64', '2001:db8:0:1::/64'],
  ['DateLessThan', '2030-01-01T23:59:59.999+01:00', '2030-01-01T22:59:59Z', '2030-01-01T23:59:59Z'],
  ['Bool', false, 'false', 'False'],
  ['NumericEquals', '010', 10, '8'],
])(
  'comparing policies treats a condition value as equal to the normalized form that MinIO stores: %s %s',
  (operator, written, stored, other) => {
    const permissions = (key: unknown): string[] =>
      policyPermissions({ Statement: { Condition: { [operator]: { key } } } });
    expect(permissions(written)).toEqual(permissions([stored]));
    expect(permissions(written)).not.toEqual(permissions(other));
  },
);
