import { expect, it } from 'vitest';

import { SystemClock } from '../../../src/shared/base/index.js';

class SetClock extends SystemClock {
  wallMs = 1_000_000_000_000;

  override now(): number {
    return this.wallMs;
  }
}

it('modification times keep increasing if the clock steps back slightly, but follow a large correction', () => {
  const clock = new SetClock();
  const first = clock.nextModTimeNs();
  clock.wallMs -= 500;
  expect(clock.nextModTimeNs()).toBe(first + 1n);
  clock.wallMs += 3_600_000;
  clock.nextModTimeNs();
  clock.wallMs -= 3_590_000;
  expect(clock.nextModTimeNs()).toBe(BigInt(clock.wallMs) * 1_000_000n);
});
