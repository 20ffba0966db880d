/** The re-encryption after a rotation of the root credentials runs beside changes of the same documents. */
import { expect, it, vi } from 'vitest';

import { createStore } from '../../../src/engine/store/index.js';
import type { Changes } from '../../../src/server/iam/index.js';
import { adoptRootOnce } from '../../../src/server/main/node/former-root.js';
import type { IdentitySettings } from '../../../src/server/main/node/identities.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { SYSTEM_VOLUME } from '../../../src/shared/format/index.js';
import { FreshDeployment } from '../../support/drives/deployment.js';
import { body, contextOver, finalizeWithMd5 } from '../../support/drives/test-set.js';

const FORMER = { accessKey: 'old', secretKey: 'old-secret' };
const SETTINGS = { accessKey: 'new', secretKey: 'new-secret' } as IdentitySettings;
const CHANGES = { found: () => Promise.resolve(), make: () => Promise.resolve(0) } as unknown as Changes;

it.each([
  ['config/iam/users/alice/identity.json', 'config/iam'],
  ['config/config.json', 'config'],
])(
  're-encryption after a change of the root credentials does not bring back a document that was removed meanwhile, and takes the lock that other writers of that document take: %s',
  async (path, lockName) => {
    await using drives = new FreshDeployment(4);
    const context = contextOver(drives.deployment);
    const store = createStore(context);
    const sealed = Buffer.from(await sealPayload('old:old-secret', Buffer.from('{}')));
    await store.put(SYSTEM_VOLUME, path, body(sealed), { metaUser: new Map(), finalize: finalizeWithMd5 });
    const acquire = vi.spyOn(context.locker, 'acquire').mockImplementationOnce(async (...request) => {
      await store.delete(SYSTEM_VOLUME, path, {});
      return context.locker.acquire(...request);
    });

    const { documents } = await adoptRootOnce(FORMER, SETTINGS, CHANGES, { store, kms: undefined });
    await store.idle();
    await expect(store.stat(SYSTEM_VOLUME, path, {})).rejects.toMatchObject({ code: 'object-not-found' });
    expect(documents).toBe(0);
    expect(acquire.mock.calls[0]?.[0]).toEqual([`${SYSTEM_VOLUME}/${lockName}`]);
  },
);
