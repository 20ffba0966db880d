/**
 * The JSON bodies of MinIO's site replication protocol, and of the calls that mts adds. Only mts sends and reads the
 * fields whose names begin with `mts`.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites, its
 * followers, copy them from it. A term is the period in which one site is the primary, and a position is a point in the
 * primary's history of changes. A checkpoint is a number that one site has a peer store; a site that has lost one was
 * restored from a backup. `metainfo` is the admin call in which a site lists its buckets and identities for its peers.
 */
import {
  defineSchema,
  SchemaError,
  validate,
  parseJson,
  type SchemaBuilders,
  type SchemaOutput,
} from '../../shared/encoding/index.js';
import { STORAGE_ERROR_CODES } from '../../shared/base/index.js';
import { SETTINGS } from './buckets/settings.js';
import { EXCHANGE_STEPS } from './epochs.js';
import { SiteError } from './errors.js';
import { publishedField, runField, termField } from './primary/standing.js';
import {
  ENDPOINT_FORMAT,
  isEndpoint,
  siteFields,
  SITES_MAX,
  sitesField,
  timeField,
  wireObject,
  type FieldOutput,
} from './state.js';

export type Body = string | Uint8Array;

/** Throws a SiteError that names the field and never quotes a secret. */
export function readMessage<Output>(schema: ReturnType<typeof defineSchema<Output>>, json: Body): Output {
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
const wholeNumber = (v: SchemaBuilders) => v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const identityFields = (v: SchemaBuilders) => ({
  originMs: wholeNumber(v),
  replacedMs: wholeNumber(v),
});
/** A switch in a message; undefined if the message leaves it unchanged. */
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
    /** True if the sender has already prepared the joining sites for the join, so that the receiver skips that step. */
    mtsAligned: flag(v),
    /** The deployment ID of the site whose state a new group starts with. */
    mtsFirst: text(v),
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
    confirmed: wholeNumber(v),
    /** The sender has just started, and needs a checkpoint in return. */
    isFirst: flag(v),
  }),
);
export type Checkpoint = SchemaOutput<typeof checkpointSchema>;

export const checkpointReplySchema = defineSchema((v) => wireObject(v, { held: wholeNumber(v) }));

/** The versions of one page of a listing that the sender lacks. */
export const missingSchema = defineSchema((v) =>
  wireObject(v, {
    from: required(v),
    bucket: required(v),
    versions: v.pipe(v.array(wireObject(v, { key: required(v), versionId: required(v) })), v.maxLength(1000)),
  }),
);
export type MissingVersions = SchemaOutput<typeof missingSchema>;

/** The index of the first missing version that the responding site is still going to send; -1 for none. */
export const missingReplySchema = defineSchema((v) => wireObject(v, { firstPending: v.pipe(v.number(), v.integer()) }));

const IDENTITY_TYPES = [
  'policy',
  'iam-user',
  'group-info',
  'policy-mapping',
  'service-account',
  'sts-account',
  'external-user',
  'ldap-user',
] as const;

/** Only temporary credentials are applied. Any other item just signals that the primary should be read. */
export const identityItemSchema = defineSchema((v) => {
  const key = v.nullish(wireObject(v, { accessKey: required(v) }));
  return wireObject(v, {
    type: v.oneOf(IDENTITY_TYPES),
    policyMapping: v.nullish(
      wireObject(v, {
        userOrGroup: required(v),
        userType: v.nullish(v.number(), 0),
        isGroup: flag(v),
        policy: text(v),
      }),
    ),
    serviceAccountChange: v.nullish(wireObject(v, { crSvcAccCreate: key, crSvcAccUpdate: key })),
    stsCredential: v.nullish(
      wireObject(v, {
        accessKey: required(v),
        secretKey: required(v),
        sessionToken: required(v),
        parentUser: required(v),
        parentPolicyMapping: text(v),
      }),
    ),
    mts: v.nullish(
      wireObject(v, {
        /** The sender's deployment ID. */
        from: text(v),
        /** The LDAP groups of temporary credentials. */
        groups: v.nullish(v.array(v.string())),
        /** When the user of temporary credentials was created. It distinguishes a recreated user with the same name. */
        userCreatedAt: v.optional(v.string()),
      }),
      {},
    ),
  });
});
export type IdentityItem = SchemaOutput<typeof identityItemSchema>;

export const bucketItemSchema = defineSchema((v) =>
  wireObject(v, { bucket: required(v), mts: v.nullish(wireObject(v, { from: text(v) }), {}) }),
);

const removalField = (v: SchemaBuilders) =>
  wireObject(v, { atMs: wholeNumber(v), isForced: v.boolean(), by: v.pipe(v.string(), v.maxLength(64)) });

/** The parameter `mts` with which release 0.6 sends the deletion of a bucket. */
export const bucketRemovalSchema = defineSchema(removalField);

