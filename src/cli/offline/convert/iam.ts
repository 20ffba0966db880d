/**
 * Copies users, groups, policies and access keys, which MinIO has stored as objects below `.minio.sys/config/iam/`
 * since 2019. Releases from 2019 to early 2021 encrypted these files with the root credentials. Such files are
 * decrypted for the target, because later releases store them unencrypted. Files encrypted with a KMS key are copied
 * unchanged. `config/config.json` is not copied, because it configures the old server.
 */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { StorageError } from '../../../shared/base/index.js';
import { openDocument, sealOf } from '../../../engine/content/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { Documents, type Store } from '../../../engine/store/index.js';
import type { ConvertFailure } from './run.js';
import type { SettingNote } from './target.js';

const FOLDER = 'config/iam/';
/**
 * This file holds only the version number of the IAM storage format. It is not copied, as every server recreates it.
 */
const LAYOUT_FILE = 'config/iam/format.json';

/** The old server's root credentials as `USER:PASSWORD`; undefined if they are not set. */
export function rootCredential(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  const user = environment['MINIO_ROOT_USER'] ?? environment['MINIO_ACCESS_KEY'];
  const password = environment['MINIO_ROOT_PASSWORD'] ?? environment['MINIO_SECRET_KEY'];
  return user === undefined || password === undefined ? undefined : `${user}:${password}`;
}

interface IamOutcome {
  /** The files that could not be copied. */
  readonly notes: readonly SettingNote[];
  /**
   * The files in `notes` that have different content on the target than on the source. They count as failures, because
   * the file on the target may grant permissions that were revoked on the source.
   */
  readonly failures: readonly ConvertFailure[];
}

/** Never overwrites a file on the target. Throws drive errors. */
export async function copyIam(files: Documents, target: Store, credential: string | undefined): Promise<IamOutcome> {
  const copies = new Documents(target);
  const notes: SettingNote[] = [];
  const failures: ConvertFailure[] = [];
  const skip = (document: string, reason: string): void => void notes.push({ bucket: SYSTEM_VOLUME, document, reason });
  for await (const { path } of files.list(FOLDER)) {
    if (path === LAYOUT_FILE) continue;
    const stored = await files.find(path);
    if (stored === undefined)
      throw new StorageError('object-not-found', `${SYSTEM_VOLUME}/${path} was listed, but is gone`);
    const bytes = await opened(stored.bytes, path, credential);
    if (bytes === undefined) {
      skip(
        path,
        "encrypted with the old server's root credentials: set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD to " +
          'those credentials',
      );
      continue;
    }
    const there = await copies.read(path);
    if (there === undefined) {
      const etag = createHash('md5').update(bytes).digest('hex');
      await target.put(
        SYSTEM_VOLUME,
        path,
        { size: bytes.length, stream: Readable.from([bytes]), digests: [] },
        {
          origin: { modTimeNs: stored.modTimeNs },
          metaUser: new Map([['content-type', 'application/octet-stream']]),
          finalize: () => ({ etag }),
        },
      );
    }
    const back = there ?? (await copies.read(path));
    if (back !== undefined && Buffer.from(bytes).equals(back)) continue;
    const reason =
      there === undefined
        ? 'the data read back from the target does not match the data written'
        : 'a different entry already exists on the target and was not overwritten: remove it there, or use an empty target';
    skip(path, reason);
    failures.push({ bucket: SYSTEM_VOLUME, key: path, versionId: 'null', reason });
  }
  return { notes, failures };
}

/**
 * Returns the plaintext of a file, except that a KMS-encrypted file is returned unchanged. Undefined if the file is
 * encrypted with root credentials, and `rootCredential` is missing or wrong.
 */
async function opened(
  bytes: Uint8Array,
  path: string,
  rootCredential: string | undefined,
): Promise<Uint8Array | undefined> {
  return sealOf(bytes) === 'kms' ? bytes : openDocument(bytes, path, { rootCredential });
}
