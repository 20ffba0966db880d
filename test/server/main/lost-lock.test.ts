/** Contract: a change of the server's configuration is not written once its lock is lost. */
import { expect, it, vi } from 'vitest';

import { silentLog, StorageError, SystemClock } from '../../../src/shared/base/index.js';
import type { Locker } from '../../../src/engine/cluster/index.js';
import { Identities, type Changes } from '../../../src/server/iam/index.js';
import { SettingsDocument } from '../../../src/server/main/node/settings-document.js';
import { shareIdentities } from '../../../src/server/main/node/shared-identities.js';
import { ReplicationConfiguration } from '../../../src/server/replication/configuration.js';
import { TierAdmin } from '../../../src/server/tiers/tier-admin.js';

interface Tools {
  readonly locker: Locker;
  /** Stands for every call that changes the drives. */
  readonly write: () => Promise<void>;
}

const nothing = (): Promise<undefined> => Promise.resolve(undefined);
const documentsOf = ({ write }: Tools) => ({ async *list() {}, read: nothing, write, remove: write });
const settings = (tools: Tools): SettingsDocument => new SettingsDocument(documentsOf(tools), tools.locker, nothing);

function identities(tools: Tools): Changes {
  const documents = documentsOf(tools);
  return shareIdentities({
    open: { identities: new Identities(documents, silentLog), documents },
    caches: { follow: nothing, record: nothing } as never,
    root: 'root',
    peers: undefined,
    workers: undefined,
    locker: tools.locker,
    clock: new SystemClock(),
    log: silentLog,
  }).changes;
}

const WRITERS: Record<string, (tools: Tools) => Promise<unknown>> = {
  'a change of a user': (tools) => identities(tools).make((draft) => draft.write('users/alice/identity.json', {})),
  'a removal of a user': (tools) => identities(tools).make((draft) => draft.remove('users/alice/identity.json')),
  'the first write of settings': (tools) => settings(tools).begin({}),
  'a change of settings': (tools) => settings(tools).change((stored) => stored),
  'a change of replication rules': ({ locker, write }) =>
    new ReplicationConfiguration({ locker, store: { updateBucket: write }, onChange: nothing } as never).removeAll('b'),
  'a change of tiers'({ locker, write }) {
    const tiers = { options: { storeOf: () => ({ put: write }) }, current: () => new Map([['COLD', {}]]) };
    return new TierAdmin(tiers as never, locker).remove('COLD', true);
  },
};

it.each(Object.entries(WRITERS))('%s needs its lock', async (_name, change) => {
  const check = vi.fn().mockRejectedValue(new StorageError('write-quorum', 'the lock was lost'));
  const lock = { check, release: vi.fn(), signal: new AbortController().signal };
  const tools = { locker: { acquire: () => Promise.resolve(lock) }, write: vi.fn(nothing) };
  await expect(change(tools)).rejects.toThrow('the lock was lost');
  expect(tools.write).not.toHaveBeenCalled();
  expect(lock.release).toHaveBeenCalledOnce();

  check.mockResolvedValue(undefined);
  await change(tools);
  expect(tools.write).toHaveBeenCalledOnce();
});
