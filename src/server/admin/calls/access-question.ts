/** A request that a client describes in order to learn whether it would be allowed. */
import { shortened } from '../../../shared/base/index.js';
import {
  ACTION_NAMES,
  expectedInstead,
  hasKey,
  isBucketAction,
  isConditionKey,
  keyName,
  unknownAction,
  unknownConditionKey,
} from '../../../shared/policy/index.js';
import { authorizedAs, checkKey, trimKey, type S3Question } from '../../s3/index.js';
import { defineSchema, type SchemaOutput } from '../../../shared/encoding/index.js';
import { invalidArgument } from '../errors.js';

export const questionSchema = defineSchema((v) =>
  v.fields({
    action: v.string(),
    /** For a KMS action, the name of the key. */
    bucket: v.nullish(v.string(), ''),
    key: v.nullish(v.string(), ''),
    versionId: v.nullish(v.string()),
    /** The values of condition keys. With an empty list, the request lacks that condition key. */
    conditions: v.nullish(v.dictionary(v.string(), v.array(v.string()))),
  }),
);

const OF_ALL_BUCKETS = ['s3:ListAllMyBuckets', 's3:ListenNotification'];

/**
 * Throws XMinioAdminInvalidArgument if no real request could match the description, such as GetObject without a key.
 */
export function questionOf({
  action,
  bucket,
  key,
  versionId,
  conditions,
}: SchemaOutput<typeof questionSchema>): S3Question {
  const authorized = authorizedAs(action);
  if (!ACTION_NAMES.includes(authorized) || action.startsWith('sts:'))
    throw invalidArgument(`Invalid action: ${unknownAction(action)}`);
  const isOfBucket = isBucketAction(authorized) || action === 's3:ResetBucketReplicationState';
  const needsKey = action.startsWith('s3:') && (!isOfBucket || action.endsWith('ObjectAcl'));
  if (key !== '' && hasKey(authorized, 'prefix'))
    throw invalidArgument(
      `${action} takes no object key. Give the folder as the condition s3:prefix=${shortened(key)}`,
    );
  if (needsKey !== (key !== '')) throw invalidArgument(`${action} ${needsKey ? 'needs an' : 'takes no'} object key.`);
  if (action.startsWith('s3:') && OF_ALL_BUCKETS.includes(action) !== (bucket === ''))
    throw invalidArgument(`${action} ${bucket === '' ? 'needs a' : 'takes no'} bucket.`);
  if (versionId && !hasKey(authorized, 'versionid')) throw invalidArgument(`${action} takes no version ID.`);
  if (needsKey) checkKey(trimKey(key));
  const given = new Map<string, readonly string[]>();
  for (const [name, values] of conditions ?? []) {
    const [plain = ''] = name.split('/');
    if (!isConditionKey(plain)) throw invalidArgument(`${shortened(name)}: ${unknownConditionKey(plain)}`);
    if (!hasKey(authorized, keyName(plain)))
      throw invalidArgument(`The condition key ${plain} does not exist for ${action}.`);
    for (const value of values) {
      const expected = expectedInstead(plain, value);
      if (expected !== undefined)
        throw invalidArgument(`The condition key ${plain} takes ${expected}, not "${shortened(value)}".`);
    }
    given.set(keyName(name), values);
  }
  return { action, bucket, key: trimKey(key), versionId: versionId || undefined, given };
}
