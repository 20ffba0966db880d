/** Revoked access stays revoked although MinIO shows, or sends to its peers, an older state than it has stored. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { OpenIdProvider } from '../support/services/openid-provider.js';
import { allowing, BUCKET, keyOf, TestSite, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const TIMEOUT = { timeout: 300_000 };

async function mts({ alias }: TestSite, ...words: readonly string[]): Promise<void> {
  expect(await runMts(words, alias)).toMatchObject({ code: 0 });
}

it(
  'mts apply on a MinIO site ensures that a policy change of a disabled user or group reaches the peer site, also when the user or group is enabled again',
  TIMEOUT,
  async () => {
    using folder = temporaryFolder('pending-changes');
    await using a = await TestSite.start('a', { program: MINIO });
    await using b = await TestSite.start('b', { program: MINIO });
    await a.join(b);
    const [path, user, member] = [join(folder.toString(), 'storage.json'), keyOf('app'), keyOf('member')];
    const apply = async (status: string, policy: string): Promise<void> => {
      const file = {
        buckets: [{ name: BUCKET }],
        policies: [
          { name: 'wide', policy: allowing('ListBucket', 'GetBucketTagging') },
          { name: 'narrow', policy: allowing('ListBucket') },
        ],
        users: [{ ...user, status, policies: [policy] }, member],
        groups: [{ name: 'staff', status, members: [member.accessKey], policies: [policy] }],
      };
      writeFileSync(path, JSON.stringify(file));
      await mts(a, 'apply', '--yes', 'a', path);
    };
    const onPeer = (): Promise<string[][]> => Promise.all([user, member].map((key) => b.permissions(key)));

    await apply('enabled', 'wide');
    expect(await onPeer()).toEqual(Array(2).fill(['list', 'tags']));
    await apply('disabled', 'wide');
    const other = await a.addUser('other', 'wide');
    await a.iam.users.setStatus(other.accessKey, 'disabled');
    // A command that is interrupted while it waits for the peer site leaves this state. Both commands below then wait
    // for the same site replication heal.
    for (const { accessKey } of [user, other])
      await a.iam.importEntry('user_mappings', accessKey, { version: 1, policy: 'narrow' });
    // One of the two commands runs as a process, which must stay alive while it waits.
    const seen = await Promise.all([
      apply('disabled', 'narrow').then(async () => (await b.iam.users.info(user.accessKey)).policyName),
      mts(a, 'admin', 'user', 'enable', 'a', other.accessKey).then(() => b.permissions(other)),
    ]);
    expect(seen).toEqual(['narrow', ['list']]);
    await apply('enabled', 'narrow');
    expect(await onPeer()).toEqual([['list'], ['list']]);
    await apply('disabled', 'narrow');
    await apply('enabled', 'wide');
    expect(await onPeer()).toEqual(Array(2).fill(['list', 'tags']));
  },
);

it(
  'idp openid update keeps a provider disabled or enabled if that was changed since MinIO last started',
  TIMEOUT,
  async () => {
    await using provider = await OpenIdProvider.start({}, ['app']);
    await using minio = await TestSite.start('minio', { program: MINIO });
    const settings = [`config_url=${provider.settingsUrl}`, 'client_id=app', 'client_secret=secret'];
    await mts(minio, 'idp', 'openid', 'add', 'minio', 'dex', ...settings);
    await minio.restartAs(MINIO);
    for (const verb of ['disable', 'enable']) {
      await mts(minio, 'idp', 'openid', verb, 'minio', 'dex');
      await mts(minio, 'idp', 'openid', 'update', 'minio', 'dex', `display_name=${verb}`);
      await minio.restartAs(MINIO);
      await expect
        .poll(() => minio.iam.providers.list('openid'), WAIT)
        .toContainEqual(expect.objectContaining({ name: 'dex', enabled: verb === 'enable' }));
    }
  },
);
