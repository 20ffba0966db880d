/** Revocations find the credentials that other processes have issued, and list the drives only if they must. */
import { expect, it, vi } from 'vitest';

import { revokeTokens } from '../../../src/server/admin/calls/access-keys.js';
import { deleteUser } from '../../../src/server/admin/calls/users.js';
import type { AdminContext, AdminRequest } from '../../../src/server/admin/context.js';
import { silentLog } from '../../../src/shared/base/index.js';
import {
  addAccessKey,
  Authority,
  Identities,
  joinGroup,
  plainRequester,
  putUser,
  type IamDocuments,
} from '../../../src/server/iam/index.js';
import { RecentWrites } from '../../../src/server/main/node/recent-writes.js';
import { shareIdentities } from '../../../src/server/main/node/shared-identities.js';
import { FailingDocuments } from '../../support/doubles/failing-documents.js';
import { heldLock } from '../../support/doubles/held-lock.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';

const ROOT = { accessKey: 'root', secretKey: 'root-secret' };
const clock = { now: () => Date.parse('2026-06-01T00:00:00Z'), monotonicMs: () => 0, nextModTimeNs: () => 0n };
const ALICE = { secretKey: 'alice-secret', isEnabled: true };

/** A node with one request worker. It gets no notification from its peer. */
async function openNode(documents: FailingDocuments, peerWrites: () => RecentWrites | undefined) {
  const writes = new RecentWrites();
  const identities = new Identities(documents, silentLog);
  const reloadAll = vi.fn<() => void>();
  const { changes, workerWrote } = shareIdentities({
    open: { identities, documents, exclusively: (work) => work(heldLock()) },
    caches: { follow: () => undefined, record: () => Promise.resolve(), reloadAll },
    peers: {
      broadcast: () => Promise.resolve(),
      followIdentities: () => undefined,
      shareIdentityWrites: () => [{ loaded: undefined, since: (from) => Promise.resolve(peerWrites()?.since(from)) }],
    },
    workers: undefined,
    writes,
    root: ROOT.accessKey,
    clock,
    log: silentLog,
  });
  await identities.load();
  const ofWorker: IamDocuments = {
    list: (folder) => documents.list(folder),
    read: (path) => documents.read(path),
    write: (path, bytes) => documents.write(path, bytes),
    remove: (path) => documents.remove(path),
    issued: (path) => Promise.resolve(workerWrote(path)),
  };
  const worker = new Authority(ROOT, new Identities(ofWorker, silentLog), clock, () => NO_SOURCES);
  const request = {
    rest: 'builtin',
    query: new URLSearchParams({ user: 'alice', accessKey: 'alice', fullRevoke: 'true' }),
    who: plainRequester(ROOT.accessKey, []),
    demandForKeysOf: () => undefined,
  } as unknown as AdminRequest;
  return {
    writes,
    changes,
    reloadAll,
    /** Returns the path of the new credentials. */
    async issue(): Promise<string> {
      await worker.findSecret('alice');
      const { accessKey } = await worker.issueTemporary('alice', { seconds: '', policy: '', revokeType: '' });
      return `sts/${accessKey}/identity.json`;
    },
    revoke: () => revokeTokens({ changes } as AdminContext, request),
    removeAlice: () => deleteUser({ changes } as AdminContext, request),
  };
}

/** A cluster whose node `here` has loaded all identities from the drives, including the user alice. */
async function openCluster() {
  const documents = new FailingDocuments();
  const peer: { writes?: RecentWrites | undefined } = {};
  const here = await openNode(documents, () => peer.writes);
  await here.changes.make((draft) => putUser(draft, 'alice', ALICE));
  const there = await openNode(documents, () => here.writes);
  peer.writes = there.writes;
  await here.changes.latest();
  const sessions = (): string[] => [...documents.stored.keys()].filter((path) => path.startsWith('sts/'));
  return { documents, here, there, peer, sessions };
}

type Cluster = Awaited<ReturnType<typeof openCluster>>;

async function grantEverywhere({ here, there }: Cluster): Promise<void> {
  await Promise.all([here.issue(), there.issue()]);
  await there.changes.make((draft) => addAccessKey(draft, { user: 'alice', groups: [], claims: {} }));
  await there.changes.make((draft) => joinGroup(draft, 'staff', ['alice']));
}

const remainsOfAlice = ({ documents }: Cluster): string[] =>
  [...documents.stored].flatMap(([path, text]) => (text.includes('alice') ? path : []));

it("a revocation removes a user's credentials and memberships from all processes, without reading those of other users", async () => {
  const cluster = await openCluster();
  const { documents, here } = cluster;
  for (let n = 0; n < 50; n++)
    await here.changes.make((draft) => addAccessKey(draft, { user: 'root', groups: [], claims: {} }));
  await grantEverywhere(cluster);
  const [list, read] = [vi.spyOn(documents, 'list'), vi.spyOn(documents, 'read')];
  await here.removeAlice();
  expect(remainsOfAlice(cluster)).toEqual([]);
  expect(list).not.toHaveBeenCalled();
  expect(read.mock.calls.length).toBeLessThan(15);
});

it.each<[string, (cluster: Cluster) => void, boolean]>([
  ['does not respond', ({ peer }) => (peer.writes = undefined), false],
  ['has restarted', ({ peer }) => (peer.writes = new RecentWrites()), true],
  [
    'has written too much since',
    ({ there }) => there.writes.add(Array<string>(5000).fill('sts/x/identity.json')),
    true,
  ],
])(
  'removing a user removes all their credentials even if another node cannot list its recent writes: that node %s',
  async (_, disturb, reloads) => {
    const cluster = await openCluster();
    await grantEverywhere(cluster);
    disturb(cluster);
    await cluster.here.removeAlice();
    expect(remainsOfAlice(cluster)).toEqual([]);
    expect(cluster.here.reloadAll.mock.calls.length > 0).toBe(reloads);
  },
);

it('a revocation removes a user whose creation this node has missed', async () => {
  const cluster = await openCluster();
  await cluster.here.removeAlice();
  await cluster.there.changes.latest();
  await cluster.there.changes.make((draft) => putUser(draft, 'alice', ALICE));
  await cluster.here.removeAlice();
  expect(remainsOfAlice(cluster)).toEqual([]);
});

it('revoking temporary credentials fails if a node does not respond and the credentials cannot be listed from the drives', async () => {
  const { documents, here, there, peer, sessions } = await openCluster();
  await there.issue();
  peer.writes = undefined;
  documents.failing.add('sts/');
  await expect(here.revoke()).rejects.toMatchObject({ code: 'read-quorum' });
  documents.failing.clear();
  expect(await here.revoke()).toEqual({ empty: 204 });
  expect(sessions()).toEqual([]);
});

it('revoking temporary credentials removes the readable ones, and fails with the name of one that cannot be read', async () => {
  const { documents, here, there, sessions } = await openCluster();
  await here.issue();
  const unreadable = await there.issue();
  documents.failing.add(unreadable);
  await expect(here.revoke()).rejects.toThrow(unreadable);
  expect(sessions()).toEqual([unreadable]);
  documents.failing.clear();
  expect(await here.revoke()).toEqual({ empty: 204 });
  expect(sessions()).toEqual([]);
});
