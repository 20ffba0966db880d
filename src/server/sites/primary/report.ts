/**
 * The state of site replication for `admin replicate status` and `cluster status`: the primary (the site on which all
 * changes of identities and buckets are made first), the lag of the followers that copy it, and whatever keeps them
 * from that. Saved changes are a site's list of what it had before a forced change of the primary overwrote it.
 */
import { errorMessage, plural, shell } from '../../../shared/base/index.js';
import type { FollowerStatus, PrimaryStatus } from '../../../shared/client/index.js';
import type { SiteContext } from '../context.js';
import { publishedStanding } from '../metainfo.js';
import { peerAmong } from '../peer.js';
import type { Site } from '../state.js';
import { currentDifferences } from './differences.js';
import { joiningProblem, offlineProblem, problemText, stopProblem } from './refusal.js';
import { canFollow, rolesOf, sourceOf, type Published } from './standing.js';
import type { View } from './standings.js';
import type { Survey } from './watch.js';

const clearCommand = (site: string): string => shell`mts admin replicate update ${site} --clear-saved`;

/** Why this site refuses changes of identities and buckets; undefined if it accepts them. */
function problemOf({ problems }: SiteContext, { state, standing }: View, offline: Survey['offline']) {
  const { stop, primary } = rolesOf(state, standing);
  if (stop !== undefined) {
    const needed = state.peers.filter((site) => canFollow(standing, site) || site === sourceOf(state, standing));
    const missing = needed.filter(({ deploymentID }) => offline.has(deploymentID));
    return stopProblem(state, standing, stop, missing);
  }
  const failure = offline.get(primary.deploymentID);
  if (failure !== undefined) return offlineProblem(state, standing, primary, failure);
  return standing.isJoining ? joiningProblem(state, primary, problems.copying.primary) : undefined;
}

/** Sends no request. The lists of differences and saved changes stay empty. */
export function primaryStatus(context: SiteContext, view: View, { online, offline }: Survey): PrimaryStatus {
  const { state, standing } = view;
  const shownBy = (site: Site): Published | undefined =>
    site === state.self ? publishedStanding(context, standing) : peerAmong(online, site)?.published;
  const copiedBy = (site: Site): number => {
    const shown = shownBy(site);
    if (shown === undefined) return standing.peers[site.deploymentID]?.copied ?? -1;
    return shown.position?.term === standing.term.number ? shown.copied : -1;
  };
  const { primary } = rolesOf(state, standing);
  const runsMts = (site: Site): boolean => site === state.self || canFollow(standing, site);
  const followers = state.sites
    .filter((site) => site !== primary && runsMts(site))
    .map((site): FollowerStatus => {
      const shown = shownBy(site);
      const [counter, copied] = [primary !== undefined && runsMts(primary) ? copiedBy(primary) : -1, copiedBy(site)];
      const isNew =
        primary !== undefined && shown !== undefined && (shown.followed < standing.term.number || shown.isJoining);
      const error =
        shown?.error ?? (isNew || (counter >= 0 && copied < 0 && shown) ? 'its first copy is not complete' : undefined);
      return {
        name: site.name,
        online: shown !== undefined,
        lagChanges: counter < 0 || copied < 0 ? null : Math.max(counter - copied, 0),
        copiedSecondsAgo: shown?.copiedSecondsAgo ?? null,
        heldAccounts: shown?.heldAccounts ?? 0,
        ...(error !== undefined && { error }),
      };
    });
  const saved = state.sites.flatMap((site) =>
    (shownBy(site)?.savedChanges ?? 0) > 0 ? [{ site: site.name, command: clearCommand(site.name), changes: [] }] : [],
  );
  const problem = problemOf(context, view, offline);
  return {
    name: primary?.name ?? '',
    term: standing.term.number,
    online: primary !== undefined && !offline.has(primary.deploymentID),
    followers,
    ...(problem && { problem }),
    differences: [],
    saved,
  };
}

/** Like `primaryStatus`, but reads the saved changes of each site, and compares the sites if they have no primary. */
export async function detailedStatus(context: SiteContext, view: View, found: Survey): Promise<PrimaryStatus> {
  const status = primaryStatus(context, view, found);
  const { problem } = status;
  const saved = await Promise.all(
    status.saved.map(async (one) => {
      if (one.site === view.state.self.name) return { ...one, changes: await context.standings.saved() };
      const peer = found.online.find(({ site }) => site.name === one.site);
      return { ...one, changes: (await peer?.client.info(peer.site, { 'mts-saved': 'true' }))?.mtsSaved ?? [] };
    }),
  );
  if (problem === undefined || status.name !== '') return { ...status, saved };
  try {
    const differences = await currentDifferences(context, view, found.online);
    const kind = problem.kind === 'unsettled' && differences.length > 0 ? 'differs' : problem.kind;
    return { ...status, problem: { ...problem, kind }, differences, saved };
  } catch (error) {
    const reason = `${problem.reason} (the sites could not be compared: ${errorMessage(error)})`;
    return { ...status, problem: { ...problem, reason }, saved };
  }
}

export function primaryWarnings({ problem, followers, saved }: PrimaryStatus): string[] {
  return [
    ...(problem === undefined ? [] : [`identities and buckets cannot be changed, because ${problemText(problem)}`]),
    ...followers.flatMap(({ name, online, lagChanges, error }) => {
      if (problem !== undefined || (online ? error === undefined : lagChanges === 0)) return [];
      const lack = lagChanges ? `lacks ${plural(lagChanges, 'change')}` : 'may lack changes';
      return `site ${JSON.stringify(name)} ${lack} of identities or buckets (${error ?? 'it is offline'}); see "mts admin replicate status"`;
    }),
    ...saved.map(
      ({ site, command }) =>
        `site ${site} had changes that the new primary lacks; "mts admin replicate status" lists them. Repeat those that must stay, then run "${command}"`,
    ),
  ];
}
