/**
 * Hourly removal of expired temporary credentials, and of the credentials of users who have left the LDAP directory.
 */
import { pause, type Log } from '../../../shared/base/index.js';
import { syncLdapNames, syncLdapUsers, removeExpired, type Authority, type Changes } from '../../iam/index.js';

const HOUR_MS = 3_600_000;
/**
 * The delay before the first run, and before the next run after a failure. It is well under an hour, so that the
 * cleanup also runs on a server that restarts more often than hourly.
 */
const SOON_MS = 300_000;
/** Batches are small, because no other identity change can happen during one. */
const REMOVED_AT_ONCE = 100;

/**
 * Returns the function that stops the cleanup.
 * @param unreplicated like `changes`, but site replication does not send its changes to peer sites
 */
export function startIdentityCleanup(
  authority: Authority,
  changes: Changes,
  unreplicated: Changes,
  log: Log,
): () => Promise<void> {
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
    return report(failures);
  };
  const updateNames = (): Promise<boolean> =>
    attempt('updating the login names of LDAP users', async () => {
      const { ldap } = authority.sources();
      return ldap === undefined || report(await syncLdapNames(unreplicated, ldap, closing.signal));
    });
  const report = (failures: Awaited<ReturnType<typeof syncLdapNames>>): boolean => {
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
  let completing: Promise<unknown> = Promise.resolve();
  changes.directory().then(
    ({ revocations }) => {
      if (closing.signal.aborted) return;
      completing = Promise.all([
        // Silo, a fork of MinIO, may have left records of revoked users on the drives. Every IAM change also carries
        // out those revocations, so make an empty change now. Until they are carried out, a user whom Silo revoked and
        // then created again can get no credentials.
        revocations.records.length > 0 &&
          attempt('removing the identities that Silo revoked', () => unreplicated.make(() => Promise.resolve(true))),
        updateNames(),
      ]);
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
        await updateNames(),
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
