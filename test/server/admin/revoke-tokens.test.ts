/** Revocation of temporary credentials that another process issued, while reads from the drives fail. */
import { expect, it } from 'vitest';

import { revokeTokens } from '../../../src/server/admin/calls/access-keys.js';
import type { AdminContext, AdminRequest } from '../../../src/server/admin/context.js';
import { silentLog } from '../../../src/shared/base/index.js';
import type { Held } from '../../../src/engine/cluster/index.js';
import { Authority, Identities } from '../../../src/server/iam/index.js';
import { shareIdentities } from '../../../src/server/main/node/shared-identities.js';
import { FailingDocuments } from '../../support/doubles/failing-documents.js';
import { heldLock } from '../../support/doubles/held-lock.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';

const ROOT = { accessKey: 'root', secretKey: 'root-secret' };
const clock = { now: () => Date.parse('2026-06-01T00:00:00Z'), monotonicMs: () => 0 };

interface Fixture {
  readonly documents: FailingDocuments;
  /** Returns the path of the new credentials. */
  readonly issue: () => Promise<string>;
  readonly revoke: () => Promise<unknown>;
}

async function openProcesses(): Promise<Fixture> {
  const documents = new FailingDocuments();
  const identities = new Identities(documents, silentLog);
  const { changes } = shareIdentities({
    open: { identities, documents, exclusively: (work: (lock: Held) => Promise<unknown>) => work(heldLock()) },
    caches: { follow: () => undefined, record: () => Promise.resolve() },
    root: ROOT.accessKey,
    clock,
    log: silentLog,
  } as unknown as Parameters<typeof shareIdentities>[0]);
  await identities.load();
  const worker = new Authority(ROOT, new Identities(documents, silentLog), clock, () => NO_SOURCES);
  await worker.ready();
  const request = {
    rest: 'builtin',
    query: new URLSearchParams({ user: 'alice', fullRevoke: 'true' }),
    who: worker.requester(ROOT.accessKey, '', { isLocal: false }),
    demandForKeysOf: () => undefined,
  } as unknown as AdminRequest;
  return {
    documents,
    async issue() {
      const { accessKey } = await worker.issueTemporary('alice', { seconds: '', policy: '', revokeType: '' });
      return `sts/${accessKey}/identity.json`;
    },
    revoke: () => revokeTokens({ changes } as AdminContext, request),
  };
}

it('fails if the temporary credentials cannot be listed', async () => {
  const { documents, issue, revoke } = await openProcesses();
  await issue();
  documents.failing.add('sts/');
  await expect(revoke()).rejects.toMatchObject({ code: 'read-quorum' });
  documents.failing.clear();
  expect(await revoke()).toEqual({ empty: 204 });
  expect(documents.stored.size).toBe(0);
});

it('revokes the readable credentials and fails if others cannot be read', async () => {
  const { documents, issue, revoke } = await openProcesses();
  await issue();
  const unreadable = await issue();
  documents.failing.add(unreadable);
  await expect(revoke()).rejects.toThrow(unreadable);
  expect([...documents.stored.keys()]).toEqual([unreadable]);
  documents.failing.clear();
  expect(await revoke()).toEqual({ empty: 204 });
  expect(documents.stored.size).toBe(0);
});
