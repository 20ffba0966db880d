/** Tells a lost policy, attachment or group from a deleted one. */
import { isStorageError } from '../../shared/base/index.js';
import type { DocumentLoss } from '../../engine/store/index.js';

/** What the drives know about missing documents. Paths are below `config/iam/`. */
export interface IamLosses {
  /** Finds the recorded losses, which `list` includes from then on. */
  scan(matters: (path: string, isProbablyDeleted: boolean) => boolean): Promise<void>;
  /** Also lists the documents that are recorded as lost or on which the drives disagree, with an empty tag. */
  list(folder: string, isRefresh: boolean): Promise<readonly { readonly path: string; readonly tag: string }[]>;
  /** For a document that is missing or unreadable. */
  of(path: string): Promise<DocumentLoss | undefined>;
  /** True if the latest read found the document, but the server lacks the key that decrypts it. */
  isUndecryptable(path: string): boolean;
}

interface Source {
  readonly losses?: IamLosses | undefined;
  read(path: string): Promise<Uint8Array | undefined>;
}

/** Without one of these documents, its users could have more permissions than with it. */
export const isRestricting = (path: string): boolean => /^(?:policies|policydb|groups)\//.test(path);

/** A probable deletion denies only if the document is still in use, which the drives cannot show for an attachment. */
export const canDeny = (path: string, isProbablyDeleted: boolean): boolean =>
  isRestricting(path) && !(isProbablyDeleted && path.startsWith('policydb/'));

/**
 * A lost policy or attachment does not fail the read, so that it affects only its own users. An attachment does
 * not prove that its policy is lost, because deletions, imports and site replication can leave it without one.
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
    // A process that has a group cached still knows its members, so it keeps that.
    if (loss === 'settled' || ((loss === 'lost' || loss === 'ambiguous') && !path.startsWith('groups/')))
      return { loss };
    throw error;
  }
  // Ignoring an undecryptable Deny policy, for example after a start without the KMS key, would grant what it denies.
  if (bytes === undefined && losses?.isUndecryptable(path) === true) return { loss: 'lost' };
  if (bytes !== undefined || !isSuspect || losses === undefined) return { bytes };
  const loss = await losses.of(path);
  // The document may have been restored between the two reads.
  return loss === undefined ? readOrLoss(source, path, false) : { loss };
}
