/** The settings of a bucket that a provisioning file can declare, each in the JSON form of the AWS CLI. */
import { isRecord, parseSize, UsageError } from '../../base/index.js';
import {
  arnOf,
  checkLifecycle,
  corsDocument,
  defaultEncryption,
  encryptionDocument,
  lifecycleDocument,
  lifecycleJson,
  lifecycleSchema,
  notificationDocument,
  objectLockDocument,
  parseCors,
  parseLifecycle,
  parseNotification,
  parseObjectLock,
  parseTagging,
  parseVersioning,
  parseWebsite,
  taggingDocument,
  versioningDocument,
  websiteDocument,
  websiteFromJson,
  websiteJson,
  type LifecycleRule,
} from '../../bucket/index.js';
import { getBucketDocument, putBucketDocument } from '../../client/index.js';
import {
  defineSchema,
  element,
  parseXml,
  validate,
  wrap,
  xmlDocument,
  type Schema,
  type SchemaBuilders,
} from '../../encoding/index.js';
import { policySchema } from '../../policy/index.js';
import { isSamePolicy, statementsOf, storedPolicy, tidied, unordered } from '../documents.js';
import { jsonSchemaOf } from '../file/json-schema.js';
import { about, type Target } from '../target.js';
import { isEmpty, type Json, type SettingName } from '../types.js';

interface Setting {
  readonly description: string;
  /** True if S3 cannot remove the setting from a bucket. */
  readonly isPermanent?: true;
  /** Validates the setting in a provisioning file, and converts it to the form that `read` returns. */
  readonly schema: (v: SchemaBuilders) => Schema<Json>;
  readonly read: (target: Target, bucket: string) => Promise<Json>;
  readonly write: (target: Target, bucket: string, document: Json) => Promise<void>;
  /** By default, documents are compared without regard to order. */
  readonly isSame?: (current: Json, wanted: Json) => boolean;
}

interface XmlSetting extends Omit<Setting, 'schema' | 'read' | 'write'> {
  readonly resource: string;
  /** Validates the JSON form and converts it to XML, or to the empty string if the document has no rules. */
  readonly toXml: (v: SchemaBuilders) => Schema<string>;
  /**
   * Converts XML to the JSON form with the server's own parser. A document from a provisioning file goes through
   * `toXml` and then `fromXml`, so this parser validates it too.
   */
  readonly fromXml: (bytes: Buffer) => object;
  /** The document that removes the setting, if DELETE does not. */
  readonly cleared?: string;
}

function xmlSetting({ resource, toXml, fromXml, cleared = '', ...setting }: XmlSetting): Setting {
  const xmlSchema = defineSchema(toXml);
  const jsonOf = (xml: string): Json => (xml === '' ? {} : tidied(fromXml(Buffer.from(xml))));
  return {
    ...setting,
    schema: (v) => v.converted(xmlSchema(), jsonOf),
    read: async ({ s3 }, bucket) => jsonOf(await getBucketDocument(s3, bucket, resource)),
    write: ({ s3 }, bucket, document) =>
      putBucketDocument(s3, bucket, resource, isEmpty(document) ? cleared : validate(xmlSchema, document)),
  };
}

const count = (v: SchemaBuilders): Schema<number> => v.pipe(v.number(), v.integer(), v.minValue(0));
const ifAny = <T>(items: readonly T[]): readonly T[] | undefined => (items.length > 0 ? items : undefined);
const isSameInOrder = (current: Json, wanted: Json): boolean => JSON.stringify(current) === JSON.stringify(wanted);

/**
 * Compares rules in any order. `field` names their ID. A server generates an ID for a rule that has none, so a current
 * rule's ID is ignored unless a wanted rule has the same ID.
 */
function isSameRules(current: readonly Json[], wanted: readonly Json[], field: string): boolean {
  const ids = new Set(wanted.map((rule) => rule[field]));
  return (
    unordered(current.map((rule) => (ids.has(rule[field]) ? rule : { ...rule, [field]: undefined }))) ===
    unordered(wanted)
  );
}

export const rulesOf = (document: Json = {}, field = 'Rules'): readonly Json[] => (document[field] ?? []) as Json[];

