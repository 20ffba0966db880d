/** Keeps offline commands away from the drives of a running server. */
import { UsageError } from '../../shared/base/index.js';
import { fsFormatOf } from '../../engine/store/index.js';
import { expandLocations } from './format/observation.js';
import { loadServer } from './format/server-setup.js';

/** A running server formats and heals the drives in its arguments itself, so they must not be changed under it. */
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
 * Refuses a source that a server can still change. A repeated conversion only adds to its target, so whatever the
 * server revokes or deletes meanwhile would stay on the target.
 */
export async function refuseChangingSource(sources: readonly string[]): Promise<void> {
  for (const { path, pid, isMinio, isReadOnly } of await (await loadServer()).findServers(expandLocations(sources)))
    // Accept an mts server on an FS drive, which it always serves read-only.
    if (isMinio || (!isReadOnly && (await fsFormatOf(path)) === undefined))
      throw new UsageError(
        `${path} is in use by a running server (process ${pid}), whose further changes would be missing on the target`,
        'stop that server first; `mts server --read-only` can serve the drives during the conversion',
      );
}
