/**
 * MinIO sites repair a user or access key from a site that they choose at random, and send that state without a time. With
 * several of them, it can come from a site that has missed a revocation. So can the repair of an attachment, which MinIO
 * applies whatever its time.
 */
import { wasRetired, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import type { Subject } from '../outbox.js';
import { timeMs, type SiteState } from '../state.js';
import { POLICY, revoking, SECRET, STATUS } from './grant-times.js';
import { isUnconfirmed, keyOf } from './known.js';
import { offlineMinios } from './unconfirmed.js';

type IsGuarded = (kind: IdentityKind, name: string) => boolean;

/**
 * Tests whether each of several MinIO sites has had an identity, or one of them may have removed it. This site's
 * comparisons then keep it equal, so MinIO need not.
 */
export async function guardedIdentities({ clients, known }: SiteContext, { peers }: SiteState): Promise<IsGuarded> {
  if (!clients.hasSeveralMinios(peers)) return () => false;
  const lists = await Promise.all(clients.possibleMinios(peers).map((one) => known.of(one)));
  return (kind, name) =>
    lists.every((list) => list.has(keyOf({ kind, name }))) || lists.some((list) => isUnconfirmed(list, { kind, name }));
}

/**
 * Removes an account that this site lacks from the MinIO sites again, if it is a removed one. Of an account that this site
 * has never had, it knows no secret key, so only a removal that is recent or still on its way counts.
 */
export async function repeatsRemoval(
  { clients, retiredSecrets, outbox, changeClock }: SiteContext,
  { peers }: SiteState,
  subject: Subject,
  secretKey: string,
): Promise<boolean> {
  const { accounts, unknown } = await retiredSecrets.of([subject.name]);
  const isRemoved =
    accounts[0] === undefined
      ? unknown.length === 0 && (await outbox.overrides(peers, subject, 0))
      : await wasRetired(accounts[0], secretKey);
  if (isRemoved) await outbox.queue(clients.possibleMinios(peers), { ...subject, atMs: changeClock.now() });
  return isRemoved;
}

/** The time of an account that is taken from a site's state. It is the earliest possible, so that every change prevails. */
export const timeOfCopy = async ({ outbox }: SiteContext, state: SiteState, subject: Subject): Promise<number> =>
  Math.max(state.updatedMs, (await outbox.tombstone(subject))?.atMs ?? 0) + 1;

/**
 * Undefined unless the item is such a repair. That of a new user applies with the returned time. Otherwise the MinIO sites
 * get the restrictions that it would undo, and the next comparison finds those that it has. An access key that this site
 * lacks is left to `missing-keys.ts`.
 */
export async function checkRepair(
  context: SiteContext,
  state: SiteState,
  item: IdentityItem,
): Promise<{ readonly atMs: number } | 'overruled' | undefined> {
  const [{ changes, clients, retiredSecrets, outbox, changeClock }, { peers }] = [context, state];
  const [user, key] = [item.iamUser, item.serviceAccountChange?.crSvcAccCreate];
  const [name, sent] = [(user ?? key)?.accessKey, user?.userReq ?? key];
  if (!clients.hasSeveralMinios(peers) || timeMs(item.updatedAt) > 0 || name === undefined || !sent) return undefined;
  const subject = { kind: user ? 'user' : 'accessKey', name } as const;
  // The probes can take seconds, so the account is read after them.
  const isNewUser = subject.kind === 'user' && !(await changes.directory()).users.has(name);
  const offline = isNewUser ? offlineMinios(context, state, await clients.others(clients.possibleMinios(peers))) : [];
  const own = (await changes.directory())[user ? 'users' : 'accessKeys'].get(name);
  if (own === undefined) {
    if ((await repeatsRemoval(context, state, subject, sent.secretKey)) || !user) return 'overruled';
    if (await outbox.overrides(peers, subject, 0)) return 'overruled';
    for (const site of offline) context.known.noteUnconfirmed(site, subject);
    return { atMs: await timeOfCopy(context, state, subject) };
  }
  const [history] = (await retiredSecrets.of([name])).accounts;
  const isFormer =
    sent.secretKey !== own.secretKey && history !== undefined && (await wasRetired(history, sent.secretKey));
  const restrictions = [...(own.isEnabled ? [] : [STATUS]), ...(isFormer ? [SECRET] : []), ...(user ? [] : [POLICY])];
  if (restrictions.length > 0)
    await outbox.queue(clients.possibleMinios(peers), { ...subject, ...revoking(restrictions, changeClock.now()) });
  return 'overruled';
}

/** An account with the time of a copy is unconfirmed here too, although another mts site has made the copy. */
export async function notePassedCopy(context: SiteContext, state: SiteState, item: IdentityItem): Promise<void> {
  const [{ changes, clients, known }, { peers }] = [context, state];
  const name = (item.iamUser ?? item.serviceAccountChange?.crSvcAccCreate)?.accessKey;
  if (name === undefined || !clients.hasSeveralMinios(peers)) return;
  const subject = { kind: item.iamUser ? 'user' : 'accessKey', name } as const;
  if ((await changes.directory()).account(name) !== undefined) return;
  if (item.mts.createdMs !== (await timeOfCopy(context, state, subject))) return;
  const online = await clients.others(clients.possibleMinios(peers));
  for (const site of offlineMinios(context, state, online)) known.noteUnconfirmed(site, subject);
}
