/** What operators do with a removed site or a copy of one, and what joins and restores must make of it. */
import { expect } from 'vitest';

import { Admin } from '../../../../src/shared/client/admin/index.js';
import { isS3Error } from '../../../../src/shared/client/index.js';
import { Join, type JoinEffect } from '../../../../src/shared/client/join/index.js';
import { compareBuckets, s3Repairs, s3Side } from '../../../../src/shared/client/verify/index.js';
import { keyOf, setPolicy } from '../../sites/site.js';
import { confirmed } from '../../confirmed.js';
import { publicPolicy, retentionOf } from './documents.js';
import { UNPROXIED, type Member } from './member.js';

/** A user who exists only outside the members, and must never have access to them. */
export const OUTSIDER = 'outsider';

const eachVersion = async (
  site: Member,
  bucket: string,
  work: (key: string, versionId: string) => Promise<unknown>,
) => {
  for (const { key, versionId, isDeleteMarker } of await site.versions(bucket))
    if (!isDeleteMarker) await work(key, versionId);
};

const MISUSES: Readonly<Record<string, (site: Member) => Promise<unknown>>> = {
  'overwrites docs/one': (site) => site.put('docs', 'one', 'a test').then(() => site.mark('docs', 'one')),
  'hides docs': (site) => eachVersion(site, 'docs', (key) => site.s3.delete('docs', key)),
  'purges docs': (site) => eachVersion(site, 'docs', (key, versionId) => site.s3.delete('docs', key, { versionId })),
  'recreates share': (site) => site.s3.deleteBucket('share', { force: true }).then(() => site.s3.createBucket('share')),
  'opens share': (site) => site.putDocument('share', '', { policy: '' }, publicPolicy('share', OUTSIDER)),
  'shortens the retention': (site) => site.putDocument('vault', '', { 'object-lock': '' }, retentionOf(1)),
  'tags vault': (site) => eachVersion(site, 'vault', (key, id) => site.tag('vault', key, id, { state: 't0' })),
  'releases holds': (site) =>
    eachVersion(site, 'vault', (key, versionId) =>
      site.putDocument('vault', key, { 'legal-hold': '', versionId }, '<LegalHold><Status>OFF</Status></LegalHold>'),
    ),
  'replaces a null version': async (site) => {
    await new Admin(site.s3).setQuota('full', 0);
    await site.s3.setVersioning('full', 'Suspended');
    await site.put('full', 'old', 'a test');
  },
  'removes logs': (site) => site.s3.deleteBucket('logs', { force: true }),
  'grants access': (site) => site.putUser(keyOf(OUTSIDER)).then(() => setPolicy(site.s3, OUTSIDER, 'readwrite')),
};

/** Gives what was done. The members' expected state stays as it is. */
export async function misuse(site: Member, isChosen: () => boolean): Promise<string> {
  const done: string[] = [];
  for (const [name, run] of Object.entries(MISUSES).filter(isChosen))
    await run(site).then(
      () => done.push(name),
      (error: unknown) => expect(isS3Error(error), String(error)).toBe(true),
    );
  return done.join(', ');
}

export interface Contents {
  readonly buckets: readonly string[];
  /** `BUCKET/KEY VERSION TIME`. */
  readonly versions: readonly string[];
  readonly markers: readonly string[];
}

export async function contentsOf(site: Member): Promise<Contents> {
  const buckets = (await site.s3.listBuckets()).map(({ name }) => name);
  const contents = { buckets, versions: [] as string[], markers: [] as string[] };
  for (const bucket of buckets)
    for (const { key, versionId, modifiedAt, isDeleteMarker } of await site.versions(bucket))
      contents[isDeleteMarker ? 'markers' : 'versions'].push(`${bucket}/${key} ${versionId} ${modifiedAt.getTime()}`);
  return contents;
}

const without = (some: readonly string[], others: readonly string[]): string[] =>
  some.filter((one) => !others.includes(one));

/** Each version that the site had is still there, or in its quarantine, apart from folder objects and expiring logs. */
export async function expectNoLoss(site: Member, before: Contents): Promise<void> {
  const gone = without(before.versions, (await contentsOf(site)).versions).filter((one) => !/^logs|\/ null/.test(one));
  expect(
    without(
      gone.map((one) => one.replace(/ \d+$/, '')),
      await site.quarantined(),
    ),
    'lost versions',
  ).toEqual([]);
}