const versioning = xmlSetting({
  description: 'Versioning can be suspended, but not removed.',
  resource: 'versioning',
  isPermanent: true,
  toXml: (v) =>
    v.converted(
      v.fields({
        Status: v.oneOf(['Enabled', 'Suspended']),
        MFADelete: v.optional(v.literal('Disabled', 'MFA delete is not supported')),
        ExcludedPrefixes: v.optional(v.array(v.fields({ Prefix: v.pipe(v.string(), v.nonEmpty()) })), []),
        ExcludeFolders: v.optional(v.boolean(), false),
      }),
      (json) =>
        versioningDocument({
          status: json.Status,
          excludedPrefixes: json.ExcludedPrefixes.map(({ Prefix }) => Prefix),
          excludesFolders: json.ExcludeFolders,
        }),
    ),
  fromXml(bytes) {
    if (!/<Status>\w/.test(bytes.toString())) return {};
    const { status, excludedPrefixes, excludesFolders } = parseVersioning(bytes, 'stored');
    return {
      Status: status,
      ExcludedPrefixes: ifAny(excludedPrefixes.map((Prefix) => ({ Prefix }))),
      ExcludeFolders: excludesFolders || undefined,
    };
  },
});

const objectLock = xmlSetting({
  description: 'Object lock also enables versioning, and cannot be disabled.',
  resource: 'object-lock',
  isPermanent: true,
  toXml(v) {
    const fields = {
      Mode: v.oneOf(['GOVERNANCE', 'COMPLIANCE']),
      Days: v.optional(count(v)),
      Years: v.optional(count(v)),
    };
    const DefaultRetention = v.converted(v.fields(fields), ({ Mode, Days, Years }) => {
      if ((Days === undefined) === (Years === undefined)) throw new UsageError('specify either Days or Years');
      return { mode: Mode, unit: Days === undefined ? 'Years' : 'Days', count: Days ?? Years ?? 0 } as const;
    });
    return v.converted(
      v.fields({ ObjectLockEnabled: v.oneOf(['Enabled']), Rule: v.optional(v.fields({ DefaultRetention })) }),
      ({ Rule }) => objectLockDocument(Rule?.DefaultRetention),
    );
  },
  fromXml(bytes) {
    const retention = parseObjectLock(bytes, 'stored');
    return {
      ObjectLockEnabled: 'Enabled',
      Rule: retention && { DefaultRetention: { Mode: retention.mode, [retention.unit]: retention.count } },
    };
  },
});

const encryption = xmlSetting({
  description: 'The default encryption of new objects. The server needs a KMS.',
  resource: 'encryption',
  toXml(v) {
    const action = v.fields({ SSEAlgorithm: v.oneOf(['AES256', 'aws:kms']), KMSMasterKeyID: v.optional(v.string()) });
    const rule = v.converted(
      v.fields({ ApplyServerSideEncryptionByDefault: action }),
      ({ ApplyServerSideEncryptionByDefault: json }) =>
        encryptionDocument({ algorithm: json.SSEAlgorithm, keyId: json.KMSMasterKeyID }),
    );
    return v.converted(v.fields({ Rules: v.pipe(v.array(rule), v.maxLength(1)) }), ({ Rules }) => Rules[0] ?? '');
  },
  fromXml(bytes) {
    const rule = defaultEncryption({ documents: new Map([['EncryptionConfigXML', bytes]]) });
    return {
      Rules: rule && [
        { ApplyServerSideEncryptionByDefault: { SSEAlgorithm: rule.algorithm, KMSMasterKeyID: rule.keyId } },
      ],
    };
  },
});

const quota: Setting = {
  description: 'The size is in bytes, or has a unit, such as 10GiB.',
  schema(v) {
    const size = v.converted(v.union([count(v), v.string()]), (value) => parseSize(String(value), 'a quota'));
    const fields = {
      size: v.optional(v.pipe(size, v.maxValue(Number.MAX_SAFE_INTEGER))),
      rate: v.optional(count(v)),
      requests: v.optional(count(v)),
    };
    return v.converted(v.fields(fields), (json) =>
      Object.fromEntries(Object.entries(json).filter(([, value]) => value)),
    );
  },
  read: async ({ admin }, bucket) => tidied({ size: (await admin.quotaBytes(bucket)) || undefined }),
  write: ({ admin }, bucket, { size = 0 }) => admin.setQuota(bucket, Number(size)),
};

