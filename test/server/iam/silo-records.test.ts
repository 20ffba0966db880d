/**
 * IAM documents of Silo, a successor of MinIO, after a failed cleanup. See its design record "Durable IAM Revocations".
 */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { silentLog, type Log } from '../../../src/shared/base/index.js';
import {
  addAccessKey,
  Authority,
  Changes,
  Directory,
  Identities,
  joinGroup,
  putUser,
  signToken,
  type Document,
  type IamDocuments,
} from '../../../src/server/iam/index.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';
import { heldLock } from '../../support/doubles/held-lock.js';

// One nanosecond apart, as Silo orders the changes of one document.
const BEFORE = '2026-09-20T10:00:00.000000001Z';
const DELETED = '2026-09-20T10:00:00.000000002Z';
const AFTER = '2026-09-20T10:00:00.000000003Z';
const NO_TIME = '0001-01-01T00:00:00Z';
const ROOT = { accessKey: 'root', secretKey: 'root-secret' };
const clock = { now: () => Date.parse('2026-10-01T00:00:00Z') };

const TOMBSTONE = { version: 1, deleted: true, updatedAt: DELETED, revokedBefore: DELETED };
const user = (accessKey: string, revokedBefore = NO_TIME): Document => ({
  version: 1,
  credentials: { accessKey, secretKey: 'a-secret-key', status: 'on' },
  updatedAt: AFTER,
  revokedBefore,
});
const derived = (accessKey: string, parentUser: string, siloParentRevocation?: string): Document => {
  const claims = { accessKey, parent: parentUser, 'sa-policy': 'inherited-policy', siloParentRevocation };
  const sessionToken = signToken(claims, 'a-secret-key');
  // The key was edited after the deletion of its user, which does not prove that it was created after that deletion.
  return {
    version: 1,
    credentials: { accessKey, secretKey: 'a-secret-key', sessionToken, parentUser },
    updatedAt: AFTER,
  };
};
const group = (memberGrants: Record<string, string>, revokedBefore = NO_TIME): Document => ({
  version: 1,
  status: 'enabled',
  members: Object.keys(memberGrants),
  memberGrants,
  updatedAt: AFTER,
  revokedBefore,
});
const attached = (updatedAt: string): Document => ({ version: 1, policy: 'readwrite', updatedAt });

const STORED: Readonly<Record<string, Document>> = {
  'users/gone/identity.json': { ...TOMBSTONE, credentials: {} },
  'policydb/users/gone.json': attached(BEFORE),
  'service-accounts/gone-key/identity.json': derived('gone-key', 'gone'),
  'sts/gone-session/identity.json': derived('gone-session', 'gone'),
  'users/again/identity.json': user('again', DELETED),
  'policydb/users/again.json': attached(DELETED),
  'policydb/sts-users/again.json': attached(BEFORE),
  'service-accounts/old-key/identity.json': derived('old-key', 'again'),
  'service-accounts/older-key/identity.json': derived('older-key', 'again', BEFORE),
  'service-accounts/new-key/identity.json': derived('new-key', 'again', DELETED),
  'users/kept/identity.json': user('kept'),
  'policydb/users/kept.json': { version: 1, policy: '', deleted: true, updatedAt: DELETED },
  'service-accounts/removed-key/identity.json': { ...TOMBSTONE, credentials: { parentUser: 'kept' } },
  'groups/team/members.json': group({ gone: BEFORE, again: BEFORE, kept: BEFORE }),
  'groups/legacy/members.json': { version: 1, members: ['again', 'kept'], updatedAt: AFTER },
  'groups/closed/members.json': TOMBSTONE,
  'policydb/groups/closed.json': attached(BEFORE),
  'groups/reopened/members.json': group({ kept: BEFORE, again: AFTER }, DELETED),
  'policydb/groups/reopened.json': attached(AFTER),
  'policies/removed/policy.json': { Version: 1, Policy: { Statement: null }, Deleted: true, UpdateDate: DELETED },
};

const contentsOf = (directory: Directory) => ({
  users: [...directory.users.keys()].sort(),
  keys: [...directory.accessKeys.keys(), ...directory.temporary.keys()],
  groups: Object.fromEntries([...directory.groups].map(([name, { members }]) => [name, members])),
  attachments: [directory.userAttachments, directory.externalAttachments, directory.groupAttachments].flatMap((all) => [
    ...all.keys(),
  ]),
  policies: [...directory.storedPolicies.keys()],
});

