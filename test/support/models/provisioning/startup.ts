/**
 * A model of `mts apply` and of a server start with a provisioning file. It represents each grant as a statement that
 * is true or false, such as `ann in team` (see `FACTS`). It shares no code with mts.
 */

export const USERS = ['ann', 'bob'] as const;
/** The access key belongs to ann. */
export const KEY = 'annkey';
export const ACCOUNTS = [...USERS, KEY] as const;
export const PREFIXES = ['a', 'b', 'c'] as const;

/**
 * `HOLDER has POLICY`: the policy is attached. `USER lacks deny`: the policy that denies the prefix `a` is not attached.
 * `own reads PREFIX` and `anonymous reads PREFIX`: the policy `own`, or that of the bucket, allows the prefix.
 */
export const FACTS: readonly string[] = [
  ...USERS.flatMap((user) => ['has own', 'has all', 'lacks deny', 'in team'].map((fact) => `${user} ${fact}`)),
  'team has own',
  'team has all',
  ...ACCOUNTS.map((account) => `${account} is enabled`),
  ...PREFIXES.flatMap((prefix) => [`own reads ${prefix}`, `anonymous reads ${prefix}`]),
];

export interface Content {
  readonly facts: ReadonlySet<string>;
  /** By account. A file without an account does not mention it, except in the members of the group. */
  readonly secrets: ReadonlyMap<string, string>;
  /** By prefix: the days after which its objects expire. */
  readonly days: ReadonlyMap<string, number>;
  readonly flaws: ReadonlySet<string>;
  /** Changes a file without any effect on access. */
  readonly tag: string;
}

/**
 * Mistakes in a file that the server refuses: an unknown policy for a user or group, an unknown member or tier, an
 * access key that expires too late, and bucket encryption.
 */
export const FLAWS = [...USERS, 'team', 'member', 'tier', 'expiration', 'encryption'] as const;

const subjectOf = (fact: string): string => fact.split(' ')[0]!;
const isAccount = (name: string): boolean => (ACCOUNTS as readonly string[]).includes(name);
const statement = (Effect: string, paths: readonly string[]): object => ({
  Effect,
  Action: ['s3:GetObject'],
  Resource: paths.map((path) => `arn:aws:s3:::data/${path}`),
});
const policyOf = (...Statement: object[]): object => ({ Version: '2012-10-17', Statement });

/** A named policy always allows one key that nobody requests, so that it has a statement. */
export function readingPolicy(subject: 'own' | 'anonymous', facts: ReadonlySet<string>): object {
  const paths = PREFIXES.filter((prefix) => facts.has(`${subject} reads ${prefix}`)).map((prefix) => `${prefix}/*`);
  if (subject === 'own') return policyOf(statement('Allow', ['unused', ...paths]));
  return paths.length > 0 ? policyOf({ ...statement('Allow', paths), Principal: '*' }) : {};
}

export function fileOf({ facts, secrets, days, flaws, tag }: Content): object {
  const ifFlawed = <T>(flaw: string, item: T): T[] => (flaws.has(flaw) ? [item] : []);
  const attached = (holder: string): string[] => [
    ...['own', 'all'].filter((name) => facts.has(`${holder} has ${name}`)),
    ...ifFlawed(holder, 'unknown'),
  ];
  const statusOf = (name: string): string => (facts.has(`${name} is enabled`) ? 'enabled' : 'disabled');
  const account = (name: string): object => ({ accessKey: name, secretKey: secrets.get(name), status: statusOf(name) });
  const rule = (ID: string, action: object): object => ({ ID, Status: 'Enabled', Filter: { Prefix: ID }, ...action });
  const Rules = [
    ...[...days].map(([prefix, Days]) => rule(prefix, { Expiration: { Days } })),
    ...ifFlawed('tier', rule('cold', { Transition: { Days: 1, StorageClass: 'COLD' } })),
  ];
  const [encryption] = ifFlawed('encryption', {
    Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }],
  });
  const [expiration] = ifFlawed('expiration', '2999-01-01');
  const users = USERS.filter((user) => secrets.has(user));
  const members = [...users.filter((user) => facts.has(`${user} in team`)), ...ifFlawed('member', 'nobody')];
  return {
    buckets: [
      { name: 'data', tags: { tag }, policy: readingPolicy('anonymous', facts), lifecycle: { Rules }, encryption },
    ],
    policies: [
      { name: 'own', policy: readingPolicy('own', facts) },
      { name: 'all', policy: policyOf(statement('Allow', ['*'])) },
      { name: 'deny', policy: policyOf(statement('Deny', ['a/*'])) },
    ],
    users: users.map((user) => ({
      ...account(user),
      policies: [...attached(user), ...(facts.has(`${user} lacks deny`) ? [] : ['deny'])],
    })),
    groups: [{ name: 'team', members, policies: attached('team') }],
    accessKeys: secrets.has(KEY) ? [{ ...account(KEY), user: 'ann', expiration }] : [],
  };
}

