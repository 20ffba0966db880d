/** MinIO's site replication configuration. It exists only while the deployment is one of several replicated sites. */

/** In the system volume. */
export const SITE_REPLICATION_PATH = 'config/site-replication/state.json';

/**
 * The names of the other sites, sorted; empty where the document cannot be understood, undefined where it names none.
 * The document lists this site among its peers, by deployment id.
 */
export function decodePeerSites(bytes: Uint8Array, deploymentId: string): string[] | undefined {
  try {
    const { srState } = JSON.parse(Buffer.from(bytes).toString()) as {
      srState: { peers?: Record<string, { name?: unknown }> | null };
    };
    const others = Object.entries(srState.peers ?? {}).filter(([id]) => id !== deploymentId);
    if (others.length === 0) return undefined;
    return others.map(([id, { name }]) => (typeof name === 'string' && name !== '' ? name : id)).sort();
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return [];
    throw error;
  }
}

/** For the server's log and for `mts cluster status`. */
export function siteReplicationWarning(peerSites: readonly string[]): string {
  const names = peerSites.length === 0 ? '' : ` (${peerSites.map((name) => JSON.stringify(name)).join(', ')})`;
  return (
    `site replication is configured on these drives but not supported: identity changes from peer sites${names} do ` +
    'not arrive, so users, access keys and policies that are removed there keep working here. Repeat every change ' +
    'of identities and buckets on this site'
  );
}
