/** DeleteObject and DeleteObjects. */
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import {
  forEachParallel,
  groupBy,
  isStorageError,
  KEY_BYTES_MAX,
  LIST_KEYS_MAX,
  shortened,
} from '../../../shared/base/index.js';
import { removalEvent } from '../../../shared/bucket/index.js';
import type { DeleteResult, VersionInfo } from '../../../engine/store/index.js';
import {
  child,
  childText,
  element,
  malformed,
  parseRoot,
  checkChildren,
  wrap,
  xmlDocument,
  type XmlElement,
  type XmlChildren,
} from '../../../shared/encoding/index.js';
import { refuseVersionDeletion } from '../access/permission.js';
import { presentedVersion } from '../response/presented.js';
import { S3Error, toS3Error } from '../errors.js';
import type { Deletion, Handler, S3Context, S3Request } from '../handler.js';
import { claimedMd5, type BodyClaims } from '../parameters/checksums.js';
import { checkDelete, isConditional, stripEtag, type DeleteConditions } from '../parameters/conditions.js';
import type { DeleteObjectsParameters, DeleteParameters } from '../parameters/delete.js';
import { requireSigned } from '../parameters/origin.js';
import { checkKey, trimKey } from '../parameters/values.js';
import type { RequestBody } from '../request/body.js';
import { DOCUMENT_BYTES_MAX, verifyDocument } from '../request/document-body.js';
import { ownTurn } from '../request/large-documents.js';
import { deleteEverywhere } from './delete-absent.js';
import { forceDelete } from './force-delete.js';
import { receiveMarker, receiveVersionDeletion } from './replica-delete.js';

/** Enough for the XML of 1,000 escaped keys of 1,024 bytes each, with their version IDs. */
const DELETE_DOCUMENT_BYTES_MAX = 8 * 1024 * 1024;
/** A valid version ID has 36 characters. The limit matters because an invalid one is repeated in the response. */
const VERSION_ID_LENGTH_MAX = 256;
/**
 * A request starts deleting at most this many keys per turn of the event loop. It may always have this many deletions
 * in progress, however busy the process is.
 */
const BATCH_KEYS = 32;
/**
 * A request may have more than BATCH_KEYS deletions in progress only while the whole process has fewer than this. At
 * 512, each deletion's objects live long enough to leave V8's young generation, and garbage collection adds 50% to the
 * CPU time.
 */
const SHARED_KEYS_MAX = 128;

let keysInProgress = 0;

interface Target {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly conditions: DeleteConditions;
}

export const deleteObject: Handler<DeleteParameters> = async (context, request, parameters) => {
  const { versionId, conditions, origin, bypass } = parameters;
  const { bucket, key } = request;
  await context.store.bucketSettings(bucket);
  if (origin !== undefined) requireSigned(origin);
  if (parameters.force) return forceDelete(context, request);
  if (origin?.isMarker === true) return receiveMarker(context, request, origin);
  if (origin?.isReplica === true && versionId !== undefined)
    return receiveVersionDeletion(context, request, origin, versionId);
  if (versionId !== undefined) await refuseVersionDeletion(request.permission, bucket, key, versionId);
  const deleted = await deleteOne(context, request, { key, versionId, conditions }, bypass);
  const shownVersion = versionId ?? (deleted.isDeleteMarker ? deleted.versionId : undefined);
  return {
    status: 204,
    headers: {
      ...(deleted.isDeleteMarker && { 'x-amz-delete-marker': 'true' }),
      ...(shownVersion !== undefined && { 'x-amz-version-id': shownVersion }),
    },
  };
};

export const deleteObjects: Handler<DeleteObjectsParameters> = async (context, request, { claims, bypass }) => {
  const { bucket, body } = request;
  const bytes = await body.readAll(DELETE_DOCUMENT_BYTES_MAX);
  verifyIntegrity(body, claims, bytes);
  const { targets, isQuiet } = parseDelete(bytes);
  await context.store.bucketSettings(bucket);
  const results = await deleteAll(targets, (target) => resultOf(context, request, target, bypass));
  // The response to a large request blocks the event loop for as long as parsing the request did. `ownTurn` spaces out
  // such work, so that other requests are served in between.
  if (bytes.length > DOCUMENT_BYTES_MAX) await ownTurn();
  return {
    status: 200,
    headers: { 'Content-Type': 'application/xml' },
    body: Buffer.from(xmlDocument('DeleteResult', results.map((result) => entryOf(result, isQuiet)).join(''))),
    deletions: results,
  };
};

