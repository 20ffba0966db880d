/** Gives a joining site the members' identities. */
import { errorMessage } from '../../shared/base/index.js';
import { loadJoin, type IdentityPlan, type SiteHistory } from '../../shared/client/index.js';
import { pathOf, SITE_ACCESS_KEY, type Directory, type IdentityKind } from '../iam/index.js';
import { loadJoinParts, SiteError, type SiteContext } from '../sites/index.js';
import type { Alignment } from './alignment.js';
import { liveTimes } from './buckets.js';

/** The copies are dated before every change on the members, so they replace nothing there. */
const COPIED_AT = '1971-01-01T00:00:00.000Z';

const KINDS: Readonly<Record<string, string>> = {
  accessKey: 'access key',
  attachedToUser: 'policies of user',
  attachedToOutsider: 'policies of user',
  attachedToGroup: 'policies of group',
};
const idOf = (kind: string, name: string): string => `${KINDS[kind] ?? kind} ${name}`;

/** The identities that sites share, credentials first. */
function* sharedIdentities(
  directory: Directory,
  root: string,
): Generator<{ kind: IdentityKind; name: string; atMs: number }, void> {
  const byKind: readonly (readonly [
    IdentityKind,
    ReadonlyMap<string, { updatedAt?: string | undefined; parent?: string }>,
  ])[] = [
    ['temporary', directory.temporary],
    ['accessKey', directory.accessKeys],
    ['user', directory.users],
    ['attachedToUser', directory.userAttachments],
    ['attachedToOutsider', directory.externalAttachments],
    ['attachedToGroup', directory.groupAttachments],
    ['group', directory.groups],
    ['policy', directory.storedPolicies],
  ];
  for (const [kind, all] of byKind)
    for (const [name, { parent, updatedAt = '' }] of all)
      if (name !== SITE_ACCESS_KEY && parent !== root)
        yield { kind, name, atMs: Math.max(Date.parse(updatedAt) || 0, 0) };
}

export async function siteHistory(context: SiteContext): Promise<SiteHistory> {
  const { changes, clock, epochs, outbox } = context;
  const directory = await changes.directory();
  const peers = new Map<string, SiteHistory['peers'][string]>();
  for await (const [id, { parting }] of epochs.all()) peers.set(id, parting ?? '');
  if (peers.size === 0 && directory.accessKeys.has(SITE_ACCESS_KEY)) peers.set('*', '');
  const changedMs: Record<string, number> = {};
  const removedMs: Record<string, number> = {};
  for (const { kind, name, atMs } of sharedIdentities(directory, changes.root))
    if (kind !== 'temporary') changedMs[idOf(kind, name)] = atMs;
  for await (const [, tombstone] of outbox.tombstones('identities')) {
    const id = idOf(tombstone.kind, tombstone.name);
    // A change on a clock that was behind is dated by its tombstone.
    if (changedMs[id] !== undefined) changedMs[id] = Math.max(changedMs[id], tombstone.atMs);
    if (tombstone.removedMs !== undefined) removedMs[id] = tombstone.removedMs;
  }
  return {
    peers: Object.fromEntries(peers),
    changedMs,
    removedMs,
    liveMs: await liveTimes(context),
    nowMs: clock.now(),
  };
}

export async function alignIdentities({
  context,
  joiner,
  members: [member, ...others],
  isDryRun,
  lock,
}: Alignment): Promise<void> {
  const { inspectSite, JoinPlan, planIdentities } = await loadJoin();
  const { changeIn, identityItemSchema, readMessage } = await loadJoinParts();
  const compare = async (): Promise<IdentityPlan> =>
    planIdentities([await inspectSite(member.s3), ...others], joiner, new JoinPlan());
  const before = await compare();
  const { accessKey } = joiner.s3.alias;
  const own = [`user ${accessKey}`, `policies of user ${accessKey}`, `access key ${accessKey}`];
  if (own.some((id) => joiner.history?.changedMs[id] !== undefined && !before.kept.has(id)))
    throw new SiteError(
      `The join would replace or remove ${accessKey} there; use the root user's credentials in its alias`,
    );
  if (isDryRun) return;
  for (const revoke of before.revocations) await revoke();
  const { kept, common, copied } = before.revocations.length === 0 ? before : await compare();
  // After an interruption, an identity that is missing here must not pass for one that was revoked.
  await context.outbox.clearTombstones('identities', lock);
  await removeIdentities(context, kept);
  await backdate(context, common);
  for (const { kind, name, item } of copied)
    try {
      const { apply } = await changeIn(context, readMessage(identityItemSchema, JSON.stringify(item)));
      await context.changes.make((draft) => apply({ ...draft, updatedAt: COPIED_AT }));
    } catch (error) {
      context.log.warn(`copying the ${kind} ${name} failed; the members send it after the join`, {
        reason: errorMessage(error),
      });
    }
}

/** Leaves no record of the removals. Temporary credentials go too, because their users may be replaced. */
export async function removeIdentities({ changes }: SiteContext, kept: ReadonlySet<string>): Promise<void> {
  for (const { kind, name } of [...sharedIdentities(await changes.latest(), changes.root)])
    if (!kept.has(idOf(kind, name))) await changes.make((draft) => draft.remove(pathOf[kind](name)));
}

/** An equal identity with a later time would override the next change on the members. */
async function backdate({ changes }: SiteContext, ids: ReadonlySet<string>): Promise<void> {
  const { creationTimeMs, isCredential, withCreationTime } = await loadJoinParts();
  for (const { kind, name } of [...sharedIdentities(await changes.directory(), changes.root)])
    if (ids.has(idOf(kind, name)))
      await changes.make(async (draft) => {
        const path = pathOf[kind](name);
        const before = (await draft.read(path)) ?? {};
        const field = ['updatedAt', 'UpdateDate'].find((one) => one in before);
        const document = isCredential(kind) ? withCreationTime(before, creationTimeMs(before)) : before;
        if (field !== undefined) await draft.write(path, { ...document, [field]: COPIED_AT });
      });
}
