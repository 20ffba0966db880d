/**
 * A policy that a command sends to MinIO decides requests as it is written, also after a restart, or is refused before
 * anything changes. MTS_TEST_SEED selects other generated policies.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { BUILT_IN_DOCUMENTS } from '../../src/shared/policy/index.js';
import { rawRequest, request, type RawResponse } from '../support/clients/requester.js';
import { mtsOn } from '../support/clients/run-doctor.js';
import { temporaryFolder } from '../support/folders.js';
import type { ReferenceStatement } from '../support/models/policy/aws-reference.js';
import { generateStatements, isAllowedAsWritten } from '../support/models/policy/spellings.js';
import { TYPICAL_POLICIES } from '../support/models/policy/typical.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { Random } from '../support/transfers/random.js';
import { until } from '../support/wait.js';
import { RELEASES } from './releases.js';

const SEED = process.env['MTS_TEST_SEED'];
const GENERATED = SEED === undefined ? scaled(12, 100) : 150;
/** Each run has a server of its own, because the export that `apply` reads grows with the policies. */
const RUNS = Array.from({ length: SEED === undefined ? scaled(1, 3) : 1 }, (_, index) => index + 1);
const ROOT = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const USER = { accessKey: 'reader', secretKey: 'reader-secret' };
const KEY = { accessKey: 'limited', secretKey: 'limited-secret' };

type Holder = 'policy' | 'bucket' | 'key';

/** The IAM policy and the bucket of a case are both named after the case's `name`. */
interface Case {
  readonly name: string;
  readonly holder: Holder;
  readonly isApplied: boolean;
  readonly statements: readonly ReferenceStatement[];
  /** Undefined if it is correct both to accept and to refuse the policy. */
  readonly isAccepted?: boolean;
}

const LISTS = { Effect: 'Allow', Action: ['s3:ListBucket'], Resource: ['*'] } as const;
const listsIf = (operator: string, key: string, ...values: string[]): ReferenceStatement => ({
  ...LISTS,
  Condition: { [operator]: { [key]: values } },
});

/** MinIO refuses or changes each of these policies if it is sent unmodified. */
const KNOWN: readonly (readonly [Holder, isAccepted: boolean, ...ReferenceStatement[]])[] = [
  ['policy', true, LISTS],
  ['bucket', true, listsIf('IpAddress', 'aws:SourceIp', '2001:db8:1:2::7')],
  ['policy', true, listsIf('NumericEquals', 's3:max-keys', '010')],
  ['policy', true, LISTS, { ...listsIf('NumericGreaterThanIfExists', 's3:max-keys', '9'), Effect: 'Deny' }],
  ['bucket', true, LISTS, { ...listsIf('Bool', 'aws:SecureTransport', 'False'), Effect: 'Deny' }],
  ['policy', false, { Effect: 'Deny', NotAction: ['s3:Get*'], Resource: ['arn:aws:s3:::archive/*'] }],
  ['policy', false, listsIf('StringEquals', 's3:prefix', 'a b'), listsIf('StringEquals', 's3:prefix', 'a', 'b')],
  ['key', true, listsIf('IpAddress', 'aws:SourceIp', '2001:db8:1:2::7')],
];

function casesOf(random: Random): Case[] {
  const known = KNOWN.flatMap(([holder, isAccepted, ...written], index) =>
    (index < 2 || holder === 'key' ? [true, false] : [index % 2 === 1]).map((isApplied) => {
      const statements = written.map((one) => ({ ...one, ...(holder === 'bucket' && { Principal: { AWS: ['*'] } }) }));
      return { name: `known-${index}-${isApplied}`, holder, isApplied, isAccepted, statements };
    }),
  );
  const generated = Array.from({ length: GENERATED }, (_, index): Case => {
    const [name, holder] = [`case-${index}`, index % 25 === 24 ? 'key' : random.pick(['policy', 'bucket'])] as const;
    const statements = generateStatements(random, name, holder === 'bucket');
    return { name, holder, isApplied: random.chance(0.6), statements };
  });
  // An access key makes each export of an old release slow.
  return [...known, ...generated].sort((a, b) => Number(a.holder === 'key') - Number(b.holder === 'key'));
}

