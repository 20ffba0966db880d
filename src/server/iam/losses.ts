/**
 * Tells a lost policy, attachment or group from a deleted one.
 *
 * An attachment is the list of policies of a user or group. A document is lost if too few drives hold it to read it,
 * although nobody has deleted it.
 */
import { isStorageError } from '../../shared/base/index.js';
import type { DocumentLoss } from '../../engine/store/index.js';

/** What the drives know about missing documents. Paths are below `config/iam/`. */
export interface IamLosses {
  /** Searches the drives for lost documents for which `matters` is true. `list` includes them from then on. */
  scan(matters: (path: string, isProbablyDeleted: boolean) => boolean): Promise<void>;
  /**
   * Lists the documents below `folder`, each with a tag that changes with every write. Those that are lost, or on which
   * the drives disagree, have an empty tag.
   *
   * @param isRefresh true if the caller has listed `folder` before; the listing then waits only briefly for a hung
   * drive
   */
  list(folder: string, isRefresh: boolean): Promise<readonly { readonly path: string; readonly tag: string }[]>;
  /**
   * Classifies a document that is missing or unreadable. `lost`: it is lost. `ambiguous`: it is reported as lost, but a
   * deletion by MinIO leaves the same remains. `doubtful`: it was probably deleted, or only offline drives can tell.
   * `settled`: its remains count as a deletion. Undefined: there is no sign of a loss.
   */
  of(path: string): Promise<DocumentLoss | undefined>;
  /** True if the latest read found the document, but the server lacks the key that decrypts it. */
  isUndecryptable(path: string): boolean;
}

interface Source {
  readonly losses?: IamLosses | undefined;
  read(path: string): Promise<Uint8Array | undefined>;
}

/** True for policies, attachments and groups. Losing one could remove a Deny, and so give users more permissions. */
export const isRestricting = (path: string): boolean => /^(?:policies|policydb|groups)\//.test(path);

/**
 * True if the loss of this document can be a reason to deny requests. A document that was probably deleted counts as
 * lost only while another document refers to it, as an attachment refers to a policy. Nothing refers to an attachment
 * (`policydb/`), so a probably deleted attachment never counts.
 */
export const canDeny = (path: string, isProbablyDeleted: boolean): boolean =>
  isRestricting(path) && !(isProbablyDeleted && path.startsWith('policydb/'));

/**
 * Reads a document, or reports its loss. A lost policy or attachment does not throw, so that it affects only its own
 * users. A missing policy is not lost just because an attachment names it: deletions, imports and site replication can
 * leave such attachments behind.
 *
 * @param isSuspect the document may be lost if it is missing
 */
export async function readOrLoss(
  source: Source,
  path: string,
  isSuspect: boolean,
): Promise<{ readonly bytes?: Uint8Array | undefined; readonly loss?: DocumentLoss | undefined }> {
  const losses = isRestricting(path) ? source.losses : undefined;
  let bytes;
  try {
    bytes = await source.read(path);
  } catch (error) {
    const loss = isStorageError(error, 'read-quorum') ? await losses?.of(path) : undefined;
    // A lost group throws instead, so that a process that has the group cached keeps its members.
    if (loss === 'settled' || ((loss === 'lost' || loss === 'ambiguous') && !path.startsWith('groups/')))
      return { loss };
    throw error;
  }
  // Ignoring an undecryptable Deny policy, for example after a start without the KMS key, would grant what it denies.
  if (bytes === undefined && losses?.isUndecryptable(path) === true) return { loss: 'lost' };
  if (bytes !== undefined || !isSuspect || losses === undefined) return { bytes };
  const loss = await losses.of(path);
  // If there is no sign of a loss, the document may have been restored since the first read, so read it once more.
  return loss === undefined ? readOrLoss(source, path, false) : { loss };
}
