/** All accounts, groups and policies of a deployment, in memory, and which policies somebody has by them. */
import { BUILT_IN_DOCUMENTS, builtInPolicies } from '../policy/built-in.js';
import { parseStoredPolicy, type Policy } from '../policy/policy.js';
import {
  accountOf,
  attachmentOf,
  groupOf,
  policyDocumentOf,
  type Account,
  type Attachment,
  type Document,
  type Group,
} from './documents.js';

const BUILT_IN = builtInPolicies();

/** A policy with a name, as people read it. */
export interface StoredPolicy {
  readonly policy: Policy;
  readonly document: unknown;
  /** undefined for those that every server has, and where a release did not write it. */
  readonly createdAt: string | undefined;
  readonly updatedAt: string | undefined;
}

/** Documents of one kind, by what stands between the folder and the end of their path. */
class Shelf<T> {
  readonly values = new Map<string, T>();

  constructor(
    private readonly folder: string,
    private readonly end: string,
    private readonly read: (document: Document, name: string) => T | undefined,
    private readonly onChange: (name: string, before: T | undefined, now: T | undefined) => void = () => undefined,
  ) {}

  holds(path: string): boolean {
    return path.startsWith(this.folder) && path.endsWith(this.end);
  }

  get(name: string): T | undefined {
    return this.values.get(name);
  }

  /** False where it says nothing that can be used. */
  put(path: string, document: Document | undefined): boolean {
    const name = path.slice(this.folder.length, -this.end.length);
    const before = this.values.get(name);
    const now = document === undefined ? undefined : this.read(document, name);
    if (now === undefined) this.values.delete(name);
    else this.values.set(name, now);
    this.onChange(name, before, now);
    return now !== undefined;
  }
}

/** Members of a group, or derived accounts of a user: name -> all that have it. */
class Index {
  readonly #names = new Map<string, Set<string>>();

  add(name: string, value: string): void {
    const values = this.#names.get(name);
    if (values === undefined) this.#names.set(name, new Set([value]));
    else values.add(value);
  }

  remove(name: string, value: string): void {
    const values = this.#names.get(name);
    if (values?.delete(value) === true && values.size === 0) this.#names.delete(name);
  }

