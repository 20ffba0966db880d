/**
 * An account whose creation this site has missed comes from the state of the MinIO sites that are online. A site that
 * returns without it may have missed its creation too, or may have removed it. MinIO keeps no record of either.
 */
import { accountOf, pathOf, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { Peer } from '../peer.js';
import { timeMs, type Site, type SiteState } from '../state.js';
import { STATUS } from './grant-times.js';
import { disabled } from './merge.js';
import { writeForAll } from './missed-revocations.js';

/** The MinIO sites that are not among those that are online. */
export const offlineMinios = ({ clients }: SiteContext, { peers }: SiteState, online: readonly Peer[]): Site[] =>
  clients
    .possibleMinios(peers)
    .filter(({ deploymentID }) => !online.some(({ site }) => site.deploymentID === deploymentID));

/** Disables an account that a site may have removed. Unlike a removal, that can be undone if the account was valid. */
export function disableUnconfirmed(
  { changes, outbox, log }: SiteContext,
  { peers }: SiteState,
  site: Site,
  { kind, name }: { readonly kind: IdentityKind; readonly name: string },
): Promise<void> {
  return changes.make(async (draft) => {
    const before = await draft.read(pathOf[kind](name));
    const account = before && accountOf(before, name);
    if (before === undefined || account?.isEnabled !== true) return;
    log.error(`${name} may have been removed on site ${site.name}, so it is disabled; check it before you enable it`);
    const target = { outbox, peers, subject: { kind, name }, atMs: timeMs(account.updatedAt) };
    await writeForAll(draft, target, disabled(kind, before), { [`-${STATUS}`]: target.atMs + 1 });
  });
}