const tags = xmlSetting({
  description: 'All tags of the bucket, by key.',
  resource: 'tagging',
  toXml: (v) => v.converted(v.dictionary(v.string(), v.string()), (all) => taggingDocument([...all])),
  fromXml: (bytes) => Object.fromEntries(parseTagging(bytes, 'bucket')),
});

const cors = xmlSetting({
  description: 'The first matching rule applies. MinIO does not support it.',
  resource: 'cors',
  isSame: isSameInOrder,
  toXml(v) {
    const texts = v.array(v.string());
    const fields = {
      ID: v.optional(v.string()),
      AllowedOrigins: texts,
      AllowedMethods: v.array(v.oneOf(['GET', 'PUT', 'HEAD', 'POST', 'DELETE'])),
      AllowedHeaders: v.optional(texts, []),
      ExposeHeaders: v.optional(texts, []),
      MaxAgeSeconds: v.optional(count(v)),
    };
    const rule = v.converted(v.fields(fields), (json) => ({
      id: json.ID,
      origins: json.AllowedOrigins,
      methods: json.AllowedMethods,
      headers: json.AllowedHeaders,
      exposedHeaders: json.ExposeHeaders,
      maxAgeSeconds: json.MaxAgeSeconds,
    }));
    return v.converted(v.fields({ CORSRules: v.array(rule) }), ({ CORSRules }) =>
      CORSRules.length > 0 ? corsDocument(CORSRules) : '',
    );
  },
  fromXml: (bytes) => ({
    CORSRules: parseCors(bytes, 'stored').map((rule) => ({
      ID: rule.id || undefined,
      AllowedOrigins: rule.origins,
      AllowedMethods: rule.methods,
      AllowedHeaders: ifAny(rule.headers),
      ExposeHeaders: ifAny(rule.exposedHeaders),
      MaxAgeSeconds: rule.maxAgeSeconds,
    })),
  }),
});

const notifications = xmlSetting({
  description: 'The targets must be configured on the server.',
  resource: 'notification',
  cleared: notificationDocument([], ''),
  isSame: (current, wanted) =>
    isSameRules(rulesOf(current, 'QueueConfigurations'), rulesOf(wanted, 'QueueConfigurations'), 'Id'),
  toXml(v) {
    const filter = v.converted(
      v.fields({ Name: v.oneOf(['prefix', 'suffix'], { ignoreCase: true }), Value: v.string() }),
      ({ Name, Value }) => wrap('FilterRule', element('Name', Name) + element('Value', Value)),
    );
    const fields = {
      Id: v.optional(v.string()),
      QueueArn: v.string(),
      Events: v.array(v.string()),
      Filter: v.optional(v.fields({ Key: v.fields({ FilterRules: v.array(filter) }) })),
    };
    const rule = v.converted(v.fields(fields), ({ Id, QueueArn, Events, Filter }) =>
      wrap(
        'QueueConfiguration',
        element('Id', Id) +
          (Filter ? wrap('Filter', wrap('S3Key', Filter.Key.FilterRules.join(''))) : '') +
          Events.map((name) => element('Event', name)).join('') +
          element('Queue', QueueArn),
      ),
    );
    return v.converted(v.fields({ QueueConfigurations: v.array(rule) }), (json) =>
      xmlDocument('NotificationConfiguration', json.QueueConfigurations.join('')),
    );
  },
  fromXml(bytes) {
    const rules = parseNotification(bytes).map(({ id, target, events, prefix, suffix }) => {
      const FilterRules = ifAny(
        Object.entries({ prefix, suffix }).flatMap(([Name, Value]) => (Value ? { Name, Value } : [])),
      );
      return {
        Id: id || undefined,
        QueueArn: arnOf(target, ''),
        Events: events,
        Filter: FilterRules && { Key: { FilterRules } },
      };
    });
    return { QueueConfigurations: ifAny(rules) };
  },
});