interface Result extends Deletion {
  /** The error's message. */
  readonly message?: string;
  /** The version ID of a delete marker that was created. */
  readonly markerId?: string | undefined;
}

/**
 * Deletes different keys concurrently, so that their calls to the same drive can be batched into one message. The
 * entries of one key run in their order, except that consecutive ones with version IDs run together and share a
 * transaction. Each key has its own lock and transaction, so a locked key delays no other, and two requests cannot
 * deadlock.
 */
async function deleteAll(targets: readonly Target[], remove: (target: Target) => Promise<Result>): Promise<Result[]> {
  const byKey = groupBy([...targets.entries()], ([, { key }]) => key);
  const limit = (): number => (keysInProgress < SHARED_KEYS_MAX ? Infinity : BATCH_KEYS);
  const results: Result[] = [];
  await forEachParallel(inBatches(byKey.values()), limit, async (entries) => {
    keysInProgress++;
    try {
      for (const run of runsOf(entries)) {
        await forEachParallel(
          inBatches(run),
          Infinity,
          async ([index, target]) => void (results[index] = await remove(target)),
        );
        // Yield to the event loop: a refusal needs no I/O, so a long series of them would block other requests.
        if (run.some(([index]) => results[index]?.errorCode !== undefined)) await setImmediate();
      }
    } finally {
      keysInProgress--;
    }
  });
  return results;
}

type Entry = readonly [index: number, target: Target];

function runsOf(entries: readonly Entry[]): Entry[][] {
  const runs: Entry[][] = [];
  const hasVersion = (entry: Entry | undefined): boolean => entry?.[1].versionId !== undefined;
  for (const entry of entries)
    if (hasVersion(entry) && hasVersion(runs.at(-1)?.[0])) runs.at(-1)?.push(entry);
    else runs.push([entry]);
  return runs;
}

async function* inBatches<T>(items: Iterable<T>): AsyncGenerator<T, void> {
  let count = 0;
  for (const item of items) {
    yield item;
    if (++count % BATCH_KEYS === 0) await setImmediate();
  }
}

async function resultOf(context: S3Context, request: S3Request, target: Target, bypass: boolean): Promise<Result> {
  const { bucket, permission } = request;
  const { key, versionId } = target;
  try {
    // Refuse an overlong key before policies are matched against it.
    if (key.length > KEY_BYTES_MAX) checkKey(key);
    await permission.require('DeleteObject', bucket, key, { versionId });
    if (versionId !== undefined) await refuseVersionDeletion(permission, bucket, key, versionId);
    const result = await deleteOne(context, request, target, bypass);
    // Report DeleteMarker only if a delete marker was created, not if one was deleted: clients take the field to mean
    // that one was created.
    const markerId = result.isDeleteMarker && versionId === undefined ? result.versionId : undefined;
    return { key, versionId, status: 204, errorCode: undefined, markerId };
  } catch (error) {
    const { code, message, status, reason } = toS3Error(error);
    // Clients match results to their entries by key, so the key is shortened only if it is far too long.
    return {
      key: key.length > 2 * KEY_BYTES_MAX ? shortened(key) : key,
      versionId,
      status,
      errorCode: code,
      message,
      reason,
    };
  }
}

function entryOf({ key, versionId, errorCode, message, markerId }: Result, isQuiet: boolean): string {
  const names = element('Key', key) + element('VersionId', versionId);
  if (errorCode !== undefined) return wrap('Error', names + element('Code', errorCode) + element('Message', message));
  const marker =
    markerId === undefined ? '' : element('DeleteMarker', true) + element('DeleteMarkerVersionId', markerId);
  return isQuiet ? '' : wrap('Deleted', names + marker);
}

