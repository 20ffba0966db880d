/**
 * Describes what site replication is waiting for, with the command that ends each wait. The commands have site names in
 * place of aliases, because the server does not know the operator's aliases.
 */
import { plural } from '../../shared/base/index.js';
import type { TargetStatus } from '../replication/index.js';
import type { SiteContext } from './context.js';
import type { Site, SiteState } from './state.js';
import { laterSites } from './witnesses.js';

/** A bucket that has waited this long for the same version of a peer causes a warning. */
const STALLED_MS = 10_000;

export const removalCommand = ({ self }: SiteState, site: Site): string =>
  `mts admin replicate remove ${self.name} ${site.name} --force`;

/**
 * The wait for a peer to receive what it lacks after it has joined, or was restored from a backup; undefined if it has
 * everything.
 */
export async function exchangeWait(
  { epochs, problems }: SiteContext,
  state: SiteState,
  site: Site,
): Promise<string | undefined> {
  const { steps, cursor } = await epochs.of(site);
  if (steps.length === 0) return undefined;
  const failure = problems.exchanges.get(site.deploymentID);
  const position = steps[0] === 'versions' && cursor !== '' ? `, at ${JSON.stringify(cursor)}` : '';
  const text = `site ${site.name} has yet to get the ${steps.join(' and ')} of this site${position}`;
  return failure === undefined ? text : `${text} (${failure}); if it is lost, run "${removalCommand(state, site)}"`;
}

/** Undefined unless the peer responds, and has failed to accept a change of an object. */
export function backlogWait({ self }: SiteState, site: Site, targets: readonly TargetStatus[]): string | undefined {
  const failing = targets.filter(({ online, failing: { count } }) => online && count > 0);
  const [first] = failing;
  if (first === undefined) return undefined;
  const { bucket, lastError } = first;
  const changes = plural(
    failing.reduce((sum, target) => sum + target.failing.count, 0),
    'change',
  );
  const example =
    lastError?.key === undefined
      ? ''
      : `, such as ${JSON.stringify(`${bucket}/${lastError.key}`)} (${lastError.message})`;
  return `site ${site.name} has not accepted ${changes} of objects${example}; see "mts replicate status ${self.name}/${bucket}"`;
}

const SHOWN_ITEMS = 20;

/** What this site could not copy from the primary, the site that owns identities and buckets. */
export function skippedItems({ problems: { skipped } }: SiteContext): string[] {
  const texts = [...skipped.values()].slice(0, SHOWN_ITEMS);
  if (skipped.size > SHOWN_ITEMS) texts.push(plural(skipped.size - SHOWN_ITEMS, 'further item'));
  return texts.map((text) => `this site and the primary differ in ${text}; correct or remove that on the primary`);
}

export async function unknownSiteWaits(context: SiteContext, { self, peers }: SiteState): Promise<string[]> {
  const waits: string[] = [];
  for (const peer of peers.flatMap((site) => context.clients.last(site) ?? []))
    for (const { name } of await laterSites(context, peer))
      waits.push(
        `site ${peer.site.name} lists site ${name}, which ${self.name} does not know, as after a restore; ` +
          `if that stays while all sites are online, remove ${self.name} on all sites and add it again`,
      );
  return waits;
}

export async function quarantineNotice({ store }: SiteContext, site: string): Promise<string | undefined> {
  const { count, example } = await store.healing.quarantine.dropped();
  if (count === 0) return undefined;
  return (
    `a join or restore has moved ${plural(count, 'version')} of site ${site} to its quarantine, such as ${JSON.stringify(example)}; ` +
    `to restore on all sites, run "mts admin quarantine restore ${site} --from-sites", otherwise "mts admin quarantine empty ${site}"`
  );
}

export async function waitWarnings(context: SiteContext, state: SiteState): Promise<string[]> {
  const { problems, clock } = context;
  const warnings = skippedItems(context).concat(
    (await quarantineNotice(context, state.self.name)) ?? [],
    await unknownSiteWaits(context, state),
  );
  for (const site of state.peers) {
    const prefix = `${site.deploymentID}/`;
    const exchange = problems.exchanges.has(site.deploymentID) ? await exchangeWait(context, state, site) : undefined;
    if (exchange !== undefined) warnings.push(exchange);
    const [first, ...others] = [...problems.catchUps].filter(
      ([id, { sinceMs }]) => id.startsWith(prefix) && clock.monotonicMs() - sinceMs >= STALLED_MS,
    );
    if (first === undefined) continue;
    const [id, { reason, remedy }] = first;
    const buckets = `${id.slice(prefix.length)} ${others.length === 0 ? 'is' : `and ${others.length} more are`}`;
    warnings.push(
      `the bucket ${buckets} catching up with site ${site.name}, which pauses lifecycle expiration: ${reason}; ${remedy}`,
    );
  }
  return warnings;
}
