/**
 * Copies a source into an object, with its headers, tags and other properties. A property that the bucket refuses is
 * left out and reported.
 */
import { PUT_SIZE_MAX, shell, UsageError } from '../../../shared/base/index.js';
import {
  checksumAlgorithmOf,
  descriptionHeaders,
  isS3Error,
  isStandard,
  remoteLayout,
  type Omitted,
  type VersionOrigin,
} from '../../../shared/client/index.js';
import { LOCK_PROPERTY, locksOf, writeAccepted, type Acceptance, type Wanted } from './accepted-properties.js';
import type { TransferContext } from './context.js';
import { Unprotected } from './errors.js';
import { storedAttributes, TIME_HEADER } from './file-attributes.js';
import { chosen, defaultEncryption, isSameServer, keptEncryption } from './kept-encryption.js';
import { locationName, type RemoteLocation } from './location.js';
import { changedHeaders, describeSource, type LocalEntry, type PropertyOptions } from './metadata.js';
import { ObjectSink } from './sink/object-sink.js';
import { ServerCopy } from './sink/server-copy.js';
import { ObjectSource } from './source/object-source.js';
import type { Source } from './source/source.js';
import { transfer, type Evidence, type TransferOptions } from './transfer.js';

interface ObjectCopy extends PropertyOptions, TransferOptions {
  readonly keepsExisting?: boolean | undefined;
  readonly isOnOneServer: boolean;
  readonly origin: VersionOrigin | undefined;
  /** The modification time to store in the copy's metadata, unless the metadata from the source already has one. */
  readonly timeMs?: number | undefined;
  /**
   * True if the target already has this content. A new copy that would lack the source's lock or encryption is then
   * refused instead of written, because it would gain nothing.
   */
  readonly hasContent?: boolean | undefined;
}

export async function copyToObject(
  source: ObjectSource | (Source & LocalEntry),
  target: RemoteLocation,
  given: ObjectCopy,
  context: TransferContext,
): Promise<Evidence> {
  const options = await withTime(source, given);
  const object = source instanceof ObjectSource ? source : undefined;
  const isServerSide =
    options.isOnOneServer && object !== undefined && object.state !== '' && object.sizeBytes !== undefined;
  const [isPreserved, isMove] = [object !== undefined && options.isPreserving === true, options.isMove === true];
  const kept = object && !isPreserved ? await keptEncryption(object, target, context.signal) : undefined;
  const isStandardCopy = isServerSide && isStandard(target.s3);
  const all: Wanted =
    object && isPreserved
      ? await wantedOf(object, target, options, context)
      : { ...(isStandardCopy ? { headers: {}, tags: '' } : await describeSource(source, options)), encryption: kept };
  // Whether the copy is retried without encryption if the target refuses it, as another server without a KMS does.
  // `ifUnprotected` then decides the outcome: a plain copy only warns, while a move or --preserve fails.
  const mayDecrypt = isPreserved || (object !== undefined && !isSameServer(object, target));
  const acceptance: Acceptance = {
    optional: {
      'conditional writes': options.keepsExisting === true ? '' : undefined,
      'server-side copies': isServerSide && !isStandardCopy ? '' : undefined,
      tags: all.tags !== '' && options.tags === undefined ? '' : undefined,
      [LOCK_PROPERTY]: all.lock && '',
      'storage class': all.storageClass,
      checksum: all.checksum,
      ...(mayDecrypt && { 'KMS key': all.encryption?.kmsKey, encryption: all.encryption?.kind }),
    },
    ifUnprotected: isPreserved ? (options.hasContent === true ? 'refuse' : 'fail') : isMove ? 'refuse' : 'warn',
    isMove,
    inspectsHeaders: isPreserved || (isMove && object !== undefined && !isStandard(target.s3)),
    givenTags: options.tags,
  };
  const write = (wanted: Wanted, omitted: Omitted): Promise<Evidence> => {
    const own = { ...options, keepsExisting: options.keepsExisting === true && !omitted.has('conditional writes') };
    if (isServerSide && !omitted.has('server-side copies')) {
      const properties = isPreserved
        ? { description: wanted, checksum: wanted.checksum }
        : { encryption: wanted.encryption };
      // Only MinIO, mts and Amazon S3 get the tags with the copy request. For other services, `writeAccepted` sets them
      // afterwards.
      const copy = new ServerCopy(
        object,
        target,
        { ...own, ...properties, ...(!isStandardCopy && { tags: undefined }) },
        context,
      );
      return transfer(source, copy, context, options);
    }
    if (object && isPreserved) return uploadAlike(object, target, wanted, own, context);
    const headers = { ...descriptionHeaders(wanted), ...changedHeaders(own) };
    const sink = new ObjectSink(target, { headers, keepsExisting: own.keepsExisting, origin: own.origin }, context);
    return transfer(source, sink, context, options);
  };
  return writeAccepted(all, target, acceptance, context, write).catch((error: unknown) => {
    const isEncryptionRefused = isS3Error(error) && /kms|encryption/i.test(`${error.code} ${error.message}`);
    throw isEncryptionRefused && kept !== undefined && !mayDecrypt ? encryptionRefused(target, error) : error;
  });
}

/**
 * Uploads an object with the same part boundaries as its source, so that the copy can keep the checksum and the ETag.
 */
