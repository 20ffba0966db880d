/** Generates provisioning files, and models their effect and the access that results. It shares no code with mts. */
import type { Random } from '../../transfers/random.js';

export type Entry = Record<string, unknown>;
export const SECTIONS = ['buckets', 'policies', 'users', 'groups', 'accessKeys'] as const;
/** Entries by name. A file has some of their fields, and a server's state has all. */
export type State = Record<(typeof SECTIONS)[number], Record<string, Entry>>;

export const emptyState = (): State => ({ buckets: {}, policies: {}, users: {}, groups: {}, accessKeys: {} });

/** Policies decide on these keys of the bucket `data`. */
export const KEYS = ['a', 'b', 'c', 'd'];
export const TARGET_ARN = 'arn:minio:sqs::HOOK:webhook';
const SECRETS = ['00123456', '1.000000e3', 'a: b #c "d"', 'pässwörd/+=&', '*anchor!tag'];

interface Statement {
  readonly Effect: string;
  readonly Resource?: readonly string[];
}

const some = <T>(random: Random, items: readonly T[], share = 0.5): T[] => items.filter(() => random.chance(share));

function policyOf(random: Random, more: Entry = {}): Entry {
  const keys = random.shuffled(KEYS);
  const statement = (Effect: string, names: readonly string[]): Entry => ({
    Effect,
    ...more,
    Action: ['s3:GetObject'],
    Resource: names.map((key) => `arn:aws:s3:::data/${key}`),
  });
  const denials = random.chance(0.4) ? [statement('Deny', keys.slice(-1))] : [];
  return { Version: '2012-10-17', Statement: [statement('Allow', keys.slice(0, random.between(1, 3))), ...denials] };
}

function settingsOf(random: Random, name: string, isMts: boolean): Entry {
  const count = (): number => random.between(1, 3);
  const rule = (ID: string): Entry => ({
    ID,
    Status: random.pick(['Enabled', 'Disabled']),
    ...random.pick([
      {},
      { Filter: { Prefix: '010/' } },
      { Filter: { And: { Prefix: 'a&b', Tags: [{ Key: 'k', Value: 'true' }] } } },
    ]),
    ...random.pick([{ Expiration: { Days: count() } }, { NoncurrentVersionExpiration: { NoncurrentDays: count() } }]),
  });
  const removable = {
    quota: { size: count() * 2 ** 30 },
    tags: { team: random.pick(['007', 'no', 'a b']) },
    lifecycle: { Rules: ['one', 'two'].slice(0, count()).map(rule) },
    encryption: {
      Rules: [
        {
          ApplyServerSideEncryptionByDefault: random.pick([
            { SSEAlgorithm: 'AES256' },
            { SSEAlgorithm: 'aws:kms', KMSMasterKeyID: 'key' },
          ]),
        },
      ],
    },
    notifications: {
      QueueConfigurations: [
        { QueueArn: TARGET_ARN, Events: ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'].slice(0, count()) },
      ],
    },
    ...(name === 'data' && { policy: policyOf(random, { Principal: { AWS: ['*'] } }) }),
    ...(isMts && {
      cors: { CORSRules: [{ AllowedOrigins: [`https://${count()}.example`], AllowedMethods: ['GET'] }] },
      website: { IndexDocument: { Suffix: `index${count()}.html` } },
    }),
  };
  const settings = Object.fromEntries(
    some(random, Object.entries(removable), 0.6).map(([field, value]) => [field, random.chance(0.2) ? {} : value]),
  );
  if (name !== 'locked')
    return random.chance(0.5)
      ? settings
      : { ...settings, versioning: { Status: random.pick(['Enabled', 'Suspended']) } };
  const Rule = { DefaultRetention: { Mode: 'GOVERNANCE', Days: count() } };
  return { ...settings, objectLock: { ObjectLockEnabled: 'Enabled', ...(random.chance(0.7) && { Rule }) } };
}

/**
 * Generates a valid file for a server in this state. Some files change little, so that the tests also cover changes
 * that are applied without a temporary deny-all policy (a hold).
 */
export function generateFile(random: Random, state: State, isMts: boolean): State {
  const file = emptyState();
  const share = random.pick([0.3, 0.6, 0.9]);
  const known = (section: keyof State): string[] => Object.keys({ ...state[section], ...file[section] });
  const declare = (
    section: keyof State,
    names: readonly string[],
    entry: (name: string, old?: Entry) => Entry,
  ): void => {
    for (const name of names)
      if (random.chance(name in state[section] ? share : 0.8)) file[section][name] = entry(name, state[section][name]);
  };
  const optional = (fields: Entry): Entry => Object.fromEntries(some(random, Object.entries(fields), 0.7));
  const status = (): string => (random.chance(0.15) ? 'disabled' : 'enabled');
  const secret = (old?: Entry): Entry => (old && random.chance(0.8) ? {} : { secretKey: random.pick(SECRETS) });
  declare('buckets', ['data', 'locked'], (name) => settingsOf(random, name, isMts));
  declare('policies', ['first', 'second', '1234'], () => ({ policy: policyOf(random) }));
  declare('users', ['ann', 'true', 'c@d.example'], (_, old) => ({
    ...secret(old),
    ...optional({ status: status(), policies: some(random, known('policies')) }),
  }));
  declare('groups', ['staff', 'team two'], () =>
    optional({ status: status(), members: some(random, known('users')), policies: some(random, known('policies')) }),
  );
  if (known('users').length > 0)
    declare('accessKeys', ['KEY1', 'KEY2'], (_, old) => ({
      user: old?.['user'] ?? random.pick(known('users')),
      ...secret(old),
      ...optional({
        status: status(),
        description: random.pick(['one', 'two']),
        policy: random.chance(0.3) ? {} : policyOf(random),
      }),
    }));
  return file;
}

export const documentOf = (file: State): Entry =>
  Object.fromEntries(
    SECTIONS.map((section) => [
      section,
      Object.entries(file[section]).map(([name, entry]) => ({
        [section === 'users' || section === 'accessKeys' ? 'accessKey' : 'name']: name,
        ...entry,
      })),
    ]),
  );

const listIn = (entry: Entry | undefined, field: string): string[] => [entry?.[field] ?? []].flat() as string[];

/** Sorts lists and fields, and drops what is empty. */
export function normal(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normal).sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, member]) => [name, normal(member)] as const);
  return Object.fromEntries(fields.filter(([, member]) => member && !['{}', '[]'].includes(JSON.stringify(member))));
}

