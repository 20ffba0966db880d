/** Denies requests if the stored settings delegate authorization to another server, which mts does not support. */
import { StorageError, type Log } from '../../../shared/base/index.js';
import { externalAuthorizer } from '../../iam/index.js';
import type { ServedSettings } from './served-settings.js';

/**
 * Returns a check that throws while this server's own IAM policies must not authorize requests: before the stored
 * settings have been read, and while those settings name an authorization plugin. Callers skip the check for the root
 * credentials, so that an operator can remove the setting.
 */
export function guardLocalPolicies(served: ServedSettings, log: Log): () => void {
  let reason: string | undefined;
  served.follow((latest) => {
    const name = externalAuthorizer(latest);
    const now =
      name &&
      `the stored setting ${name} delegates authorization to another server, which mts does not support. All ` +
        `credentials except the root user's are denied. To use this server's policies instead, run: ` +
        `mts admin config reset ALIAS ${name}`;
    if (now !== undefined && now !== reason) log.error(now);
    reason = now;
  });
  return () => {
    if (!served.isRead)
      throw new StorageError('not-initialized', 'The settings have not been read from the drives yet');
    if (reason !== undefined) throw new StorageError('outsider-denied', `Access denied: ${reason}`);
  };
}
