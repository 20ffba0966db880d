/**
 * Removes the identities of a joining site, except those that the members have too or will receive from it.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members.
 */
import { loadJoin, type SiteHistory } from '../../shared/client/index.js';
import { pathOf, SITE_ACCESS_KEY } from '../iam/index.js';
import { loadJoinParts, SiteError, type SiteContext } from '../sites/index.js';
import type { Alignment } from './alignment.js';
import { liveTimes } from './buckets.js';

/** The label `KIND NAME` of each identity, by the path of its document. */
async function labelsOf({ changes }: SiteContext): Promise<Map<string, string>> {
  const { labelOf, sharedIdentities, subjectAt } = await loadJoinParts();
  const paths = [...sharedIdentities(await changes.latest(), changes.root).keys()];
  return new Map(paths.flatMap((path) => [subjectAt(path) ?? []].flat().map((subject) => [path, labelOf(subject)])));
}

/**
 * What a site that plans a join needs to know about this one: its former peers, identities and buckets. The peer `*`
 * stands for former peers of which this site has no record, for example because it ran MinIO then.
 */
export async function siteHistory(context: SiteContext): Promise<SiteHistory> {
  const { changes, epochs } = context;
  const peers = new Map<string, SiteHistory['peers'][string]>();
  for await (const [id, { parting }] of epochs.all()) peers.set(id, parting ?? '');
  if (peers.size === 0 && (await changes.directory()).accessKeys.has(SITE_ACCESS_KEY)) peers.set('*', '');
  const changedMs = Object.fromEntries([...(await labelsOf(context)).values()].map((label) => [label, 0]));
  return { peers: Object.fromEntries(peers), changedMs, removedMs: {}, liveMs: await liveTimes(context) };
}

/** Returns the paths of the remaining identities that the members lack. The site copies all others after the join. */
export async function alignIdentities({ context, joiner, members, isDryRun }: Alignment): Promise<string[]> {
  const { JoinPlan, planIdentities } = await loadJoin();
  const { kept, common } = await planIdentities(members, joiner, new JoinPlan());
  const { accessKey } = joiner.s3.alias;
  const own = [`user ${accessKey}`, `policies of user ${accessKey}`, `access key ${accessKey}`];
  if (own.some((id) => joiner.history?.changedMs[id] !== undefined && !kept.has(id)))
    throw new SiteError(
      `The join would replace or remove ${accessKey} there; use the root user's credentials in its alias`,
    );
  if (isDryRun) return [];
  await removeIdentities(context, kept);
  return [...(await labelsOf(context))].flatMap(([path, label]) => (common.has(label) ? [] : path));
}

/**
 * Removes the identities whose labels are not in `kept`. Accounts go first, so that none is usable while only some of
 * its policies remain. All temporary credentials except root's are removed too, because their users may be replaced.
 */
export async function removeIdentities(context: SiteContext, kept: ReadonlySet<string>): Promise<void> {
  const { changes } = context;
  const removed = [...(await labelsOf(context))].flatMap(([path, label]) => (kept.has(label) ? [] : path));
  const sessions = [...(await changes.directory()).temporary].filter(([, { parent }]) => parent !== changes.root);
  const isAccount = (path: string): boolean => path.endsWith('/identity.json');
  const ordered = [...removed.filter((path) => !isAccount(path)), ...removed.filter(isAccount)].reverse();
  for (const path of [...sessions.map(([name]) => pathOf.temporary(name)), ...ordered])
    await changes.make((draft) => draft.remove(path));
}
