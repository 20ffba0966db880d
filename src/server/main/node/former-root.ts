/** Migrates stored data from the previous root credentials to the current ones while the server is running. */
import { errorMessage, isStorageError, pause, type Log } from '../../../shared/base/index.js';
import type { Kms } from '../../../engine/content/index.js';
import { adoptRoot, type Changes, type RootUser } from '../../iam/index.js';
import type { Store } from '../../../engine/store/index.js';
import { IDENTITIES, keysOf, type IdentitySettings } from './identities.js';
import { SystemDocuments } from './system-documents.js';

const AGAIN_MS = 5000;

/** The store that holds the documents, and the KMS that decrypts some of them. */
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

/** Idempotent. Throws store errors. */
export async function adoptRootOnce(
  former: RootUser,
  settings: IdentitySettings,
  changes: Changes,
  { store, kms }: Kept,
): Promise<AdoptedRoot> {
  const documents = new SystemDocuments(store, keysOf({ ...settings, former }, kms));
  const resealed = await documents.reseal('config/');
  await changes.found(resealed.flatMap((path) => (path.startsWith(IDENTITIES) ? [path.slice(IDENTITIES.length)] : [])));
  return {
    documents: resealed.length,
    accessKeys: await changes.make((draft) => adoptRoot(draft, former.accessKey)),
  };
}

/** Starts immediately and retries until it succeeds or is refused. Returns the function that stops it. */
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