/** Undefined if the file does not say whether the fact holds. */
function says({ facts, secrets }: Content, fact: string): boolean | undefined {
  if (!isAccount(subjectOf(fact)) || secrets.has(subjectOf(fact))) return facts.has(fact);
  return fact.endsWith('in team') ? false : undefined;
}

export class Model {
  readonly facts = new Set<string>();
  readonly secrets = new Map<string, string>();
  /** As `ACCOUNT:SECRET`. */
  readonly retired = new Set<string>();
  days: Content['days'] = new Map();

  set(fact: string, holds: boolean): void {
    if (holds) this.facts.add(fact);
    else this.facts.delete(fact);
  }

  exists(fact: string): boolean {
    return !isAccount(subjectOf(fact)) || this.secrets.has(subjectOf(fact));
  }

  /** Without a secret, removes the account. */
  setSecret(account: string, secret?: string): void {
    if (this.secrets.has(account) && this.secrets.get(account) !== secret)
      this.retired.add(`${account}:${this.secrets.get(account)}`);
    if (secret !== undefined) return void this.secrets.set(account, secret);
    this.secrets.delete(account);
    for (const fact of FACTS) if (subjectOf(fact) === account) this.facts.delete(fact);
    if (account === 'ann') this.setSecret(KEY);
  }

  apply(file: Content): void {
    for (const [account, secret] of file.secrets) this.setSecret(account, secret);
    for (const fact of FACTS) this.set(fact, says(file, fact) ?? this.facts.has(fact));
    this.days = file.days;
  }

  #isRetired(account: string, secret: string): boolean {
    return this.secrets.get(account) !== secret && this.retired.has(`${account}:${secret}`);
  }

  #isDeclined(fact: string): boolean {
    const isEmergency = fact.startsWith('anonymous') || (fact.endsWith('is enabled') && this.exists(fact));
    return isEmergency && !this.facts.has(fact);
  }

  /** The entries for which `mts apply` needs a confirmation, once the bucket has objects. */
  confirmations(file: Content): string[] {
    const names = [
      ...[...file.facts].filter((fact) => says(file, fact) === true && this.#isDeclined(fact)).map(subjectOf),
      ...[...file.secrets].flatMap(([account, secret]) => (this.#isRetired(account, secret) ? account : [])),
      ...[...file.days].flatMap(([prefix, days]) => (days < (this.days.get(prefix) ?? Infinity) ? 'data' : [])),
    ];
    return [...new Set(names.map((name) => (name === 'anonymous' ? 'data' : name)))].sort();
  }

  /**
   * Returns the part of the file that takes effect at server start, without the changes that are skipped or refused.
   */
  accepted(file: Content): Content {
    const secrets = new Map<string, string>();
    for (const account of ACCOUNTS) {
      const [wanted, current] = [file.secrets.get(account), this.secrets.get(account)];
      const secret = wanted !== undefined && this.#isRetired(account, wanted) ? current : wanted;
      // A new key is not created without its user, or without its expiration.
      const isImpossible = account === KEY && !current && (!secrets.has('ann') || file.flaws.has('expiration'));
      if (secret !== undefined && !isImpossible) secrets.set(account, secret);
    }
    // An unknown policy in the list of a user or group may be meant as a Deny. Such a list therefore only removes
    // permissions, and grants none.
    const isWithheld = (fact: string): boolean =>
      file.flaws.has(subjectOf(fact)) &&
      / (has|lacks) /.test(fact) &&
      !(this.facts.has(fact) || (fact.endsWith('lacks deny') && !this.exists(fact)));
    const facts = new Set([...file.facts].filter((fact) => !this.#isDeclined(fact) && !isWithheld(fact)));
    const days = [...file.days].flatMap(([prefix, wanted]) => {
      const current = this.days.get(prefix);
      return current === undefined ? [] : [[prefix, Math.max(current, wanted)] as const];
    });
    return { facts, secrets, days: new Map(days), flaws: new Set(), tag: file.tag };
  }

  /** @param account undefined for an anonymous request */
  reads(prefix: string, account?: string): boolean {
    const { facts } = this;
    if (account === undefined) return facts.has(`anonymous reads ${prefix}`);
    const user = account === KEY ? 'ann' : account;
    if (![user, account].every((name) => facts.has(`${name} is enabled`))) return false;
    if (prefix === 'a' && !facts.has(`${user} lacks deny`)) return false;
    return [user, ...(facts.has(`${user} in team`) ? ['team'] : [])].some(
      (holder) =>
        facts.has(`${holder} has all`) || (facts.has(`${holder} has own`) && facts.has(`own reads ${prefix}`)),
    );
  }
}
