import { expect, it } from 'vitest';

import { silentLog, StorageError, SystemClock } from '../../../../src/shared/base/index.js';
import type { StoreContext } from '../../../../src/engine/store/context.js';
import { TierHealth } from '../../../../src/engine/store/tier/tier-health.js';

it.each([
  [{ status: 503, code: 'SlowDown' }, 'tier-away'],
  [{ code: 'EMFILE' }, 'tier-away'],
  [{ status: 500, code: 'InternalError' }, 'tier-data-lost'],
])(
  'if restores keep failing while the tier answers probes, throttling and local errors count as an outage, and a 500 as lost data: %j',
  async (failure, code) => {
    const tiers = { target: () => Promise.resolve({ probe: () => Promise.resolve() }) };
    const health = new TierHealth({ clock: new SystemClock(), log: silentLog, tiers } as unknown as StoreContext);
    const cause = Object.assign(new Error('refused'), failure);
    const restore = () => Promise.reject(new StorageError('tier-away', 'unavailable', { cause }));
    await expect(health.using('restore', 'COLD', new AbortController().signal, restore)).rejects.toMatchObject({
      code,
    });
  },
);
