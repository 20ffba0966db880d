/**
 * Only an mts peer can show this site that its drives come from a backup, and MinIO would apply the outdated changes in
 * that backup. So what was queued for MinIO before this process started waits until each of those peers has responded.
 */
import { pathOf } from '../iam/index.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import { STATUS } from './identities/grant-times.js';
import { isCredential } from './identities/precedence.js';
import type { Entry, Subject } from './outbox.js';
import type { Peer } from './peer.js';
import { timeMs, type Site, type SiteState } from './state.js';

export const waitingFor = ({ name }: Site): string =>
  `changes from before the last start wait for site ${name}, which knows whether they come from a backup; start that site, ` +
  'or remove it with "mts admin replicate remove"';

const isFromBeforeStart = ({ replication }: SiteContext, entry: Entry | undefined): boolean =>
  entry !== undefined && entry.writtenMs < replication.startedMs;

async function hasIdentitiesFromBeforeStart(context: SiteContext, site: Site): Promise<boolean> {
  for await (const { path } of context.outbox.list(site, 'identities'))
    if (isFromBeforeStart(context, await context.outbox.read(path))) return true;
  return false;
}

function revokesAccount({ kind, atMs, removedMs = -1, grantTimes: times = {} }: Entry): boolean {
  return isCredential(kind) && (removedMs >= atMs || (times[`-${STATUS}`] ?? 0) > (times[`+${STATUS}`] ?? 0));
}

/** Decides which entries for a MinIO peer wait during one pass over its outbox. */
export class HeldChanges {
  /** Set once an entry has to wait. */
  witness: Site | undefined;
  #awaited: Promise<Site | undefined> | undefined;
  #holdsIdentities: Promise<boolean> | undefined;

  constructor(
    private readonly context: SiteContext,
    private readonly state: SiteState,
    private readonly minio: Site,
  ) {}

  /** A later grant must not overtake a held revocation: a group could get a policy while it still has a removed member. */
  async includes(entry: Entry): Promise<boolean> {
    const { context, state, minio } = this;
    const isOld = isFromBeforeStart(context, entry);
    if (!isOld && (!Object.hasOwn(pathOf, entry.kind) || revokesAccount(entry))) return false;
    const witness = await (this.#awaited ??= awaitedWitness(context, state));
    if (witness === undefined) return false;
    if (!isOld && !(await (this.#holdsIdentities ??= hasIdentitiesFromBeforeStart(context, minio)))) return false;
    this.witness = witness;
    return true;
  }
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

/** The sites that MinIO lists, and that may have joined since this site's backup. MinIO's list has no time after a removal. */
export async function laterSites({ recorder, epochs }: SiteContext, { isMts, state }: Peer): Promise<Site[]> {
  const own = isMts ? undefined : await recorder.state();
  if (own === undefined) return [];
  const later: Site[] = [];
  for (const site of state.peers) {
    if (own.sites.some(({ deploymentID }) => deploymentID === site.deploymentID)) continue;
    if (timeMs(state.updatedAt) > own.updatedMs || (await epochs.of(site)).number === 0) later.push(site);
  }
  return later;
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
  for (const site of state.peers) {
    if ((await epochs.of(site)).held > 0) continue;
    const isWaiting =
      subject === undefined
        ? await hasIdentitiesFromBeforeStart(context, site)
        : isFromBeforeStart(context, await outbox.pending(site, subject));
    if (isWaiting) throw new SiteError(`On site ${state.self.name}, ${waitingFor(witness)}`);
  }
}
