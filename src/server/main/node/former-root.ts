/** Migrates stored data from the previous root credentials to the current ones while the server is running. */
import { errorMessage, isStorageError, pause, type Log } from '../../../shared/base/index.js';
import { openDocument, sealOf, type DocumentKeys, type Kms } from '../../../engine/content/index.js';
import { adoptRoot, type Changes, type RootUser } from '../../iam/index.js';
import { Documents, type Store } from '../../../engine/store/index.js';
import { credentialOf, IDENTITIES, IDENTITIES_LOCK, keysOf, type IdentitySettings } from './identities.js';
import { SETTINGS_LOCK } from './settings-document.js';
import { sealPayload } from '../../../shared/encoding/index.js';

const AGAIN_MS = 5000;

/** The store that holds the system documents (IAM and settings), and the KMS that decrypts some of them. */
interface Kept {
  readonly store: Store;
  readonly kms: Kms | undefined;
}

/** Counts of migrated items. */
export interface AdoptedRoot {
  /** Re-encrypted documents. */
  readonly documents: number;
  readonly accessKeys: number;
}

/**
 * Re-encrypts the documents with the current root credentials, and moves the previous root user's access keys to the
 * current one. Idempotent. Throws store errors.
 */
export async function adoptRootOnce(
  former: RootUser,
  settings: IdentitySettings,
  changes: Changes,
  { store, kms }: Kept,
): Promise<AdoptedRoot> {
  const resealed = await reseal(new Documents(store), keysOf({ ...settings, former }, kms), credentialOf(settings));
  await changes.found(resealed.flatMap((path) => (path.startsWith(IDENTITIES) ? [path.slice(IDENTITIES.length)] : [])));
  return {
    documents: resealed.length,
    accessKeys: await changes.make((draft) => adoptRoot(draft, former.accessKey)),
  };
}

/** Re-encrypts the documents that use the previous root credentials, and returns their paths. */
async function reseal(documents: Documents, keys: DocumentKeys, rootCredential: string): Promise<string[]> {
  const outdated = async (path: string): Promise<Uint8Array | undefined> => {
    const stored = await documents.read(path);
    if (stored === undefined || sealOf(stored) !== 'root credential') return undefined;
    return (await openDocument(stored, path, { rootCredential })) ? undefined : openDocument(stored, path, keys);
  };
  const resealed: string[] = [];
  for await (const { path } of documents.list('config/')) {
    if ((await outdated(path)) === undefined) continue;
    // Read the document again under the lock that its writers take. It may have changed since the first read, for
    // example to revoke a key, and writing the old content back would undo that change.
    await documents.locked(path.startsWith(IDENTITIES) ? IDENTITIES_LOCK : SETTINGS_LOCK, async (lock) => {
      const opened = await outdated(path);
      if (opened === undefined) return;
      await documents.write(path, await sealPayload(rootCredential, opened), lock);
      resealed.push(path);
    });
  }
  return resealed;
}

/**
 * Runs the migration in the background and retries until it succeeds. It gives up if the previous root user's name
 * belongs to another user. Returns the function that stops it.
 */
export function adoptFormerRoot(
  former: RootUser,
  settings: IdentitySettings,
  changes: Changes,
  { log, ...kept }: Kept & { readonly log: Log },
): () => Promise<void> {
  const closing = new AbortController();
  const adopt = async (): Promise<void> => {
    const { documents, accessKeys } = await adoptRootOnce(former, settings, changes, kept);
    log.info(
      `the root credentials were rotated: ${documents} documents were re-encrypted, and ${accessKeys} access ` +
        `keys now belong to ${settings.accessKey}. When all nodes have the new credentials, unset ` +
        'MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD',
    );
  };
  const run = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      try {
        return await adopt();
      } catch (error) {
        if (closing.signal.aborted) return;
        if (isStorageError(error, 'identity-refused'))
          return log.warn(`${error.message} in MINIO_ROOT_USER_OLD, or unset the _OLD variables`);
        log.warn('migrating data from the previous root credentials failed; retrying', {
          reason: errorMessage(error),
        });
        await pause(AGAIN_MS, closing.signal);
      }
    }
  };
  const running = run();
  return () => {
    closing.abort();
    return running;
  };
}
