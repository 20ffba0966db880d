// @module-tag long
/**
 * Compares the server's decisions with the reference evaluators. docs/reference/policies.md lists the differences.
 */
import { expect, it } from 'vitest';

import type { Clock } from '../../../src/shared/base/index.js';
import { Authority, Directory, pathOf, type Identities } from '../../../src/server/iam/index.js';
import { Access } from '../../../src/server/s3/access/access.js';
import { AuthorizationContext } from '../../../src/server/s3/access/context.js';
import { parseTarget } from '../../../src/server/s3/request/query.js';
import type { RawRequest } from '../../../src/server/s3/request/request.js';
import { narrowingsOf, validatePolicy, type Rules } from '../../../src/shared/policy/index.js';
import { scaled } from '../../support/soak.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';
import type { ReferenceStatement } from '../../support/models/policy/aws-reference.js';
import { generatePolicies, PROBES, USER, type Policies, type Probe } from '../../support/models/policy/generated.js';
import { minioAllows } from '../../support/models/policy/minio-reference.js';
import { allowedOnMinio, allows, awsAllows } from '../../support/models/policy/oracle.js';

const documentOf = (Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });

function isAccepted(statement: ReferenceStatement, bucket?: string): boolean {
  try {
    validatePolicy(documentOf([statement]), bucket);
    return true;
  } catch {
    return false;
  }
}

const denialsFor = ({ bucket }: Policies, probe: Probe): readonly ReferenceStatement[] =>
  bucket.filter(
    ({ Effect, Principal }) =>
      Effect === 'Deny' && Principal?.AWS[0] !== 'bob' && probe.bucket === 'docs' && probe.operation,
  );

const clock = { now: () => Date.parse('2026-01-01T00:00:00Z') } as Clock;

function server({ identity, bucket: ofBucket }: Policies, policyRules: Rules): (probe: Probe) => Promise<boolean> {
  const directory = new Directory();
  directory.learn(pathOf.user(USER), { credentials: { accessKey: USER, secretKey: 'secret-key', status: 'on' } });
  directory.learn(pathOf.policy('own'), { Version: 1, Policy: documentOf(identity) });
  directory.learn(pathOf.attachedToUser(USER), { policy: 'own' });
  const root = { accessKey: 'root', secretKey: 'root-secret', policyRules };
  const authority = new Authority(root, { directory: () => directory } as Identities, clock, () => NO_SOURCES);
  const stored = new Map([['PolicyConfigJSON', Buffer.from(JSON.stringify(documentOf(ofBucket)))]]);
  const store = {
    bucketSettings: (name: string) => Promise.resolve({ documents: name === 'docs' ? stored : new Map() }),
  };
  const access = new Access(authority, store as never, clock);
  const who = authority.requester(USER, '', { isLocal: false });
  return async ({ operation, action, bucket, key, query, headers }) => {
    const request = {
      method: 'GET',
      target: parseTarget(`/${bucket}/${encodeURIComponent(key)}?${query}`),
      message: { headers, rawHeaders: [], socket: { remoteAddress: '10.1.2.3' } },
    } as unknown as RawRequest;
    if (operation !== undefined) return access.of(request, operation, who).may(action.slice('s3:'.length));
    const context = new AuthorizationContext(request, who, clock);
    const result = context.evaluate(action, (conditionValues) =>
      authority.evaluate(who, { action, bucket, key, conditionValues }),
    );
    return result.decision === 'allowed';
  };
}

/** These seeds have rare combinations of NotResource, or of ForAllValues with a negated operator. */
const RARE_SEEDS = [2220, 3067, 4145, 4244, 5638];
const seedsUpTo = (length: number): number[] => [
  ...new Set([...Array.from({ length }, (_, index) => index + 1), ...RARE_SEEDS]),
];
const SEEDS = seedsUpTo(scaled(75, 10_000));
const DEPTH = { timeout: scaled(360_000, 900_000) };

const describeCase = (seed: number, policies: Policies, { awsActions, bucket, key, context }: Probe): string =>
  `seed ${seed}: ${awsActions.join('+')} on ${bucket}/${key} with ${JSON.stringify([context, policies])}`;

/** So many ordinary policies allow these requests only on MinIO that the server reports no policy because of them. */
const isUnreported = ({ action, key }: Probe): boolean =>
  key.includes('${') || key.endsWith('/') || action.startsWith('kms:');

