/**
 * Checks whether sites can be removed from site replication. A site that is offline during its removal does not learn
 * of it, and keeps sending changes when it returns. A remaining site rejects those changes only if it has learned of
 * the removal. So a removed site and a remaining site must not both be offline.
 */

/** Returns why the sites in `removed` cannot be removed now, or undefined if they can. Both lists hold site names. */
export function siteRemovalRefusal(removed: readonly string[], offline: readonly string[]): string | undefined {
  const member = offline.find((name) => !removed.includes(name));
  const leaving = offline.find((name) => removed.includes(name));
  if (member === undefined || leaving === undefined) return undefined;
  return (
    `The sites ${member} and ${leaving} are offline, so ${member} would go on accepting changes from ${leaving}. ` +
    'Retry when one of them is online, or remove both'
  );
}
