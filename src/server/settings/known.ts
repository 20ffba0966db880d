/**
 * Every variable of MinIO's environment, and what becomes of it here: those that stand for a setting of `mts admin config` come from its
 * table, the others are here. docs/settings.md shows both. Of several rows that fit a name the first counts.
 */
import { SUBSYSTEMS, variablesOf, type Subsystem } from '../../config/index.js';

/**
 * honoured: it does what it does for MinIO. refused: the server does not start, for passing over it would open a door or lose what was promised. not
 * served: mts lacks what it sets up, and the log says once what that means. no effect: it tunes MinIO's insides, and the log names it.
 */
export type Treatment = 'honoured' | 'refused' | 'not served' | 'no effect';

export interface KnownSetting {
  /** A name, or what names begin with and a star. */
  readonly name: string;
  readonly treatment: Treatment;
  /** honoured: what it is; else what it means that it is not. */
  readonly meaning: string;
  /** refused: what to do. */
  readonly remedy?: string;
  /** The value for which mts does what is wanted without more ado. */
  readonly fulfilledBy?: 'on' | 'off';
  /** refused: only where the server may change what is on the drives. */
  readonly isAboutChanges?: true;
}

type Row = readonly [name: string, meaning: string, more?: Omit<KnownSetting, 'name' | 'treatment' | 'meaning'>];

const rows = (treatment: Treatment, ...list: readonly Row[]): KnownSetting[] =>
  list.map(([name, meaning, more]) => ({ name, treatment, meaning, ...more }));

/** For what mts lacks for new objects only. */
const ABOUT_CHANGES = {
  fulfilledBy: 'off',
  isAboutChanges: true,
  remedy: 'unset it, or start with --read-only, which changes nothing',
} as const;
const ASKS_ANOTHER = 'another server decides who may do what, and mts does not ask it';
const ASKS_ANOTHER_REMEDY = { remedy: 'unset it where whoever has the root keys may do everything' };
const ASKS_MINKMS = 'it is of the commercial KMS of MinIO, whose protocol mts does not speak: its keys cannot be had';
const ASKS_MINKMS_REMEDY = { remedy: 'unset it to serve what is not encrypted, or have the keys in a KES server' };
const OLD_RECORDS = 'it promises a record of every request by an old name';
const OLD_RECORDS_REMEDY = {
  remedy: 'set MINIO_AUDIT_WEBHOOK_ENABLE=on and MINIO_AUDIT_WEBHOOK_ENDPOINT instead',
};

