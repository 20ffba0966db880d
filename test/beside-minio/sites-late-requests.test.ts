/** MinIO finishes an attempt to send a version with the state that it read before, even if that has changed since. */
import { expect, it, onTestFinished } from 'vitest';

import { Member, shortenTimers, skewClocks, UNPROXIED } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { Site } from '../support/servers/replication-site.js';
import { WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const settled = (members: readonly Member[]): Promise<void> =>
  expect.poll(() => pendingWork(members), WAIT).toEqual([]);

const tagsOn = async (site: Member, key: string, versionId: string): Promise<unknown> => {
  const headers = { ...UNPROXIED, 'x-amz-tagging-directive': 'ACCESS' };
  return (await site.s3.head('docs', key, { versionId, headers })).headers['x-amz-tagging'];
};

async function startResync(minio: Member, to: Member): Promise<void> {
  const peer = (await minio.sites.sites()).sites?.find(({ name }) => name === to.name);
  await minio.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, Buffer.from(JSON.stringify(peer)));
}

it("an mts site sends its tags again if MinIO reverted them while replicating the version, but does not overwrite tags that MinIO's clients changed", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  // The time that MinIO keeps for the reverted tags must not be later than the change.
  near.skewMs = far.skewMs = -20_000;
  await near.join([old, far]);
  await near.s3.createBucket('docs');
  await settled([old, near, far]);
  const tags = { 'x-amz-tagging': 'state=first' };
  const [reverted, changed] = [
    await old.put('docs', 'reverted', 'x', tags),
    await old.put('docs', 'changed', 'x', tags),
  ];
  const statusOf = async (key: string): Promise<unknown> =>
    (await old.s3.head('docs', key)).headers['x-amz-replication-status'];
  for (const key of ['reverted', 'changed']) await expect.poll(() => statusOf(key), WAIT).toBe('COMPLETED');
  await near.tag('docs', 'changed', changed, { state: 'second' });
  await expect.poll(() => tagsOn(old, 'changed', changed), WAIT).toBe('state=second');
  await old.tag('docs', 'changed', changed, { state: 'first' });
  await expect.poll(() => tagsOn(near, 'changed', changed), WAIT).toBe('state=first');

  const held = far.gateway.hold(/^HEAD \/docs\/reverted[^]*user-agent: MinIO/i);
  await startResync(old, far);
  const release = await held;
  old.gateway.refuses = /^HEAD \/docs\/reverted/;
  await near.tag('docs', 'reverted', reverted, { state: 'second' });
  await expect.poll(async () => (await near.targets('docs')).some(({ failing }) => failing.count > 0), WAIT).toBe(true);
  old.gateway.refuses = undefined;
  await settled([old, near, far]);
  release();
  await expect.poll(() => tagsOn(old, 'reverted', reverted), WAIT).toBe('state=first');
  await startResync(old, near);

  for (const one of [old, near, far]) {
    await expect.poll(() => tagsOn(one, 'reverted', reverted), WAIT).toBe('state=second');
    expect(await tagsOn(one, 'changed', changed), one.name).toBe('state=first');
  }
});

it.each(['MinIO', 'mts'])(
  'an mts site does not overwrite tags that a client has set back to their former value on MinIO while MinIO cannot replicate that change (version written on %s)',
  async (writer) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await site.join([old]);
    await site.s3.createBucket('docs');
    await settled([old, site]);
    const versionId = await (writer === 'mts' ? site : old).put('docs', 'job', 'x', { 'x-amz-tagging': 'state=first' });
    const statusOn = async (one: Member): Promise<unknown> =>
      (await one.s3.head('docs', 'job', { headers: UNPROXIED })).headers['x-amz-replication-status'];
    await expect.poll(() => statusOn(writer === 'mts' ? site : old), WAIT).toBe('COMPLETED');
    await site.tag('docs', 'job', versionId, { state: 'second' });
    await expect.poll(() => tagsOn(old, 'job', versionId), WAIT).toBe('state=second');
    await settled([old, site]);
    site.gateway.isCut = true;
    await old.tag('docs', 'job', versionId, { state: 'first' });
    // The first check, and the repeated one.
    for (let checks = 0; checks < 2; checks++) (await old.gateway.hold(/^HEAD \/docs\/job/))();
    expect(await tagsOn(old, 'job', versionId)).toBe('state=first');

    site.gateway.isCut = false;
    await expect
      .poll(() => Promise.all([old, site].map((one) => tagsOn(one, 'job', versionId))), WAIT)
      .toEqual(['state=first', 'state=first']);
  },
);

