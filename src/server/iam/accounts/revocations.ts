/**
 * Silo, a fork of MinIO, records when a user or group was deleted, which revokes its older access keys, memberships and
 * policy attachments. This file keeps the revoked entries out of the directory (the in-memory index of identities), in
 * whatever order the stored IAM files (documents) are loaded.
 */
import { identityAt, pathOf, type Account, type Attachment, type Document, type Group } from './documents.js';
import { isGrantedAfter, isIssuedAfter, revokedUntil } from './silo-records.js';

/** The part of the directory that revocations concern. */
interface Entries {
  readonly accessKeys: ReadonlyMap<string, Account>;
  readonly temporary: ReadonlyMap<string, Account>;
  readonly groups: ReadonlyMap<string, Group>;
  readonly userAttachments: ReadonlyMap<string, Attachment>;
  readonly externalAttachments: ReadonlyMap<string, Attachment>;
  readonly groupAttachments: ReadonlyMap<string, Attachment>;
  groupsOf(user: string): readonly string[];
  derivedFrom(user: string): readonly string[];
}

interface Evictions {
  document(path: string): void;
  /** Replaces a group with one that has fewer members. */
  members(name: string, group: Group): void;
}

export class Revocations {
  /** By the path of a user or group: the time up to which everything derived from it is revoked. */
  readonly #untilNs = new Map<string, bigint>();
  /** The paths of stored documents that are revoked, and of groups that list revoked members. */
  readonly revoked = new Set<string>();

  constructor(
    private readonly entries: Entries,
    private readonly evict: Evictions,
  ) {}

  /** The paths of users and groups that have a revocation record. */
  get records(): readonly string[] {
    return [...this.#untilNs.keys()];
  }

  /** Called after the directory has applied a document. */
  learn(path: string, document: Document | undefined): void {
    this.revoked.delete(path);
    this.#untilNs.delete(path);
    if (document === undefined) return;
    const { kind, name = '' } = identityAt(path) ?? {};
    const untilNs = kind === 'user' || kind === 'group' ? revokedUntil(document) : undefined;
    if (untilNs !== undefined) {
      this.#untilNs.set(path, untilNs);
      for (const dependent of kind === 'user' ? this.#ofUser(name) : [pathOf.attachedToGroup(name)])
        this.#check(dependent);
    }
    if (this.#untilNs.size > 0) this.#check(path);
  }

  #ofUser(name: string): readonly string[] {
    return [
      pathOf.attachedToUser(name),
      pathOf.attachedToOutsider(name),
      ...this.entries.groupsOf(name).map(pathOf.group),
      ...this.entries.derivedFrom(name).flatMap((key) => [pathOf.accessKey(key), pathOf.temporary(key)]),
    ];
  }

  #check(path: string): void {
    const { entries } = this;
    const { kind, name = '' } = identityAt(path) ?? {};
    switch (kind) {
      case 'accessKey':
        return this.#checkAccount(path, entries.accessKeys.get(name));
      case 'temporary':
        return this.#checkAccount(path, entries.temporary.get(name));
      case 'attachedToUser':
        return this.#checkAttachment(path, entries.userAttachments.get(name), pathOf.user(name));
      case 'attachedToOutsider':
        return this.#checkAttachment(path, entries.externalAttachments.get(name), pathOf.user(name));
      case 'attachedToGroup':
        return this.#checkAttachment(path, entries.groupAttachments.get(name), pathOf.group(name));
      case 'group':
        return this.#checkGroup(path, name);
      default:
    }
  }

  #checkAccount(path: string, account: Account | undefined): void {
    if (account === undefined) return;
    if (!isIssuedAfter(account.sessionToken, this.#untilNs.get(pathOf.user(account.parent)))) this.#revoke(path);
  }

  #checkAttachment(path: string, attachment: Attachment | undefined, owner: string): void {
    if (attachment !== undefined && !isGrantedAfter(attachment.updatedAt, this.#untilNs.get(owner))) this.#revoke(path);
  }

  #checkGroup(path: string, name: string): void {
    const group = this.entries.groups.get(name);
    if (group === undefined) return;
    const members = group.members.filter((member) =>
      [path, pathOf.user(member)].every((owner) => isGrantedAfter(group.grants?.get(member), this.#untilNs.get(owner))),
    );
    if (members.length === group.members.length) return;
    this.evict.members(name, { ...group, members });
    this.revoked.add(path);
  }

  #revoke(path: string): void {
    this.evict.document(path);
    this.revoked.add(path);
  }
}