/** Variables that are no settings of `mts admin config`. */
export const OWN_SETTINGS: readonly KnownSetting[] = [
  ...rows(
    'honoured',
    ['MINIO_ROOT_USER', 'access key of the root user, at least 3 characters, without `=` and `,`'],
    ['MINIO_ROOT_PASSWORD', 'its secret key, at least 8 characters'],
    ['MINIO_ACCESS_KEY', 'MINIO_ROOT_USER as releases until 2021 called it'],
    ['MINIO_SECRET_KEY', 'MINIO_ROOT_PASSWORD as releases until 2021 called it'],
    ['MINIO_ROOT_USER_FILE', 'file with the access key; a relative name is looked for in `/run/secrets` first'],
    ['MINIO_ROOT_PASSWORD_FILE', 'file with the secret key'],
    ['MINIO_ACCESS_KEY_FILE', 'the same as MINIO_ROOT_USER_FILE, which wins'],
    ['MINIO_SECRET_KEY_FILE', 'the same as MINIO_ROOT_PASSWORD_FILE, which wins'],
    [
      'MINIO_ROOT_USER_OLD',
      'access key of the root user before it was changed: what is sealed with it opens, and his access keys stay his',
    ],
    ['MINIO_ROOT_PASSWORD_OLD', 'the secret key of before'],
    ['MINIO_ACCESS_KEY_OLD', 'the same as MINIO_ROOT_USER_OLD'],
    ['MINIO_SECRET_KEY_OLD', 'the same as MINIO_ROOT_PASSWORD_OLD'],
    ['MINIO_CONFIG_ENV_FILE', 'file with settings, `NAME=value` a line, which win over all others'],
    ['MINIO_VOLUMES', 'the drives, where the command line names none'],
    ['MINIO_ARGS', 'the same; wins over MINIO_VOLUMES'],
    ['MINIO_ENDPOINTS', 'the same, where neither of these is set'],
    ['MINIO_OPTS', 'flags; what is typed wins'],
    ['MINIO_ADDRESS', '`HOST:PORT` to listen on'],
    ['MINIO_BROWSER', '`off`: browsers get no web console'],
    ['MINIO_BROWSER_REDIRECT_URL', 'public URL of the web console behind a reverse proxy'],
    ['MINIO_SERVER_URL', 'public URL of the S3 API, used in the presigned URLs that the web console creates'],
    ['MINIO_CONSOLE_ADDRESS', '`HOST:PORT` of the web console, where it is not to be at the server’s own'],
    ['MINIO_DOMAIN', 'domains whose subdomains are buckets, with commas between them'],
    ['MINIO_ERASURE_SET_DRIVE_COUNT', 'drives of an erasure set'],
    ['MINIO_KMS_SECRET_KEY', 'key that objects are encrypted with, `NAME:BASE64`'],
    ['MINIO_KMS_SECRET_KEY_FILE', 'file with it'],
    ['MINIO_KMS_MASTER_KEY', 'the key of releases until 2021, `NAME:HEX`, which only opens what they encrypted'],
    ['MINIO_KMS_MASTER_KEY_FILE', 'file with it'],
    ['MINIO_KMS_KES_ENDPOINT', '`https://HOST:7373` of a KES server that has the keys; several with commas or ranges'],
    [
      'MINIO_KMS_KES_KEY_NAME',
      'name of the key there that encrypts where none is named; it is made where there is none',
    ],
    ['MINIO_KMS_KES_API_KEY', 'what the KES server knows this one by, `kes:v1:...`'],
    ['MINIO_KMS_KES_CERT_FILE', 'the same as a certificate'],
    ['MINIO_KMS_KES_KEY_FILE', 'its private key'],
    ['MINIO_KMS_KES_KEY_PASSWORD', 'the password of that, if it has one'],
    [
      'MINIO_KMS_KES_CAPATH',
      'file or folder with who stands behind the certificate of the KES server, in place of `CAs`',
    ],
    ['MINIO_KMS_AUTO_ENCRYPTION', '`on`: new objects are encrypted also where neither client nor bucket ask for it'],
    ['MINIO_SSE_AUTO_ENCRYPTION', 'the same'],
    ['MINIO_CERT_PASSWD', 'password of the private keys of certificates'],
    ['MINIO_PROMETHEUS_AUTH_TYPE', '`public`: metrics without a token'],
    ['MINIO_SHUTDOWN_TIMEOUT', 'how long requests in flight have when the server is stopped'],
    [
      'MINIO_IDENTITY_TLS_ENABLE',
      '`on`: clients sign in with a certificate of an authority in `CAs`, beside the server’s own',
    ],
    ['MINIO_CI_CD', '`on`: drives may lie on the device of the system'],
  ),
  ...rows(
    'refused',
    ['MINIO_WORM', 'it promises that no object is changed or removed, and mts lets both happen', ABOUT_CHANGES],
    ['MINIO_POLICY_PLUGIN_URL', ASKS_ANOTHER, ASKS_ANOTHER_REMEDY],
    ['MINIO_POLICY_OPA_URL', ASKS_ANOTHER, ASKS_ANOTHER_REMEDY],
    ['MINIO_IAM_OPA_URL', ASKS_ANOTHER, ASKS_ANOTHER_REMEDY],
    ['MINIO_AUDIT_LOGGER_HTTP_ENDPOINT*', OLD_RECORDS, OLD_RECORDS_REMEDY],
    ['MINIO_KMS_SERVER', ASKS_MINKMS, ASKS_MINKMS_REMEDY],
    ['MINIO_KMS_ENCLAVE', ASKS_MINKMS, ASKS_MINKMS_REMEDY],
    ['MINIO_KMS_SSE_KEY', ASKS_MINKMS, ASKS_MINKMS_REMEDY],
    ['MINIO_KMS_API_KEY', ASKS_MINKMS, ASKS_MINKMS_REMEDY],
    [
      'MINIO_INTERFACE',
      'it keeps the server to one network device, and mts would listen on all',
      { remedy: 'unset it, and name an address of that device with --address' },
    ],
    [
      'MINIO_CONFIG',
      'it names a YAML file with drives and keys, which mts does not read',
      { remedy: 'unset it, write the drives as arguments, and set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD' },
    ],
  ),
  ...rows(
    'not served',
    [
      'MINIO_IDENTITY_OPENID_KEYCLOAK_*',
      'Keycloak is not asked who was disabled: credentials that he has last until they expire',
    ],
    ['MINIO_DNS_WEBHOOK_ENDPOINT', 'nobody is told of new buckets'],
    ['MINIO_KMS_VAULT_*', 'objects whose keys a Vault server holds cannot be read'],
    ['MINIO_SSE_*', 'objects whose keys a Vault server holds cannot be read'],
    ['MINIO_LOGGER_HTTP_ENDPOINT*', 'the log is sent to MINIO_LOGGER_WEBHOOK_ENDPOINT alone'],
    ['MINIO_LOG_DIR', 'the log goes to the standard output and error alone'],
    ['MINIO_CROSSDOMAIN_XML', 'there is no /crossdomain.xml'],
  ),
  ...rows(
    'no effect',
    ['MINIO_CONSOLE_*', 'the web console has no such setting'],
    ['MINIO_LOG_*', 'there are no log files'],
    ['MINIO_PROMETHEUS_*', 'the web console counts by itself'],
    ['MINIO_KMS_KES_ENCLAVE', 'KES servers have no enclaves any more'],
    ['MINIO_POLICY_*', 'says how another server is asked'],
    ['MINIO_IAM_OPA_AUTHTOKEN', 'says how another server is asked'],
    ['MINIO_FS_OSYNC', 'everything is on the drives before it is answered', { fulfilledBy: 'on' }],
    ['MINIO_UPDATE', 'mts never replaces itself', { fulfilledBy: 'off' }],
    ['MINIO_UPDATE_MINISIGN_PUBKEY', 'mts never replaces itself'],
    ['MINIO_PUBLIC_IPS', 'only etcd needs it'],
    ['MINIO_ROOTDRIVE_THRESHOLD_SIZE', 'drives on the device of the system need MINIO_CI_CD'],
    ['MINIO_ROOTDISK_THRESHOLD_SIZE', 'drives on the device of the system need MINIO_CI_CD'],
    ['MINIO_STS_DURATION', 'temporary credentials last as long as is asked, else an hour'],
    ...[
      'CONN_USER_TIMEOUT',
      'CRAWLER',
      'DELETE_CLEANUP_INTERVAL',
      'DNS_CACHE_TTL',
      'DSYNC_TRACE',
      'IDLE_TIMEOUT',
      'LISTENERS',
      'MAX_IDLE_CONNS_PER_HOST',
      'MEMLIMIT',
      'NTP_SERVER',
      'OPERATOR_VERSION',
      'PCF_TILE_VERSION',
      'READ_HEADER_TIMEOUT',
      'RECV_BUF_SIZE',
      'SEND_BUF_SIZE',
      'SERVER_DEBUG',
      'SYNC_BOOT',
      'VSPHERE_PLUGIN_VERSION',
    ].map((name): Row => [`MINIO_${name}*`, 'tunes MinIO’s insides or its vendor’s services']),
  ),
];

/** One that is in use does what it says; the others of its subsystem share a row. */
const ofTable = (SUBSYSTEMS as readonly Subsystem[]).flatMap((subsystem): KnownSetting[] => {
  const star = subsystem.hasTargets === true ? '*' : '';
  const honoured = subsystem.settings
    .filter(({ isIdle }) => isIdle !== true)
    .flatMap((setting) =>
      variablesOf(subsystem, setting).map((name): KnownSetting => ({
        name: name + star,
        treatment: 'honoured',
        meaning: setting.meaning,
      })),
    );
  const isMissed = subsystem.missing !== undefined && subsystem.settings.some(({ isRequired }) => isRequired === true);
  return [
    ...honoured,
    {
      name: `MINIO_${subsystem.name.toUpperCase()}_*`,
      treatment: isMissed ? 'not served' : 'no effect',
      meaning: subsystem.missing ?? 'kept for MinIO',
    },
  ];
});

export const KNOWN_SETTINGS: readonly KnownSetting[] = [...OWN_SETTINGS, ...ofTable];