  of(name: string): readonly string[] {
    return [...(this.#names.get(name) ?? [])];
  }
}

export class Directory {
  readonly #groupsOf = new Index();
  readonly #derivedFrom = new Index();
  readonly #noteParent = (name: string, before: Account | undefined, now: Account | undefined): void => {
    if (before !== undefined) this.#derivedFrom.remove(before.parent, name);
    if (now !== undefined) this.#derivedFrom.add(now.parent, name);
  };
  readonly #users = new Shelf('users/', '/identity.json', accountOf);
  readonly #accessKeys = new Shelf('service-accounts/', '/identity.json', accountOf, this.#noteParent);
  readonly #temporary = new Shelf('sts/', '/identity.json', accountOf, this.#noteParent);
  readonly #groups = new Shelf<Group>('groups/', '/members.json', groupOf, (name, before, now) => {
    for (const member of before?.members ?? []) this.#groupsOf.remove(member, name);
    for (const member of now?.members ?? []) this.#groupsOf.add(member, name);
  });
  readonly #policies = new Shelf('policies/', '/policy.json', readPolicy);
  readonly #ofUsers = new Shelf('policydb/users/', '.json', attachmentOf);
  readonly #ofOutsiders = new Shelf('policydb/sts-users/', '.json', attachmentOf);
  readonly #ofGroups = new Shelf('policydb/groups/', '.json', attachmentOf);
  readonly #shelves: readonly Pick<Shelf<unknown>, 'holds' | 'put'>[] = [
    this.#users,
    this.#accessKeys,
    this.#temporary,
    this.#groups,
    this.#policies,
    this.#ofUsers,
    this.#ofOutsiders,
    this.#ofGroups,
  ];

  /** Takes a document as it is on the drives now; undefined: it is gone. False where nothing can be made of it. */
  learn(path: string, document: Document | undefined): boolean {
    const shelf = this.#shelves.find((one) => one.holds(path));
    return shelf === undefined || shelf.put(path, document);
  }

  account(accessKey: string): Account | undefined {
    return this.#users.get(accessKey) ?? this.#accessKeys.get(accessKey) ?? this.#temporary.get(accessKey);
  }

  get users(): ReadonlyMap<string, Account> {
    return this.#users.values;
  }

  /** Made for applications: they last until they are removed, or for as long as they were made for. */
  get accessKeys(): ReadonlyMap<string, Account> {
    return this.#accessKeys.values;
  }

  get temporary(): ReadonlyMap<string, Account> {
    return this.#temporary.values;
  }

  get groups(): ReadonlyMap<string, Group> {
    return this.#groups.values;
  }

  /** Without the built-in policies, unless a stored one replaces them. */
  get storedPolicies(): ReadonlyMap<string, StoredPolicy> {
    return this.#policies.values;
  }

  get userAttachments(): ReadonlyMap<string, Attachment> {
    return this.#ofUsers.values;
  }

  get outsiderAttachments(): ReadonlyMap<string, Attachment> {
    return this.#ofOutsiders.values;
  }

  get groupAttachments(): ReadonlyMap<string, Attachment> {
    return this.#ofGroups.values;
  }

  /** Groups that have a user as a member. */
  groupsOf(user: string): readonly string[] {
    return this.#groupsOf.of(user);
  }

  /** Access keys and temporary credentials with the rights of a user. */
  derivedFrom(user: string): readonly string[] {
    return this.#derivedFrom.of(user);
  }

  /** True for a disabled user and, as in MinIO, for a member of a disabled group. */
  isSuspended(user: string): boolean {
    return this.account(user)?.isEnabled === false || !this.#ownGroups(user).every((group) => this.#isEnabled(group));
  }

  #ownGroups(user: string): readonly string[] {
    return [...(this.account(user)?.groups ?? []), ...this.groupsOf(user)];
  }

  #isEnabled(group: string): boolean {
    return this.#groups.get(group)?.isEnabled !== false;
  }

  /** Names of the policies of a user and their groups; none if suspended. `others`: groups named by the credentials. */
  attachedTo(user: string, others: readonly string[]): readonly string[] {
    if (this.isSuspended(user)) return [];
    const groups = [...this.#ownGroups(user), ...others.filter((group) => this.#isEnabled(group))];
    return [
      ...((this.#ofUsers.get(user) ?? this.#ofOutsiders.get(user))?.policies ?? []),
      ...groups.flatMap((group) => this.#ofGroups.get(group)?.policies ?? []),
    ];
  }

  /** Those that exist: one that was deleted grants nothing, and takes nothing from the others. */
  policies(names: readonly string[]): readonly Policy[] {
    return [...new Set(names)].flatMap((name) => this.#policies.get(name)?.policy ?? BUILT_IN.get(name) ?? []);
  }

  /** With its text. */
  policy(name: string): StoredPolicy | undefined {
    const policy = BUILT_IN.get(name);
    const builtIn = policy && {
      policy,
      document: BUILT_IN_DOCUMENTS[name],
      createdAt: undefined,
      updatedAt: undefined,
    };
    return this.#policies.get(name) ?? builtIn;
  }

  get policyNames(): readonly string[] {
    return [...new Set([...BUILT_IN.keys(), ...this.#policies.values.keys()])].sort();
  }
}

function readPolicy(stored: Document): StoredPolicy | undefined {
  const document = policyDocumentOf(stored);
  const timeOf = (name: string): string | undefined =>
    document !== stored && typeof stored[name] === 'string' ? stored[name] : undefined;
  try {
    const policy = parseStoredPolicy(document);
    return { policy, document, createdAt: timeOf('CreateDate'), updatedAt: timeOf('UpdateDate') };
  } catch {
    return undefined;
  }
}
