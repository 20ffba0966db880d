/** The JSON bodies of MinIO's site replication protocol. A member `mts` holds what only mts sends and reads. */
import {
  defineSchema,
  SchemaError,
  validate,
  parseJson,
  type SchemaBuilders,
  type SchemaOutput,
} from '../../shared/encoding/index.js';
import { SETTINGS, wireType } from './buckets/settings.js';
import { EXCHANGE_STEPS } from './epochs.js';
import { SiteError } from './errors.js';
import { ENDPOINT_FORMAT, isEndpoint, siteFields, SITES_MAX, sitesField, timeField, wireObject } from './state.js';
import { retiredAccountSchema } from '../iam/index.js';

/** Throws a SiteError that names the field and never quotes a secret. */
export function readMessage<Output>(
  schema: ReturnType<typeof defineSchema<Output>>,
  json: string | Uint8Array,
): Output {
  try {
    return validate(schema, parseJson(json));
  } catch (error) {
    if (error instanceof SchemaError) throw new SiteError(`Invalid site replication message: ${error.message}`);
    throw error;
  }
}

const text = (v: SchemaBuilders) => v.nullish(v.string(), '');
const required = (v: SchemaBuilders) => v.pipe(v.string(), v.nonEmpty());
const flag = (v: SchemaBuilders) => v.nullish(v.boolean(), false);
const names = (v: SchemaBuilders) => v.nullish(v.array(v.string()), []);
const milliseconds = (v: SchemaBuilders) => v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const identityFields = (v: SchemaBuilders) => ({
  originMs: milliseconds(v),
  replacedMs: milliseconds(v),
  knownUntilMs: v.optional(milliseconds(v)),
});
/** Undefined where the message leaves it as it is. */
const isEnabled = (v: SchemaBuilders) =>
  v.pipe(
    v.nullish(v.oneOf(['', 'on', 'off', 'enabled', 'disabled']), ''),
    v.transform((status) => (status === '' ? undefined : status === 'on' || status === 'enabled')),
  );

export const addSchema = defineSchema((v) =>
  v.pipe(
    v.array(
      wireObject(v, {
        name: siteFields(v).name,
        endpoints: siteFields(v).endpoint,
        accessKey: required(v),
        secretKey: required(v),
      }),
    ),
    v.minLength(2, 'expected at least two sites'),
    v.maxLength(SITES_MAX, `expected at most ${SITES_MAX} sites`),
  ),
);
export type NewSite = SchemaOutput<typeof addSchema>[number];

export const joinSchema = defineSchema((v) =>
  wireObject(v, {
    svcAcctAccessKey: required(v),
    svcAcctSecretKey: required(v),
    svcAcctParent: required(v),
    peers: sitesField(v),
    updatedAt: timeField(v),
    /** The sender has aligned the joining sites with the members. */
    mtsAligned: flag(v),
  }),
);

/** A site of which only the changed fields are given. */
export const editSchema = defineSchema((v) =>
  wireObject(v, {
    ...siteFields(v),
    name: text(v),
    deploymentID: text(v),
    endpoint: v.pipe(
      text(v),
      v.check((endpoint) => endpoint === '' || isEndpoint(endpoint), ENDPOINT_FORMAT),
    ),
  }),
);

export const removeSchema = defineSchema((v) =>
  wireObject(v, { requestingDepID: text(v), sites: names(v), all: flag(v) }),
);

export const siteListSchema = defineSchema((v) => wireObject(v, { sites: v.array(wireObject(v, siteFields(v))) }));

export const stateEditSchema = defineSchema((v) => wireObject(v, { peers: sitesField(v), updatedAt: timeField(v) }));

export const checkpointSchema = defineSchema((v) =>
  wireObject(v, {
    from: required(v),
    /** The last checkpoint that the receiver has stored for the sender. */
    confirmed: milliseconds(v),
    /** The sender has just started, and needs a checkpoint in return. */
    isFirst: flag(v),
  }),
);
export type Checkpoint = SchemaOutput<typeof checkpointSchema>;

