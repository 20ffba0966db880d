import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';

import { ReplicationConfiguration } from '../../src/server/replication/configuration.js';
import { BucketSender } from '../../src/server/replication/send/bucket-sender.js';
import { compareSites } from '../../src/shared/client/verify/site.js';
import { runMts } from '../support/clients/mts.js';
import { publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

it('rejoining a removed mts site restores no user or object that MinIO has deleted meanwhile, and sends it no delete marker', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  const mts = (line: string) => runMts(line.split(' '), { ...old.alias, ...next.alias });
  await old.s3.createBucket('docs');
  for (const name of ['anna', 'bert']) await old.putUser(keyOf(name)).then(() => setPolicy(old.s3, name, 'readwrite'));
  await old.join([next]);
  const ids = [await next.put('docs', 'deleted'), await next.put('docs', 'a'), await next.put('docs', 'a/b')];
  await expect.poll(() => next.isDrained('docs'), WAIT).toBe(true);
  await expect.poll(() => next.accepts(keyOf('bert')), WAIT).toBe(true);
  await old.sites.removeSites(['new'], false);
  await old.iam.users.remove('bert');
  await old.s3.delete('docs', 'deleted', { versionId: ids[0]! });
  await next.mark('docs', 'a/b');
  await next.putDocument('docs', '', { policy: '' }, publicPolicy('docs'));
  await next.put('docs', 'recent');

  expect((await mts('admin replicate add new old --force --yes')).stderr).toContain(
    'new is listed first, but was removed',
  );
  expect(await mts('admin replicate add old new --force --yes')).toMatchObject({ code: 0 });
  await expect.poll(() => old.keys('docs'), WAIT).toContain('recent');
  expect(await next.quarantined()).toEqual([`docs/deleted ${ids[0]}`]);
  for (const site of [old, next]) {
    expect([await site.accepts(keyOf('anna')), await site.accepts(keyOf('bert'))]).toEqual([true, false]);
    expect([(await site.s3.head('docs', 'a/b')).versionId, await site.setting('docs', 'policy')]).toEqual([ids[2], '']);
  }
});

/** Delays each call of a method by several retries of the backlog, until the test ends. */
function delay<Name extends string>(prototype: Record<Name, (...args: never[]) => Promise<unknown>>, name: Name): void {
  const original = prototype[name];
  prototype[name] = async function (this: unknown, ...args) {
    await sleep(4000);
    return original.apply(this, args);
  };
  onTestFinished(() => void (prototype[name] = original));
}

it.each([
  ['its rules', () => delay(ReplicationConfiguration.prototype, 'editUnder')],
  ['its senders', () => delay(BucketSender.prototype, 'close')],
])(
  'a removed mts site that leaves site replication sends none of its pending deletions to MinIO while it shuts down %s',
  async (_, slowDown) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using next = await Member.start('new');
    await old.s3.createBucket('docs');
    await old.join([next]);
    const versionId = await next.put('docs', 'kept');
    await expect.poll(() => old.keys('docs'), WAIT).toEqual(['kept']);
    await using third = await Member.start('third');
    await next.join([old, third]);
    await expect.poll(() => pendingWork([old, next, third]), WAIT).toEqual([]);
    await next.stop();
    await third.sites.removeSites(['new'], false);
    await next.start();
    await next.s3.delete('docs', 'kept', { versionId });
    await expect
      .poll(async () => JSON.stringify(await next.targets('docs')), WAIT)
      .toContain('It has removed this site');

    slowDown();
    await next.sites.removeSites([], true);
    expect([await old.keys('docs'), await third.keys('docs')]).toEqual([['kept'], ['kept']]);
  },
);

