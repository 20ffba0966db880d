/**
 * MinIO and release 0.5 keep the later of two states of an identity as a whole, and MinIO never repeats a change that it
 * could not deliver. So this site reads what such a peer holds before it sends a change, and merges the two states itself.
 */
import { isRejectionStatus } from '../../../shared/base/index.js';
import { isS3Error, loadIdentities } from '../../../shared/client/index.js';
import { accountOf, type Account, type Document } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { SiteInfo } from '../messages.js';
import { FORWARDED, isRecreation, type Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import type { SiteState } from '../state.js';
import { hasAgreement, noteAgreement } from './agreements.js';
import {
  EXPIRATION,
  grantedMs,
  hasDeny,
  isAttachment,
  isDisabled,
  isEnforced,
  isOnlyInTransit,
  itemsOf,
  namesAllGrants,
  POLICY,
  SECRET,
  STATUS,
} from './grant-times.js';
import { hasLoadedIdentities, IDENTITY_QUERY, peerIdentity } from './heal.js';
import { isUnconfirmed, keyOf } from './known.js';
import { hasFormerSecret, isDisabledOn, MinioExport, type Limits, type PeerAccount } from './minio-export.js';
import { adoptUnnamedRevocations } from './missed-revocations.js';
import { documentTimeMs, isCredential } from './precedence.js';
import { accessKeyChange, removal, type IdentityChange, type IdentitySubject } from './changes.js';
import { applyIdentity } from './receive.js';
import { grantsLeft, relayedRevocations, relaysOnlyNarrowing } from './relayed-accounts.js';
import { isEnabledOnEither, lateGrantees } from './replaced-users.js';
import { disableUnconfirmed } from './unconfirmed.js';
import { isNarrowedOn } from './undelivered-accounts.js';
import { confirmUnnamedGrants } from './unnamed-grants.js';

export type IdentityEntry = Entry & IdentitySubject;

interface PeerState {
  /** Undefined for users and access keys, whose times the peer does not show. */
  readonly atMs?: number | undefined;
  /** Makes this site's identity equal to the peer's. Undefined if there is nothing to merge. */
  readonly change: IdentityChange | undefined;
  /** Of an access key. */
  readonly limits?: Limits;
}

const ENTITIES = { policy: 'policy', group: 'group', attachedToGroup: 'group' } as Partial<Record<string, string>>;

const names = ({ grantTimes = {} }: Entry, ...keys: readonly string[]): boolean =>
  keys.some((key) => key in grantTimes);

/**
 * True if the entry only records a change that another site is sending to the peer. MinIO would apply a second removal of
 * an account to its successor.
 */
export const isInTransit = ({ isMts }: Peer, entry: Entry, document: Document | undefined): boolean =>
  entry.detail === FORWARDED &&
  (document === undefined ? !isMts && isCredential(entry.kind) : isOnlyInTransit(entry.grantTimes));

/** One peer during one pass over its outbox. */
export class UntimedPeer {
  #known: Promise<ReadonlySet<string>> | undefined;
  #listing: Promise<SiteInfo> | undefined;
  #export: { readonly atMs: number; readonly accounts: MinioExport } | undefined;
  #joinedMs: Promise<number> | undefined;

  constructor(
    private readonly context: SiteContext,
    private readonly state: SiteState,
    private readonly peer: Peer,
  ) {}

  /** Before a delivery, takes over the peer's later change, or the revocations of its earlier one. */
  mergeBeforeDelivery(entry: IdentityEntry, document: Document | undefined): Promise<void> {
    // A grant that the peer lacks may also be missing since a join or a restore.
    return this.#merge(entry, document, this.peer.isSettled && namesAllGrants(entry.grantTimes));
  }

  /** False if the peer's state is at least as recent, or if it has none and healing can decide on that. */
  async holdsEarlierState(entry: IdentityEntry, document: Document | undefined): Promise<boolean> {
    if (isCredential(entry.kind) && entry.removedMs === undefined && !this.peer.isMts)
      return (await this.missedRevocations(entry, document)).length > 0;
    const remote = await this.#read(entry);
    // Healing would remove all attached policies, also one with a Deny that the peer has never had.
    if (remote === 'removed') return isAttachment(entry.kind) && itemsOf(entry.kind, document).size > 0;
    if (remote === 'missing') return this.#lacksDeny(entry, document);
    return typeof remote === 'object' && this.peer.clock.earliest(remote.atMs ?? 0) < entry.atMs;
  }

  /** Of an attachment that MinIO lacks: true if it has a Deny, and MinIO has its user or group. */
  async #lacksDeny({ kind, name }: IdentityEntry, document: Document | undefined): Promise<boolean> {
    if (this.peer.isMts || (kind !== 'attachedToUser' && kind !== 'attachedToGroup')) return false;
    const directory = await this.context.changes.directory();
    if (![...itemsOf(kind, document).keys()].some((policy) => hasDeny(directory, policy))) return false;
    return typeof (await this.#read({ kind: kind === 'attachedToUser' ? 'user' : 'group', name })) === 'object';
  }

  /** The users who would get more access by this entry, and whose secret key MinIO has replaced without delivering that. */
  async replacedUsers(entry: IdentityEntry): Promise<string[]> {
    const { context, peer } = this;
    const directory = await context.changes.directory();
    const names = peer.isMts ? [] : lateGrantees(context, directory, entry);
    if (names.length === 0) return [];
    // The entry of the user itself carries the disabled status, and MinIO has not had its secret key.
    const isReplaced = async (own: Account, remote: PeerAccount): Promise<boolean> =>
      entry.kind === 'user'
        ? own.isEnabled && entry.removedMs === undefined && (await hasFormerSecret({ context, own, remote })) === false
        : isEnabledOnEither(own, remote) && hasAgreement(context, peer.site, own, 'secret');
    const differing = async ({ user: remote }: MinioExport, some: readonly string[]): Promise<string[]> => {
      const found: string[] = [];
      for (const name of some) {
        const [own, theirs] = [directory.users.get(name), remote.get(name)];
        if (!own || !theirs?.secretKey || theirs.secretKey === own.secretKey) continue;
        if (await isReplaced(own, theirs)) found.push(name);
      }
      return found;
    };
    const suspected = await differing(await this.#exportAfter(entry), names);
    if (suspected.length === 0) return [];
    // This pass may have delivered those secret keys since it read the export.
    this.#export = undefined;
    return differing(await this.#exportAfter(entry), suspected);
  }

  /** True if MinIO still has the predecessor of this recreated user. */
  async holdsFormerUser(entry: IdentityEntry, document: Document | undefined): Promise<boolean> {
    const [{ context, peer }, own] = [this, document && accountOf(document, entry.name)];
    if (peer.isMts || own === undefined || !isRecreation(entry) || entry.detail === FORWARDED) return false;
    const remote = (await this.#exportAfter(entry)).user.get(entry.name);
    if (remote === undefined || remote.secretKey === own.secretKey) return false;
    // An entry from before the start may come from a backup, and MinIO may have had it and replaced the secret key since.
    return (
      entry.writtenMs >= context.replication.startedMs || (await hasFormerSecret({ context, own, remote })) === true
    );
  }

  /** The grants of a user or access key that another site has revoked, and that MinIO still has. */
  async missedRevocations(entry: IdentityEntry, document: Document | undefined): Promise<string[]> {
    const [{ kind, name }, { context, peer }] = [entry, this];
    if (peer.isMts || (kind !== 'user' && kind !== 'accessKey')) return [];
    const [account, revoked] = [document && accountOf(document, name), relayedRevocations(entry)];
    if (account === undefined || revoked.length === 0) return [];
    return grantsLeft(context, await this.#exportAfter(entry), kind, account, revoked);
  }

  /** True if another site has enabled an account that is still disabled on MinIO. Healing would disable it again. */
  async awaitsEnabling(entry: IdentityEntry, document: Document | undefined): Promise<boolean> {
    const { kind, name, grantTimes = {} } = entry;
    if (this.peer.isMts || (kind !== 'user' && kind !== 'accessKey')) return false;
    if (document === undefined || isDisabled(kind, document) || grantedMs(grantTimes, STATUS) === undefined)
      return false;
    return isDisabledOn((await this.#exportAfter(entry))[kind].get(name) ?? {});
  }

  /** An export from before this entry may predate the change that it follows. */
  async #exportAfter({ writtenMs }: Entry): Promise<MinioExport> {
    if (this.#export === undefined || this.#export.atMs <= writtenMs)
      this.#export = { atMs: this.context.clock.now(), accounts: await MinioExport.read(this.peer) };
    return this.#export.accounts;
  }

  /** Before an entry for MinIO ends, records which values of a user or access key it now has. */
  async noteAgreements(entry: IdentityEntry, document: Document | undefined): Promise<void> {
    const { context, peer } = this;
    const account = document && isCredential(entry.kind) ? accountOf(document, entry.name) : undefined;
    if (peer.isMts || account === undefined) return;
    // MinIO has at most the limits that another site has set, so narrower ones are its own change.
    if (relaysOnlyNarrowing(entry)) await noteAgreement(context, peer.site, account, 'limits');
    if (entry.detail === FORWARDED) return;
    if (names(entry, `+${SECRET}`, `-${SECRET}`)) await noteAgreement(context, peer.site, account, 'secret');
    if (entry.kind !== 'accessKey') return;
    // MinIO can refuse a later expiration and ignore the removal of a policy, which leaves its key narrower.
    if (!names(entry, `+${SECRET}`) && names(entry, `+${POLICY}`, `+${EXPIRATION}`)) {
      const limits = (await this.#readAccessKey(entry.name))?.limits;
      if (limits === undefined || (await isNarrowedOn(peer, account, limits))) return;
    } else if (!names(entry, `+${SECRET}`, `-${POLICY}`, `-${EXPIRATION}`)) return;
    await noteAgreement(context, peer.site, account, 'limits');
  }

  /**
   * The peer drops a restriction of a user or access key if it holds a later change, and does not show that. This returns
   * true if the delivery must therefore be repeated as an override, and first merges the revocations that it would undo.
   */
  async prepareOverride(entry: IdentityEntry, document: Document | undefined): Promise<boolean> {
    if (!isCredential(entry.kind) || document === undefined || entry.detail === FORWARDED) return false;
    const isRecreatedUser = entry.kind === 'user' && entry.removedMs !== undefined && names(entry, `+${SECRET}`);
    if (!names(entry, `-${SECRET}`, `-${POLICY}`, `-${EXPIRATION}`)) return isRecreatedUser && !this.peer.isMts;
    await this.#merge(entry, document, true);
    return true;
  }

  /** @param wasSentAll the peer has been sent every grant that the entry does not name */
  async #merge(entry: IdentityEntry, document: Document | undefined, wasSentAll: boolean): Promise<void> {
    if (!this.#mayConflict(entry, document)) return;
    const { context, state, peer } = this;
    const [ownMs, isForwarded] = [Math.max(entry.atMs, documentTimeMs(document)), entry.detail === FORWARDED];
    const read = await this.#read(entry);
    // MinIO may have got this attachment from its author and removed it, so only the policies with a Deny are sent.
    const remote = read === 'missing' && isForwarded && (await this.#lacksDeny(entry, document)) ? 'removed' : read;
    if (remote === 'missing') {
      const times = entry.grantTimes;
      if (document === undefined || isForwarded || !namesAllGrants(times)) return;
      if (!peer.isMts) await confirmUnnamedGrants(context, state, entry, { document, times });
      // A delivery that fails halfway leaves a group without some of its members.
      if (entry.kind === 'group')
        await context.outbox.queue([peer.site], { kind: entry.kind, name: entry.name, atMs: entry.atMs });
      return;
    }
    if (remote === 'unconfirmed') return disableUnconfirmed(context, state, peer.site, entry);
    if (remote === 'removed' && isCredential(entry.kind)) {
      if (names(entry, `+${SECRET}`)) return;
      // MinIO does not date a removal, so enabling or extending the account may be the later change.
      if (names(entry, `+${STATUS}`, `+${EXPIRATION}`)) return disableUnconfirmed(context, state, peer.site, entry);
      return applyIdentity(context, state, removal(entry), ownMs + 1, { removedOn: peer.site });
    }
    const { change, atMs = 0 }: PeerState = remote === 'removed' ? { change: removal(entry) } : remote;
    if (change === undefined) return;
    const peerMs = peer.clock.earliest(atMs);
    // The peer drops a forwarded state that is older than its own, which the author may not have sent completely yet.
    if (peerMs > ownMs && isForwarded && (peer.isMts || !isEnforced(entry.grantTimes))) return;
    if (peerMs > ownMs) return applyIdentity(context, state, change, peerMs, { listedBy: peer.site });
    // A state from before the last join may lack the grants of the site that has joined.
    // Any site's clock may have dated that join, so the later of the two times counts.
    const isBeforeJoin =
      atMs > 0 && Math.max(peerMs, atMs) <= (await (this.#joinedMs ??= context.epochs.lastJoinMs(state)));
    if (remote !== 'removed' && (!wasSentAll || isBeforeJoin)) return;
    const target = { outbox: context.outbox, peers: state.peers, subject: change, atMs: ownMs };
    const listed = { peer, apply: change.apply, atMs: atMs > 0 ? peerMs : undefined };
    await context.changes.make((draft) => adoptUnnamedRevocations(draft, target, listed));
  }

  #mayConflict(entry: IdentityEntry, document: Document | undefined): boolean {
    if (entry.kind === 'temporary') return false;
    const isRemoval = document === undefined && !isAttachment(entry.kind);
    if (entry.detail === FORWARDED && (isRemoval || entry.grantTimes === undefined)) return false;
    // An entry without times comes from a comparison or a join, which has decided already.
    if (!isCredential(entry.kind)) return entry.grantTimes !== undefined;
    const account = document && accountOf(document, entry.name);
    if (account === undefined || (account.expiresMs ?? Infinity) <= this.context.clock.now()) return false;
    // A disabled account can be enabled again, so its delivery must not restore it or its former limits either.
    const mustHold = entry.detail !== FORWARDED || relayedRevocations(entry).length > 0;
    return (account.isEnabled || (mustHold && namesAllGrants(entry.grantTimes))) && entry.removedMs === undefined;
  }

  async #read(subject: IdentitySubject): Promise<PeerState | 'missing' | 'removed' | 'unconfirmed'> {
    const { client, site, isMts } = this.peer;
    const found =
      subject.kind === 'accessKey'
        ? await this.#readAccessKey(subject.name)
        : stateIn(
            await client.info(site, { entity: ENTITIES[subject.kind] ?? 'user', entityvalue: subject.name }),
            subject,
          );
    if (found !== undefined) return found;
    // Release 0.5 sends its removals itself.
    if (isMts) return 'missing';
    const known = await (this.#known ??= this.context.known.of(site));
    const wasKnown = known.has(keyOf(subject));
    if (!wasKnown && !isUnconfirmed(known, subject)) return 'missing';
    const listing = await (this.#listing ??= client.info(site, IDENTITY_QUERY));
    if (!hasLoadedIdentities(listing)) throw new Error('the site has not loaded its identities yet');
    return stateIn(listing, subject) ?? (wasKnown ? 'removed' : 'unconfirmed');
  }

  async #readAccessKey(accessKey: string): Promise<PeerState | undefined> {
    const { Identities } = await loadIdentities();
    try {
      const key = await new Identities(this.peer.client.s3).accessKeys.serviceAccount(accessKey);
      const fields = {
        ...{ accessKey, secretKey: '', name: '', description: '' },
        status: key.accountStatus === 'on',
        sessionPolicy: key.impliedPolicy ? undefined : (JSON.parse(key.policy) as unknown),
        expiration: key.expiration,
      };
      return { change: accessKeyChange({ crSvcAccUpdate: fields }), limits: fields };
    } catch (error) {
      if (!isS3Error(error) || !isRejectionStatus(error.status)) throw error;
      return error.status === 404 ? undefined : { change: undefined };
    }
  }
}

/** MinIO lists a policy or group that does not exist as an empty one without a time. */
function stateIn(info: SiteInfo, subject: IdentitySubject): PeerState | undefined {
  const found = peerIdentity(info, subject);
  return found === undefined || found.atMs === 0 ? undefined : { atMs: found.atMs, change: found.adoption() };
}