export const checkpointReplySchema = defineSchema((v) => wireObject(v, { held: milliseconds(v) }));

/** The versions of one page of a listing that the sender lacks. */
export const missingSchema = defineSchema((v) =>
  wireObject(v, {
    from: required(v),
    bucket: required(v),
    versions: v.pipe(v.array(wireObject(v, { key: required(v), versionId: required(v) })), v.maxLength(1000)),
  }),
);
export type MissingVersions = SchemaOutput<typeof missingSchema>;

/** The index of the first of them that is still to be sent; -1 for none. */
export const missingReplySchema = defineSchema((v) => wireObject(v, { firstPending: v.pipe(v.number(), v.integer()) }));

export const userInfoSchema = defineSchema((v) => wireObject(v, { memberOf: names(v) }));

const IDENTITY_TYPES = [
  'policy',
  'iam-user',
  'group-info',
  'policy-mapping',
  'service-account',
  'sts-account',
] as const;

export const identityItemSchema = defineSchema((v) => {
  const accessKey = required(v);
  const keyFields = {
    accessKey,
    secretKey: text(v),
    status: isEnabled(v),
    name: text(v),
    description: text(v),
    sessionPolicy: v.optional(v.unknown()),
    expiration: v.nullish(timeField(v).wrapped),
  };
  const owner = { parent: required(v), groups: names(v), claims: v.nullish(v.dictionary(v.string(), v.unknown()), {}) };
  return wireObject(v, {
    type: v.oneOf(IDENTITY_TYPES),
    updatedAt: timeField(v),
    name: text(v),
    policy: v.optional(v.unknown()),
    iamUser: v.nullish(
      wireObject(v, {
        accessKey,
        isDeleteReq: flag(v),
        userReq: v.nullish(wireObject(v, { secretKey: text(v), status: isEnabled(v) })),
      }),
    ),
    groupInfo: v.nullish(
      wireObject(v, {
        updateReq: wireObject(v, {
          group: required(v),
          members: names(v),
          groupStatus: isEnabled(v),
          isRemove: flag(v),
        }),
      }),
    ),
    policyMapping: v.nullish(
      wireObject(v, {
        userOrGroup: required(v),
        userType: v.nullish(v.pipe(v.number(), v.integer(), v.minValue(-1), v.maxValue(2)), 0),
        isGroup: flag(v),
        policy: text(v),
      }),
    ),
    serviceAccountChange: v.nullish(
      wireObject(v, {
        crSvcAccCreate: v.nullish(wireObject(v, { ...keyFields, ...owner, secretKey: required(v) })),
        crSvcAccUpdate: v.nullish(wireObject(v, keyFields)),
        crSvcAccDelete: v.nullish(wireObject(v, { accessKey })),
      }),
    ),
    stsCredential: v.nullish(
      wireObject(v, {
        accessKey,
        secretKey: required(v),
        sessionToken: required(v),
        parentUser: required(v),
        parentPolicyMapping: text(v),
      }),
    ),
    mts: v.nullish(
      wireObject(v, {
        /** The members of a group are its complete list, and a removal takes the members along. */
        isComplete: flag(v),
        /** The LDAP groups of temporary credentials. */
        groups: v.nullish(v.array(v.string())),
        /** All SSH public keys of a user. */
        sshKeys: v.optional(v.array(v.string())),
        /** The digests of the secret keys that the account has had there; empty if it has had no other. */
        retired: v.optional(v.array(retiredAccountSchema(v))),
        /** What the undelivered changes gave and revoked. MinIO and release 0.5 do not send it. */
        grantTimes: v.optional(v.unknown()),
        /** The sender's deployment ID. */
        from: text(v),
        /** The last removal of this identity that the sender knows. */
        removedMs: v.nullish(milliseconds(v), 0),
        /** When this user or access key was created. */
        createdMs: v.optional(milliseconds(v)),
        /** The same two times of the built-in user to whom these credentials belong. */
        owner: v.optional(wireObject(v, { removedMs: milliseconds(v), createdMs: milliseconds(v) })),
      }),
      {},
    ),
  });
});
export type IdentityItem = SchemaOutput<typeof identityItemSchema>;

