/**
 * If MinIO could not deliver that it has removed a user and created another with that name, only the secret key shows it.
 * What mts has given to that name meanwhile may be meant for the former user, so the account is disabled.
 */
import { pathOf, type Account, type Directory, type Draft } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED, type Entry, type Subject } from '../outbox.js';
import type { Site, SiteState } from '../state.js';
import { hasDeny, isRestricting, isRevocation, namedInTransit, revoking, SECRET, STATUS } from './grant-times.js';
import { keyOf } from './known.js';
import { isDisabledOn, type MinioExport, type PeerAccount } from './minio-export.js';
import { disableUnconfirmed } from './unconfirmed.js';

/** A change that has waited this long has missed a delivery. */
const LATE_MS = 2000;

/** False once both sites have disabled the user. MinIO enables a user that it creates again. */
export const isEnabledOnEither = (own: Account, remote: PeerAccount): boolean => own.isEnabled || !isDisabledOn(remote);

/** The keys of the late changes in an entry, including those that another site has made. */
function lateKeys({ detail, grantTimes = {} }: Entry, nowMs: number, transitMs: number): string[] {
  const own = detail === FORWARDED ? [] : Object.entries(grantTimes).filter(([key]) => /^[+-]/.test(key));
  const passedOn = Object.entries(namedInTransit(grantTimes));
  const late = [
    ...own.filter(([, ms]) => ms < nowMs - LATE_MS),
    ...passedOn.filter(([, ms]) => ms < nowMs - transitMs),
  ];
  return late.map(([key]) => key);
}

function grantees(directory: Directory, { kind, name }: Subject, keys: readonly string[]): readonly string[] {
  // The holder of this secret key would get the policies of MinIO's new user.
  if (kind === 'user') return keys.includes(`-${SECRET}`) ? [name] : [];
  const parent = kind === 'accessKey' ? directory.accessKeys.get(name)?.parent : undefined;
  if (parent !== undefined) return keys.includes(`+${SECRET}`) ? [parent] : [];
  if (kind !== 'attachedToUser' && kind !== 'group') return [];
  const restricts = (item: string): boolean =>
    kind === 'group' ? isRestricting(directory, name) : hasDeny(directory, item);
  // Other keys than members and policies have a comma.
  const widened = keys
    .filter((key) => !key.includes(',') && (!isRevocation(key) || restricts(key.slice(1))))
    .map((key) => key.slice(1));
  return kind === 'group' ? widened : widened.slice(0, 1).map(() => name);
}

/**
 * The users who may get more access by the late changes in this entry.
 * @param transitMs the age from which another site's change counts
 */
export function lateGrantees(
  { changeClock }: SiteContext,
  directory: Directory,
  entry: Entry | undefined,
  transitMs = LATE_MS,
): string[] {
  const names = entry ? grantees(directory, entry, lateKeys(entry, changeClock.now(), transitMs)) : [];
  return names.filter((name) => directory.users.has(name));
}

/** True if all of these MinIO sites lack a late change that may give the user more access. */
export async function hasLateGrants(
  context: SiteContext,
  minios: readonly Site[],
  user: string,
  transitMs?: number,
): Promise<boolean> {
  const directory = await context.changes.directory();
  const subjects: Subject[] = [
    { kind: 'attachedToUser', name: user },
    ...[...directory.groups.keys()].map((name) => ({ kind: 'group', name }) as const),
    ...keysOf(directory, user),
  ];
  const lacksOne = async (minio: Site): Promise<boolean> => {
    for (const subject of subjects.filter(await context.outbox.pendingTest(minio, 'identities'))) {
      const entry = await context.outbox.pending(minio, subject);
      if (lateGrantees(context, directory, entry, transitMs).includes(user)) return true;
    }
    return false;
  };
  return minios.length > 0 && (await Promise.all(minios.map(lacksOne))).every(Boolean);
}

const keysOf = (directory: Directory, user: string): Subject[] =>
  directory.derivedFrom(user).flatMap((name) => (directory.accessKeys.has(name) ? { kind: 'accessKey', name } : []));

/** True if the user has an access key, an attachment or a group that MinIO has never had. Only its author queues it. */
export async function hasUnsentIdentity(
  { changes, known, clock }: SiteContext,
  minio: Site,
  exported: MinioExport,
  user: string,
): Promise<boolean> {
  const directory = await changes.directory();
  const isValid = (name: string): boolean => (directory.accessKeys.get(name)?.expiresMs ?? Infinity) > clock.now();
  const subjects = [
    ...keysOf(directory, user).filter(({ name }) => !exported.accessKey.has(name) && isValid(name)),
    ...directory.groupsOf(user).map((name) => ({ kind: 'group', name }) as const),
    ...(directory.userAttachments.get(user)?.policies.length ? [{ kind: 'attachedToUser', name: user } as const] : []),
  ];
  const had = await known.of(minio);
  return subjects.some((subject) => !had.has(keyOf(subject)));
}

/** Disables the user on all sites, also on a MinIO site that has created a disabled user again. */
export async function disableReplaced(
  context: SiteContext,
  state: SiteState,
  minio: Site,
  name: string,
): Promise<void> {
  const [{ changes, outbox, changeClock, log }, subject] = [context, { kind: 'user', name } as const];
  if ((await changes.directory()).users.get(name)?.isEnabled !== false)
    return disableUnconfirmed(context, state, minio, subject);
  if ((await outbox.pending(minio, subject)) !== undefined) return;
  log.error(`${name} may have been created again on site ${minio.name}, so it stays disabled; check it first`);
  await outbox.queue([minio], { ...subject, ...revoking([STATUS], changeClock.now()) });
}

/** Revokes on all sites the temporary credentials that may belong to the former user. Call `prepareRemoval` first. */
export async function revokeSessions(
  { outbox, changeClock }: SiteContext,
  { peers }: SiteState,
  draft: Draft,
  user: string,
): Promise<void> {
  for (const name of draft.directory.derivedFrom(user).filter((key) => draft.directory.temporary.has(key))) {
    const revocation = { kind: 'temporary', name, atMs: changeClock.now(), detail: user } as const;
    await outbox.locked(revocation, async (lock) => {
      await outbox.add(peers, revocation, lock);
      await draft.remove(pathOf.temporary(name));
    });
  }
}
