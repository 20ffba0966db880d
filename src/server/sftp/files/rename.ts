/** Rename as copy and delete. A source is deleted only when its copy is durable, and only if it has not changed. */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { contentTypeOf, forEachParallel, whileHeld } from '../../../shared/base/index.js';
import type { Locker } from '../../../engine/cluster/index.js';
import { encodePath } from '../../s3/index.js';
import { LIMITS } from '../limits.js';
import { hasS3Code, SftpError } from '../status.js';
import { hasObjects, keepDirectory, listPage, refuseDirectory, refuseFile, stat } from './directories.js';
import { parentOf, prefixOf, requireFileName, type Path } from './path.js';
import type { ObjectName, S3Calls } from './s3-calls.js';

interface RenameTools {
  readonly s3: S3Calls;
  readonly locker: Locker;
}

const OBJECTS_AT_ONCE = 8;
const LOCK_WAIT_MS = 60_000;
/** The headers that CopyObject does not take from its source. */
const NOT_COPIED = /^x-amz-(?:server-side-encryption(?:-aws-kms-key-id|-context)?|website-redirect-location)$/;
/** The headers that CopyObject does not take from its source either if the metadata directive is REPLACE. */
const METADATA =
  /^(?:x-(?:amz|minio)-meta-.+|x-amz-storage-class|content-(?:disposition|encoding|language)|cache-control|expires)$/;

/** @param replaces an existing file is overwritten, as by POSIX rename */
export async function rename(tools: RenameTools, from: Path, to: Path, replaces: boolean): Promise<void> {
  const { s3 } = tools;
  if (from.key === '' || to.key === '')
    throw new SftpError('unsupported', 'Only files and directories inside buckets can be renamed.');
  const { isDirectory } = await stat(s3, from);
  if (from.text === to.text) return;
  if (to.text.startsWith(`${from.text}/`)) throw new SftpError('failure', `${from.text} cannot be moved into itself.`);
  await (isDirectory ? renameDirectory(tools, from, to) : renameFile(tools, from, to, replaces));
  const parent = parentOf(from);
  if (!to.text.startsWith(`${parent.text}/`)) await keepDirectory(s3, parent, 'absent');
}

async function renameFile(tools: RenameTools, from: Path, to: Path, replaces: boolean): Promise<void> {
  const { s3 } = tools;
  await refuseDirectory(s3, to);
  requireFileName(to);
  await requireMovable(s3, from);
  await move(tools, from, to, replaces);
}

async function renameDirectory(tools: RenameTools, from: Path, to: Path): Promise<void> {
  const { s3 } = tools;
  await refuseFile(s3, to);
  if (await hasObjects(s3, to)) throw new SftpError('failure', `The directory ${to.text} already exists.`);
  const names: string[] = [];
  let token = '';
  do {
    const page = await listPage(s3, from.bucket, prefixOf(from), { token, isRecursive: true });
    if (names.push(...page.entries.map(({ name }) => name)) > LIMITS.renamedObjects)
      throw new SftpError(
        'unsupported',
        `A directory with more than ${LIMITS.renamedObjects} objects cannot be renamed; use mts mv.`,
      );
    token = page.token;
  } while (token !== '');
  if (names.length === 0) throw new SftpError('missing', `${from.text} does not exist.`);
  const inside = (directory: Path, name: string): ObjectName => ({
    bucket: directory.bucket,
    key: prefixOf(directory) + name,
  });
  await forEachParallel(names, OBJECTS_AT_ONCE, (name) => requireMovable(s3, inside(from, name)));
  await forEachParallel(names, OBJECTS_AT_ONCE, (name) => move(tools, inside(from, name), inside(to, name), false));
}

/**
 * Checks the permission to delete the source before anything is copied. It sends a DELETE whose If-Match condition
 * always fails, so nothing is deleted.
 */
async function requireMovable(s3: S3Calls, source: ObjectName): Promise<void> {
  await s3.call('DELETE', source, { 'if-match': '"sftp-rename-check"' }).catch((error: unknown) => {
    if (!hasS3Code(error, 'PreconditionFailed')) throw error;
  });
}

/**
 * `move` locks its source and its destination under these names. Otherwise, concurrent renames of A to B and of B to A
 * could each delete the other's copy.
 */
const lockName = ({ bucket, key }: ObjectName): string =>
  `.minio.sys/sftp-rename/${createHash('sha256').update(`${bucket}/${key}`).digest('hex')}`;

function move({ s3, locker }: RenameTools, from: ObjectName, to: ObjectName, replaces: boolean): Promise<void> {
  return whileHeld(locker.acquire([from, to].map(lockName), 'write', { timeoutMs: LOCK_WAIT_MS }), async (lock) => {
    const source = await s3.call('HEAD', from);
    const copy = {
      ...metadataOfCopy(source, from, to),
      'x-amz-copy-source': encodePath(`/${from.bucket}/${from.key}`),
      'x-amz-copy-source-if-match': source.etag,
      ...(!replaces && { 'if-none-match': '*' }),
    };
    await s3.call('PUT', to, copy).catch((error: unknown) => {
      if (!hasS3Code(error, 'PreconditionFailed')) throw error;
      throw new SftpError('failure', `/${to.bucket}/${to.key} already exists, or the source has changed.`);
    });
    await lock.check();
    await s3.call('DELETE', from, { 'if-match': source.etag }).catch((error: unknown) => {
      // A new file was uploaded to the source name. It stays, as if it had been uploaded after the rename.
      if (!hasS3Code(error, 'PreconditionFailed')) throw error;
    });
  });
}

/**
 * The metadata headers for the CopyObject. If the source's content type is the one that its name implies, and it has no
 * other metadata that REPLACE would drop, the copy gets the content type of the new name. So a file that is uploaded as
 * `page.html.part` and renamed to `page.html` becomes `text/html`.
 */
function metadataOfCopy(source: IncomingHttpHeaders, from: ObjectName, to: ObjectName): OutgoingHttpHeaders {
  const names = Object.keys(source);
  const headers = Object.fromEntries(names.filter((name) => NOT_COPIED.test(name)).map((name) => [name, source[name]]));
  const isTypedByName =
    source['content-type'] === contentTypeOf(from.key) && !names.some((name) => METADATA.test(name));
  if (!isTypedByName) return headers;
  return { ...headers, 'x-amz-metadata-directive': 'REPLACE', 'content-type': contentTypeOf(to.key) };
}
