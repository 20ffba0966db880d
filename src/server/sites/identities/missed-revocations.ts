/**
 * Every change carries the whole identity. A site that changes one without knowing that another site has revoked a part
 * of it, or replaced its secret key, would therefore undo that revocation.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { grantsMore } from '../../../shared/policy/index.js';
import { accountOf, pathOf, wasRetired, type Document, type Draft, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, type Outbox } from '../outbox.js';
import type { Site } from '../state.js';
import { grantTimesOf, timesAfterUntimed, withGrantTimes, type GrantTimes } from './grant-times.js';
import { disabled, merged, type IdentityState, type Restricts } from './merge.js';
import { documentTimeMs, isCredential } from './precedence.js';

export interface Arrival {
  readonly outbox: Outbox;
  readonly peers: readonly Site[];
  /** Undefined unless an mts peer has sent the change. */
  readonly source: Site | undefined;
  readonly subject: { readonly kind: IdentityKind; readonly name: string };
  readonly atMs: number;
  /** Undefined if the sender keeps none. */
  readonly times: GrantTimes | undefined;
  /** The account has this site's secret key instead of the one that was sent. */
  readonly keepsSecret: boolean;
}

/**
 * Returns the item with the current secret key if it would restore a replaced one, and otherwise undefined. A sender that
 * has itself replaced the current one restores the other on purpose. MinIO and earlier releases do not show that.
 */
export async function withCurrentSecret(
  { changes, retiredSecrets }: SiteContext,
  item: IdentityItem,
): Promise<IdentityItem | undefined> {
  const [{ iamUser: user, serviceAccountChange: key }, { retired }] = [item, item.mts];
  const keyChange = key?.crSvcAccCreate ?? key?.crSvcAccUpdate;
  const [name, sent] = [(user ?? keyChange)?.accessKey, (user?.userReq ?? keyChange)?.secretKey];
  if (retired === undefined || name === undefined || !sent) return undefined;
  const secretKey = (await changes.directory()).account(name)?.secretKey;
  if (secretKey === undefined || secretKey === sent) return undefined;
  const [own] = (await retiredSecrets.of([name])).accounts;
  if (own === undefined || !(await wasRetired(own, sent))) return undefined;
  if (retired[0] !== undefined && (await wasRetired(retired[0], secretKey))) return undefined;
  const kept = <Fields>(fields: Fields): Fields => fields && { ...fields, secretKey };
  return {
    ...item,
    iamUser: user && { ...user, userReq: kept(user.userReq) },
    serviceAccountChange: key && {
      ...key,
      crSvcAccCreate: kept(key.crSvcAccCreate),
      crSvcAccUpdate: kept(key.crSvcAccUpdate),
    },
  };
}

/**
 * Writes or removes an identity for a later change. If that has missed a revocation, all sites get the identity with
 * the revocation instead. Returns the times of its grants.
 */
export async function storeKeepingRevocations(
  draft: Draft,
  arrival: Arrival,
  sent: Document | undefined,
): Promise<GrantTimes> {
  const { subject, times } = arrival;
  const path = pathOf[subject.kind](subject.name);
  const own = await ownState(draft, arrival);
  const result =
    times === undefined
      ? { document: sent, times: await timesAfterUntimed(own.times, { ...subject, before: own.document, after: sent }) }
      : await merged(subject.kind, { document: sent, times }, own, restrictions(draft, arrival));
  let { document } = result;
  if (document !== undefined && (await missesDisabling(arrival, own.document, document)))
    document = disabled(subject.kind, document);
  if (document === undefined) await draft.remove(path);
  else if (document === sent && !arrival.keepsSecret) await draft.write(path, withGrantTimes(document, result.times));
  else await writeForAll(draft, arrival, withGrantTimes(document, result.times));
  return result.times;
}

/** Applies only the revocations of an earlier change that this site's identity has missed. */
export async function adoptRevocations(
  draft: Draft,
  arrival: Arrival,
  apply: (draft: Draft) => Promise<unknown>,
): Promise<void> {
  const { subject, times } = arrival;
  if (times === undefined) return;
  const path = pathOf[subject.kind](subject.name);
  let sent: IdentityState | undefined;
  const write = (at: string, document?: Document): Promise<void> => {
    if (at === path) sent = { document, times };
    return Promise.resolve();
  };
  // An outdated change is not refused. It may name a user or group that has been removed since.
  await apply({ ...draft, write, remove: write }).catch((error: unknown) => {
    if (!(error instanceof SiteError) && !isStorageError(error, 'access-key-not-found', 'user-not-found')) throw error;
  });
  if (sent === undefined) return;
  const own = await ownState(draft, arrival);
  const result = await merged(subject.kind, own, sent, restrictions(draft, arrival));
  if (result.document !== undefined && result.document !== own.document)
    await writeForAll(draft, arrival, withGrantTimes(result.document, result.times));
}

async function ownState(draft: Draft, { outbox, subject }: Arrival): Promise<IdentityState> {
  const document = await draft.read(pathOf[subject.kind](subject.name));
  return { document, times: grantTimesOf(document, document ? undefined : await outbox.tombstone(subject)) };
}

/** Dates the document after both states, and queues it for every peer. */
async function writeForAll(draft: Draft, arrival: Arrival, document: Document): Promise<void> {
  const { outbox, peers, subject } = arrival;
  await outbox.locked(subject, async (lock) => {
    const entries = await Promise.all([outbox.tombstone(subject), ...peers.map((one) => outbox.pending(one, subject))]);
    const atMs = Math.max(arrival.atMs, documentTimeMs(document), ...entries.map((entry) => entry?.atMs ?? 0)) + 1;
    await outbox.add(peers, { ...subject, atMs }, lock);
    const time = { [subject.kind === 'policy' ? 'UpdateDate' : 'updatedAt']: new Date(atMs).toISOString() };
    await draft.write(pathOf[subject.kind](subject.name), { ...document, ...time });
  });
}

/** Attaching a policy with a Deny takes permissions away, as does joining a group that has one or is disabled. */
function restrictions({ directory }: Draft, { outbox, subject: { kind, name } }: Arrival): Restricts {
  const documentOf = (policy: string): unknown => directory.storedPolicies.get(policy)?.document;
  return async (item, isGroupDisabled) => {
    if (kind === 'user' || (kind === 'group' && !directory.users.has(item))) return false;
    const names = kind === 'group' ? (directory.groupAttachments.get(name)?.policies ?? []) : [item];
    if (!isGroupDisabled && !names.some((policy) => grantsMore({}, documentOf(policy)))) return false;
    // The grants of a removed user or group must not pass to the next one with that name.
    const holder = kind === 'group' ? item : name;
    const removal = await outbox.tombstone({ kind: kind === 'attachedToGroup' ? 'group' : 'user', name: holder });
    return removal?.removedMs === undefined;
  };
}

/** The outbox entry of a disabled account stays until the peer has shown that status. This also covers release 0.5. */
async function missesDisabling(
  { outbox, peers, source, subject }: Arrival,
  before: Document | undefined,
  document: Document,
): Promise<boolean> {
  if (source === undefined || !isCredential(subject.kind)) return false;
  const [own, sent] = [before && accountOf(before, subject.name), accountOf(document, subject.name)];
  if (own?.isEnabled !== false || sent?.isEnabled !== true) return false;
  // The sender may only pass on a new secret key. A third site that is offline must not block a plain enabling.
  const authors = own.secretKey === sent.secretKey ? [source] : peers;
  const entries = await Promise.all(authors.map((peer) => outbox.pending(peer, subject)));
  return entries.some((entry) => entry !== undefined && entry.detail !== FORWARDED);
}
