/**
 * Every condition key with the origin of its value. Only keys of the origin `request` are read from headers, query
 * parameters or the body; a client cannot supply the others.
 */
const KEYS_BY_ORIGIN = {
  /** The socket, a trusted proxy, and the server's clock. */
  connection: ['aws:SourceIp', 'aws:SecureTransport', 'aws:CurrentTime', 'aws:EpochTime'],
  /** The authenticated credentials, their verified signature, and the claims of their identity provider. */
  identity: [
    'aws:principaltype', 'aws:userid', 'aws:username', 'aws:groups', 'ldap:user', 'ldap:username', 'ldap:groups',
    's3:signatureversion', 's3:authType', 's3:signatureAge', 'aws:SourceArn', 'aws:SourceAccount',
    'jwt:sub', 'jwt:iss', 'jwt:aud', 'jwt:jti', 'jwt:name', 'jwt:upn', 'jwt:groups', 'jwt:given_name', 'jwt:family_name',
    'jwt:middle_name', 'jwt:nickname', 'jwt:preferred_username', 'jwt:profile', 'jwt:picture', 'jwt:website', 'jwt:email',
    'jwt:gender', 'jwt:birthdate', 'jwt:phone_number', 'jwt:address', 'jwt:scope', 'jwt:client_id',
  ],
  /** The stored object version that the action applies to. */
  object: ['s3:ExistingObjectTag'],
  /** Values that the client chooses, taken from the place where the operation itself reads them. */
  request: [
    'aws:Referer', 'aws:UserAgent', 's3:x-amz-content-sha256', 's3:LocationConstraint', 's3:versionid',
    's3:prefix', 's3:delimiter', 's3:max-keys', 's3:RequestObjectTag', 's3:RequestObjectTagKeys',
    's3:x-amz-copy-source', 's3:x-amz-metadata-directive', 's3:x-amz-storage-class', 's3:x-amz-server-side-encryption',
    's3:x-amz-server-side-encryption-customer-algorithm', 's3:x-amz-server-side-encryption-aws-kms-key-id',
    's3:object-lock-mode', 's3:object-lock-retain-until-date', 's3:object-lock-remaining-retention-days',
    's3:object-lock-legal-hold', 'sts:DurationSeconds', 'svc:DurationSeconds',
  ],
} as const; // prettier-ignore

type KeyOrigin = keyof typeof KEYS_BY_ORIGIN;
type ConditionKey<Origin extends KeyOrigin = KeyOrigin> = (typeof KEYS_BY_ORIGIN)[Origin][number];

/** A key without its namespace, as `ConditionValues` takes it: `prefix` for `s3:prefix`. */
export type KeyName<Origin extends KeyOrigin> = WithoutNamespace<ConditionKey<Origin>>;
type WithoutNamespace<Key> = Key extends `${string}:${infer Name}` ? Name : never;

export const CONDITION_KEYS: readonly ConditionKey[] = Object.values(KEYS_BY_ORIGIN).flat();

/** Keys that are followed by a slash and a tag key: `s3:ExistingObjectTag/team`. */
export const TAG_KEYS: readonly string[] = ['s3:ExistingObjectTag', 's3:RequestObjectTag'];

export const keyName = (key: string): string => key.slice(key.indexOf(':') + 1);

const ORIGINS: ReadonlyMap<string, KeyOrigin> = new Map(
  Object.entries(KEYS_BY_ORIGIN).flatMap(([origin, keys]) => keys.map((key) => [keyName(key), origin as KeyOrigin])),
);

/**
 * The origin of a key's value; undefined for an unknown key.
 * @param name the key without its namespace and suffix: `ExistingObjectTag` for `s3:ExistingObjectTag/team`
 */
export const originOfKey = (name: string): KeyOrigin | undefined => ORIGINS.get(name);
