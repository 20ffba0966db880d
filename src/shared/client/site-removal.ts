/**
 * A removed site that is offline does not learn of its removal, and keeps sending changes. A member rejects them only
 * if it has learned of the removal, so the two must not both be offline.
 */

/** Why these sites cannot be removed now; undefined if they can. All are names of sites. */
export function siteRemovalRefusal(removed: readonly string[], offline: readonly string[]): string | undefined {
  const member = offline.find((name) => !removed.includes(name));
  const leaving = offline.find((name) => removed.includes(name));
  if (member === undefined || leaving === undefined) return undefined;
  return (
    `The sites ${member} and ${leaving} are offline, so ${member} would go on accepting changes from ${leaving}. ` +
    'Retry when one of them is online, or remove both'
  );
}