const membersOf = (input: unknown): Readonly<Record<string, unknown>> => input as Record<string, unknown>;

export const bucketItemSchema = defineSchema((v) =>
  v.pipe(
    wireObject(v, {
      ...Object.fromEntries(SETTINGS.map(({ member }) => [member, v.optional(v.unknown())])),
      type: v.oneOf(SETTINGS.map(wireType)),
      bucket: required(v),
      updatedAt: timeField(v),
      mts: v.optional(wireObject(v, { from: text(v), ...identityFields(v) })),
    }),
    v.transform((item) => ({ ...item, members: membersOf(item) })),
  ),
);
export type BucketItem = SchemaOutput<typeof bucketItemSchema>;

/** The parameter `mts` of the bucket operations. */
export const newBucketSchema = defineSchema((v) =>
  wireObject(v, { ...identityFields(v), awaited: v.pipe(v.array(v.string()), v.maxLength(SITES_MAX + 1)) }),
);
export const bucketRemovalSchema = defineSchema((v) =>
  wireObject(v, { atMs: milliseconds(v), isForced: v.boolean(), by: v.pipe(v.string(), v.maxLength(64)) }),
);

/** The response of `metainfo`. */
export const siteInfoSchema = defineSchema((v) => {
  const updatedAt = timeField(v);
  const each = <Value>(value: ReturnType<ReturnType<typeof defineSchema<Value>>>) =>
    v.nullish(v.dictionary(v.string(), value), {});
  const mapping = wireObject(v, { policy: text(v), userType: v.nullish(v.number(), 0), updatedAt });
  const bucket = v.pipe(
    wireObject(v, {
      ...Object.fromEntries(SETTINGS.map(({ listed }) => [listed, v.optional(v.unknown())])),
      ...Object.fromEntries(SETTINGS.map(({ time }) => [time, updatedAt])),
      bucketTimestamp: updatedAt,
      bucketDeletedTimestamp: updatedAt,
      replicationConfig: text(v),
      mts: v.optional(wireObject(v, { ...identityFields(v), awaited: names(v), waits: names(v) })),
    }),
    v.transform((info) => ({ ...info, members: membersOf(info) })),
  );
  return wireObject(v, {
    DeploymentID: text(v),
    Buckets: each(bucket),
    Policies: each(wireObject(v, { policy: v.unknown(), updatedAt })),
    UserInfoMap: each(wireObject(v, { status: isEnabled(v) })),
    UserPolicies: each(mapping),
    GroupPolicies: each(mapping),
    GroupDescMap: each(wireObject(v, { status: isEnabled(v), members: names(v), updatedAt })),
    ILMExpiryRules: each(wireObject(v, { 'ilm-rule': text(v), bucket: text(v) })),
    State: v.nullish(wireObject(v, { peers: sitesField(v), updatedAt }), {}),
    mts: v.optional(v.boolean(), false),
    mtsTombstones: v.optional(v.boolean(), false),
    mtsNamesSender: flag(v),
    mtsGrantTimes: flag(v),
    mtsNowMs: v.optional(milliseconds(v)),
    mtsHasSender: v.optional(v.boolean()),
    mtsQuarantine: v.optional(v.string()),
    mtsEpochs: each(
      wireObject(v, {
        held: milliseconds(v),
        confirmed: milliseconds(v),
        steps: v.array(v.oneOf(EXCHANGE_STEPS)),
        joinedMs: v.optional(milliseconds(v)),
        returnedMs: v.optional(milliseconds(v)),
      }),
    ),
    mtsAccounts: each(
      wireObject(v, { kind: v.oneOf(['user', 'accessKey']), atMs: milliseconds(v), content: v.string() }),
    ),
  });
});
export type SiteInfo = SchemaOutput<typeof siteInfoSchema>;
export type BucketInfo = SiteInfo['Buckets'] extends Map<string, infer Info> ? Info : never;
