/**
 * A site that has joined sends its own identities in its next comparison. A member that is added to one of its groups
 * before then would create that group here, and replace all of its members.
 */
import { pause } from '../../../shared/base/index.js';
import { isExternalGroup } from '../../../shared/policy/index.js';
import type { SiteContext } from '../context.js';
import type { Site } from '../state.js';
import { IDENTITY_QUERY } from './heal.js';

/** Sites compare their identities every 30 seconds. */
const WAIT_MS = 90_000;
const POLL_MS = 1000;

/** Waits until this site has each group with members that the other one lists. Returns the failure, if any. */
export async function awaitGroupsOf({ changes, clients, clock, signal }: SiteContext, site: Site): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + WAIT_MS;
  for (; ; await pause(POLL_MS, signal)) {
    const { GroupDescMap: groups, UserInfoMap: users } = await (await clients.of(site)).info(site, IDENTITY_QUERY);
    const { groups: own } = await changes.directory();
    const missing = [...groups].find(([name, { members }]) => {
      const held = new Set(own.get(name)?.members);
      return !isExternalGroup(name) && members.some((member) => users.has(member) && !held.has(member));
    });
    if (missing === undefined) return [];
    if (clock.monotonicMs() > deadlineMs)
      return [
        `Site ${site.name}: its group ${JSON.stringify(missing[0])} has not arrived; change it only on that site`,
      ];
  }
}