it("an mts site refuses MinIO's late replicas of a deleted null delete marker, and of the empty object that replaced it", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await old.makeBucket('docs');
  const versionId = await old.put('docs', 'hidden');
  await old.s3.setVersioning('docs', 'Suspended');
  await old.mark('docs', 'hidden');
  const [marker] = await old.versions('docs');
  await old.join([site]);
  const idsOn = async (one: Member): Promise<string[]> => (await one.versions('docs')).map((entry) => entry.versionId);
  await startResync(old, site);
  await expect.poll(() => idsOn(site), WAIT).toEqual(['null', versionId]);
  let placeholderTime = '';
  const record = (request: string): boolean => {
    placeholderTime ||= /^PUT \/docs\/hidden[^]*x-minio-source-mtime: (\S+)/i.exec(request)?.[1] ?? '';
    return false;
  };
  old.gateway.refuses = { test: record };
  await site.s3.delete('docs', 'hidden', { versionId: 'null' });
  await expect.poll(() => idsOn(old), WAIT).toEqual([versionId]);
  await settled([old, site]);

  const asMinio = new Site({ url: site.address.url, ...site.siteKey });
  onTestFinished(() => asMinio.close());
  const headers = {
    'x-minio-source-deletemarker': 'true',
    'x-minio-source-mtime': marker!.modifiedAt.toISOString(),
    'x-minio-source-replication-request': 'true',
    'x-amz-replication-status': 'REPLICA',
  };
  await asMinio.call({ method: 'DELETE', bucket: 'docs', key: 'hidden', query: { versionId: 'null' }, headers });
  const copy = (key: string, time: string): Promise<string> => {
    const replica = { 'x-minio-source-mtime': time, 'x-amz-replication-status': 'REPLICA' };
    const request = { bucket: 'docs', key, query: { versionId: 'null' }, headers: replica, body: Buffer.alloc(0) };
    return asMinio.call({ method: 'PUT', ...request });
  };
  await expect(copy('hidden', placeholderTime)).rejects.toMatchObject({ code: 'PreconditionFailed' });
  expect(await idsOn(site)).toEqual([versionId]);

  // Some build tools give files this time, and a converted object keeps it.
  await copy('old-file', '1970-01-01T00:00:01Z');
  expect(await site.keys('docs')).toEqual(['hidden', 'old-file']);
});

it('an mts site sends a rewritten folder object only after MinIO has completed its own deletion of it', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await site.join([old]);
  await site.s3.createBucket('docs');
  await site.put('docs', 'dir/', '');
  await settled([old, site]);
  const methods: string[] = [];
  const record = (request: string): boolean => {
    methods.push(...(/^\w+(?= \/docs\/dir\/\?versionId=null)/.exec(request) ?? []));
    return false;
  };
  old.gateway.refuses = { test: record };
  site.gateway.isCut = true;
  await old.s3.delete('docs', 'dir/');
  await site.put('docs', 'dir/', '', { 'x-amz-meta-state': 'second' });
  await expect.poll(() => methods.length, WAIT).toBeGreaterThan(1);
  expect(methods).not.toContain('PUT');

  site.gateway.isCut = false;
  await settled([old, site]);
  for (const one of [old, site])
    expect((await one.s3.head('docs', 'dir/', { headers: UNPROXIED })).headers['x-amz-meta-state']).toBe('second');
});
