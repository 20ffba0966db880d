/**
 * The in-memory index of a deployment's accounts, groups, policies and policy attachments.
 *
 * A document is the stored file of one of these. It is lost if too few drives hold it to read it, although nobody has
 * deleted it.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import { BUILT_IN_DOCUMENTS, builtInPolicies, parseStoredPolicy, type Policy } from '../../../shared/policy/index.js';
import {
  accountOf,
  attachmentOf,
  groupOf,
  identityAt,
  pathOf,
  policyDocumentOf,
  type Account,
  type Attachment,
  type Document,
  type Group,
} from './documents.js';
import { Revocations } from './revocations.js';
import { isTombstone } from './silo-records.js';

const BUILT_IN = builtInPolicies();

/** A named policy. `document` is the JSON that it was parsed from. */
export interface StoredPolicy {
  readonly policy: Policy;
  readonly document: unknown;
  /** undefined for built-in policies and if the release that stored the policy omitted it. */
  readonly createdAt: string | undefined;
  readonly updatedAt: string | undefined;
}

/** Documents of one kind, keyed by the part of their path between `folder` and `end`. */
class DocumentMap<T> {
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

  /** Returns false if the document is missing or unusable. */
  put(path: string, document: Document | undefined): boolean {
    const name = path.slice(this.folder.length, -this.end.length);
    const now = document === undefined ? undefined : this.read(document, name);
    this.set(name, now);
    return now !== undefined;
  }

  set(name: string, now: T | undefined): void {
    const before = this.values.get(name);
    if (now === undefined) this.values.delete(name);
    else this.values.set(name, now);
    this.onChange(name, before, now);
  }
}

/** A multimap: user -> the user's groups or derived accounts. */
class Index {
  readonly #names = new Map<string, Set<string>>();