async function uploadAlike(
  source: ObjectSource,
  target: RemoteLocation,
  wanted: Wanted,
  options: ObjectCopy,
  context: TransferContext,
): Promise<Evidence> {
  const { keepsExisting, origin } = options;
  const { sizeBytes: size = Infinity } = source;
  const version = { ...source.location, signal: context.signal, headers: { 'if-match': `"${source.state}"` } };
  const layout =
    wanted.checksum && size < Infinity ? await remoteLayout(version, await source.head(), { size }) : undefined;
  // The checksum of an object without parts can be verified only in one request.
  const hasWholeChecksum = layout?.checksum !== undefined && !layout.parts;
  // With `origin`, the copy recreates a version under its original ID and should have the same ETag. That requires the
  // same kind of upload: a plain PUT (no `-N` in the ETag), or a multipart upload of N parts, even if N is 1.
  const partCount = origin && Number(/-(\d+)$/.exec(source.state)?.[1] ?? 0);
  const isWhole = size <= PUT_SIZE_MAX && (hasWholeChecksum || partCount === 0 || partCount === 1);
  const isOnePart = isWhole && partCount === 1 && !hasWholeChecksum && !context.isMultipartDisabled;
  const own = isWhole ? { ...context, isMultipartDisabled: true } : context;
  const headers = { ...descriptionHeaders(wanted), ...changedHeaders(options) };
  const etag = origin && (await opaqueEtag(source, wanted));
  const sink = new ObjectSink(
    target,
    { headers, keepsExisting, origin, etag, isOnePart, layout, keepsParts: true },
    own,
  );
  const evidence = await transfer(source, sink, own, options);
  if (wanted.checksum && !sink.hasChecksum)
    context.onLoss(
      'checksum',
      locationName(target),
      'it does not apply to the parts of the copy. --checksum computes a new one',
    );
  return evidence;
}

const encryptionRefused = ({ alias, bucket }: RemoteLocation, { message }: Error): UsageError =>
  new UsageError(
    `The server refuses a copy with the encryption of its source (${message}).`,
    shell`To choose another, add --enc-s3 ${`${alias}/${bucket}`}, or --enc-kms with a key.`,
  );

async function withTime(source: ObjectSource | LocalEntry, options: ObjectCopy): Promise<ObjectCopy> {
  const { timeMs, metadata, isPreserving } = options;
  if (timeMs === undefined) return options;
  const hasTime =
    source instanceof ObjectSource ? storedAttributes((await source.head()).headers)?.mtimeMs : isPreserving;
  return hasTime ? options : { ...options, metadata: { [TIME_HEADER]: (timeMs / 1000).toFixed(6), ...metadata } };
}

/**
 * The source's ETag, if encryption has made it differ from the MD5 of the content and the copy gets the same kind of
 * encryption. The target cannot compute such an ETag, so it is sent with the upload.
 */
async function opaqueEtag(source: ObjectSource, { encryption }: Wanted): Promise<string | undefined> {
  if (encryption === undefined) return undefined;
  const { headers } = await source.head();
  const algorithm = headers['x-amz-server-side-encryption'];
  if (algorithm !== (encryption.kind === 'SSE-KMS' ? 'aws:kms' : 'AES256')) return undefined;
  return algorithm === 'aws:kms' || (await source.parts()) !== undefined ? source.state : undefined;
}

/**
 * The properties that a copy with --preserve should have. Command-line flags and the default encryption of the target's
 * bucket take precedence over the properties of the source.
 */
async function wantedOf(
  source: ObjectSource,
  target: RemoteLocation,
  options: ObjectCopy,
  context: TransferContext,
): Promise<Wanted> {
  const { s3, bucket, key } = target;
  const [description, head] = [await describeSource(source, options), await source.head()];
  const isSameBucket = options.isOnOneServer && source.location.bucket === bucket;
  const encrypts = async (): Promise<boolean> =>
    s3.encryptionStamp(bucket, key) !== '' ||
    (!isSameBucket && chosen(s3, await defaultEncryption(target)) !== undefined);
  const despiteDefault = async (): Promise<Wanted['encryption']> =>
    isSameServer(source, target) ? keptEncryption(source, target, context.signal) : undefined;
  const lacksKey = 'x-amz-server-side-encryption-customer-algorithm' in head.headers && !(await encrypts());
  const hidden = options.omitsLock ? undefined : await checkLockVisible(source, locationName(target), context);
  return {
    ...description,
    loss: lacksKey ? new Unprotected(locationName(target), 'encryption', '--enc-c has no key for it') : hidden,
    storageClass: options.storageClass === undefined ? description.storageClass : undefined,
    encryption:
      chosen(source.location.s3, description.encryption) &&
      ((await encrypts()) ? await despiteDefault() : description.encryption),
    checksum: context.checksum === undefined ? checksumAlgorithmOf(head) : undefined,
  };
}

/**
 * Returns an error if this user may not read the lock of `source`, so that a copy would lose it. Only warns if it is
 * also unknown whether the bucket has object lock.
 */
export async function checkLockVisible(
  source: ObjectSource,
  copy: string,
  { onLoss }: Pick<TransferContext, 'onLoss'>,
): Promise<Unprotected | undefined> {
  const locks = await locksOf(source);
  const reason = 'reading it requires s3:GetObjectRetention and s3:GetObjectLegalHold';
  if (locks === 'unknown') onLoss(`${LOCK_PROPERTY}, if the source has one`, copy, reason);
  return locks === 'hidden' ? new Unprotected(copy, LOCK_PROPERTY, reason) : undefined;
}
