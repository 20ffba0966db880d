/** The admin calls for the server's built-in users, as opposed to those of an identity provider. */
import { isRejectionStatus } from '../../base/index.js';
import { isS3Error } from '../errors.js';
import type { IdentityCalls } from './calls.js';
import { awaitPeerPolicies, mayBeMinio, type PeerWait } from './peer-policies.js';

export type AccountStatus = 'enabled' | 'disabled';

export interface UserInfo {
  /** Comma-separated names. */
  readonly policyName?: string;
  readonly status: AccountStatus;
  readonly memberOf?: readonly string[];
  /** The user's identity provider, reported by newer servers. */
  readonly userAuthInfo?: { readonly type: string; readonly authServer?: string; readonly authServerUserID?: string };
}

export interface AdoptedRoot {
  /** The number of settings and identities that `adoptRoot` re-encrypted. */
  readonly documents: number;
  readonly accessKeys: number;
}

export interface SshKey {
  /** As `ssh-keygen -l` prints it. */
  readonly fingerprint: string;
  readonly type: string;
  readonly comment: string;
  readonly publicKey: string;
}

/** The salted digests of the secret keys that a user or access key has had. */
export interface RetiredAccount {
  readonly name: string;
  readonly salt: string;
  readonly digests: readonly string[];
}

export interface RetiredAccounts {
  readonly accounts: readonly RetiredAccount[];
  /**
   * The accounts whose former secret keys are unknown: their list is damaged, or is kept on the primary site of a site
   * replication, which is offline. Any secret key may then be one that the account has had before.
   */
  readonly unknown: readonly string[];
}

export class Users {
  constructor(private readonly calls: IdentityCalls) {}

  /**
   * Creates a user, or changes only the secret key of an existing one. Returns the user's status. If the caller lacks
   * permission to read the status, mts leaves it unchanged and the result is undefined. MinIO requires a status in the
   * request, so on MinIO such a caller also enables the user.
   */
  async add(accessKey: string, secretKey: string, wait: PeerWait = {}): Promise<AccountStatus | undefined> {
    const status = await this.info(accessKey).then(
      (user): AccountStatus => (user.status === 'disabled' ? 'disabled' : 'enabled'),
      async (error: unknown) => {
        if (!isS3Error(error) || !isRejectionStatus(error.status)) throw error;
        if (error.code !== 'AccessDenied') return 'enabled' as const;
        if (await this.calls.s3.runs(['mts'])) return undefined;
        await this.awaitPeerPolicies([accessKey], wait);
        return 'enabled' as const;
      },
    );
    await this.put(accessKey, secretKey, status);
    return status;
  }

  /** Creates a user, or sets the secret key and the status of an existing one. */
  async put(accessKey: string, secretKey: string, status: AccountStatus | undefined): Promise<void> {
    await this.calls.bytes('PUT', 'add-user', {
      query: { accessKey },
      body: await this.calls.seal({ secretKey, status }),
    });
  }

  async list(signal?: AbortSignal): Promise<Readonly<Record<string, UserInfo>>> {
    return (await this.calls.sealed<Record<string, UserInfo>>('GET', 'list-users', signal && { signal })) ?? {};
  }

  info(accessKey: string): Promise<UserInfo> {
    return this.calls.json('GET', 'user-info', { query: { accessKey } });
  }

  /** False only if the server says that it has no such user. */
  mayExist(accessKey: string): Promise<boolean> {
    return this.info(accessKey).then(
      () => true,
      (error: unknown) => !isS3Error(error, 'XMinioAdminNoSuchUser'),
    );
  }

  async setStatus(accessKey: string, status: AccountStatus): Promise<void> {
    await this.calls.bytes('PUT', 'set-user-status', { query: { accessKey, status } });
  }

  /**
   * On MinIO with site replication, first waits until the peer sites have the same policies for a disabled user.
   * Otherwise the user could regain former policies on a peer that has not received the current ones.
   */
  async enable(accessKey: string, wait: PeerWait): Promise<void> {
    if (await mayBeMinio(this.calls)) {
      const user = await this.info(accessKey).catch(() => undefined);
      if (user?.status !== 'enabled') await this.awaitPeerPolicies([accessKey], wait);
    }
    await this.setStatus(accessKey, 'enabled');
  }

  /** Waits like `enable`, for those of the users who are disabled. A caller who may not list them waits for all. */
  async beforeEnabling(names: readonly string[], wait: PeerWait): Promise<void> {
    if (names.length === 0 || !(await mayBeMinio(this.calls))) return;
    const users = await this.list().catch(() => undefined);
    await this.awaitPeerPolicies(users ? names.filter((name) => users[name]?.status === 'disabled') : names, wait);
  }

  /** Waits until the peers of a MinIO site show the same policies for these users. Throws if the wait times out. */
  awaitPeerPolicies(names: readonly string[], wait: PeerWait): Promise<void> {
    return awaitPeerPolicies(this.calls, names, wait);
  }

  /**
   * Only mts has this call. Takes the former root credentials, re-encrypts the data that was encrypted with them, and
   * moves the former root user's access keys to the current root user.
   */
  async adoptRoot(accessKey: string, secretKey: string): Promise<AdoptedRoot> {
    return this.calls.json('POST', 'mts/former-root', { body: await this.calls.seal({ accessKey, secretKey }) });
  }

  /** Digests of the former secret keys of these users or access keys. Only mts has this call. */
  retiredSecrets(names: readonly string[]): Promise<RetiredAccounts> {
    return this.calls.json('PUT', 'mts/retired-secrets', { body: Buffer.from(JSON.stringify(names)) });
  }

  /** Only mts has the calls for SSH keys. */
  async sshKeys(accessKey: string): Promise<readonly SshKey[]> {
    return (await this.calls.json<{ keys: SshKey[] }>('GET', 'mts/ssh-keys', { query: { accessKey } })).keys;
  }

  /** Like `sshKeys`, but empty on any failure, as when the server is not mts or the caller may not list the keys. */
  async visibleSshKeys(accessKey: string): Promise<readonly SshKey[]> {
    try {
      return (await this.calls.s3.runs(['mts'])) ? await this.sshKeys(accessKey) : [];
    } catch {
      return [];
    }
  }

  addSshKey(accessKey: string, publicKey: string): Promise<SshKey> {
    const body = Buffer.from(JSON.stringify({ publicKey }));
    return this.calls.json('PUT', 'mts/ssh-keys', { query: { accessKey }, body });
  }

  async removeSshKey(accessKey: string, fingerprint: string): Promise<void> {
    await this.calls.bytes('DELETE', 'mts/ssh-keys', { query: { accessKey, fingerprint } });
  }

  /** Also deletes the user's access keys. */
  async remove(accessKey: string): Promise<void> {
    await this.calls.bytes('DELETE', 'remove-user', { query: { accessKey } });
  }
}