  add(name: string, value: string): void {
    getOrInsert(this.#names, name, () => new Set<string>()).add(value);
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
  readonly #users = new DocumentMap('users/', '/identity.json', accountOf);
  readonly #accessKeys = new DocumentMap('service-accounts/', '/identity.json', accountOf, this.#noteParent);
  readonly #temporary = new DocumentMap('sts/', '/identity.json', accountOf, this.#noteParent);
  readonly #groups = new DocumentMap<Group>('groups/', '/members.json', groupOf, (name, before, now) => {
    for (const member of before?.members ?? []) this.#groupsOf.remove(member, name);
    for (const member of now?.members ?? []) this.#groupsOf.add(member, name);
  });
  readonly #policies = new DocumentMap('policies/', '/policy.json', readPolicy);
  readonly #ofUsers = new DocumentMap('policydb/users/', '.json', attachmentOf);
  readonly #ofOutsiders = new DocumentMap('policydb/sts-users/', '.json', attachmentOf);
  readonly #ofGroups = new DocumentMap('policydb/groups/', '.json', attachmentOf);
  readonly #shelves: readonly Pick<DocumentMap<unknown>, 'holds' | 'put'>[] = [
    this.#users,
    this.#accessKeys,
    this.#temporary,
    this.#groups,
    this.#policies,
    this.#ofUsers,
    this.#ofOutsiders,
    this.#ofGroups,
  ];

  readonly users: ReadonlyMap<string, Account> = this.#users.values;
  /** Service accounts: valid until they are removed or expire. */
  readonly accessKeys: ReadonlyMap<string, Account> = this.#accessKeys.values;
  readonly temporary: ReadonlyMap<string, Account> = this.#temporary.values;
  readonly groups: ReadonlyMap<string, Group> = this.#groups.values;
  /** Without the built-in policies, unless a stored one replaces them. */
  readonly storedPolicies: ReadonlyMap<string, StoredPolicy> = this.#policies.values;
  readonly userAttachments: ReadonlyMap<string, Attachment> = this.#ofUsers.values;
  readonly externalAttachments: ReadonlyMap<string, Attachment> = this.#ofOutsiders.values;
  readonly groupAttachments: ReadonlyMap<string, Attachment> = this.#ofGroups.values;

  readonly revocations: Revocations = new Revocations(this, {
    document: (path) => void this.#put(path, undefined),
    members: (name, group) => this.#groups.set(name, group),
  });

  /**
   * By path: the policies, attachments and groups that the drives have lost. `doubtful`: the drives hold remains of the
   * document that are probably from a deletion, but could be from a loss. Such a document counts as deleted, with the
   * exceptions in `lossAffecting`.
   */
  readonly #losses = new Map<string, 'lost' | 'doubtful'>();
  readonly losses: ReadonlyMap<string, 'lost' | 'doubtful'> = this.#losses;

  /** The groups among `losses`, by name. The value is true if the group is certainly lost, and not just deleted. */
  readonly #lostGroups = new Map<string, boolean>();

  /** Increases with every change. */
  revision = 0;

  /** Applies a document's current content; undefined means deleted. Returns false if it is missing or unusable. */
  learn(path: string, document: Document | undefined): boolean {
    this.revision++;
    const isDeleted = document !== undefined && isTombstone(document);
    const isUsable = this.#put(path, isDeleted ? undefined : document);
    this.revocations.learn(path, document);
    return isUsable || isDeleted;
  }

  /**
   * Records whether the drives have lost a document.
   * @param loss undefined if the document is intact or counts as deleted. `doubtful`: see `#losses`. `ambiguous`: the
   * document looks lost, but a deletion by MinIO leaves the same remains. An `ambiguous` document is treated as `lost`,
   * except for a group (see `#lostGroupOf`).
   */
  setLoss(path: string, loss: 'lost' | 'ambiguous' | 'doubtful' | undefined): void {
    if (loss === undefined && !this.#losses.has(path)) return;
    if (loss === undefined) this.#losses.delete(path);
    else this.#losses.set(path, loss === 'ambiguous' ? 'lost' : loss);
    const { kind, name = '' } = identityAt(path) ?? {};
    if (kind !== 'group') return;
    if (loss === undefined) this.#lostGroups.delete(name);
    else this.#lostGroups.set(name, loss === 'lost');
  }

  #put(path: string, document: Document | undefined): boolean {
    const shelf = this.#shelves.find((one) => one.holds(path));
    return shelf === undefined || shelf.put(path, document);
  }

  account(accessKey: string): Account | undefined {
    return this.#users.get(accessKey) ?? this.#accessKeys.get(accessKey) ?? this.#temporary.get(accessKey);
  }

  /** Groups that have a user as a member. */
  groupsOf(user: string): readonly string[] {
    return this.#groupsOf.of(user);
  }

  /** The access keys and temporary credentials that inherit a user's permissions. */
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

  /**
   * The path of a lost document on which a user's permissions depend. Neither mts nor MinIO deletes a policy that is
   * attached to a built-in user or a group, so such a policy counts as lost even if its loss is `doubtful`.
   *
   * @param names the names of the policies that apply to the user
   */
  lossAffecting(user: string, others: readonly string[], names: readonly string[]): string | undefined {
    if (this.losses.size === 0) return undefined;
    const groups = [...this.#ownGroups(user), ...others.filter((group) => this.#isEnabled(group))];
    const attachments = [
      pathOf.attachedToUser(user),
      pathOf.attachedToOutsider(user),
      ...groups.map(pathOf.attachedToGroup),
    ];
    const inUse = [this.#ofUsers.get(user), ...groups.map((group) => this.#ofGroups.get(group))].flatMap(
      (attachment) => attachment?.policies ?? [],
    );
    return (
      [...attachments, ...names.map(pathOf.policy)].find((path) => this.losses.get(path) === 'lost') ??
      inUse.map(pathOf.policy).find((path) => this.losses.has(path)) ??
      this.#lostGroupOf(user, groups)
    );
  }

  /**
   * The path of a lost group that may contain the user. Its members are unknown, so any built-in user may be one. A
   * group that may instead have been deleted counts as lost only if its policy attachment still exists, because mts and
   * MinIO delete the attachment with the group.
   */
  #lostGroupOf(user: string, groups: readonly string[]): string | undefined {
    for (const [group, isCertain] of this.#lostGroups) {
      const isLost = isCertain || this.#ofGroups.get(group) !== undefined;
      if (isLost && (this.users.has(user) || groups.includes(group))) return pathOf.group(group);
    }
    return undefined;
  }

  /** Skips missing policies: a deleted one grants nothing and does not affect the others. */
  policies(names: readonly string[]): readonly Policy[] {
    return [...new Set(names)].flatMap((name) => this.#policies.get(name)?.policy ?? BUILT_IN.get(name) ?? []);
  }

  /** A stored or built-in policy, with the JSON that it was parsed from. */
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

function readPolicy(stored: Document, name: string): StoredPolicy | undefined {
  const document = policyDocumentOf(stored);
  const timeOf = (field: string): string | undefined =>
    document !== stored && typeof stored[field] === 'string' ? stored[field] : undefined;
  try {
    const policy: Policy = { ...parseStoredPolicy(document), origin: { kind: 'policy', name } };
    return { policy, document, createdAt: timeOf('CreateDate'), updatedAt: timeOf('UpdateDate') };
  } catch {
    return undefined;
  }
}
