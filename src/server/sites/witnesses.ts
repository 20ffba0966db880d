/**
 * Only an mts peer can show this site that its drives come from a backup, and MinIO would apply the outdated changes in
 * that backup. So what was queued for MinIO before this process started waits until each of those peers has responded.
 */
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import { namesAllGrants, SECRET, STATUS } from './identities/grant-times.js';
import { isCredential } from './identities/precedence.js';
import type { Entry, Subject } from './outbox.js';
import type { Site, SiteState } from './state.js';

export const waitingFor = ({ name }: Site): string =>
  `changes from before the last start wait for site ${name}, which knows whether they come from a backup; start that site, ` +
  'or remove it with "mts admin replicate remove"';

/** True for an entry that may come from a backup. Disabling an account is urgent and can be undone, so that alone does not wait. */
export function needsWitness({ replication }: SiteContext, entry: Entry): boolean {
  const { kind, writtenMs, removedMs, grantTimes: times = {} } = entry;
  const disables = isCredential(kind) && (times[`-${STATUS}`] ?? 0) > (times[`+${STATUS}`] ?? 0);
  const replacesAccount = removedMs !== undefined || `+${SECRET}` in times || `-${SECRET}` in times;
  return writtenMs < replication.startedMs && (!disables || replacesAccount || !namesAllGrants(times));
}

/**
 * A peer that has not responded yet, or that is still sending what has changed since a backup. Sends no request.
 * @param needsVersions the peer must also have compared its versions
 */
export async function awaitedWitness(
  { clients, epochs }: SiteContext,
  { peers }: SiteState,
  needsVersions = false,
): Promise<Site | undefined> {
  for (const site of peers) {
    const last = clients.last(site);
    const isDone = last?.isAhead === false && !(needsVersions && last.epoch?.steps.includes('versions') === true);
    if (!isDone && (await epochs.of(site)).held > 0) return site;
  }
  return undefined;
}

/** Throws while a change of tags from before the start must not go to this peer. MinIO cannot order it. */
export async function requireCurrentTags(context: SiteContext, deploymentId: string): Promise<void> {
  const state = await context.recorder.state();
  const site = state?.peers.find(({ deploymentID }) => deploymentID === deploymentId);
  if (state === undefined || site === undefined) return;
  const witness = await awaitedWitness(context, state, true);
  if (witness !== undefined && !(await context.clients.connect(site)).isMts) throw new SiteError(waitingFor(witness));
}

/**
 * Throws while changes of identities wait for MinIO.
 * @param subject limits that to the change of this identity
 */
export async function requireNoWaitingIdentities(context: SiteContext, subject?: Subject): Promise<void> {
  const { recorder, epochs, outbox } = context;
  const state = await recorder.state();
  const witness = state && (await awaitedWitness(context, state));
  if (state === undefined || witness === undefined) return;
  const refuseOld = (entry: Entry | undefined): void => {
    if (entry !== undefined && needsWitness(context, entry))
      throw new SiteError(`On site ${state.self.name}, ${waitingFor(witness)}`);
  };
  for (const site of state.peers) {
    if ((await epochs.of(site)).held > 0) continue;
    if (subject !== undefined) refuseOld(await outbox.pending(site, subject));
    else for await (const { path } of outbox.list(site, 'identities')) refuseOld(await outbox.read(path));
  }
}
