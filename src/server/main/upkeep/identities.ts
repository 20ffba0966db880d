/** Hourly removal of expired temporary credentials, and of the credentials of users who have left the LDAP directory. */
import { pause, type Log } from '../../../shared/base/index.js';
import { syncLdapUsers, removeExpired, type Authority, type Changes } from '../../iam/index.js';

const HOUR_MS = 3_600_000;
/** After a failure, and after startup: a server that restarts more often than hourly must still get a run. */
const SOON_MS = 300_000;
/** No other identity change can happen during one batch. */
const REMOVED_AT_ONCE = 100;

/** Returns the function that stops it. */
export function startIdentityCleanup(authority: Authority, changes: Changes, log: Log): () => Promise<void> {
  const closing = new AbortController();
  const removeAllExpired = async (): Promise<boolean> => {
    await changes.latest();
    while (await changes.make((draft) => removeExpired(draft, REMOVED_AT_ONCE)));
    return true;
  };
  const syncLdap = async (): Promise<boolean> => {
    const { ldap } = authority.sources();
    if (ldap === undefined) return true;
    const { left, failures } = await syncLdapUsers(changes, ldap);
    for (const user of left) log.info(`${user} has left the LDAP directory; their access keys were removed`);
    for (const { user, error } of failures)
      log.warn('checking a user against the LDAP directory failed; retrying in 5 minutes', {
        user,
        reason: reasonOf(error),
      });
    return failures.length === 0;
  };
  const attempt = (task: string, run: () => Promise<boolean>): Promise<boolean> =>
    run().catch((error: unknown) => {
      log.warn(`${task} failed; retrying in 5 minutes`, { reason: reasonOf(error) });
      return false;
    });
  // Credentials cannot be issued to a user whom Silo created again until a first change has completed its revocations.
  let completing: Promise<unknown> = Promise.resolve();
  changes.directory().then(
    ({ revocations }) => {
      if (revocations.records.length === 0 || closing.signal.aborted) return;
      completing = attempt('removing the identities that Silo revoked', () =>
        changes.make(() => Promise.resolve(true)),
      );
    },
    () => undefined,
  );
  const done = (async () => {
    for (let waitMs = SOON_MS; ;) {
      await pause(waitMs, closing.signal);
      if (closing.signal.aborted) return;
      const results = [
        await attempt('checking access keys against the LDAP directory', syncLdap),
        await attempt('removing expired temporary credentials', removeAllExpired),
      ];
      waitMs = results.includes(false) ? SOON_MS : HOUR_MS;
    }
  })();
  return async () => {
    closing.abort();
    await Promise.all([done, completing]);
  };
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