/** Deleting a nonexistent object succeeds. */
async function deleteOne(
  context: S3Context,
  request: S3Request,
  target: Target,
  bypass: boolean,
): Promise<DeleteResult> {
  const { bucket, permission } = request;
  const { key, versionId, conditions } = target;
  checkKey(key);
  const mayBypass = bypass && (await permission.may('BypassGovernanceRetention', bucket, key, { versionId }));
  const precondition = async (current: VersionInfo | undefined): Promise<void> => {
    checkDelete(conditions, current && (await presentedVersion(context, bucket, current)));
  };
  try {
    const deleted = await deleteEverywhere(context, bucket, key, {
      mayBypass,
      ...(versionId !== undefined && { versionId }),
      ...(isConditional(conditions) && { precondition }),
    });
    if (deleted.wasMissing !== true) request.noteDeletion?.(key, deleted.isDeleteMarker && versionId === undefined);
    await request.publish(removalEvent(deleted, versionId), { key, versionId: deleted.versionId });
    return deleted;
  } catch (error) {
    if (!isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker')) throw error;
    await request.publish('s3:ObjectRemoved:NoOP', { key, versionId });
    return { isDeleteMarker: false, ...(versionId !== undefined && { versionId }) };
  }
}

function verifyIntegrity(body: RequestBody, claims: BodyClaims, bytes: Buffer): void {
  const md5 = claimedMd5(claims);
  const hasChecksum = verifyDocument(body, claims, bytes);
  if (md5 === undefined && !hasChecksum) throw new S3Error('MissingContentMD5');
  if (md5 !== undefined && createHash('md5').update(bytes).digest('base64') !== md5) throw new S3Error('BadDigest');
}

const OBJECT_ELEMENTS: XmlChildren = {
  Key: 'text',
  VersionId: 'text',
  ETag: 'text',
  LastModifiedTime: 'text',
  Size: 'integer',
  // Programs that marshal MinIO's own request type send these, and MinIO ignores them.
  VersionPurgeStatus: 'text',
  VersionPurgeStatuses: 'text',
};
const DELETE_ELEMENTS: XmlChildren = { Quiet: 'boolean', 'Object*': OBJECT_ELEMENTS };
const CHECKED_NAME = new RegExp(
  `^(?:Quiet|Objects?|${Object.keys(OBJECT_ELEMENTS).join('|')})$|^vers|sion.?id$|^v.{4,8}id$|version`,
  'i',
);

/**
 * Drops unknown elements, which MinIO ignores too. A known element that is misspelt or misplaced is kept, so that
 * validation rejects the request: an entry that lost its VersionId or its condition would delete the current version.
 */
function withoutUnrelated(parent: XmlElement): XmlElement {
  const children = parent.children
    .filter(({ name }) => CHECKED_NAME.test(name))
    .map((entry) => (entry.name === 'Object' ? withoutUnrelated(entry) : entry));
  return { ...parent, children };
}

function parseDelete(bytes: Buffer): { targets: Target[]; isQuiet: boolean } {
  const root = withoutUnrelated(parseRoot(bytes, 'Delete'));
  checkChildren(root, DELETE_ELEMENTS, root.name);
  const entries = root.children.filter((entry) => entry.name === 'Object');
  if (entries.length === 0 || entries.length > LIST_KEYS_MAX)
    throw malformed(`The request must specify 1 to ${LIST_KEYS_MAX} objects.`);
  return { targets: entries.map(parseTarget), isQuiet: /^(true|1)$/i.test(childText(root, 'Quiet')?.trim() ?? '') };
}

function parseTarget(entry: XmlElement): Target {
  const key = childText(entry, 'Key');
  if (key === undefined || key === '') throw malformed('An object is missing its Key.');
  const versionId = childText(entry, 'VersionId') || undefined;
  if (versionId !== undefined && versionId.length > VERSION_ID_LENGTH_MAX)
    throw malformed(`A VersionId is longer than ${VERSION_ID_LENGTH_MAX} characters.`);
  const modified = childText(entry, 'LastModifiedTime');
  const size = childText(entry, 'Size');
  const etag = child(entry, 'ETag')?.text;
  const modTimeMs = modified === undefined ? undefined : Date.parse(modified);
  return {
    key: trimKey(key),
    versionId,
    conditions: {
      etag: etag === undefined ? undefined : stripEtag(etag),
      modTimeMs,
      size: size === undefined ? undefined : Number(size),
    },
  };
}
