/** Keeps offline commands away from the drives of a running server. */
import { UsageError } from '../../shared/base/index.js';
import { fsFormatOf } from '../../engine/store/index.js';
import { expandLocations } from './format/observation.js';
import { loadServer } from './format/server-setup.js';

/**
 * Throws a UsageError if a running server uses one of these drives. A server formats and heals its drives itself, so an
 * offline command must not change them at the same time.
 */
export async function refuseRunningServer(paths: readonly string[]): Promise<void> {
  const [use] = await (await loadServer()).findServers(paths);
  if (use !== undefined)
    throw new UsageError(
      `${use.path} is in use by a running server (process ${use.pid})`,
      'the server formats and heals an empty drive automatically (see `mts cluster status`); to rebuild it ' +
        'manually, stop the server first',
    );
}

/**
 * Throws a UsageError if a running server can still change the source drives of `mts convert`. Running the conversion
 * again would not catch up, because it only adds to its target: objects and credentials that the server deletes
 * meanwhile would stay on the target.
 */
export async function refuseChangingSource(sources: readonly string[]): Promise<void> {
  for (const { path, pid, isMinio, isReadOnly } of await (await loadServer()).findServers(expandLocations(sources)))
    // Accept an mts server that is read-only. It always is on an FS drive (MinIO's mode without erasure coding).
    if (isMinio || (!isReadOnly && (await fsFormatOf(path)) === undefined))
      throw new UsageError(
        `${path} is in use by a running server (process ${pid}), whose further changes would be missing on the target`,
        'stop that server first; `mts server --read-only` can serve the drives during the conversion',
      );
}
