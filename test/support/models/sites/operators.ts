/** Checks that the return of a site does what its plan says, and loses no version. */
import { expect } from 'vitest';

import { Admin } from '../../../../src/shared/client/admin/index.js';
import { Join, type JoinEffect } from '../../../../src/shared/client/join/index.js';
import { confirmed } from '../../confirmed.js';
import type { Member } from './member.js';

interface Contents {
  readonly buckets: readonly string[];
  /** `BUCKET/KEY VERSION TIME`. */
  readonly versions: readonly string[];
  readonly markers: readonly string[];
}

async function contentsOf(site: Member): Promise<Contents> {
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
async function expectNoLoss(site: Member, before: Contents): Promise<void> {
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
