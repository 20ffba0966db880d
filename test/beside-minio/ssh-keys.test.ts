/** Users with SSH public keys, which MinIO does not know. */
import { expect, it } from 'vitest';

import { newSshKey } from '../support/servers/sftp-fixture.js';
import { keyOf, TestSite, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const USERS = ['ada', 'bob'];

async function addUsers(site: TestSite): Promise<void> {
  for (const name of USERS) {
    await site.addUser(name, 'readwrite');
    await site.iam.users.addSshKey(name, newSshKey().public);
  }
}

const keyCounts = (site: TestSite): Promise<number[]> =>
  Promise.all(USERS.map(async (name) => (await site.iam.users.sshKeys(name)).length));

it('MinIO serves a user who has SSH keys, and a user whom MinIO creates again has no SSH keys', async () => {
  await using site = await TestSite.start('one');
  await addUsers(site);
  await site.restartAs(MINIO);
  await expect.poll(() => site.client(keyOf('ada')).listBuckets(), WAIT).toEqual([]);
  await site.iam.users.remove('bob');
  await site.addUser('bob');
  await site.restartAs(undefined);
  expect(await keyCounts(site)).toEqual([1, 0]);
}, 300_000);

it(
  'MinIO imports a user who has SSH keys, and removing the user on a MinIO peer site removes the keys too',
  { tags: ['exhaustive'], timeout: 300_000 },
  async () => {
    await using site = await TestSite.start('one');
    await using minio = await TestSite.start('other', { program: MINIO });
    await addUsers(site);
    expect((await minio.iam.import(await site.iam.export()))?.added?.users).toHaveLength(2);
    for (const name of USERS) await minio.iam.users.remove(name);
    await site.join(minio);
    await expect.poll(async () => (await minio.iam.users.info('bob')).policyName, WAIT).toBe('readwrite');
    await minio.addUser('ada');
    await minio.iam.users.remove('bob');
    await minio.addUser('bob');
    await expect.poll(() => keyCounts(site), WAIT).toEqual([1, 0]);
    await minio.iam.users.add('ada', 'of-another-person');
    await expect.poll(() => keyCounts(site), WAIT).toEqual([0, 0]);
  },
);
