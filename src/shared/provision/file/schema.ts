/** The validator of provisioning files. */
import { isRecord, UsageError } from '../../base/index.js';
import { checkNewBucketName, isBucketName } from '../../bucket/index.js';
import { defineSchema, type Schema, type SchemaBuilders } from '../../encoding/index.js';
import {
  checkAccessKey,
  checkGroupName,
  checkKeyAttributes,
  checkName,
  checkPolicyName,
  checkSecretKey,
  KEY_POLICY_LENGTH_MAX,
  policySchema,
  requireVersion,
  USER_SECRET_LENGTH_MAX,
} from '../../policy/index.js';
import { BUCKET_SETTINGS } from '../buckets/settings.js';
import { HOLD_POLICY, isHoldPolicy } from '../identities/holds.js';
import { expirationOf, isEmpty, nameSet, withoutField, type Json, type Section } from '../types.js';
import { jsonSchemaOf } from './json-schema.js';

const TIME = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/;

const checked = (v: SchemaBuilders, check: (text: string) => void): Schema<string> =>
  v.converted(v.pipe(v.string(), v.nonEmpty()), (text) => {
    check(text);
    return text;
  });

function orNone(v: SchemaBuilders, schema: Schema<Json>): Schema<Json> {
  const none = v.fields({});
  return v.lazy((input) => (isRecord(input) && isEmpty(input) ? none : schema));
}

const identityPolicy = (v: SchemaBuilders, lengthMax = Infinity): Schema<Json> =>
  v.converted(policySchema()(), (document) => {
    requireVersion(document);
    if (document.Statement.length === 0) throw new UsageError('a policy needs at least one statement');
    if (JSON.stringify(document).length > lengthMax)
      throw new UsageError(`the policy is longer than ${lengthMax} characters`);
    // Drop `Principal`. An identity policy may only have the principal `*`, which has no effect and which MinIO does
    // not store.
    return { ...document, Statement: document.Statement.map((statement) => withoutField(statement, 'Principal')) };
  });

function checkDeclaredPolicy(name: string): void {
  checkPolicyName(name);
  if (isHoldPolicy(name)) throw new UsageError('this name is reserved');
}

function expiration(text: string): string {
  if (text !== 'never' && !(TIME.test(text) && Date.parse(text) >= 1000))
    throw new UsageError('expected "never", a date, or a time with its zone, such as 2030-01-31T12:00:00Z');
  return expirationOf(Date.parse(text));
}

function bucketSchema(v: SchemaBuilders): Schema<Json> {
  const settings = Object.entries(BUCKET_SETTINGS).map(([name, { schema, isPermanent, description }]) => {
    const document = isPermanent ? schema(v) : orNone(v, schema(v));
    return [name, v.optional(v.pipe(document, v.description(description)))] as const;
  });
  return v.fields({
    // Existing buckets may have names that new ones may not.
    name: checked(v, (name) => (isBucketName(name) ? undefined : checkNewBucketName(name))),
    ...Object.fromEntries(settings),
  });
}

export const fileSchema = defineSchema((v): Schema<Record<Section, readonly Json[]>> => {
  const optional = <T>(schema: Schema<T>, description: string) =>
    v.optional(v.pipe(schema, v.description(description)));
  const list = (entry: Schema<Json>) => v.optional(v.array(entry), []);
  const userName = checked(v, (name) => checkName('user', name));
  const policyName = v.pipe(checked(v, checkDeclaredPolicy), v.notValue(HOLD_POLICY));
  const status = optional(v.oneOf(['enabled', 'disabled']), 'A new entry is enabled by default.');
  const policies = optional(v.converted(v.array(policyName), nameSet), 'All attached policies; others are detached.');
  const secretKey = (max?: number) =>
    optional(
      checked(v, (secret) => {
        checkSecretKey(secret, max);
        if (/\p{Cc}/u.test(secret))
          throw new UsageError('the secret key contains a line break or another control character');
      }),
      'Required for a new entry. Use $(env:NAME) or $(file:PATH).',
    );
  return v.fields({
    buckets: list(bucketSchema(v)),
    policies: list(v.fields({ name: policyName, policy: identityPolicy(v) })),
    users: list(v.fields({ accessKey: userName, secretKey: secretKey(USER_SECRET_LENGTH_MAX), status, policies })),
    groups: list(
      v.fields({
        name: checked(v, checkGroupName),
        status,
        members: optional(v.converted(v.array(userName), nameSet), 'All members; others are removed from the group.'),
        policies,
      }),
    ),
    accessKeys: list(
      v.fields({
        accessKey: checked(v, checkAccessKey),
        user: userName,
        secretKey: secretKey(),
        status,
        name: v.optional(checked(v, (name) => checkKeyAttributes({ name }, 0))),
        description: v.optional(checked(v, (description) => checkKeyAttributes({ description }, 0))),
        expiration: optional(v.converted(v.string(), expiration), 'A time within the next 365 days, or "never".'),
        policy: optional(
          orNone(v, identityPolicy(v, KEY_POLICY_LENGTH_MAX)),
          'Restricts the key. With {}, it has all permissions of its user.',
        ),
      }),
    ),
  });
});

export const FILE_JSON_SCHEMA = jsonSchemaOf(fileSchema());

/** These top-level fields are ignored: `$schema` is for editors, and `x-…` holds YAML anchors. */
export const EXTENSION_FIELD = /^(x-|\$schema$)/;
