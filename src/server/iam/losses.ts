/** Tells a lost policy, attachment or group from a deleted one. */
import { isStorageError } from '../../shared/base/index.js';
import type { DocumentLoss } from '../../engine/store/index.js';
import type { Directory } from './accounts/directory.js';
import { attachmentOf, identityAt, parseDocument, pathOf, type Attachment } from './accounts/documents.js';

/** What the drives know about missing documents. Paths are below `config/iam/`. */
export interface IamLosses {
  /** Finds the recorded losses, which `list` includes from then on. */
  scan(matters: (path: string, isProbablyDeleted: boolean) => boolean): Promise<void>;
  /** Also lists the documents that are recorded as lost or on which the drives disagree, with an empty tag. */
  list(folder: string, isRefresh: boolean): Promise<readonly { readonly path: string; readonly tag: string }[]>;
  /** For a document that is missing or unreadable. `proof` returns the reason why it must exist, if there is one. */
  of(path: string, proof?: () => Promise<string | undefined>): Promise<DocumentLoss | undefined>;
  /** Records that a document is missing on purpose, although others name it. */
  acceptAbsence(path: string): Promise<void>;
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

/** MinIO writes nanoseconds. Unlike the object's metadata, this time survives a move or a new encryption. */
const MTS_TIME = /\.\d{3}Z$/;
/** Any other name may not be a valid path. */
const PLAIN_NAME = /^(?!\.\.?$)[^/\\\0]+$/;
const NAME_BYTES_MAX = 255;

/**
 * The policies whose existence an attachment proves. mts attaches only a policy that exists and deletes none that is
 * attached, and records each exception with `acceptAbsence`. MinIO can leave an attachment to a deleted policy, and so
 * can the login of an external user.
 */
export function provenBy(path: string, { policies, updatedAt }: Attachment): readonly string[] {
  if (!/^policydb\/(?:users|groups)\//.test(path) || !MTS_TIME.test(updatedAt)) return [];
  return policies.filter((name) => PLAIN_NAME.test(name) && Buffer.byteLength(name) <= NAME_BYTES_MAX);
}

/** The path of an attachment that proves the existence of the policy at a path. */
export function proofIn(directory: Directory, path: string): string | undefined {
  const { kind, name = '' } = identityAt(path) ?? {};
  if (kind !== 'policy') return undefined;
  for (const [user, attachment] of directory.userAttachments) {
    const holder = pathOf.attachedToUser(user);
    if (directory.users.has(user) && provenBy(holder, attachment).includes(name)) return holder;
  }
  for (const [group, attachment] of directory.groupAttachments)
    if (provenBy(pathOf.attachedToGroup(group), attachment).includes(name)) return pathOf.attachedToGroup(group);
  return undefined;
}

/** Checks a proof on the drives, because a cached attachment can be older than the deletion of its policy. */
async function confirmProof(source: Source, path: string, holder: string): Promise<string | undefined> {
  const { kind, name = '' } = identityAt(holder) ?? {};
  const before = await source.read(holder);
  const document = before && parseDocument(before);
  if (before === undefined || document === undefined) return undefined;
  if (!provenBy(holder, attachmentOf(document)).map(pathOf.policy).includes(path)) return undefined;
  const isOfUser = kind === 'attachedToUser';
  if (isOfUser && (await source.read(pathOf.user(name))) === undefined) return undefined;
  if ((await source.read(path)) !== undefined) return undefined;
  const after = await source.read(holder);
  if (after === undefined || Buffer.compare(before, after) !== 0) return undefined;
  return `no online drive has it, but it is attached to the ${isOfUser ? 'user' : 'group'} ${name}`;
}

/**
 * A lost policy or attachment does not fail the read, so that it affects only its own users.
 *
 * @param isSuspect the document may be lost if it is missing
 * @param findProof returns the path of an attachment that proves the document's existence
 */
export async function readOrLoss(
  source: Source,
  path: string,
  isSuspect: boolean,
  findProof: () => string | undefined = () => undefined,
): Promise<{ readonly bytes?: Uint8Array | undefined; readonly loss?: DocumentLoss | undefined }> {
  const losses = isRestricting(path) ? source.losses : undefined;
  let bytes;
  try {
    bytes = await source.read(path);
  } catch (error) {
    const loss = isStorageError(error, 'read-quorum') ? await losses?.of(path) : undefined;
    // A process that has a group cached still knows its members, so it keeps that.
    if (loss === 'settled' || (loss === 'lost' && !path.startsWith('groups/'))) return { loss };
    throw error;
  }
  if (bytes !== undefined || !isSuspect || losses === undefined) return { bytes };
  const holder = findProof();
  const loss = await losses.of(path, holder === undefined ? undefined : () => confirmProof(source, path, holder));
  // The document may have been restored between the two reads.
  return loss === undefined ? readOrLoss(source, path, false) : { loss };
}
