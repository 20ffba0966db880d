/**
 * Keeps the console sessions of a disabled user from working again. They are refused while the user is disabled, and
 * are removed before the user is enabled. Removing them when the user is disabled would miss a concurrent login, and
 * the users that MinIO disabled.
 */
import { accountOf, identityAt, type Document } from '../accounts/documents.js';
import { revokeTemporary } from './access-keys.js';
import type { Draft } from './draft.js';
import { CONSOLE_SESSION } from './grantor.js';

/**
 * Call before writing any document. Does nothing unless the document enables a disabled user.
 *
 * @param loadTemporary loads the temporary credentials that other processes have issued; throws if some are unknown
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
  await revokeTemporary(draft, name, CONSOLE_SESSION);
}
