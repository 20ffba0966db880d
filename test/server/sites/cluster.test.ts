// @module-tag long
/** Epochs on a site of two nodes with request workers, where no process sees all changes. */
import { cpSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Admin } from '../../../src/shared/client/admin/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { ReplicationAdmin } from '../../../src/shared/client/replication/index.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { Site } from '../../support/servers/replication-site.js';
import { Member, ROOT, shortenTimers } from '../../support/models/sites/member.js';
import { promote } from '../../support/sites/promote.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

it('two clustered sites still replicate deletions after either is restored from a backup, and after a rejoin', async () => {
  shortenTimers();
  const env = { MINIO_ROOT_USER: ROOT.accessKey, MINIO_ROOT_PASSWORD: ROOT.secretKey, MTS_REQUEST_WORKERS: '2' };
  await using cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, env });
  await using single = await Member.start('single');
  const [first, second] = cluster.nodes.map(({ url }) => new Site({ url, ...ROOT })) as [Site, Site];
  onTestFinished(() => [first, second].forEach((node) => node.close()));
  const admin = new ReplicationAdmin(first.s3);
  const sites = [
    { name: 'cluster', endpoints: first.address.url, ...ROOT },
    { name: 'single', endpoints: single.address.url, ...ROOT },
  ];
  const copyCluster = async (from: string, to: string): Promise<void> => {
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    for (const folder of cluster.nodes.map((node) => dirname(node.drive(1)))) {
      rmSync(folder + to, { recursive: true, force: true });
      cpSync(folder + from, folder + to, { recursive: true });
    }
    await cluster.startAll();
  };

  /** Each name is an object and a user. */
  const names = new Set<string>();
  const create = async (name: string): Promise<void> => {
    await single.put('docs', name);
    await single.putUser(keyOf(name));
    names.add(name);
  };
  const remove = async ({ s3 }: Site, name: string): Promise<void> => {
    await s3.delete('docs', name, { versionId: (await s3.head('docs', name)).versionId });
    await new Identities(s3).users.remove(name);
    names.delete(name);
  };
  const settled = (): Promise<void> =>
    vi.waitFor(
      async () => {
        for (const site of [first, second, single]) {
          const { mts } = await new ReplicationAdmin(site.s3).sitesStatus({ buckets: 'true', users: 'true' });
          expect(mts).toMatchObject({ peers: [{ pendingChanges: 0 }], incomplete: [], waits: [] });
          expect(await site.keys('docs')).toEqual([...names].sort());
          expect(await site.isDrained('docs')).toBe(true);
        }
        for (const { s3 } of [first, second, single])
          expect(Object.keys(await new Identities(s3).users.list()).sort()).toEqual([...names].sort());
      },
      { ...WAIT, interval: 1000 },
    );

  await admin.addSites(sites, { replicateILMExpiry: false, force: false });
  await single.s3.createBucket('docs');
  for (const name of ['anna', 'bert', 'cleo', 'dora', 'emil']) await create(name);
  await settled();

  await copyCluster('', '-backup');
  await remove(single, 'anna');
  await create('fred');
  await settled();
  await copyCluster('-backup', '');
  // The restored cluster is the primary, so the sites stop until the one with the later state is promoted.
  await expect.poll(async () => (await admin.sitesStatus({})).mts?.primary?.problem?.kind, WAIT).toBe('restored');
  await promote(single.sites);
  await promote(admin);
  await settled();

  expect(await new Admin(second.s3).listQuarantine()).toMatchObject([{ object: 'anna' }]);

  await single.backUp();
  await remove(first, 'bert');
  await remove(second, 'cleo');
  await settled();
  await single.restore();
  await settled();

  await admin.removeSites(['single'], false);
  await remove(second, 'dora');
  await create('gina');
  // A returning site brings its object, but not its user.
  await new Identities(first.s3).users.add('gina', keyOf('gina').secretKey);
  await admin.addSites(sites, { replicateILMExpiry: false, force: true, allowRemovals: true });
  await settled();
});