export function applied(before: State, file: State, prunes: boolean): State {
  const state = structuredClone(before);
  for (const section of SECTIONS)
    for (const [name, entry] of Object.entries(file[section])) {
      const defaults = section === 'buckets' || section === 'policies' ? {} : { status: 'enabled' };
      const implied = 'objectLock' in entry && { versioning: { Status: 'Enabled' } };
      state[section][name] = normal({ ...defaults, ...state[section][name], ...implied, ...entry }) as Entry;
    }
  if (!prunes) return state;
  const mentioned = (entries: Record<string, Entry>, field: string): string[] =>
    Object.values(entries).flatMap((entry) => listIn(entry, field));
  const prune = (section: keyof State, ...kept: readonly string[]): void => {
    state[section] = Object.fromEntries(
      Object.entries(state[section]).filter(([name]) => name in file[section] || kept.includes(name)),
    );
  };
  prune('accessKeys');
  prune('groups');
  prune('users', ...mentioned(file.groups, 'members'), ...mentioned(file.accessKeys, 'user'));
  prune('policies', ...mentioned(state.users, 'policies'), ...mentioned(state.groups, 'policies'));
  for (const [name, group] of Object.entries(state.groups))
    state.groups[name] = normal({
      ...group,
      members: listIn(group, 'members').filter((user) => user in state.users),
    }) as Entry;
  return state;
}

type Credentials = readonly [accessKey: string, secretKey: string];

/**
 * Whether the credentials may read an object. An empty access key means an anonymous request. MinIO applies bucket
 * policies only to anonymous requests.
 */
export function mayRead(state: State, [accessKey, secretKey]: Credentials, key: string, isMts: boolean): boolean {
  const effects = (...holders: readonly (Entry | undefined)[]): string[] =>
    holders
      .flatMap((holder) => (holder?.['policy'] as { Statement: Statement[] } | undefined)?.Statement ?? [])
      .flatMap(({ Effect, Resource }) =>
        Resource?.some((arn) => arn.endsWith(`/${key}`) || arn.endsWith('*')) ? Effect : [],
      );
  const allows = (found: readonly string[]): boolean => found.includes('Allow') && !found.includes('Deny');
  const ofBucket = effects(state.buckets['data']);
  if (accessKey === '') return allows(ofBucket);
  const account = state.accessKeys[accessKey] ?? state.users[accessKey];
  if (account?.['secretKey'] !== secretKey || (isMts && ofBucket.includes('Deny'))) return false;
  if ('policy' in account && !allows(effects(account))) return false;
  const [user = accessKey] = listIn(account, 'user');
  const holders = [
    account,
    state.users[user]!,
    ...Object.values(state.groups).filter((group) => listIn(group, 'members').includes(user)),
  ];
  if (holders.some(({ status }) => status === 'disabled')) return false;
  return allows(
    effects(...holders.flatMap((holder) => listIn(holder, 'policies')).map((name) => state.policies[name])),
  );
}

export type Probe = readonly [Credentials, key: string];

/** Returns every combination of an object key with credentials that exist in one of these states. */
export function probesOf(...states: readonly State[]): Probe[] {
  const accounts = states.flatMap(({ users, accessKeys }) => Object.entries({ ...users, ...accessKeys }));
  const all = new Map(
    accounts.map(([name, { secretKey }]): [string, Credentials] => [
      `${name} ${String(secretKey)}`,
      [name, String(secretKey)],
    ]),
  );
  return [['', ''] as const, ...all.values()].flatMap((credentials) => KEYS.map((key): Probe => [credentials, key]));
}
