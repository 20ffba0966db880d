/** MinIO's site replication configuration. The `sites` module reads and writes all of it. */

/** In the system volume. */
export const SITE_REPLICATION_PATH = 'config/site-replication/state.json';

/**
 * True if the document lists sites; MinIO leaves an empty one behind after a removal. Also true if it cannot be parsed.
 */
export function listsSites(bytes: Uint8Array): boolean {
  try {
    const { srState } = JSON.parse(Buffer.from(bytes).toString()) as { srState: { peers?: object | null } };
    return Object.keys(srState.peers ?? {}).length > 0;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return true;
    throw error;
  }
}