it(
  "the server allows a request exactly if both AWS's and MinIO's rules allow it, and reports each policy that therefore grants less than on MinIO",
  DEPTH,
  async () => {
    const counts = { allowed: 0, narrowed: 0 };
    const wrong: string[] = [];
    for (const seed of SEEDS) {
      const policies = generatePolicies(seed, isAccepted);
      const [byBoth, byMinio] = [server(policies, 'aws'), server(policies, 'minio')];
      const reports = [
        ...narrowingsOf(documentOf(policies.identity)),
        ...narrowingsOf(documentOf(policies.bucket), true),
      ];
      for (const probe of PROBES) {
        const [now, before] = [await byBoth(probe), minioAllows(policies.identity, probe)];
        const expected = before && awsAllows([...policies.identity, ...denialsFor(policies, probe)], probe);
        counts.allowed += Number(now);
        counts.narrowed += Number(before && !now);
        // The server refuses s3:DeleteObjectVersion in a separate check, so no report is expected for it.
        const isRefusedBefore = probe.awsActions.includes('s3:DeleteObjectVersion');
        if ((await byMinio(probe)) !== before) wrong.push(`MinIO's rules: ${describeCase(seed, policies, probe)}`);
        else if (now !== expected) wrong.push(`${now}: ${describeCase(seed, policies, probe)}`);
        else if (before && !now && reports.length === 0 && !isUnreported(probe) && !isRefusedBefore)
          wrong.push(`not reported: ${describeCase(seed, policies, probe)}`);
        else continue;
        break;
      }
    }
    expect(wrong.slice(0, 10)).toEqual([]);
    expect(counts.allowed).toBeGreaterThan(SEEDS.length * 10);
    expect(counts.narrowed).toBeGreaterThan(SEEDS.length);
  },
);

it(
  'the corrections suggested for a policy that grants less than on MinIO are accepted by the server, and are no longer reported',
  DEPTH,
  () => {
    let count = 0;
    const wrong: string[] = [];
    for (const seed of SEEDS) {
      const { identity, bucket: ofBucket } = generatePolicies(seed, isAccepted);
      for (const [statement, bucket] of [
        ...identity.map((one) => [one, undefined] as const),
        ...ofBucket.map((one) => [one, 'docs'] as const),
      ]) {
        const { corrected = [] } = narrowingsOf(documentOf([statement]), bucket !== undefined)[0] ?? {};
        count += corrected.length;
        const [left] = narrowingsOf(documentOf(corrected), bucket !== undefined);
        if (left !== undefined || !corrected.every((one) => isAccepted(one as ReferenceStatement, bucket)))
          wrong.push(`seed ${seed}: ${JSON.stringify([statement, corrected])} ${left?.reason ?? 'is refused'}`);
      }
    }
    expect(wrong.slice(0, 10)).toEqual([]);
    expect(count).toBeGreaterThan(SEEDS.length / 10);
  },
);

/** Names that a careless correction would reach: other buckets, and keys that end like a bucket's name. */
const NEIGHBORS: readonly Probe[] = PROBES.flatMap((probe): Probe[] => {
  if (probe.operation === undefined) return [probe];
  if (probe.key === 'a') return ['a-prod', 'docs'].map((key) => ({ ...probe, bucket: 'other', key }));
  return probe.key === '' && probe.bucket === 'docs' ? ['doc', 'other'].map((bucket) => ({ ...probe, bucket })) : [];
}).concat(
  PROBES.filter(({ action, key }) => action === 's3:PutObjectTagging' && key === 'a').map((probe) => ({
    ...probe,
    awsActions: [probe.action],
  })),
  PROBES.filter(({ action }) => action === 's3:CreateBucket').map((probe) => ({
    ...probe,
    action: 's3:ListAllMyBuckets',
    awsActions: ['s3:ListAllMyBuckets'],
    bucket: '',
  })),
);

it('no suggested correction of a policy grants more than the policy did on MinIO', DEPTH, () => {
  let count = 0;
  const wrong: string[] = [];
  for (const seed of seedsUpTo(scaled(600, 10_000))) {
    const { identity } = generatePolicies(seed, isAccepted);
    for (const { statement, corrected } of narrowingsOf(documentOf(identity))) {
      if (corrected === undefined) continue;
      count++;
      const changed = identity.toSpliced(statement, 1, ...(corrected as ReferenceStatement[]));
      const gained = [...PROBES, ...NEIGHBORS].find((one) => !allowedOnMinio(identity, one) && allows(changed, one));
      if (gained !== undefined)
        wrong.push(`${describeCase(seed, { identity, bucket: [] }, gained)} after ${JSON.stringify(corrected)}`);
    }
  }
  expect(wrong.slice(0, 10)).toEqual([]);
  expect(count).toBeGreaterThan(100);
});
