/**
 * Requests that upload parts or complete a multipart upload are authorized with the condition values of the request
 * that created the upload. This file reconstructs that request's headers from the stored upload.
 */
import { defaultRetention, isReplica, lockOf, type BucketSettings } from '../../../shared/bucket/index.js';
import { encryptionKind, kmsKeyName } from '../../../engine/content/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import type { S3Context } from '../handler.js';
import type { OperationName } from '../operations.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import { effectiveEncryption } from '../request/new-content.js';

export const PART_OPERATIONS: ReadonlySet<OperationName | undefined> = new Set([
  'UploadPart',
  'UploadPartCopy',
  'CompleteMultipartUpload',
] as const);

type Headers = Readonly<Record<string, string | undefined>>;
type Upload = Pick<ObjectInfo, 'metaUser' | 'metaSys'>;
export type UploadDefaults = Pick<S3Context, 'kms' | 'encryptsAll'>;

/**
 * The possible headers of the request that created an upload. There can be several sets, because an upload does not
 * record whether a setting came from a header or from a default.
 */
export function creatingHeaders(
  upload: Upload,
  settings: BucketSettings,
  defaults: UploadDefaults,
): readonly Headers[] {
  const { retention, legalHold } = lockOf(upload.metaUser);
  const storageClass = metaValue(upload, 'x-amz-storage-class');
  const retained = retention && {
    'x-amz-object-lock-mode': retention.mode,
    'x-amz-object-lock-retain-until-date': new Date(retention.untilMs).toISOString(),
  };
  const choices: readonly (readonly Headers[])[] = [
    encryptionChoices(upload, settings, defaults),
    [{ 'x-amz-storage-class': storageClass }, ...(storageClass ? [] : [{ 'x-amz-storage-class': 'STANDARD' }])],
    [retained ?? {}, ...(retained && defaultRetention(settings, 0)?.mode === retention.mode ? [{}] : [])],
  ];
  return choices.reduce(
    (all, next) => all.flatMap((headers) => next.map((more) => ({ ...headers, ...more }))),
    [{ 'x-amz-tagging': metaValue(upload, TAGGING_KEY), 'x-amz-object-lock-legal-hold': legalHold }],
  );
}

const SSE = 'x-amz-server-side-encryption';
const KEY_ARN = /^(?:arn:aws:kms:)?/;

function encryptionChoices(upload: Upload, settings: BucketSettings, defaults: UploadDefaults): readonly Headers[] {
  const kind = encryptionKind(upload.metaSys);
  if (kind === undefined) return [{}];
  // An SSE-C replica arrives as ciphertext, so its upload may have been created without any encryption header.
  if (kind === 'SSE-C') return [{ [`${SSE}-customer-algorithm`]: 'AES256' }, ...(isReplica(upload) ? [{}] : [])];
  const implied = effectiveEncryption(defaults, settings, undefined);
  if (kind === 'SSE-S3') return [{ [SSE]: 'AES256' }, ...(implied?.kind === kind ? [{}] : [])];
  const key = kmsKeyName(upload.metaSys).replace(KEY_ARN, '');
  const isKey = (name: string | undefined): boolean => (name?.replace(KEY_ARN, '') || defaults.kms?.defaultKey) === key;
  const ids = [key, `arn:aws:kms:${key}`, ...(isKey(undefined) ? [undefined] : [])];
  return [
    ...ids.map((id) => ({ [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: id })),
    ...(implied?.kind === kind && isKey(implied.keyName) ? [{}] : []),
  ];
}
