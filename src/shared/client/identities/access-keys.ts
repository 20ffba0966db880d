/** Access keys (service accounts), which belong to a user, and temporary credentials. */
import { randomInt } from 'node:crypto';
import { responseBytes } from '../admin/response.js';
import { isS3Error, S3Error } from '../errors.js';
import { writePolicy } from '../policy-writes.js';
import type { Query } from '../sign.js';
import type { IdentityCalls } from './calls.js';
import type { Directory } from './policies.js';

export interface NewAccessKey {
  readonly accessKey: string;
  readonly secretKey: string;
  /** The owner; defaults to the caller. */
  readonly targetUser?: string | undefined;
  /** Restricts the key to a subset of its user's permissions. */
  readonly policy?: object | undefined;
  readonly name?: string | undefined;
  readonly description?: string | undefined;
  readonly expiration?: Date | undefined;
}

/** Omitted fields are unchanged. */
export interface AccessKeyChange {
  readonly newSecretKey?: string | undefined;
  readonly newStatus?: 'on' | 'off' | undefined;
  readonly newPolicy?: object | undefined;
  readonly newName?: string | undefined;
  readonly newDescription?: string | undefined;
  readonly newExpiration?: Date | undefined;
}

export interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  readonly expiration?: string;
}

export interface AccessKeyInfo {
  readonly parentUser: string;
  readonly accountStatus: 'on' | 'off';
  readonly impliedPolicy: boolean;
  readonly name?: string;
  readonly description?: string;
  readonly expiration?: string;
}

export interface ListedAccessKey extends AccessKeyInfo {
  readonly accessKey: string;
}

export interface AccessKeyDetails extends AccessKeyInfo {
  /** The document's text; empty for none. */
  readonly policy: string;
  readonly userType?: string;
  readonly userProvider?: 'builtin' | 'ldap' | 'openid';
  readonly ldapSpecificInfo?: { readonly username?: string };
  readonly openIDSpecificInfo?: Readonly<
    Partial<Record<'configName' | 'userID' | 'userIDClaim' | 'displayName' | 'displayNameClaim', string>>
  >;
}

export interface KeysOfUser {
  readonly serviceAccounts: readonly ListedAccessKey[] | null;
  readonly stsKeys: readonly ListedAccessKey[] | null;
}

/** Named users, `all` users, the caller (`self`), or `visible`: all users if permitted, otherwise the caller. */
export type KeyOwners = readonly string[] | 'all' | 'self' | 'visible';

export type KeyListType = 'all' | 'users-only' | 'sts-only' | 'svcacc-only';

/** Users of OpenID with their keys, for each configuration. */
export interface OpenIdKeys {
  readonly configName: string;
  readonly users: readonly (KeysOfUser & {
    readonly minioAccessKey: string;
    readonly ID: string;
    readonly readableName: string;
  })[];
}

export class AccessKeys {
  constructor(private readonly calls: IdentityCalls) {}

  async create(key: NewAccessKey, directory: Directory = 'builtin'): Promise<Credentials> {
    const path = directory === 'ldap' ? 'idp/ldap/add-service-account' : 'add-service-account';
    let made: Credentials = { accessKey: key.accessKey, secretKey: key.secretKey };
    await writePolicy(this.calls.s3, textOf(key.policy), {
      isNew: true,
      isRestriction: true,
      read: () => this.#ownPolicy(made.accessKey),
      write: async (text) => {
        const body = await this.calls.seal({ ...key, policy: documentOf(text) });
        made =
          (await this.calls.sealed<{ readonly credentials: Credentials }>('PUT', path, { body }))?.credentials ?? made;
      },
      restore: () => this.remove(made.accessKey),
    });
    return made;
  }

