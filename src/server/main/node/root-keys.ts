/**
 * Keeps the root user's access keys working while the root user is renamed node by node. A key's document names its
 * owner. A renamed node therefore also writes the previous name into it, as `FORMER_OWNER`, and a node that still has
 * that name reads the key as its own root user's. No request can set that field.
 */
import { isRecord } from '../../../shared/base/index.js';
import type { IamDocuments } from '../../iam/index.js';

const FORMER_OWNER = 'mtsFormerRootUser';

interface RootNames {
  readonly current: string;
  readonly former: string | undefined;
  /** True if a built-in user has the root user's name, so that the owner of a key is uncertain. */
  readonly hasNamesake: () => boolean;
}

type Fields = Readonly<Record<string, unknown>>;

export function followingRootName(documents: IamDocuments, { current, former, hasNamesake }: RootNames): IamDocuments {
  const forThisNode = (document: Fields, credentials: Fields): Fields | undefined =>
    // Keep the stored owner if it is this node's former root user, as after a rename is undone. The migration from the
    // former root user (`adoptRoot`) looks for keys under that name, and would otherwise miss this one.
    document[FORMER_OWNER] === current && credentials['parentUser'] !== former
      ? { ...document, credentials: { ...credentials, parentUser: current } }
      : undefined;
  const forOtherNodes = (document: Fields, credentials: Fields): Fields | undefined =>
    credentials['parentUser'] === current && !hasNamesake() ? { ...document, [FORMER_OWNER]: former } : undefined;
  const isRenamed = former !== undefined && former !== current;
  return {
    ...documents,
    async read(path) {
      const bytes = await documents.read(path);
      return bytes && changedKey(path, bytes, forThisNode);
    },
    write: (path, bytes, lock) =>
      documents.write(path, isRenamed ? changedKey(path, bytes, forOtherNodes) : bytes, lock),
  };
}

function changedKey(
  path: string,
  bytes: Uint8Array,
  change: (document: Fields, credentials: Fields) => Fields | undefined,
): Uint8Array {
  if (!path.startsWith('service-accounts/')) return bytes;
  let document: unknown;
  try {
    document = JSON.parse(Buffer.from(bytes).toString());
  } catch {
    // The reader of the document reports the damage.
    return bytes;
  }
  const changed = isRecord(document) && isRecord(document['credentials']) && change(document, document['credentials']);
  return changed ? Buffer.from(JSON.stringify(changed)) : bytes;
}
