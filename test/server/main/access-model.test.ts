// @module-tag long
/**
 * Real requests on every route, under exact and generated policies. The table of routes and the oracle share no code with
 * the server.
 */
import { expect, it } from 'vitest';

import { ADMIN_CALLS, KMS_CALLS } from '../../../src/server/admin/routes.js';
import { operations } from '../../../src/server/s3/operations.js';
import { validatePolicy } from '../../../src/shared/policy/index.js';
import type { ReferenceStatement } from '../../support/models/policy/aws-reference.js';
import { S3, type Need } from '../../support/models/policy/oracle.js';
import { generator } from '../../support/fuzzing.js';
import { IS_SOAK, scaled } from '../../support/soak.js';
import { AccessServer, policyOf } from '../../support/servers/access-fixture.js';
import { ADMIN_ROUTES, DEPENDENT_ROUTES } from '../../support/models/access/admin-routes.js';
import { SFTP_ROUTES, WEBSITE_ROUTES } from '../../support/models/access/front-ends.js';
import {
  ACCESS_KEY,
  EVERYTHING,
  generatePolicies,
  TEMPORARY,
  USER,
  type Policies,
} from '../../support/models/access/policies.js';
import { ROUTES, type Call, type Route } from '../../support/models/access/routes.js';
import { NOTHING, OPEN, World } from '../../support/models/access/world.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(12, 1000) }, (_, index) => FIRST_SEED + index);
const REQUESTS_PER_SEED = 24;
const DEPTH = { timeout: scaled(600_000, 3_600_000) };

function isAccepted(statement: ReferenceStatement, bucket?: string): boolean {
  try {
    validatePolicy(policyOf(statement), bucket);
    return true;
  } catch {
    return false;
  }
}

/** Sends one request, and describes it if the response differs from the oracle's or the simulator's decision. */
async function check(
  world: World,
  requester: string,
  [operation, build]: Route,
  [first, second]: readonly [number, number],
): Promise<{ readonly isAllowed: boolean; readonly faults: readonly string[] }> {
  const object = world.objects[first]!;
  const call = build(object, world.objects[second]!);
  const expected = world.expects(requester, call);
  // The simulator takes the first action of these operations for the whole operation.
  const isWhole = operation === 'ListBuckets' || operation === 'GetObjectAttributes';
  const simulated = await world.simulates(requester, isWhole ? call.needs.slice(0, 1) : call.needs);
  const isAllowed = await world.sends(requester, call, object);
  const name = `${operation} by "${requester}" (${JSON.stringify([call.target, call.headers, call.upload])})`;
  const dissenters = Object.entries({ oracle: expected, simulator: simulated }).filter(
    ([, said]) => said !== isAllowed,
  );
  return {
    isAllowed,
    faults: dissenters.map(([who]) => `${name} was ${isAllowed ? 'allowed' : 'denied'} against the ${who}`),
  };
}

it('the model in this test has a route for each operation of the server', () => {
  expect(new Set(ROUTES.map(([operation]) => operation))).toEqual(new Set(operations.map((row) => row.operation)));
});

/** A statement for exactly one action on one resource. The user's own folder is named by a variable. */
const exactly = (Effect: 'Allow' | 'Deny', { action, bucket, key }: Need): ReferenceStatement => ({
  Effect,
  Action: [action],
  Resource: [S3 + (bucket || '*') + (key && `/${key.replace(`${USER}/`, '${aws:username}/')}`)],
});

const LAYERS = [
  ['user', USER],
  ['session', ACCESS_KEY],
  ['session', TEMPORARY],
] as const;

interface Case {
  readonly layer: keyof Policies;
  readonly requester: string;
  readonly statements: readonly ReferenceStatement[];
  /** Absent if another action or resource may imply the missing permission. The reference model then decides. */
  readonly isAllowed?: boolean;
}

/**
 * Returns a case with exactly the needed permissions, and a case for each way to lack one of them. `turn` varies the
 * kind of policy and the requester from route to route.
 */
function casesOf({ needs, isAny }: Call, turn: number): Case[] {
  const versions = needs.filter(({ awsActions }) => awsActions.includes('s3:DeleteObjectVersion'));
  const all = [
    ...needs.slice(0, isAny ? 1 : undefined),
    ...versions.map((need) => ({ ...need, action: 's3:DeleteObjectVersion' })),
  ];
  const grants = all.map((need) => exactly('Allow', need));
  const layers = LAYERS.filter((_, at) => (IS_SOAK && all.length > 1) || at === turn % LAYERS.length);
  return layers.flatMap(([layer, requester]) => [
    { layer, requester, statements: grants, isAllowed: true },
    ...all.flatMap((need, at): Case[] => {
      const denial = exactly('Deny', need);
      const byBucket = { ...denial, Principal: { AWS: [USER] } };
      const others = grants.filter((_, other) => other !== at);
      // The folder of `adam` is not that of `ada`, and a key is not a prefix.
      const key = need.key.startsWith('adam/') ? `${USER}/*` : need.key.slice(0, -1);
      return [
        { layer: turn % 2 === 0 ? layer : 'group', requester, statements: [EVERYTHING, denial], isAllowed: false },
        { layer, requester, statements: [...others, key === '' ? NOTHING : exactly('Allow', { ...need, key })] },
        ...(need.bucket === 'docs' && isAccepted(byBucket, 'docs')
          ? [{ layer: 'bucket', requester, statements: [byBucket], isAllowed: false } as const]
          : []),
      ];
    }),
  ]);
}