const PROBES = [
  ['', {}, '10.1.2.3'],
  ['', { prefix: 'dir/', 'max-keys': '10' }, '2001:db8:1:2::7'],
  ['', { prefix: '010', 'max-keys': '8' }, '2001:db8:1:2::8'],
  ['', { prefix: 'a', 'max-keys': '9' }, '2001:db8:9::1'],
  ['', { prefix: 'DIR/', 'max-keys': '51' }, '10.1.9.9'],
  ['top', {}, '2001:db8:1:2::7'],
  ['top', {}, '2001:db8:9::1'],
  ['dir/deep', {}, '10.1.2.3'],
  ['dir/deep', {}, '192.0.2.1'],
] as const;

const send = ({ port }: ServerProcess, method: string, target: string): Promise<RawResponse> =>
  request(port, { method, target, headers: { 'content-length': '0' }, ...ROOT, timeMs: Date.now() });

async function expectDecisions(minio: ServerProcess, one: Case): Promise<void> {
  const { name, holder, statements } = one;
  const attachment = `isGroup=false&policyName=${holder === 'policy' ? name : 'readwrite'}&userOrGroup=reader`;
  expect((await send(minio, 'PUT', `/minio/admin/v3/set-user-or-group-policy?${attachment}`)).status).toBe(200);
  for (const [index, [key, query, address]] of PROBES.entries()) {
    const referer = index % 2 === 0 ? undefined : 'https://a/b';
    const spec = {
      method: 'GET',
      target: key === '' ? `/${name}?${String(new URLSearchParams(query))}`.replace(/\?$/, '') : `/${name}/${key}`,
      headers: { host: '127.0.0.1', 'x-forwarded-for': address, ...(referer && { referer }) },
    };
    const { status } = await (holder === 'bucket'
      ? rawRequest(minio.port, spec)
      : request(minio.port, { ...spec, ...(holder === 'key' ? KEY : USER), timeMs: Date.now() }));
    const context = {
      ...Object.fromEntries(Object.entries(query).map(([field, value]) => [`s3:${field}`, [value]])),
      ...(referer && { 'aws:Referer': [referer] }),
      'aws:SourceIp': [address],
      'aws:SecureTransport': ['false'],
      'aws:CurrentTime': ['2100-01-01T00:00:00Z'],
    };
    const action = key === '' ? 's3:ListBucket' : 's3:GetObject';
    const isAllowed = isAllowedAsWritten(statements, { action, bucket: name, key, context });
    expect.soft(status, `${spec.target} from ${address} under ${JSON.stringify(one)}`).toBe(isAllowed ? 200 : 403);
  }
}

/** Returns true if the policy was accepted. */
async function store(minio: ServerProcess, path: string, one: Case): Promise<boolean> {
  const { name, holder, isApplied, statements } = one;
  for (const target of ['', '/top', '/dir/deep']) await send(minio, 'PUT', `/${name}${target}`);
  const policy = { Version: '2012-10-17', Statement: statements };
  const file = {
    buckets: [{ name, tags: { applied: 'yes' }, ...(holder === 'bucket' && { policy }) }],
    ...(holder === 'policy' && { policies: [{ name, policy }] }),
    ...(holder === 'key' && { accessKeys: [{ ...KEY, user: USER.accessKey, policy }] }),
  };
  writeFileSync(path, JSON.stringify(isApplied ? file : policy));
  const commands = {
    policy: ['admin', 'policy', 'create', 'srv', name, path],
    bucket: ['anonymous', 'set-json', path, `srv/${name}`],
    key: ['admin', 'accesskey', 'edit', 'srv', KEY.accessKey, '--policy', path],
  };
  const { code, stderr } = await mtsOn(minio, isApplied ? ['apply', '--yes', 'srv', path] : commands[holder]);
  const title = `${stderr} for ${JSON.stringify(one)}`;
  if (one.isAccepted !== undefined) expect.soft(code === 0, title).toBe(one.isAccepted);
  if (code !== 0) {
    const targets = [`/${name}?tagging`, `/${name}?policy`, `/minio/admin/v3/info-canned-policy?name=${name}`];
    for (const target of targets) expect.soft((await send(minio, 'GET', target)).status, title).toBe(404);
  } else if (isApplied)
    expect.soft((await mtsOn(minio, ['apply', '--dry-run', '--exit-code', 'srv', path])).code, title).toBe(0);
  return code === 0;
}

