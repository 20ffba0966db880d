/**
 * MinIO sites repair a user or access key from a site that they choose at random, and send that state without a time. With
 * several of them, it can come from a site that has missed a revocation.
 */
import { wasRetired } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import { timeMs, type SiteState } from '../state.js';
import { POLICY, SECRET, STATUS } from './grant-times.js';

/**
 * True if the item is such a repair of an account that this site has. It is not applied: the MinIO sites get the
 * restrictions that it would undo, and the next comparison finds those that it has.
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
  if (own === undefined) return false;
  const [history] = (await retiredSecrets.of([name])).accounts;
  const isFormer =
    sent.secretKey !== own.secretKey && history !== undefined && (await wasRetired(history, sent.secretKey));
  const restrictions = [...(own.isEnabled ? [] : [STATUS]), ...(isFormer ? [SECRET] : []), ...(user ? [] : [POLICY])];
  const atMs = clock.now();
  const grantTimes = Object.fromEntries(restrictions.map((grant) => [`-${grant}`, atMs]));
  if (restrictions.length > 0)
    await outbox.queue(minios, { kind: user ? 'user' : 'accessKey', name, atMs, grantTimes });
  return true;
}
