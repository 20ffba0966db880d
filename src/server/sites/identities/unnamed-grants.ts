/**
 * MinIO keeps no record of removals. If it lacks an identity that came from another site, this site cannot know whether the
 * identity was removed there or has not arrived yet, and an edit would create all of it again.
 */
import { errorMessage } from '../../../shared/base/index.js';
import { namesIn, type Document } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { SiteInfo } from '../messages.js';
import type { SiteState } from '../state.js';
import { awaitedWitness } from '../witnesses.js';
import { grantedMs, itemsOf, SECRET, type GrantTimes } from './grant-times.js';
import { isCredential } from './precedence.js';
import type { IdentitySubject } from './changes.js';

/** The account itself, or the members or attached policies. */
function grantsIn(info: SiteInfo, { kind, name }: IdentitySubject): readonly string[] {
  if (isCredential(kind)) return info.UserInfoMap.has(name) ? [SECRET] : [];
  if (kind === 'group') return info.GroupDescMap.get(name)?.members ?? [];
  return namesIn(info[kind === 'attachedToGroup' ? 'GroupPolicies' : 'UserPolicies'].get(name)?.policy);
}

/** Throws unless every mts peer still has the grants of the document that the undelivered changes did not give. */
export async function confirmUnnamedGrants(
  context: SiteContext,
  state: SiteState,
  subject: IdentitySubject,
  { document, times }: { readonly document: Document; readonly times: GrantTimes },
): Promise<void> {
  const [{ clients, epochs, replication, changeClock }, { kind, name }] = [context, subject];
  // A change of a policy names its whole document.
  const grants = kind === 'policy' ? [] : isCredential(kind) ? [SECRET] : [...itemsOf(kind, document).keys()];
  // The changes from before the start may come from a backup.
  const sinceMs = (await awaitedWitness(context, state)) === undefined ? 0 : replication.startedMs + changeClock.leadMs;
  const unnamed = grants.filter((grant) => (grantedMs(times, grant) ?? -1) < sinceMs);
  if (unnamed.length === 0) return;
  const query = { entity: kind === 'group' || kind === 'attachedToGroup' ? 'group' : 'user', entityvalue: name };
  for (const site of state.peers) {
    if ((await epochs.of(site)).held === 0) continue;
    try {
      const { client, isAhead } = await clients.connect(site);
      const held = new Set(grantsIn(await client.info(site, query), subject));
      if (isAhead || !unnamed.every((grant) => held.has(grant))) throw new Error('the two sites still differ');
    } catch (error) {
      const waiting = `MinIO lacks it, so it waits until site ${site.name} confirms that it was not revoked`;
      throw new Error(`${waiting}: ${errorMessage(error)}`, { cause: error });
    }
  }
}