it(
  'the server allows each route with exactly the permissions that it needs, and denies it without any one of them',
  DEPTH,
  async () => {
    const world = await World.open();
    const faults: string[] = [];
    for (const [index, route] of ROUTES.entries())
      // The bucket with a policy is the target of a copy, and then its source.
      for (const objects of (
        [
          [0, 6],
          [6, 0],
        ] as const
      ).slice(0, route[0].includes('Copy') ? 2 : 1)) {
        const call = route[1](world.objects[objects[0]]!, world.objects[objects[1]]!);
        for (const { layer, requester, statements, isAllowed } of casesOf(call, index)) {
          await world.store({ ...OPEN, [layer]: statements });
          const result = await check(world, requester, route, objects);
          const wrong = result.isAllowed === (isAllowed ?? result.isAllowed) ? [] : [`${route[0]} proves nothing`];
          faults.push(
            ...[...result.faults, ...wrong].map((fault) => `${fault} with ${layer} ${JSON.stringify(statements)}`),
          );
        }
        expect(faults).toEqual([]);
      }
  },
);

it(
  'the server allows the same requests as a reference model while user, group, session and bucket policies change',
  DEPTH,
  async () => {
    const world = await World.open();
    // Requests for objects have more ways to go wrong.
    const routes = ROUTES.flatMap((route) =>
      Array<Route>(/Bucket|Configuration|Block/.test(route[0]) ? 1 : 4).fill(route),
    );
    const faults: string[] = [];
    let allowed = 0;
    for (const seed of SEEDS) {
      const next = generator(seed);
      const below = (count: number): number => Math.floor(next() * count);
      const chosen = Array.from({ length: REQUESTS_PER_SEED }, () => routes[below(routes.length)]!);
      const [sample] = world.objects;
      const actions = chosen.flatMap(([, build]) =>
        build(sample!, sample!).needs.flatMap((need) => [need.action, ...need.awsActions]),
      );
      const policies = generatePolicies(next, actions, isAccepted);
      await world.store(policies);
      for (const route of chosen) {
        const requester = [USER, USER, ACCESS_KEY, TEMPORARY, ''][below(route[0] === 'PostObject' ? 4 : 5)]!;
        // Most requests go to the bucket that has a policy.
        const first = below(next() < 0.5 ? 4 : 8);
        const result = await check(world, requester, route, [first, (first + 1 + below(7)) % 8]);
        allowed += Number(result.isAllowed);
        faults.push(...result.faults.map((fault) => `seed ${seed}: ${fault} with ${JSON.stringify(policies)}`));
      }
    }
    expect(faults.slice(0, 5)).toEqual([]);
    const share = allowed / (SEEDS.length * REQUESTS_PER_SEED);
    expect(share).toBeGreaterThan(0.2);
    expect(share).toBeLessThan(0.8);
  },
);

it('the server allows the same SFTP operations and website requests as a reference model', DEPTH, async () => {
  const world = await World.open();
  for (const [index, route] of SFTP_ROUTES.entries()) {
    const cases = casesOf(route[1](world.objects[0]!, world.objects[6]!), index % 2);
    // Temporary credentials cannot log in.
    for (const { layer, requester, statements, isAllowed } of cases.filter((one) => one.requester !== TEMPORARY)) {
      await world.store({ ...OPEN, [layer]: statements });
      const result = await check(world, requester, route, [0, 6]);
      expect(result, `${route[0]} with ${JSON.stringify(statements)}`).toEqual({
        faults: [],
        isAllowed: isAllowed ?? result.isAllowed,
      });
    }
  }
  const routes = [...SFTP_ROUTES, ...WEBSITE_ROUTES];
  const actions = routes.flatMap(([, build]) =>
    build(world.objects[0]!, world.objects[6]!).needs.map(({ action }) => action),
  );
  const outcomes = new Set<string>();
  for (const seed of SEEDS) {
    const next = generator(seed);
    const policies = generatePolicies(next, actions, isAccepted);
    await world.store(policies);
    for (const route of routes) {
      const requester = WEBSITE_ROUTES.includes(route) ? '' : next() < 0.5 ? USER : ACCESS_KEY;
      const { faults, isAllowed } = await check(world, requester, route, [Math.floor(next() * 5), 6]);
      expect(faults, `seed ${seed}: ${JSON.stringify(policies)}`).toEqual([]);
      outcomes.add(`${route[0]} ${isAllowed}`);
    }
  }
  expect(outcomes.size).toBe(2 * routes.length);
});

it('the server refuses each admin route to a user who has every action but those of the route', async () => {
  const listed = ADMIN_ROUTES.flatMap(({ requests }) =>
    requests.map(({ method, target }) => `${method} ${target.replace(/^\/minio\/\w+\/v\d\/|\?.*/g, '')}`),
  );
  const served = [...ADMIN_CALLS, ...KMS_CALLS].filter(({ path }) => !DEPENDENT_ROUTES.test(path));
  expect(served.map(({ method, path }) => `${method} ${path}`).filter((route) => !listed.includes(route))).toEqual([]);

  const server = await AccessServer.start();
  const everything = ['admin:*', 'kms:*'].map((Action) => ({ Effect: 'Allow', Action }));
  const ada = await server.addUser(USER, ...everything);
  const faults: string[] = [];
  for (const { actions, requests } of ADMIN_ROUTES) {
    const policy = policyOf(...everything, { Effect: 'Deny', Action: actions });
    expect((await server.admin('PUT', `add-canned-policy?name=${USER}`, policy)).status).toBe(200);
    for (const { method, target } of requests)
      if ((await server.status(ada, method, target)) !== 403) faults.push(`${method} ${target}`);
  }
  expect(faults).toEqual([]);
});