const ORDINARY = {
  ...Object.fromEntries(Object.entries(BUILT_IN_DOCUMENTS).map(([name, policy]) => [`copy of ${name}`, policy])),
  ...Object.fromEntries(
    Object.entries({
      ...TYPICAL_POLICIES,
      administrator: [{ Effect: 'Allow', Action: '*', Resource: '*' }],
      'all keys': [{ Effect: 'Allow', Action: 'kms:*', Resource: '*' }],
      diagnosis: [{ Effect: 'Allow', Action: 'admin:ServerInfo', Resource: '*' }],
      office: [listsIf('IpAddress', 'aws:SourceIp', '192.0.2.0/24', '203.0.113.7', '2001:DB8:1234:5678::/64')],
      contractor: [listsIf('DateLessThan', 'aws:CurrentTime', '2020-06-30T23:59:59.999Z')],
      'only TLS': [{ ...listsIf('Bool', 'aws:SecureTransport', 'false'), Effect: 'Deny', Action: 's3:*' }],
      teams: [listsIf('ForAnyValue:StringEquals', 'jwt:groups', 'sales', 'support')],
    }).map(([name, Statement]) => [name, { Version: '2012-10-17', Statement }]),
  ),
};

it.each(RELEASES.flatMap((release) => RUNS.map((run) => ({ ...release, run }))))(
  'a policy that mts sends to MinIO $date is enforced as written, or is refused beforehand (run $run)',
  { timeout: 900_000 },
  async ({ program, run }) => {
    using folder = temporaryFolder('stored-policies');
    const [drive, path] = [join(folder.toString(), 'drive'), join(folder.toString(), 'input.json')];
    await using minio = await ServerProcess.start([drive], { MINIO_CI_CD: '1', MINIO_BROWSER: 'off' }, { program });
    const policies = Object.entries(ORDINARY).map(([name, policy]) => ({ name: name.replaceAll(' ', '-'), policy }));
    writeFileSync(path, JSON.stringify({ users: [USER], policies }));
    await until(async () => (await send(minio, 'GET', '/minio/admin/v3/list-canned-policies')).status === 200);
    expect.soft(await mtsOn(minio, ['apply', 'srv', path])).toMatchObject({ code: 0, stderr: '' });
    await mtsOn(minio, ['admin', 'user', 'add', 'srv', USER.accessKey, USER.secretKey]);

    const [cases, accepted] = [casesOf(new Random(SEED ?? `stored policies${run > 1 ? run : ''}`)), [] as Case[]];
    for (const one of cases) {
      if (!(await store(minio, path, one))) continue;
      accepted.push(one);
      await expectDecisions(minio, one);
    }
    expect(accepted.length).toBeGreaterThan(cases.length / 3);

    await minio.end('SIGKILL');
    await minio.start();
    await until(async () => (await send(minio, 'GET', '/minio/admin/v3/user-info?accessKey=reader')).status === 200);
    for (const one of accepted) if (one.holder !== 'key') await expectDecisions(minio, one);
    expect((await mtsOn(minio, ['export', 'srv'])).code).toBe(0);
  },
);