it.each(['removed site', 'copy of a site'])(
  'mts does not forward a read or a tag change of a missing object to MinIO for a %s',
  async (kind) => {
    await using old = await Member.start('old', { program: MINIO });
    await using next = await Member.start('new');
    await using third = await Member.start('third');
    await old.s3.createBucket('docs');
    await old.join([next, third]);
    await expect.poll(() => pendingWork([old, next, third]), WAIT).toEqual([]);
    await using copy = await next.startCopy();
    if (kind === 'removed site') {
      await next.stop();
      await third.sites.removeSites(['new'], false);
      await next.start();
    }
    const outsider = kind === 'removed site' ? next : copy;
    third.gateway.refuses = next.gateway.refuses = /^PUT \/docs\/private/;
    const versionId = await old.put('docs', 'private', 'secret', { 'x-amz-tagging': 'public=no' });

    await expect(outsider.tag('docs', 'private', versionId, { public: 'yes' })).rejects.toMatchObject({ status: 404 });
    await expect(outsider.s3.head('docs', 'private')).rejects.toMatchObject({ status: 404 });
    expect(await old.call({ method: 'GET', bucket: 'docs', key: 'private', query: { tagging: '' } })).toContain('>no<');
    expect((await third.s3.head('docs', 'private')).versionId).toBe(versionId);
  },
);

it("a server on a copy of an mts site's drives replicates nothing to MinIO, even while the original is stopped", async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('docs');
  await old.join([next]);
  await using copy = await next.startCopy();
  await copy.put('docs', 'test');
  const lastError = async () => (await copy.targets('docs'))[0]?.lastError?.message;
  await expect.poll(lastError, WAIT).toContain('second copy');
  await expect(copy.sites.editSite({}, true)).rejects.toThrow('second copy');
  await next.stop();
  await copy.stop().then(() => copy.start());
  await expect.poll(lastError, WAIT).toContain('not confirmed');
  await copy.sites.removeSites([], true);
  expect(await old.keys('docs')).toEqual([]);
  expect([(await old.sites.sites()).enabled, (await copy.sites.sites()).enabled]).toEqual([true, false]);
});

it(
  'a site that is restored from a backup made before it left and rejoined replicates nothing to MinIO while its mts peer is offline',
  { tags: ['soak'] },
  async () => {
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await using minio = await Member.start('minio', { program: MINIO });
    await a.makeBucket('docs');
    await a.join([b, minio]);
    await b.backUp();
    expect((await a.sites.removeSites(['b'], false)).errorDetail).toBeUndefined();
    await a.join([minio, b], true);
    await a.stop();
    await b.stop().then(() => b.start());
    await b.put('docs', 'current');
    await expect.poll(() => minio.keys('docs'), WAIT).toEqual(['current']);
    await b.restore();
    await b.put('docs', 'outdated');
    await expect.poll(async () => JSON.stringify(await b.targets('docs')), WAIT).toContain('No mts peer has confirmed');
    expect(await minio.keys('docs')).toEqual(['current']);
  },
);

it('if MinIO never finishes a resync, the status names the repair command that ends the wait for the missing versions', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const sites = [old, near, far];
  const work = async (): Promise<string> => (await pendingWork(sites)).join();
  await near.join([old, far]);
  for (const bucket of ['docs', 'logs']) await near.s3.createBucket(bucket);
  await expect.poll(work, WAIT).toBe('');
  await old.put('logs', 'app.log');
  await expect.poll(() => old.statusOf('logs', 'app.log'), WAIT).toBe('COMPLETED');
  await near.sites.removeSites(['far'], false);
  await far.s3.deleteBucket('logs', { force: true });

  old.gateway.refuses = /^PUT \S*bucket=logs\S*operation=configure-replication/;
  // The other mts site would send its replica.
  far.gateway.refuses = /^PUT \/logs\/app\.log[^]*x-mts-sender/;
  await near.join([old, far], true);
  const peer = (await old.sites.sites()).sites?.find(({ name }) => name === 'far');
  const resync = (): Promise<string> =>
    old.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, Buffer.from(JSON.stringify(peer)));
  expect(await resync().catch(String)).toMatch(/partial failure|all buckets resync failed/);
  old.gateway.refuses = undefined;
  await expect.poll(work, WAIT).toMatch(/waiting for .*app\.log.*mts replicate verify --repair old far/);
  await expect(resync()).rejects.toThrow('already in progress');

  const options = { withBytes: false, repair: true, signal: new AbortController().signal };
  for await (const line of compareSites(old.s3, far.s3, options)) void line;
  far.gateway.refuses = undefined;
  await expect.poll(work, WAIT).toBe('');
  expect(await far.keys('logs')).toEqual(['app.log']);
});
