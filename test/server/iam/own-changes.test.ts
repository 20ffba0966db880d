/** A change can reach the drives although its writer, suspended meanwhile, sees a timeout or no response yet. */
import { expect, it, onTestFinished } from 'vitest';

import { Changes, Identities, pathOf } from '../../../src/server/iam/index.js';
import { silentLog, StorageError } from '../../../src/shared/base/index.js';
import { FailingDocuments } from '../../support/doubles/failing-documents.js';
import { heldLock } from '../../support/doubles/held-lock.js';

const PATH = pathOf.attachedToUser('alice');

/** Detaches alice's policy. The drives apply that at once, and respond with `response`. */
async function detach(response: () => Promise<void>) {
  const documents = new FailingDocuments();
  documents.stored.set(PATH, JSON.stringify({ version: 1, policy: 'readwrite' }));
  const identities = new Identities(documents, silentLog);
  onTestFinished(() => identities.close());
  const policies = (): readonly string[] => identities.directory().attachedTo('alice', []);
  await identities.load();
  expect(policies()).toEqual(['readwrite']);
  documents.remove = (path) => {
    documents.stored.delete(path);
    return response();
  };
  const nothing = (): Promise<void> => Promise.resolve();
  const tools = { identities, documents, root: 'root', clock: Date, refresh: nothing, announce: nothing };
  const changes = new Changes({ ...tools, exclusively: (work) => work(heldLock()) });
  const outcome = changes.make((draft) => draft.remove(PATH)).catch((error: unknown) => error);
  await expect.poll(() => documents.stored.has(PATH)).toBe(false);
  return { identities, policies, outcome };
}

it('a process stops granting a policy that it has detached, even if the drives committed that write but reported a failure', async () => {
  const { policies, outcome } = await detach(() => Promise.reject(new StorageError('write-quorum', 'timed out')));
  expect(await outcome).toMatchObject({ code: 'write-quorum' });
  expect(policies()).toEqual([]);
});

it('a process that resumes after a suspension applies a policy detachment that it had begun, without waiting for the drives', async () => {
  const { identities, policies } = await detach(() => new Promise(() => {}));
  await identities.reload([]);
  expect(policies()).toEqual([]);
});
