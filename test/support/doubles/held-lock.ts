/** Stand-ins for held locks, for tests that call code that requires a lock without acquiring one. */
import { Held, unshared } from '../../../src/engine/cluster/locks/held.js';

export const SETUP = unshared('the test is the only writer');

/** By default, a lock that is never lost. */
export const heldLock = (grant: Partial<ConstructorParameters<typeof Held>[0]> = {}): Held =>
  new Held({ signal: new AbortController().signal, check: () => {}, release: () => {}, ...grant });
