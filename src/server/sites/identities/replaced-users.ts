/**
 * If MinIO could not deliver that it has removed a user and created another with that name, only the secret key shows it.
 * A change of permissions that was queued meanwhile may be meant for the former user, so the account is disabled.
 */
import type { Directory } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED, type Entry } from '../outbox.js';
import type { Site } from '../state.js';
import { hasDeny, isRestricting, isRevocation } from './grant-times.js';

/** A change that has waited this long has missed a delivery. */
const LATE_MS = 2000;

/** The users who may get more access by this site's late changes of an attachment or a group. */
export function lateGrantees({ changeClock }: SiteContext, directory: Directory, entry: Entry | undefined): string[] {
  if (entry === undefined || entry.detail === FORWARDED) return [];
  const { kind, name, grantTimes = {} } = entry;
  if (kind !== 'attachedToUser' && kind !== 'group') return [];
  const liftsRestriction = (item: string): boolean =>
    kind === 'group' ? isRestricting(directory, name) : hasDeny(directory, item);
  const items = Object.entries(grantTimes).flatMap(([key, ms]) => {
    const widens = isRevocation(key) ? liftsRestriction(key.slice(1)) : key.startsWith('+');
    return widens && ms < changeClock.now() - LATE_MS ? [key.slice(1)] : [];
  });
  // Other keys than members and policies have a comma.
  const named = items.filter((item) => !item.includes(','));
  const users = kind === 'group' ? named : named.slice(0, 1).map(() => name);
  return users.filter((user) => directory.users.get(user)?.isEnabled === true);
}

/** True if all of these MinIO sites lack a late change that may give the user more access. */
export async function hasLateGrants(context: SiteContext, minios: readonly Site[], user: string): Promise<boolean> {
  const directory = await context.changes.directory();
  const lacksOne = async (minio: Site): Promise<boolean> => {
    const isPending = await context.outbox.pendingTest(minio, 'identities');
    const groups = [...directory.groups.keys()].map((name) => ({ kind: 'group', name }) as const);
    for (const subject of [{ kind: 'attachedToUser', name: user } as const, ...groups].filter(isPending))
      if (lateGrantees(context, directory, await context.outbox.pending(minio, subject)).includes(user)) return true;
    return false;
  };
  return minios.length > 0 && (await Promise.all(minios.map(lacksOne))).every(Boolean);
}
