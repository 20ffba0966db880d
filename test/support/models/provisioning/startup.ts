/** A model of startup with a provisioning file, in which every grant is a fact. It shares no code with mts. */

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
  /** Changes a file without any effect on access. */
  readonly tag: string;
}

const subjectOf = (fact: string): string => fact.split(' ')[0]!;
const isAccount = (name: string): boolean => (ACCOUNTS as readonly string[]).includes(name);
const statement = (Effect: string, paths: readonly string[]): object => ({
  Effect,
  Action: ['s3:GetObject'],
  Resource: paths.map((path) => `arn:aws:s3:::data/${path}`),
});
const policyOf = (...Statement: object[]): object => ({ Version: '2012-10-17', Statement });

/** The document always allows one key that nobody requests, so that it has a statement. */
export function readingPolicy(subject: 'own' | 'anonymous', facts: ReadonlySet<string>): object {
  const paths = PREFIXES.filter((prefix) => facts.has(`${subject} reads ${prefix}`)).map((prefix) => `${prefix}/*`);
  return policyOf({ ...statement('Allow', ['unused', ...paths]), ...(subject === 'anonymous' && { Principal: '*' }) });
}

export function fileOf({ facts, secrets, tag }: Content): object {
  const attached = (holder: string): string[] => ['own', 'all'].filter((name) => facts.has(`${holder} has ${name}`));
  const account = (accessKey: string): object => ({
    accessKey,
    secretKey: secrets.get(accessKey),
    status: facts.has(`${accessKey} is enabled`) ? 'enabled' : 'disabled',
  });
  const users = USERS.filter((user) => secrets.has(user));
  return {
    buckets: [{ name: 'data', tags: { tag }, policy: readingPolicy('anonymous', facts) }],
    policies: [
      { name: 'own', policy: readingPolicy('own', facts) },
      { name: 'all', policy: policyOf(statement('Allow', ['*'])) },
      { name: 'deny', policy: policyOf(statement('Deny', ['a/*'])) },
    ],
    users: users.map((user) => ({
      ...account(user),
      policies: [...attached(user), ...(facts.has(`${user} lacks deny`) ? [] : ['deny'])],
    })),
    groups: [
      { name: 'team', members: users.filter((user) => facts.has(`${user} in team`)), policies: attached('team') },
    ],
    accessKeys: secrets.has(KEY) ? [{ ...account(KEY), user: 'ann' }] : [],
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
  #previous: Content | undefined;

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
  }

  isEdit(file: Content): boolean {
    return this.#previous === undefined || JSON.stringify(fileOf(file)) !== JSON.stringify(fileOf(this.#previous));
  }

  start(file: Content): void {
    if (!this.isEdit(file)) return;
    const created = new Set<string>();
    for (const account of ACCOUNTS) {
      const secret = file.secrets.get(account);
      if (secret === undefined || this.retired.has(`${account}:${secret}`)) continue;
      if (account === KEY && !this.secrets.has('ann')) continue;
      if (!this.secrets.has(account)) created.add(account);
      this.setSecret(account, secret);
    }
    for (const fact of FACTS.filter((one) => this.exists(one))) {
      const [now, before] = [says(file, fact), this.#previous && says(this.#previous, fact)];
      // A file that does not mention a user does not attach the Deny either, so the next one cannot have detached it.
      const isAdded = fact.endsWith('lacks deny') ? before === false : before !== true;
      if (now === false) this.set(fact, false);
      else if (now === true && (isAdded || created.has(subjectOf(fact)))) this.set(fact, true);
    }
    this.#previous = file;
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
