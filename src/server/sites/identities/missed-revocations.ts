/**
 * Every change of a user or access key carries its status and its secret key. A site that changes an account without
 * knowing that this one has disabled it, or replaced its secret key, would therefore undo that revocation.
 */
import { accountOf, pathOf, wasRetired, type Document, type Draft, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, type Outbox } from '../outbox.js';
import type { Site } from '../state.js';
import { documentTimeMs } from './precedence.js';

interface Arrival {
  readonly outbox: Outbox;
  readonly peers: readonly Site[];
  readonly source: Site;
  readonly subject: { readonly kind: IdentityKind; readonly name: string };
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

/** Writes an account from an mts peer. If the peer missed a revocation, all sites get the account with it instead. */
export async function writeKeepingRevocations(draft: Draft, arrival: Arrival, document: Document): Promise<void> {
  const { outbox, peers, subject } = arrival;
  const path = pathOf[subject.kind](subject.name);
  const staysDisabled = await missesDisabling(arrival, await draft.read(path), document);
  if (!staysDisabled && !arrival.keepsSecret) return draft.write(path, document);
  const atMs = documentTimeMs(document) + 1;
  const credentials = { ...(document['credentials'] as Document), ...(staysDisabled && { status: 'off' }) };
  await outbox.locked(subject, async (lock) => {
    await outbox.add(peers, { ...subject, atMs }, lock);
    await draft.write(path, { ...document, credentials, updatedAt: new Date(atMs).toISOString() });
  });
}

/** The outbox entry of a disabled account stays until the peer has shown that status. */
async function missesDisabling(
  { outbox, peers, source, subject }: Arrival,
  before: Document | undefined,
  document: Document,
): Promise<boolean> {
  const [own, sent] = [before && accountOf(before, subject.name), accountOf(document, subject.name)];
  if (own?.isEnabled !== false || sent?.isEnabled !== true) return false;
  // The sender may only pass on a new secret key. A third site that is offline must not block a plain enabling.
  const authors = own.secretKey === sent.secretKey ? [source] : peers;
  const entries = await Promise.all(authors.map((peer) => outbox.pending(peer, subject)));
  return entries.some((entry) => entry !== undefined && entry.detail !== FORWARDED);
}
