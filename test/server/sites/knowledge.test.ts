/** What a site does while it knows too little: of an object, of a bucket's successor, or of a removed user. */
import { expect, it } from 'vitest';

import { runMts } from '../../support/clients/mts.js';
import { Member, ROOT, skewClocks, UNPROXIED } from '../../support/models/sites/member.js';
import { publicPolicy } from '../../support/models/sites/documents.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

const LONG = { tags: ['long'] };

/** Afterwards only `next` is online, and has not seen what `work` did on `site`. */
async function unseen(site: Member, next: Member, work: () => Promise<unknown>): Promise<void> {
  await next.stop();
  await work();
  await site.stop();
  await next.start();
}

const ids = async (site: Member, bucket: string): Promise<string[]> =>
  (await site.versions(bucket)).map(({ versionId }) => versionId);

it(
  'a site applies deletions to versions that are replicated to it later, and refuses deletions whose object lock it cannot check',
  LONG,
  async () => {
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await a.join([b]);
    await a.makeBucket('docs');
    await a.makeBucket('vault', true);
    await expect.poll(() => pendingWork([a, b]), WAIT).toEqual([]);
    expect(await a.mark('docs', 'never-written')).toBe('');
    let [hidden, deleted, locked] = ['', '', ''];
    await unseen(a, b, async () => {
      [hidden, deleted] = [await a.put('docs', 'hidden'), await a.put('docs', 'deleted')];
      locked = await a.put('vault', 'locked');
      await a.put('docs', 'folder/', '');
    });
    const marker = await b.mark('docs', 'hidden');
    await b.s3.delete('docs', 'deleted', { versionId: deleted });
    await b.s3.delete('docs', 'folder/');
    const refused = b.call({ method: 'DELETE', bucket: 'vault', key: 'locked', query: { versionId: locked } });
    await expect(refused).rejects.toMatchObject({ code: 'ServiceUnavailable' });

    const alias = b.address.url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`);
    const status = await runMts(['admin', 'replicate', 'status', 'b'], { MC_HOST_b: alias });
    expect(status).toMatchObject({ code: 1, stdout: expect.stringContaining('not compared with a') as string });
    expect(status.stdout).not.toContain('in sync');

    await a.start();
    for (const site of [a, b]) {
      await expect.poll(() => ids(site, 'docs'), WAIT).toEqual([marker, hidden]);
    }
  },
);

it('a re-created bucket or user inherits nothing from the deleted one of the same name', LONG, async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  await a.makeBucket('share');
  await a.putDocument('share', '', { policy: '' }, publicPolicy('share'));
  await a.put('share', 'deleted');
  await a.iam.users.add('anna', 'first-secret');
  await expect.poll(() => a.isDrained('share'), WAIT).toBe(true);
  let added = '';
  await unseen(a, b, async () => {
    await a.s3.deleteBucket('share', { force: true });
    await a.s3.createBucket('share');
    added = await a.put('share', 'added');
    await a.iam.users.remove('anna');
    await a.iam.users.add('anna', keyOf('anna').secretKey);
    await a.iam.policies.attach(['readwrite'], { user: 'anna' });
  });
  const survivor = await b.put('share', 'survivor');

  await a.start();
  for (const site of [a, b]) {
    await expect.poll(() => ids(site, 'share'), WAIT).toEqual([added, survivor]);
    expect(await site.setting('share', 'policy')).toBe('');
    await expect.poll(() => site.accepts(keyOf('anna')), WAIT).toBe(true);
  }
});

it('a site replaces a folder object that a site with a fast clock has written', LONG, async () => {
  skewClocks();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  await a.makeBucket('docs');
  a.skewMs = 600_000;
  for (const [writer, reader] of [
    [a, b],
    [b, a],
  ] as const) {
    await writer.put('docs', 'dir/', '', { 'x-amz-meta-writer': writer.name });
    const read = async () =>
      (await reader.s3.head('docs', 'dir/', { headers: UNPROXIED })).headers['x-amz-meta-writer'];
    await expect.poll(read, WAIT).toBe(writer.name);
  }
});
