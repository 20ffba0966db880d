import { expect, it } from 'vitest';

import { describeLocks } from '../../support/contracts/object-lock.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';
import { MemoryStore } from '../../support/doubles/memory-store.js';
import { FreshDeployment, storeOver } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';

const DAY_MS = 24 * 60 * 60 * 1000;

function storeOnDrives(clock: ManualClock) {
  const fresh = new FreshDeployment(4);
  const store = storeOver(fresh, [], clock);
  return {
    store,
    close: async () => {
      await store.idle();
      await fresh[Symbol.asyncDispose]();
    },
  };
}

describeLocks('The erasure store', storeOnDrives);
describeLocks('The store in memory', (clock) => ({
  store: new MemoryStore(() => clock.now()),
  close: () => Promise.resolve(),
}));

it('a clock jump at run time neither ends the retention of a version early nor shortens the retention of a new version', async () => {
  const clock = new ManualClock();
  const { store, close } = storeOnDrives(clock);
  try {
    await store.makeBucket('locked', { objectLock: true });
    const rule =
      '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>2</Days></DefaultRetention></Rule></ObjectLockConfiguration>';
    await store.updateBucket('locked', new Map([['ObjectLockConfigXML', Buffer.from(rule)]]));
    const put = () => store.put('locked', 'key', body(content(5)), { metaUser: new Map(), finalize: finalizeWithMd5 });
    const { versionId } = await put();
    clock.setOff(400 * DAY_MS);
    await expect(store.delete('locked', 'key', { versionId })).rejects.toMatchObject({ code: 'object-locked' });
    clock.setOff(-400 * DAY_MS);
    const late = await put();
    expect(late.metaUser.get('x-amz-object-lock-retain-until-date')).toBe(
      new Date(clock.rightMs + 2 * DAY_MS).toISOString(),
    );
    clock.setOff(0);
    clock.pass(3 * DAY_MS);
    for (const id of [versionId, late.versionId]) await store.delete('locked', 'key', { versionId: id });
  } finally {
    await close();
  }
});

it('an import overwrites neither a locked version nor the lock configuration of a bucket', async () => {
  const { store, close } = storeOnDrives(new ManualClock());
  try {
    await store.makeBucket('locked', { objectLock: true });
    const held = await store.put('locked', 'key', body(content(5)), {
      metaUser: new Map(),
      finalize: finalizeWithMd5,
      lock: { legalHold: 'ON' },
    });
    const marker = {
      kind: 'delete-marker',
      versionId: held.versionId,
      modTimeNs: held.modTimeNs + 1n,
      metaSys: new Map<string, Uint8Array>(),
      isFree: false,
    } as const;
    const read = () => body(content(5)).stream;
    for (const version of [marker, { ...held, metaUser: new Map([['etag', 'other']]) }])
      await expect(store.importVersion({ bucket: 'locked', key: 'key', version, read })).rejects.toMatchObject({
        code: 'object-locked',
      });
    const settings = await store.bucketSettings('locked');
    await expect(
      store.importBucket('locked', { ...settings, objectLockEnabled: false, documents: new Map() }),
    ).rejects.toMatchObject({ code: 'bucket-locked' });
    expect((await store.stat('locked', 'key', {})).metaUser.get('x-amz-object-lock-legal-hold')).toBe('ON');
  } finally {
    await close();
  }
});
