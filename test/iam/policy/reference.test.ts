/** Compares the server's decisions with the reference evaluator. docs/access-control.md lists the differences. */
import { expect, it } from 'vitest';

import type { Clock } from '../../../src/base/index.js';
import {
  Authority,
  Directory,
  narrowingsOf,
  pathOf,
  validatePolicy,
  type Identities,
  type Rules,
} from '../../../src/iam/index.js';
import { Access } from '../../../src/s3/access/access.js';
import { AuthorizationContext } from '../../../src/s3/access/context.js';
import { parseTarget } from '../../../src/s3/request/query.js';
import type { RawRequest } from '../../../src/s3/request/request.js';
import { scaled } from '../../soak.js';
import { NO_SOURCES } from '../no-sources.js';
import { isAllowed, meetsConditions, namesAction, namesResource, type ReferenceStatement } from './aws-reference.js';
import { generatePolicies, PROBES, S3, USER, type Policies, type Probe } from './generated.js';

const documentOf = (Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });

function isAccepted(statement: ReferenceStatement, bucket?: string): boolean {
  try {
    validatePolicy(documentOf([statement]), bucket);
    return true;
  } catch {
    return false;
  }
}

/** An Allow for an action in the list also grants the action that names the list. */
const GRANTED_BY: Readonly<Record<string, readonly string[]>> = {
  's3:GetObject': ['s3:GetObjectVersion'],
  's3:ListBucketVersions': ['s3:ListBucket'],
};
const KEEPS_BUCKET = /^s3:(?:Create|Head|List|Get)/;

/** The reference decision, with the intended differences that grant more than AWS. */
function expected({ identity, bucket: ofBucket }: Policies, probe: Probe): boolean {
  const { action, awsActions, bucket, key, context } = probe;
  const isOnResource = (statement: ReferenceStatement): boolean => {
    const names = (...arns: string[]): boolean => namesResource(statement, arns, context);
    if (action.startsWith('s3:')) {
      if (key !== '') return names(`${S3}${bucket}/${key}`);
      const isByObjects = KEEPS_BUCKET.test(action) && statement.Principal === undefined;
      return isByObjects ? names(S3 + bucket, `${S3}${bucket}/`) : names(S3 + bucket);
    }
    const arn = action.startsWith('kms:') ? `arn:minio:kms:::${bucket}` : 'server';
    if (statement.Action?.some((one) => one.startsWith('admin:'))) return names(`${S3}/`);
    if (statement.Effect === 'Allow' && statement.NotResource?.some((one) => one.startsWith(S3))) return false;
    if (statement.Action?.some((one) => /^\*(?::\*)?$/.test(one)) && statement.Resource?.includes(`${S3}*`))
      return true;
    return names(arn);
  };
  const denials = ofBucket.filter(
    ({ Effect, Principal }) => Effect === 'Deny' && Principal?.AWS[0] !== 'bob' && bucket === 'docs' && probe.operation,
  );
  // A Deny of the action that stands in for AWS's applies too.
  return [...awsActions, ...(action === 's3:HeadBucket' ? [] : [action])].every((needed) =>
    isAllowed([...identity, ...denials], (statement) => {
      const others = statement.Action ? [action, ...((statement.Effect === 'Allow' && GRANTED_BY[action]) || [])] : [];
      return (
        [needed, ...others].some((one) => namesAction(statement, one)) &&
        isOnResource(statement) &&
        meetsConditions(statement, context)
      );
    }),
  );
}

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
  const who = authority.requester(USER, '');
  return async ({ operation, action, bucket, key, query, headers }) => {
    const request = {
      method: 'GET',
      target: parseTarget(`/${bucket}/${encodeURIComponent(key)}?${query}`),
      message: { headers, rawHeaders: [], socket: { remoteAddress: '10.1.2.3' } },
    } as unknown as RawRequest;
    if (operation !== undefined) return access.of(request, operation, who).may(action.slice('s3:'.length));
    const context = new AuthorizationContext(request, who, clock);
    return (
      context.decide((conditionValues) => authority.decide(who, { action, bucket, key, conditionValues })) === 'allowed'
    );
  };
}

const SEEDS = Array.from({ length: scaled(150, 10_000) }, (_, index) => index + 1);
const DEPTH = { timeout: scaled(360_000, 900_000) };

const describeCase = (seed: number, policies: Policies, { awsActions, bucket, key, context }: Probe): string =>
  `seed ${seed}: ${awsActions.join('+')} on ${bucket}/${key} with ${JSON.stringify([context, policies])}`;

/** These requests narrow under so many ordinary policies that no policy is reported for them. */
const isUnreported = ({ action, key }: Probe): boolean =>
  key.includes('${') || key.endsWith('/') || action.startsWith('kms:');

it(
  "allows what both AWS's and MinIO's rules allow, and reports each policy that grants less for it",
  DEPTH,
  async () => {
    const counts = { allowed: 0, narrowed: 0 };
    const wrong: string[] = [];
    for (const seed of SEEDS) {
      const policies = generatePolicies(seed, isAccepted);
      const [allows, allowedBefore] = [server(policies, 'aws'), server(policies, 'minio')];
      const reports = [
        ...narrowingsOf(documentOf(policies.identity)),
        ...narrowingsOf(documentOf(policies.bucket), true),
      ];
      for (const probe of PROBES) {
        const [now, before] = [await allows(probe), await allowedBefore(probe)];
        counts.allowed += Number(now);
        counts.narrowed += Number(before && !now);
        // The server refuses this with a check of its own.
        const isRefusedBefore = probe.awsActions.includes('s3:DeleteObjectVersion');
        if (now !== (before && expected(policies, probe))) wrong.push(`${now}: ${describeCase(seed, policies, probe)}`);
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

it('suggests corrected statements that the server accepts and no longer reports', DEPTH, () => {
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
});
