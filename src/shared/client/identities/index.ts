/** The admin API for users, groups, policies, access keys and identity providers. */
import { errorMessage } from '../../base/index.js';
import { writeZip, type SealKind } from '../../encoding/index.js';
import { responseBytes } from '../admin/response.js';
import { isS3Error } from '../errors.js';
import { withStorablePolicies } from '../policy-writes.js';
import type { S3 } from '../s3.js';
import { AccessKeys } from './access-keys.js';
import { archiveReader, withKeyDetails, type ArchiveReader } from './archive.js';
import { IdentityCalls } from './calls.js';
import { Groups } from './groups.js';
import type { PeerWait } from './peer-policies.js';
import { PeerSites } from './peer-sites.js';
import { Policies } from './policies.js';
import { IdentityProviders } from './providers.js';
import { Users } from './users.js';

export { newCredentials } from './access-keys.js';
export { archiveReader } from './archive.js';
export { ldapLogin } from './ldap-login.js';
export type * from './access-keys.js';
export type { ExportedEntry } from './archive.js';
export type * from './groups.js';
export type { PeerWait } from './peer-policies.js';
export type * from './policies.js';
export type * from './providers.js';
export type * from './users.js';

/** The result of importing an archive. */
export type ImportReport = Readonly<Partial<Record<'skipped' | 'removed' | 'added' | 'failed', ImportedEntries>>>;

/**
 * Most entries are plain names. A policy attachment is an object whose key is the name of the user or group, and an
 * entry under `failed` is an object with a `name` field.
 */
export type ImportedEntries = Readonly<
  Partial<
    Record<
      'policies' | 'users' | 'groups' | 'serviceAccounts' | 'userPolicies' | 'groupPolicies' | 'stsPolicies',
      readonly (string | Readonly<Record<string, unknown>>)[] | null
    >
  >
>;

export class Identities {
  readonly users: Users;
  readonly groups: Groups;
  readonly policies: Policies;
  readonly accessKeys: AccessKeys;
  readonly providers: IdentityProviders;
  readonly sites: PeerSites;
  readonly #calls: IdentityCalls;

  constructor(s3: S3, sealKind?: SealKind) {
    this.#calls = new IdentityCalls(s3, sealKind);
    this.users = new Users(this.#calls);
    this.groups = new Groups(this.#calls);
    this.policies = new Policies(this.#calls);
    this.accessKeys = new AccessKeys(this.#calls);
    this.providers = new IdentityProviders(this.#calls);
    this.sites = new PeerSites(this.#calls);
  }

  /** True if joining the group can take access away, because it is disabled or one of its policies has a Deny. */
  async restrictsMembers(group: string): Promise<boolean> {
    const info = await this.groups.info(group).catch((error: unknown) => {
      if (!isS3Error(error, 'XMinioAdminNoSuchGroup')) throw error;
    });
    if (info === undefined) return false;
    return info.status === 'disabled' || (info.policy !== '' && this.policies.haveDenial(info.policy.split(',')));
  }

  /** Exports all identities as a zip archive, with unencrypted secrets. */
  async export(): Promise<Buffer> {
    const archive = await responseBytes(await this.#calls.send('GET', 'export-iam'));
    return this.#calls.s3.product === 'mts' ? archive : withKeyDetails(archive, this.accessKeys);
  }

  /** Like `export`, parsed. */
  async exportedEntries(): Promise<ArchiveReader> {
    return archiveReader(await this.export());
  }

  /** Imports one entry of a file such as `user_mappings`. Throws if the server refuses it. */
  async importEntry(file: string, name: string, entry: object): Promise<void> {
    const bytes = Buffer.from(JSON.stringify({ [name]: entry }));
    const report = await this.#send(writeZip([{ name: `iam-assets/${file}.json`, bytes }]));
    const [failed] = Object.values(report?.failed ?? {}).flatMap((entries) => entries ?? []);
    if (failed !== undefined) throw new Error(`The server refused it: ${JSON.stringify(failed)}`);
  }

  /**
   * Imports an archive. Resolves to undefined on older servers, which send no report. Throws before sending an invalid
   * archive.
   */
  async import(archive: Buffer, wait: PeerWait = {}): Promise<ImportReport | undefined> {
    const read = await archiveReader(archive);
    const disabled = disabledIn(read);
    const enabled = read('users', true).flatMap(([name, user]) => (user?.status === 'disabled' ? [] : name));
    await this.users.beforeEnabling(enabled, wait);
    const report = await this.#send(archive);
    // MinIO enables all groups and access keys that it imports, so disable those that are disabled in the archive.
    const isIn = (kind: 'groups' | 'serviceAccounts', name: string): boolean =>
      report === undefined || report.added?.[kind]?.includes(name) === true;
    for (const [group] of disabled.groups.filter(([name]) => isIn('groups', name)))
      await this.groups.setStatus(group, 'disabled').catch(notDisabled(group));
    for (const [key, newPolicy] of disabled.accessKeys.filter(([name]) => isIn('serviceAccounts', name)))
      await this.accessKeys.edit(key, { newStatus: 'off', newPolicy }).catch(notDisabled(key));
    return report;
  }

  async #send(given: Buffer): Promise<ImportReport | undefined> {
    const archive = await withStorablePolicies(this.#calls.s3, given);
    try {
      return await this.#calls.json('PUT', 'import-iam-v2', { body: archive });
    } catch (error) {
      if (!isS3Error(error, 'XMinioAdminVersionMismatch')) throw error;
      await this.#calls.bytes('PUT', 'import-iam', { body: archive });
      return undefined;
    }
  }
}

const notDisabled =
  (name: string) =>
  (error: unknown): never => {
    const reason = errorMessage(error);
    throw new Error(
      `The import completed, but ${name} is disabled in the archive and could not be disabled on the server: ` +
        `${reason}`,
      {
        cause: error,
      },
    );
  };

type Disabled = readonly (readonly [name: string, policy: object | undefined])[];

/** The disabled groups and access keys in an archive. */
function disabledIn(read: ArchiveReader): { readonly groups: Disabled; readonly accessKeys: Disabled } {
  const withStatus = (file: string, status: string): Disabled =>
    read(file, true).flatMap(([name, entry]) =>
      entry?.status === status ? [[name, entry.sessionPolicy ?? undefined] as const] : [],
    );
  return { groups: withStatus('groups', 'disabled'), accessKeys: withStatus('svcaccts', 'off') };
}