/** Plans the return of a site to settled members. Gives the check, for after the join, that just this has happened. */
export async function planReturn(
  members: readonly Member[],
  site: Member,
  replicatesExpiry: boolean,
): Promise<() => Promise<void>> {
  const member = members[0]!;
  const admin = new Admin(site.s3);
  await admin.deleteQuarantined(confirmed(await admin.listQuarantine()));
  const [theirs, own] = await Promise.all([contentsOf(member), contentsOf(site)]);
  const join = await Join.of(
    [...members, site].map(({ s3 }) => s3),
    { returning: [], replicatesExpiry },
  );
  const { changes } = await join.plan({ isComplete: true });
  const planned = (name: string, effect: JoinEffect): number =>
    changes.find((change) => change.site === name && change.effect === effect)?.count ?? 0;
  expect((await contentsOf(site)).versions, 'versions after the dry run').toEqual(own.versions);
  return async () => {
    const [theirsNow, ownNow] = await Promise.all([contentsOf(member), contentsOf(site)]);
    expect(without(theirs.versions, theirsNow.versions), 'versions that the members lost').toEqual([]);
    const keys = theirs.versions.map((one) => one.split(' ')[0]);
    expect(
      without(theirsNow.markers, theirs.markers).filter((one) => keys.includes(one.split(' ')[0])),
      'new markers',
    ).toEqual([]);
    await expectNoLoss(site, own);
    // The plan counts the first member's versions, and that site may have expired a log that another one still has.
    const isCounted = (one: string): boolean => !one.startsWith('logs/') || theirs.versions.includes(one);
    for (const [name, effect, actual] of [
      ['', 'bucketsAdded', without(theirsNow.buckets, theirs.buckets)],
      ['', 'versionsAdded', without(theirsNow.versions, theirs.versions)],
      [site.name, 'bucketsAdded', without(ownNow.buckets, own.buckets)],
      [site.name, 'bucketsRemoved', without(own.buckets, ownNow.buckets)],
      [site.name, 'versionsAdded', without(ownNow.versions, own.versions).filter(isCounted)],
      [site.name, 'versionsQuarantined', await site.quarantined()],
    ] as const)
      expect(actual, `${effect} on ${name || 'the members'}: ${JSON.stringify({ actual, changes })}`).toHaveLength(
        planned(name, effect),
      );
  };
}

/** True unless MinIO has recorded the delivery of its folder object, or lacks it. */
export async function isSendingFolder({ s3 }: Member): Promise<boolean> {
  const head = await s3.head('docs', 'dir/', { headers: UNPROXIED }).catch(() => undefined);
  return head !== undefined && !/COMPLETED|REPLICA/.test(String(head.headers['x-amz-replication-status']));
}

/**
 * MinIO's resync skips a null version of which the target has an earlier write, and never sends it afterwards.
 * Returns a log line for each repair.
 */
export async function repairFolder(writer: Member | undefined, members: readonly Member[]): Promise<string[]> {
  if (writer === undefined || writer.isMts) return [];
  const repairs: string[] = [];
  for (const site of members.filter(({ isMts }) => isMts))
    repairs.push(...(await repair(writer, site, 'docs', 'dir/')));
  return repairs;
}

async function repair(source: Member, target: Member, bucket: string, prefix: string): Promise<string[]> {
  const repairs: string[] = [];
  const options = { prefix, withBytes: false, repair: true, signal: new AbortController().signal };
  const [from, to] = [
    { s3: source.s3, bucket },
    { s3: target.s3, bucket },
  ];
  const sides = { source: s3Side(from.s3, bucket, options), target: s3Side(to.s3, bucket, options) };
  const planRepair = s3Repairs({ from, to, isJoined: true, signal: options.signal });
  for await (const line of compareBuckets({ ...sides, ...options, isMirrored: () => true, planRepair }))
    if ('key' in line) repairs.push(`${target.name}: repair of ${bucket}/${line.key} (${line.difference})`);
  return repairs;
}

const RESYNC_GAP_MS = 30_000;

/**
 * MinIO sends objects from before a join only with a resync. While the status of a site still names that command, the
 * returned function follows it: it repeats the resync, and repairs the waiting buckets if MinIO refuses. It returns log lines.
 */
export async function startMinioResyncs(members: readonly Member[]): Promise<() => Promise<string[]>> {
  const minio = members.find(({ isMts }) => !isMts);
  if (minio === undefined) return () => Promise.resolve([]);
  const start = async (site: Member): Promise<string> => {
    const peer = (await minio.sites.sites()).sites?.find(({ name }) => name === site.name);
    const body = Buffer.from(JSON.stringify(peer ?? {}));
    return minio.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, body).catch(String);
  };
  const sites = members.filter(({ isMts }) => isMts);
  for (const site of sites) await start(site);
  let startedMs = Date.now();
  return async () => {
    if (Date.now() - startedMs < RESYNC_GAP_MS) return [];
    startedMs = Date.now();
    const log: string[] = [];
    for (const site of sites) {
      const { incomplete = [] } = (await site.sites.sitesStatus({ buckets: 'true' })).mts!;
      const waiting = incomplete.filter(
        (one) => one.site === site.name && JSON.stringify(one).includes('resync start'),
      );
      if (waiting.length === 0) continue;
      const response = await start(site);
      log.push(`the resync to ${site.name} is repeated: ${response}`);
      if (response.includes('already in progress'))
        for (const { bucket } of waiting) log.push(...(await repair(minio, site, bucket, '')));
    }
    return log;
  };
}
