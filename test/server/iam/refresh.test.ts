/** Changes whose announcement a node missed, or could not read. */
import { beforeEach, expect, it, vi } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { Changes, Identities } from '../../../src/server/iam/index.js';
import { FailingDocuments } from '../../support/doubles/failing-documents.js';

const ALICE = 'users/alice/identity.json';
const alice = (status: string): Record<string, unknown> => ({
  version: 1,
  credentials: { accessKey: 'alice', secretKey: 'alice-secret', status },
});

let documents: FailingDocuments;
let identities: Identities;

beforeEach(async () => {
  documents = new FailingDocuments();
  identities = new Identities(documents, silentLog);
  await identities.load();
});

it('an IAM refresh loads a change that an earlier refresh had listed before it failed', async () => {
  documents.stored.set(ALICE, JSON.stringify(alice('on')));
  await identities.refresh();
  documents.stored.set(ALICE, JSON.stringify(alice('off')));
  documents.failing.add('sts/');
  await expect(identities.refresh()).rejects.toThrow('too few drives');
  documents.failing.clear();
  expect(await identities.refresh()).toEqual([ALICE]);
  expect(identities.directory().account('alice')?.isEnabled).toBe(false);
  expect(await identities.refresh()).toEqual([]);
});

it('the IAM cache does not finish a refresh before a change that another refresh is still reading is loaded', async () => {
  documents.stored.set(ALICE, JSON.stringify(alice('on')));
  const read = documents.read.bind(documents);
  let second: Promise<boolean> | undefined;
  vi.spyOn(documents, 'read').mockImplementationOnce(async (path) => {
    second = identities.refresh().then(() => identities.directory().users.has('alice'));
    // More turns of the event loop than a listing takes.
    for (let turn = 0; turn < 50; turn++) await read(path);
    return read(path);
  });
  await identities.refresh();
  expect(await second).toBe(true);
});

it.each<[string, () => Promise<unknown>]>([
  ['an announcement', () => identities.learn([ALICE])],
  ['a lookup', () => identities.look('alice')],
  ['its own write', () => identities.keep(ALICE, alice('on'))],
])('the IAM cache detects the deletion of an account that it loaded through %s', async (_, load) => {
  documents.stored.set(ALICE, JSON.stringify(alice('on')));
  await load();
  expect(identities.lacks('alice')).toBe(false);
  documents.stored.delete(ALICE);
  expect(await identities.refresh()).toEqual([ALICE]);
  expect(identities.lacks('alice')).toBe(true);
  expect(await identities.refresh()).toEqual([]);
});

it('if the IAM cache is notified of a deleted document but cannot read the drives, it applies the deletion at the first refresh that succeeds', async () => {
  const path = 'policydb/users/alice.json';
  documents.stored.set(path, JSON.stringify({ version: 1, policy: 'readwrite' }));
  await identities.refresh();
  documents.stored.delete(path);
  documents.failing.add(path);
  await identities.learn([path]);
  await identities.refresh();
  documents.failing.clear();
  expect(await identities.refresh()).toEqual([path]);
  expect(identities.directory().attachedTo('alice', [])).toEqual([]);
});

it("an access key that is loaded on demand becomes visible only together with its parent user and that user's policies", async () => {
  const key = { credentials: { accessKey: 'key', secretKey: 'key-secret', parentUser: 'alice' } };
  documents.stored.set('service-accounts/key/identity.json', JSON.stringify(key));
  documents.stored.set(ALICE, JSON.stringify(alice('on')));
  documents.stored.set('policydb/users/alice.json', JSON.stringify({ version: 1, policy: 'denials' }));
  const directory = identities.directory();
  const isIncomplete = (): boolean =>
    (directory.account('key') !== undefined && directory.account('alice') === undefined) ||
    (directory.account('alice') !== undefined && directory.attachedTo('alice', []).length === 0);
  const read = documents.read.bind(documents);
  const seen: boolean[] = [];
  vi.spyOn(documents, 'read').mockImplementation((path) => (seen.push(isIncomplete()), read(path)));
  expect(await identities.look('key')).toBe(true);
  expect([...new Set(seen), isIncomplete()]).toEqual([false, false]);
});

it('the IAM cache does not track access keys that were looked up and do not exist', async () => {
  expect(await identities.look('mistyped')).toBe(false);
  expect(await identities.refresh()).toEqual([]);
});

it('before a user is removed, their access keys and temporary credentials are loaded from the drives, without listing all users if the user is known', async () => {
  const changes = new Changes({
    identities,
    documents,
    root: 'root',
    clock: Date,
    refresh: async (folders) => void (await identities.refresh(folders)),
    exclusively: () => Promise.reject(new Error('nothing is changed')),
    announce: () => Promise.resolve(),
  });
  documents.stored.set(ALICE, JSON.stringify(alice('on')));
  await changes.prepareRemoval('alice');
  expect(identities.directory().users.has('alice')).toBe(true);

  for (const folder of ['service-accounts', 'sts']) {
    const credentials = { accessKey: folder, secretKey: 'a-secret-key', parentUser: 'alice' };
    documents.stored.set(`${folder}/${folder}/identity.json`, JSON.stringify({ version: 1, credentials }));
  }
  const list = vi.spyOn(documents, 'list');
  await changes.prepareRemoval('alice');
  expect(identities.directory().derivedFrom('alice').toSorted()).toEqual(['service-accounts', 'sts']);
  expect(identities.directory().users.has('alice')).toBe(true);
  expect(list.mock.calls.flat().filter((folder) => folder.includes('users'))).toEqual([]);
});
