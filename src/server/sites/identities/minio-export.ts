/** The accounts in MinIO's IAM export, the only place where it shows secret keys. */
import { isRecord } from '../../../shared/base/index.js';
import { loadIdentities } from '../../../shared/client/index.js';
import { sessionPolicyOf, wasRetired, type Account, type Claims, type Document } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { policyFor, type Peer } from '../peer.js';
import { timeMs } from '../state.js';
import { isNarrower } from './grant-times.js';

export interface Limits {
  readonly sessionPolicy?: unknown;
  readonly expiration?: string | null | undefined;
}

export interface PeerAccount extends Limits {
  readonly secretKey?: string;
  readonly parent?: string;
  readonly status?: string;
  readonly claims?: Claims | null;
}

/** MinIO writes a missing policy as null or as an empty document. */
export const policyOf = ({ sessionPolicy }: Limits): Document | undefined =>
  isRecord(sessionPolicy) && sessionPolicy['Version'] ? sessionPolicy : undefined;

export const isDisabledOn = ({ status }: PeerAccount): boolean => status === 'off' || status === 'disabled';

export const seconds = (ms = 0): number => (ms > 0 ? Math.floor(ms / 1000) : Infinity);

export const expiresLater = (remote: Limits, own: Account): boolean =>
  seconds(timeMs(remote.expiration ?? undefined)) > seconds(own.expiresMs);

export async function hasWiderPolicy(peer: Peer, remote: Limits, own: Account): Promise<boolean> {
  const limit = await policyFor(peer, sessionPolicyOf(own.sessionToken));
  return !(await isNarrower(policyOf(remote), limit as Document | undefined));
}

/** Undefined if the record of former secret keys cannot be read. */
export async function hasFormerSecret({
  context,
  own,
  remote,
}: {
  readonly context: SiteContext;
  readonly own: Account;
  readonly remote: PeerAccount;
}): Promise<boolean | undefined> {
  const { accounts, unknown } = await context.retiredSecrets.of([own.accessKey]);
  if (unknown.length > 0) return undefined;
  return accounts[0] !== undefined && wasRetired(accounts[0], remote.secretKey ?? '');
}

export class MinioExport {
  /** Until April 2024, the export had no expirations, names or descriptions. */
  readonly isComplete: boolean;

  private constructor(
    readonly peer: Peer,
    readonly user: ReadonlyMap<string, PeerAccount>,
    readonly accessKey: Map<string, PeerAccount>,
  ) {
    this.isComplete = [...accessKey.values()].some((key) => 'expiration' in key);
  }

  static async read(peer: Peer): Promise<MinioExport> {
    const { archiveReader } = await loadIdentities();
    const read = await archiveReader(await peer.client.call('GET', 'export-iam'));
    return new MinioExport(peer, new Map(read('users')), new Map(read('svcaccts')));
  }

  /** Adds what an older export lacks of an access key. That costs a key derivation. */
  async complete(accessKey: string): Promise<void> {
    if (this.isComplete) return;
    const { Identities } = await loadIdentities();
    const { expiration, name, description } = await new Identities(this.peer.client.s3).accessKeys.serviceAccount(
      accessKey,
    );
    const details = { expiration, name, description };
    this.accessKey.set(accessKey, { ...this.accessKey.get(accessKey), ...details });
  }
}
