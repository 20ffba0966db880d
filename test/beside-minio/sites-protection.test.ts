/** Settings, locks and deletions that MinIO would reset, drop or repeat as a peer of mts. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

import { generator } from '../support/fuzzing.js';
import { Member, ROOT, UNPROXIED } from '../support/models/sites/member.js';
import { retentionOf } from '../support/models/sites/documents.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const EXCLUDING =
  '<VersioningConfiguration><Status>Enabled</Status><ExcludedPrefixes><Prefix>tmp/</Prefix></ExcludedPrefixes>' +
  '</VersioningConfiguration>';
const REGION = { MINIO_SITE_REGION: 'eu-central-1' };

let minio: Member;
let mts: Member;

beforeAll(async () => {
  [minio, mts] = await Promise.all([
    Member.start('minio', { program: MINIO, env: { ...REGION, MINIO_SCANNER_SPEED: 'slowest' } }),
    Member.start('mts', { env: REGION }),
  ]);
  await minio.makeBucket('vault', true);
  await minio.putDocument('vault', '', { 'object-lock': '' }, retentionOf(30));
  await minio.s3.createBucket('docs');
  await minio.put('docs', 'existing');
  await minio.putDocument('docs', '', { versioning: '' }, EXCLUDING);
  await minio.iam.accessKeys.create({ ...keyOf('backup'), targetUser: ROOT.accessKey });
  expect(await minio.join([mts])).toBeUndefined();
});

afterAll(async () => {
  await Promise.all([minio, mts].map((site) => site[Symbol.asyncDispose]()));
});

it(
  'a site that joins MinIO refuses to delete a bucket whose objects it has not received yet, and the lock and versioning settings that the join reset are restored',
  { tags: ['soak'] },
  async () => {
    await expect(mts.s3.deleteBucket('docs')).rejects.toMatchObject({ code: 'BucketNotEmpty' });
    for (const site of [minio, mts]) {
      await expect.poll(() => site.setting('vault', 'object-lock'), WAIT).toContain('<Days>30</Days>');
      await expect.poll(() => site.setting('docs', 'versioning'), WAIT).toContain('<Prefix>tmp/</Prefix>');
    }
    await minio.versions('docs');
    await expect.poll(async () => (await mts.sites.sitesStatus({ buckets: 'true' })).mts?.incomplete, WAIT).toEqual([]);
    expect(await mts.keys('docs')).toEqual(['existing']);
  },
);

it(
  'if an mts site and MinIO change the legal hold and tags of a version independently, both end with the later change',
  { tags: ['exhaustive'] },
  async () => {
    await minio.makeBucket('cases', true);
    const versions = [
      { key: 'from-mts', versionId: await mts.put('cases', 'from-mts') },
      { key: 'from-minio', versionId: await minio.put('cases', 'from-minio') },
    ];
    const change = async (site: Member, holds: readonly string[]): Promise<void> => {
      for (const { key, versionId } of versions) {
        for (const hold of holds)
          await site.putDocument(
            'cases',
            key,
            { 'legal-hold': '', versionId },
            `<LegalHold><Status>${hold}</Status></LegalHold>`,
          );
        await site.tag('cases', key, versionId, { by: site.name });
      }
    };
    for (const site of [minio, mts]) await expect.poll(() => site.keys('cases'), WAIT).toHaveLength(2);
    await minio.stop();
    await change(mts, ['ON', 'OFF']);
    await mts.stop();
    await minio.start();
    await change(minio, ['ON']);
    await mts.start();
    await expect.poll(() => mts.isDrained('cases'), WAIT).toBe(true);
    for (const site of [minio, mts])
      for (const { key, versionId } of versions) {
        const { headers } = await site.s3.head('cases', key, { versionId, headers: UNPROXIED });
        const state = [headers['x-amz-object-lock-legal-hold'], await site.s3.tagsOf('cases', key, versionId)];
        expect.soft(state, `${key} on ${site.name}`).toEqual(['ON', { by: 'minio' }]);
      }
  },
);

it('a resync from mts does not overwrite tags that a client has set more recently on MinIO', async () => {
  await mts.makeBucket('tagged');
  const [untagged, retagged] = [await mts.put('tagged', 'untagged'), await mts.put('tagged', 'retagged')];
  await expect.poll(() => mts.isDrained('tagged'), WAIT).toBe(true);
  await mts.tag('tagged', 'retagged', retagged, { by: 'mts' });
  await expect.poll(() => minio.s3.tagsOf('tagged', 'retagged', retagged), WAIT).toEqual({ by: 'mts' });
  await expect.poll(() => mts.isDrained('tagged'), WAIT).toBe(true);
  // MinIO does not retry the change of a replica.
  mts.gateway.refuses = /^\w+ \/tagged\/\w/;
  await minio.tag('tagged', 'untagged', untagged, { by: 'minio' });
  await minio.tag('tagged', 'retagged', retagged, { by: 'minio' });
  const peer = (await mts.sites.sites()).sites?.find(({ name }) => name === 'minio');
  await mts.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, Buffer.from(JSON.stringify(peer)));
  const resync = async (): Promise<string> =>
    mts.call({ method: 'GET', bucket: 'tagged', query: { 'replication-reset-status': '' } });
  await expect.poll(resync, WAIT).toContain('Completed');
  mts.gateway.refuses = undefined;
  expect([
    await minio.s3.tagsOf('tagged', 'untagged', untagged),
    await minio.s3.tagsOf('tagged', 'retagged', retagged),
    await mts.s3.tagsOf('tagged', 'retagged', retagged),
  ]).toEqual([{ by: 'minio' }, { by: 'minio' }, { by: 'minio' }]);
});

it(
  'site replication with MinIO ends with the same delete markers after random writes on both sides',
  { tags: ['exhaustive'] },
  async () => {
    await mts.makeBucket('busy');
    // After the lost connections of the tests above, MinIO can count mts as offline. A new bucket then gets its rule only
    // from MinIO's healing, and the writes before that are not queued.
    await expect.poll(() => minio.setting('busy', 'replication'), WAIT).toContain('site-repl');
    const log: string[] = [];
    const write = async (site: Member, random: () => number): Promise<void> => {
      for (let step = 0; step < 80; step++) {
        const [key, choice] = [`key-${Math.floor(random() * 3)}`, random()];
        if (choice < 0.35) await site.put('busy', key);
        else if (choice < 0.7) {
          // MinIO loses its own marker if the key is deleted again while that marker is pending.
          await site.put('busy', key);
          log.push(`${site.name} marks ${await site.mark('busy', key)}`);
        } else {
          const listed = (await site.versions('busy')).filter((one) => one.key === key).slice(0, 3);
          const versionId = listed[Math.floor(random() * listed.length)]?.versionId;
          if (versionId === undefined) continue;
          await site.s3.delete('busy', key, { versionId });
          log.push(`${site.name} deletes ${versionId}`);
        }
      }
    };
    await Promise.all([write(minio, generator(1)), write(mts, generator(2))]);
    await vi.waitFor(
      async () => {
        const [there, here] = [await minio.versions('busy'), await mts.versions('busy')];
        const only = (name: string, some: typeof here, others: typeof here): string[] =>
          some
            .filter(({ versionId }) => !others.some((one) => one.versionId === versionId))
            .map(({ versionId }) => `only on ${name}: ${log.filter((line) => line.endsWith(versionId)).join('; ')}`);
        expect([...only('minio', there, here), ...only('mts', here, there)]).toEqual([]);
      },
      { ...WAIT, timeout: 30_000 },
    );
  },
);
