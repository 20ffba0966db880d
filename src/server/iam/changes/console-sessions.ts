/**
 * Keeps the console sessions of a disabled user from working again once the user is enabled. The sessions are refused
 * while the user is disabled, and are removed just before the user is enabled. Removing them at the time of disabling
 * would miss a concurrent login, and would not cover users who were disabled by a MinIO server.
 */
import type { Directory } from '../accounts/directory.js';
import { accountOf, identityAt, pathOf, type Document } from '../accounts/documents.js';
import { CONSOLE_SESSION, temporaryKeysOf } from '../accounts/temporary.js';

/** The operations on IAM documents (the stored files of users, credentials and so on) that this file needs. */
interface Draft {
  readonly directory: Directory;
  read(path: string): Promise<Document | undefined>;
  remove(path: string): Promise<void>;
  each<T>(items: Iterable<T>, step: (item: T) => Promise<void>): Promise<void>;
}

/**
 * Call before writing any IAM document. Does nothing unless `document` enables a disabled user.
 *
 * @param loadTemporary loads the temporary credentials that other processes have issued; throws if any of them cannot
 * be read
 */
export async function endSessionsBeforeEnabling(
  draft: Draft,
  path: string,
  document: Document,
  loadTemporary: () => Promise<void>,
): Promise<void> {
  const { kind, name = '' } = identityAt(path) ?? {};
  if (kind !== 'user' || !draft.directory.users.has(name) || accountOf(document, name)?.isEnabled !== true) return;
  // Ask the drives, because this process may have missed the change that disabled the user.
  if (accountOf((await draft.read(path)) ?? {}, name)?.isEnabled === true) return;
  await loadTemporary();
  const sessions = temporaryKeysOf(draft.directory, name, CONSOLE_SESSION);
  await draft.each(sessions, (accessKey) => draft.remove(pathOf.temporary(accessKey)));
}
