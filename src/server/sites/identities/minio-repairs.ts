/**
 * MinIO sites repair a user or access key from a site that they choose at random, and send that state without a time. With
 * several of them, it can come from a site that has missed a revocation. So can the repair of an attachment, which MinIO
 * applies whatever its time.
 */
import { wasRetired, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import { timeMs, type SiteState } from '../state.js';
import { POLICY, SECRET, STATUS } from './grant-times.js';
import { keyOf } from './known.js';

type IsGuarded = (kind: IdentityKind, name: string) => boolean;

/** Tests whether each of several MinIO sites has had an identity. This site's comparisons then keep it equal, so MinIO need not. */
export async function guardedIdentities({ clients, known }: SiteContext, { peers }: SiteState): Promise<IsGuarded> {
  const minios = clients.possibleMinios(peers);
  if (minios.length < 2) return () => false;
  const lists = await Promise.all(minios.map((one) => known.of(one)));
  return (kind, name) => lists.every((list) => list.has(keyOf({ kind, name })));
}

/**
 * True if the item is such a repair of an account that this site has or has removed. It is not applied: the MinIO sites
 * get the restrictions that it would undo, and the next comparison finds those that it has.
 */
export async function overrulesRepair(
  context: SiteContext,
  { peers }: SiteState,
  item: IdentityItem,
): Promise<boolean> {
  const { changes, clients, retiredSecrets, outbox, clock } = context;
  const [user, key] = [item.iamUser, item.serviceAccountChange?.crSvcAccCreate];
  const [name, sent] = [(user ?? key)?.accessKey, user?.userReq ?? key];
  const minios = clients.possibleMinios(peers);
  if (minios.length < 2 || timeMs(item.updatedAt) > 0 || name === undefined || !sent) return false;
  const own = (await changes.directory())[user ? 'users' : 'accessKeys'].get(name);
  const [history] = (await retiredSecrets.of([name])).accounts;
  const isFormer =
    sent.secretKey !== own?.secretKey && history !== undefined && (await wasRetired(history, sent.secretKey));
  const change = { kind: user ? 'user' : 'accessKey', name, atMs: clock.now() } as const;
  if (own === undefined) {
    if (isFormer) await outbox.queue(minios, change);
    return isFormer;
  }
  const restrictions = [...(own.isEnabled ? [] : [STATUS]), ...(isFormer ? [SECRET] : []), ...(user ? [] : [POLICY])];
  const grantTimes = Object.fromEntries(restrictions.map((grant) => [`-${grant}`, change.atMs]));
  if (restrictions.length > 0) await outbox.queue(minios, { ...change, grantTimes });
  return true;
}