/** A hint asks a follower to read the primary now. */
export const hintSchema = defineSchema((v) =>
  wireObject(v, {
    /** The number of the sender's term. */
    term: wholeNumber(v),
    /** A join has ended, so each bucket gets its rules for the new sites. */
    links: flag(v),
  }),
);
export type Hint = SchemaOutput<typeof hintSchema>;

const documentField = (v: SchemaBuilders) => v.recordOf(v.unknown());

/** The identities of an mts site, by path. `unknown` has the paths that the site could not read. */
export const snapshotSchema = defineSchema((v) =>
  wireObject(v, {
    term: v.string(),
    runs: v.array(runField(v)),
    /** The paths of the identities and buckets that have changed; absent if the snapshot has all of them. */
    subjects: v.optional(v.array(v.string())),
    identities: v.array(v.tuple([v.string(), documentField(v)])),
    unknown: v.array(v.string()),
  }),
);

/**
 * A client's change that a follower passes to the primary. `before` is a digest of the identity from which the follower
 * started. Bucket settings are in the form of `encodeSettings`.
 */
export const changeRequestSchema = defineSchema((v) => {
  const [path, bucket, settings] = [required(v), required(v), v.recordOf(v.string())];
  /** Set if the bucket already exists on the sending site: the times that identify it there. */
  const existing = v.optional(wireObject(v, { ...identityFields(v), liveMs: wholeNumber(v) }));
  return wireObject(v, {
    term: v.string(),
    position: v.optional(runField(v)),
    change: v.union([
      wireObject(v, { type: v.literal('identity'), path, before: v.string(), after: v.optional(documentField(v)) }),
      wireObject(v, { type: v.literal('disable'), path }),
      wireObject(v, { type: v.literal('create-bucket'), bucket, objectLock: v.boolean(), existing, settings }),
      wireObject(v, { type: v.literal('bucket-settings'), bucket, settings }),
      wireObject(v, { type: v.literal('delete-bucket'), bucket, isForced: v.boolean(), by: v.string() }),
    ]),
  });
});
export type ChangeRequest = SchemaOutput<typeof changeRequestSchema>;
export type Change = ChangeRequest['change'];
export type IdentityChange = Extract<Change, { path: string }>;
export type BucketChange = Extract<Change, { bucket: string }>;
export type BucketCreation = Extract<Change, { type: 'create-bucket' }>;
export type BucketDeletion = Extract<Change, { type: 'delete-bucket' }>;

export const changeReplySchema = defineSchema((v) =>
  wireObject(v, {
    runs: v.array(runField(v)),
    refusal: v.optional(wireObject(v, { code: v.oneOf(STORAGE_ERROR_CODES), message: v.string() })),
  }),
);

export const handoverSchema = defineSchema((v) =>
  wireObject(v, {
    /** The ID of the term that ends. */
    previous: required(v),
    /** The site that takes over has copied all changes of the former primary up to here. */
    position: runField(v),
    term: termField(v),
  }),
);
export type Handover = FieldOutput<typeof handoverSchema>;

export const handoverReplySchema = defineSchema((v) => wireObject(v, { isDone: v.boolean() }));

const membersOf = (input: unknown): Readonly<Record<string, unknown>> => input as Record<string, unknown>;

/** The response of `metainfo`. */
export const siteInfoSchema = defineSchema((v) => {
  const updatedAt = timeField(v);
  const each = <Value>(value: ReturnType<ReturnType<typeof defineSchema<Value>>>) =>
    v.nullish(v.dictionary(v.string(), value), {});
  const mapping = wireObject(v, { policy: text(v) });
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
    GroupDescMap: each(wireObject(v, { status: isEnabled(v), members: names(v) })),
    ILMExpiryRules: each(wireObject(v, { 'ilm-rule': text(v), bucket: text(v) })),
    State: v.nullish(wireObject(v, { peers: sitesField(v), updatedAt }), {}),
    mts: v.optional(v.boolean(), false),
    mtsStanding: v.optional(publishedField(v)),
    /** The recorded deletions of the one bucket that was asked for. */
    mtsRemovals: v.nullish(v.array(removalField(v)), []),
    mtsSaved: v.nullish(v.array(wireObject(v, { item: v.string(), states: v.recordOf(v.string()) })), []),
    mtsHasSender: v.optional(v.boolean()),
    mtsQuarantine: v.optional(v.string()),
    mtsEpochs: each(
      wireObject(v, {
        held: wholeNumber(v),
        confirmed: wholeNumber(v),
        steps: v.array(v.oneOf(EXCHANGE_STEPS)),
        joinedMs: v.optional(wholeNumber(v)),
        returnedMs: v.optional(wholeNumber(v)),
      }),
    ),
  });
});
export type SiteInfo = SchemaOutput<typeof siteInfoSchema>;
export type BucketInfo = SiteInfo['Buckets'] extends Map<string, infer Info> ? Info : never;