  async edit(accessKey: string, change: AccessKeyChange): Promise<void> {
    const send = async (fields: AccessKeyChange): Promise<void> => {
      await this.calls.bytes('POST', 'update-service-account', {
        query: { accessKey },
        body: await this.calls.seal(fields),
      });
    };
    if (change.newPolicy === undefined) return send({ ...change, newPolicy: await this.#policyToRepeat(accessKey) });
    await writePolicy(this.calls.s3, textOf(change.newPolicy), {
      isRestriction: true,
      read: () => this.#ownPolicy(accessKey),
      write: (text) => send({ ...change, newPolicy: documentOf(text) }),
      restore: (text) => send({ newPolicy: documentOf(text) ?? {} }),
    });
  }

  async remove(accessKey: string): Promise<void> {
    await this.calls.bytes('DELETE', 'delete-service-account', { query: { accessKey } });
  }

  /** Permanent and temporary keys alike. */
  async info(accessKey: string): Promise<AccessKeyDetails> {
    const details = await this.#details('info-access-key', accessKey);
    if (details.userType !== 'STS') return details;
    // MinIO reports every key with an expiration as temporary (STS). Only a permanent one is found by `serviceAccount`.
    const isPermanent = await this.serviceAccount(accessKey).then(
      () => true,
      () => false,
    );
    return isPermanent ? { ...details, userType: 'Service Account' } : details;
  }

  /** Permanent keys only; older servers also support this call. */
  serviceAccount(accessKey: string): Promise<AccessKeyDetails> {
    return this.#details('info-service-account', accessKey);
  }

  temporary(accessKey: string): Promise<AccessKeyDetails> {
    // MinIO returns an internal error for an unknown key, so do not retry.
    return this.#details('temporary-account-info', accessKey, 1);
  }

  /** The permanent keys of one user. */
  async ofUser(user: string): Promise<readonly ListedAccessKey[]> {
    const query = { user };
    const answer = await this.calls.sealed<{ readonly accounts: readonly ListedAccessKey[] | null }>(
      'GET',
      'list-service-accounts',
      { query },
    );
    return (answer?.accounts ?? []).toSorted((a, b) => (a.accessKey < b.accessKey ? -1 : 1));
  }

  /** Lists the access keys and temporary credentials, grouped by user name. */
  async list(
    whose: KeyOwners,
    listType: KeyListType,
    directory: Directory = 'builtin',
  ): Promise<Readonly<Record<string, KeysOfUser>>> {
    const [path, names] =
      directory === 'ldap' ? ['idp/ldap/list-access-keys-bulk', 'userDNs'] : ['list-access-keys-bulk', 'users'];
    return (await this.#listed<Record<string, KeysOfUser>>(path, whose, { listType }, names)) ?? {};
  }

  /** Lists the keys of OpenID users, for one configuration or for all. */
  async listOpenId(
    whose: KeyOwners,
    listType: KeyListType,
    config: { readonly configName?: string | undefined; readonly allConfigs?: 'true' | undefined },
  ): Promise<readonly OpenIdKeys[]> {
    return (await this.#listed<OpenIdKeys[]>('idp/openid/list-access-keys-bulk', whose, { listType, ...config })) ?? [];
  }

  /** Revokes the temporary keys of `user`, or of the caller if it is empty. `tokenType` limits this to one type. */
  async revokeTemporary(user = '', tokenType?: string, directory: Directory = 'builtin'): Promise<void> {
    const query = { user, tokenRevokeType: tokenType ?? '', fullRevoke: tokenType === undefined ? 'true' : undefined };
    await this.calls.bytes('POST', `revoke-tokens/${directory}`, { query });
  }

  /** Empty for a key that has all permissions of its owner. */
  async #ownPolicy(accessKey: string): Promise<string> {
    const { impliedPolicy, policy } = await this.serviceAccount(accessKey);
    return impliedPolicy ? '' : policy;
  }

  /**
   * The key's current policy, if an update must send it again. MinIO removes a policy that an update omits, which gives
   * the key all permissions of its owner. mts keeps the policy, so the result is undefined for mts.
   */
  async #policyToRepeat(accessKey: string): Promise<object | undefined> {
    try {
      const bytes = await responseBytes(await this.calls.send('GET', 'info-service-account', { query: { accessKey } }));
      if (this.calls.s3.product === 'mts') return undefined;
      const { impliedPolicy, policy } = JSON.parse(await this.calls.unseal(bytes)) as AccessKeyDetails;
      return impliedPolicy ? undefined : (JSON.parse(policy) as object);
    } catch (cause) {
      if (!isS3Error(cause, 'AccessDenied')) throw cause;
      if (await this.calls.s3.runs(['mts'])) return undefined;
      const Message = `${cause.message} On MinIO, an edit also needs admin:ListServiceAccounts, to keep the key's policy.`;
      throw new S3Error(cause.status, { ...cause.fields, Message });
    }
  }

  async #listed<T>(path: string, whose: KeyOwners, query: Query, names = 'users'): Promise<T | undefined> {
    if (whose === 'self') return this.calls.sealed<T>('GET', path, { query });
    if (typeof whose !== 'string') return this.calls.sealed<T>('GET', path, { query: { ...query, [names]: whose } });
    return this.calls.sealed<T>('GET', path, { query: { ...query, all: 'true' } }).catch((error: unknown) => {
      if (whose === 'visible' && isS3Error(error, 'AccessDenied')) return this.#listed<T>(path, 'self', query);
      throw error;
    });
  }

  async #details(path: string, accessKey: string, attempts?: number): Promise<AccessKeyDetails> {
    const details = await this.calls.sealed<AccessKeyDetails>('GET', path, { query: { accessKey }, attempts });
    if (details === undefined) throw new Error(`the server returned no information about \`${accessKey}\``);
    return details;
  }
}

const textOf = (policy: object | undefined): string => (policy === undefined ? '' : JSON.stringify(policy));
const documentOf = (text: string): object | undefined => (text === '' ? undefined : (JSON.parse(text) as object));

const CAPITALS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LETTERS = `${CAPITALS}abcdefghijklmnopqrstuvwxyz`;

/** Random credentials of the maximum length, without characters that are special in shells or URLs. */
export const newCredentials = (): Pick<Credentials, 'accessKey' | 'secretKey'> => ({
  accessKey: randomText(20, CAPITALS),
  secretKey: randomText(40, LETTERS),
});

const randomText = (length: number, letters: string): string =>
  Array.from({ length }, () => letters[randomInt(letters.length)]).join('');
