/**
 * Compares byte arrays with `Buffer.compare`. Vitest would compare each byte as a property, which takes four seconds
 * for a megabyte.
 */
import { expect } from 'vitest';

expect.addEqualityTesters([
  (left: unknown, right: unknown) =>
    left instanceof Uint8Array && right instanceof Uint8Array ? Buffer.compare(left, right) === 0 : undefined,
]);