const website = xmlSetting({
  description: 'The bucket policy must allow anonymous reads. MinIO does not support it.',
  resource: 'website',
  isSame: isSameInOrder,
  toXml(v) {
    const [text, status] = [v.optional(v.string()), v.optional(v.union([v.string(), count(v)]))];
    const origin = { HostName: text, Protocol: v.optional(v.oneOf(['http', 'https'])) };
    const rule = v.fields({
      Condition: v.optional(v.fields({ KeyPrefixEquals: text, HttpErrorCodeReturnedEquals: status })),
      Redirect: v.fields({ ...origin, ReplaceKeyPrefixWith: text, ReplaceKeyWith: text, HttpRedirectCode: status }),
    });
    const fields = {
      IndexDocument: v.optional(v.fields({ Suffix: v.string() })),
      ErrorDocument: v.optional(v.fields({ Key: v.string() })),
      RedirectAllRequestsTo: v.optional(v.fields(origin)),
      RoutingRules: v.optional(v.array(rule)),
    };
    return v.converted(v.fields(fields), (json) => websiteDocument(websiteFromJson(json)));
  },
  fromXml: (bytes) => websiteJson(parseXml(Buffer.from(websiteDocument(parseWebsite(bytes, 'stored'))))) as Json,
});

/** Normalizes a rule, so that rules with the same meaning compare as equal. */
function normalRule({ filter, expiration, ...rule }: LifecycleRule): LifecycleRule {
  return {
    ...rule,
    isOldForm: false,
    filter: { ...filter, prefix: filter.prefix || undefined },
    expiration: expiration && { ...expiration, allVersions: expiration.allVersions || undefined },
    transitions: rule.transitions.map((one) => (one.dateMs === undefined ? { ...one, days: one.days ?? 0 } : one)),
    noncurrentTransitions: rule.noncurrentTransitions.map((one) => ({ ...one, days: one.days ?? 0 })),
  };
}

const lifecycle = xmlSetting({
  description: 'All lifecycle rules, as "mts ilm rule export" prints them.',
  resource: 'lifecycle',
  isSame: (current, wanted) => isSameRules(rulesOf(current), rulesOf(wanted), 'ID'),
  toXml: (v) =>
    v.converted(lifecycleSchema(), ({ Rules }) => {
      if (!Rules?.length) return '';
      checkLifecycle({ rules: Rules });
      return lifecycleDocument({ rules: Rules.map(normalRule) });
    }),
  fromXml: (bytes) => lifecycleJson({ rules: parseLifecycle(bytes, 'stored').rules.map(normalRule) }),
});

const policy: Setting = {
  description: 'The bucket policy.',
  // This schema accepts any object. file/read.ts validates the policy, because that needs the name of the bucket.
  schema: (v) =>
    v.pipe(v.custom<Json>(isRecord, 'expected a policy document'), v.metadata(jsonSchemaOf(policySchema()()))),
  isSame: isSamePolicy,
  async read({ s3 }, bucket) {
    const stored = storedPolicy(JSON.parse((await getBucketDocument(s3, bucket, 'policy')) || '{}') as Json, bucket);
    return statementsOf(stored).length === 0 ? {} : stored;
  },
  write: ({ s3 }, bucket, document) =>
    putBucketDocument(s3, bucket, 'policy', isEmpty(document) ? '' : JSON.stringify(document)),
};

/**
 * Settings are written in this order, so that lifecycle rules never run before versioning and object lock are in place.
 */
export const BUCKET_SETTINGS: Readonly<Record<SettingName, Setting>> = {
  versioning,
  objectLock,
  encryption,
  quota,
  tags,
  cors,
  notifications,
  website,
  lifecycle,
  policy,
};

export const SETTING_NAMES = Object.keys(BUCKET_SETTINGS) as readonly SettingName[];

export async function readSettings(
  target: Target,
  bucket: string,
  names: readonly SettingName[],
): Promise<Partial<Record<SettingName, Json>>> {
  const settings: Partial<Record<SettingName, Json>> = {};
  for (const name of names)
    settings[name] = await about(`Reading ${name} of bucket ${bucket}`, BUCKET_SETTINGS[name].read(target, bucket));
  return settings;
}