const IN_EFFECT = {
  users: ['again', 'kept'],
  keys: ['new-key'],
  groups: { team: ['kept'], legacy: ['kept'], reopened: ['again'] },
  attachments: ['reopened'],
  policies: [],
};

/** A server whose drives accept `writesMax` changes. */
function open(drives: Map<string, Uint8Array>, { writesMax = Infinity, log = silentLog } = {}) {
  let writes = 0;
  const change = (apply: () => unknown): Promise<void> =>
    writes++ < writesMax ? Promise.resolve(void apply()) : Promise.reject(new Error('drives offline'));
  const documents: IamDocuments = {
    async *list(folder) {
      await Promise.resolve();
      for (const [path, bytes] of drives)
        if (path.startsWith(folder)) yield { path, tag: Buffer.from(bytes).toString() };
    },
    read: (path) => Promise.resolve(drives.get(path)),
    write: (path, bytes) => change(() => drives.set(path, bytes)),
    remove: (path) => change(() => drives.delete(path)),
  };
  const identities = new Identities(documents, log);
  const changes = new Changes({
    identities,
    documents,
    root: ROOT.accessKey,
    clock,
    refresh: () => Promise.resolve(),
    exclusively: (work) => work(heldLock()),
    announce: () => Promise.resolve(),
  });
  return { identities, changes, authority: new Authority(ROOT, identities, clock, () => NO_SOURCES) };
}

const siloDrives = (): Map<string, Uint8Array> =>
  new Map(Object.entries(STORED).map(([path, document]) => [path, Buffer.from(JSON.stringify(document))]));

describe("Silo's IAM deletion records", () => {
  it('hide everything that they revoke, in any order of loading', () => {
    const entries = Object.entries(STORED);
    fc.assert(
      fc.property(fc.shuffledSubarray(entries, { minLength: entries.length }), (shuffled) => {
        const directory = new Directory();
        for (const [path, document] of shuffled) directory.learn(path, document);
        expect(contentsOf(directory)).toEqual(IN_EFFECT);
      }),
    );
  });

  it('load without warnings, and revoked credentials do not authenticate', async () => {
    const warnings: string[] = [];
    const log: Log = { ...silentLog, warn: (message) => void warnings.push(message) };
    const { identities, authority } = open(siloDrives(), { log });
    await identities.load();
    for (const accessKey of ['gone', 'gone-key', 'gone-session', 'old-key', 'removed-key']) {
      await identities.look(accessKey);
      expect(authority.secretOf(accessKey), accessKey).toBeUndefined();
    }
    expect(authority.secretOf('new-key')).toBe('a-secret-key');
    expect(warnings).toEqual([]);
  });

  it('revoke even the newest access key of their user if the time of the deletion cannot be parsed', () => {
    const directory = new Directory();
    directory.learn('service-accounts/key/identity.json', derived('key', 'again', AFTER));
    directory.learn('users/again/identity.json', user('again', 'yesterday'));
    expect(directory.account('key')).toBeUndefined();
  });

  it('stay in effect when the names are used again, and new grants work', async () => {
    const drives = siloDrives();
    const { changes } = open(drives);
    for (const name of ['gone', 'again'])
      await changes.make((draft) => putUser(draft, name, { secretKey: 'a-new-secret', isEnabled: true }));
    await changes.make((draft) => joinGroup(draft, 'closed', ['again']));
    const { accessKey } = await changes.make((draft) => addAccessKey(draft, { user: 'again', groups: [], claims: {} }));
    expect(contentsOf(await open(drives).identities.whole())).toEqual({
      ...IN_EFFECT,
      users: ['again', 'gone', 'kept'],
      keys: ['new-key', accessKey],
      groups: { ...IN_EFFECT.groups, closed: ['again'] },
    });
  });

  it('are applied and then removed, and revoked identities stay revoked wherever that cleanup is interrupted', async () => {
    const drives = siloDrives();
    let interruptions = 0;
    while (
      !(await open(drives, { writesMax: 1 })
        .changes.make(() => Promise.resolve(true))
        .catch(() => false))
    ) {
      expect(contentsOf(await open(drives).identities.whole())).toEqual(IN_EFFECT);
      interruptions++;
    }
    expect(interruptions).toBeGreaterThan(10);
    const directory = await open(drives).identities.whole();
    expect([contentsOf(directory), directory.revocations.records]).toEqual([IN_EFFECT, []]);
  });
});
