/**
 * The path of MinIO's site replication configuration, and a check of whether it lists sites. The code that reads and
 * writes the whole document is in src/server/sites.
 */

/** Relative to `.minio.sys`. */
export const SITE_REPLICATION_PATH = 'config/site-replication/state.json';

/**
 * True if the document lists sites, or cannot be parsed. Its existence alone proves nothing, because MinIO leaves a
 * document without sites behind when site replication is removed.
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
