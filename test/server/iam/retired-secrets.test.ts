import { expect, it } from 'vitest';

import type { Documents } from '../../../src/engine/store/index.js';
import { pathOf, RetiredSecrets } from '../../../src/server/iam/index.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { FailingDocuments } from '../../support/doubles/failing-documents.js';
import { heldLock } from '../../support/doubles/held-lock.js';

it('the record of removed secret keys loses no entry if several accounts whose entries are stored in one document are removed concurrently', async () => {
  const [identities, records] = [new FailingDocuments(), new FailingDocuments()];
  const retired = new RetiredSecrets({
    load: async (path: string, codec: { decode(bytes: Uint8Array, path: string): unknown }) => {
      const bytes = await records.read(path);
      return bytes && codec.decode(bytes, path);
    },
    write: (path: string, bytes: Uint8Array) => records.write(path, bytes),
  } as unknown as Documents);
  const documents = retired.following(identities, () => undefined, silentLog);
  // The SHA-256 digests of these names begin with the same byte.
  const names = ['key489', 'key515', 'key618'];
  for (const name of names)
    identities.stored.set(pathOf.accessKey(name), JSON.stringify({ credentials: { secretKey: 'a-secret-key' } }));
  await Promise.all(names.map((name) => documents.remove(pathOf.accessKey(name), heldLock())));
  expect(records.stored.size).toBe(1);
  expect((await retired.of(names)).accounts.map(({ name }) => name).sort()).toEqual(names.sort());
});
