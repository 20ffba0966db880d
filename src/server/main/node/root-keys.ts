/**
 * Keeps the root user's access keys (service accounts) working while the root user is renamed node by node. A key's
 * document names its owner in `parentUser`, so a node that still has the old root name would not recognize a key that a
 * renamed node wrote. A renamed node therefore also writes the old name into the field `FORMER_OWNER`. A node that
 * finds its own root name in that field treats the key as its root user's. No request can set the field.
 */
import { isRecord } from '../../../shared/base/index.js';
import type { IamDocuments } from '../../iam/index.js';

const FORMER_OWNER = 'mtsFormerRootUser';

interface RootNames {
  readonly current: string;
  readonly former: string | undefined;
  /** True if an IAM user has the same name as the root user, so that a key with that owner may belong to either. */
  readonly hasNamesake: () => boolean;
}

type Fields = Readonly<Record<string, unknown>>;

export function followingRootName(documents: IamDocuments, { current, former, hasNamesake }: RootNames): IamDocuments {
  const forThisNode = (document: Fields, credentials: Fields): Fields | undefined =>
    // Keep `parentUser` if it names this node's former root user. That happens when a rename from A to B is undone: the
    // key has `parentUser` B and `FORMER_OWNER` A, and the root user is A again. The migration (`adoptRoot`) looks for
    // the keys of B, and would miss this one if it were read as A's.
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
    // Pass invalid JSON on unchanged. The code that parses the document reports the error.
    return bytes;
  }
  const changed = isRecord(document) && isRecord(document['credentials']) && change(document, document['credentials']);
  return changed ? Buffer.from(JSON.stringify(changed)) : bytes;
}
