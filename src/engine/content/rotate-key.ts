/**
 * Key rotation: seals (encrypts) the key that encrypts an object's data with a new data key from the KMS. The object's
 * own encryption key stays the same, so its data is not rewritten.
 */
import { findName, type ObjectVersion } from '../../shared/format/index.js';
import type { Kms } from './kms/kms.js';
import { encryptionKind, openObjectKey, type ObjectName } from './object-key.js';
import { clientEtag } from './read/etag.js';
import { newObjectKey, type Encryption } from './write/object-key.js';

const SEAL_NAME = /^x-minio-internal-server-side-encryption-/i;
const IV = 'x-minio-internal-server-side-encryption-iv';

type Metadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

/**
 * Calls the KMS and returns a function that puts the newly sealed key into the version's current metadata. That
 * function returns undefined if the version's sealed key is no longer the one in `stored`, for example after an
 * overwrite. Throws the errors of `openObjectKey` and `newObjectKey`.
 */
export async function rotatedKey(
  stored: Metadata,
  name: ObjectName,
  encryption: Exclude<Encryption, { kind: 'SSE-C' }>,
  kms: Kms | undefined,
): Promise<(current: Metadata) => Metadata | undefined> {
  const kind = encryptionKind(stored.metaSys) ?? encryption.kind;
  const objectKey = await openObjectKey(kind, stored.metaSys, name, { kms });
  const { metaSys: seal } = await newObjectKey(encryption, name, kms, objectKey);
  // Clients see an encrypted ETag differently for each kind of encryption. If the kind changes, store the ETag that
  // clients know, unencrypted, so that it stays the same.
  const etag = kind === encryption.kind ? undefined : await clientEtag(stored, name, { kms });
  const ivOf = ({ metaSys }: Metadata): string => Buffer.from(findName(metaSys, IV) ?? []).toString();
  return (current) => {
    if (ivOf(current) !== ivOf(stored)) return undefined;
    return {
      metaUser: etag === undefined ? current.metaUser : new Map(current.metaUser).set('etag', etag),
      metaSys: new Map([...[...current.metaSys].filter(([field]) => !SEAL_NAME.test(field)), ...seal]),
    };
  };
}
