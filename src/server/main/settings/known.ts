/**
 * How mts treats each of MinIO's environment variables. Variables that override a stored setting (`mc admin config`)
 * are derived from SUBSYSTEMS, and the rest are listed here. docs/reference/settings.md shows both kinds. The first row
 * of KNOWN_SETTINGS that matches a name applies.
 */
import { SUBSYSTEMS, variablesOf, type Subsystem } from '../../../shared/config/index.js';

/**
 * - honoured: applied as in MinIO.
 * - refused: prevents startup, because ignoring it would weaken security or break a guarantee.
 * - not served: enables an unsupported feature; the consequence is logged once.
 * - no effect: tunes MinIO's internals; its name is logged.
 */
export type Treatment = 'honoured' | 'refused' | 'not served' | 'no effect';

export interface KnownSetting {
  /** A name, or a prefix followed by `*`. */
  readonly name: string;
  readonly treatment: Treatment;
  /** The description of a supported variable, or the consequence of not applying it. */
  readonly meaning: string;
  /** For a `refused` variable: the fix that the error message suggests. */
  readonly remedy?: string;
  /** The value that asks for what mts does anyway. With that value, the variable is neither refused nor logged. */
  readonly fulfilledBy?: 'on' | 'off';
  /** The variable is refused only if the server can write to the drives, not with --read-only. */
  readonly isAboutChanges?: true;
}

type Row = readonly [name: string, meaning: string, more?: Omit<KnownSetting, 'name' | 'treatment' | 'meaning'>];

const rows = (treatment: Treatment, ...list: readonly Row[]): KnownSetting[] =>
  list.map(([name, meaning, more]) => ({ name, treatment, meaning, ...more }));

/** For unsupported features that affect only writes. */
const ABOUT_CHANGES = {
  fulfilledBy: 'off',
  isAboutChanges: true,
  remedy: 'unset it, or start with --read-only',
} as const;
const EXTERNAL_AUTHORIZATION = 'external authorization (policy plugin or OPA) is not supported';
const EXTERNAL_AUTHORIZATION_REMEDY = {
  remedy: 'unset it if the stored policies and unrestricted root access are acceptable',
};
const MINIO_KMS = 'MinIO’s commercial KMS is not supported, so its keys are unavailable';
const MINIO_KMS_REMEDY = { remedy: 'unset it to serve unencrypted objects only, or use a KES server' };
const OLD_AUDIT_LOG = 'this obsolete audit log setting is not supported';
const OLD_AUDIT_LOG_REMEDY = {
  remedy: 'set MINIO_AUDIT_WEBHOOK_ENABLE=on and MINIO_AUDIT_WEBHOOK_ENDPOINT instead',
};

/** Variables that have no stored setting. */
export const OWN_SETTINGS: readonly KnownSetting[] = [
  ...rows(
    'honoured',
    ['MINIO_ROOT_USER', 'access key of the root user: at least 3 characters, without `=` or `,`'],
    ['MINIO_ROOT_PASSWORD', 'secret key of the root user: at least 8 characters'],
    ['MINIO_ACCESS_KEY', 'older name of MINIO_ROOT_USER'],
    ['MINIO_SECRET_KEY', 'older name of MINIO_ROOT_PASSWORD'],
    ['MINIO_ROOT_USER_FILE', 'file that contains the access key; a relative path is tried in `/run/secrets` first'],
    ['MINIO_ROOT_PASSWORD_FILE', 'file that contains the secret key'],
    ['MINIO_ACCESS_KEY_FILE', 'older name of MINIO_ROOT_USER_FILE, which overrides it'],
    ['MINIO_SECRET_KEY_FILE', 'older name of MINIO_ROOT_PASSWORD_FILE, which overrides it'],
    ['MINIO_ROOT_USER_OLD', 'previous root access key, for rotating the root credentials'],
    ['MINIO_ROOT_PASSWORD_OLD', 'previous root secret key, for rotating the root credentials'],
    ['MINIO_ACCESS_KEY_OLD', 'older name of MINIO_ROOT_USER_OLD'],
    ['MINIO_SECRET_KEY_OLD', 'older name of MINIO_ROOT_PASSWORD_OLD'],
    ['MINIO_CONFIG_ENV_FILE', 'file with one `NAME=value` per line; overrides the environment'],
    ['MINIO_VOLUMES', 'drives to use if the command line has none'],
    ['MINIO_ARGS', 'alternative to MINIO_VOLUMES that overrides it'],
    ['MINIO_ENDPOINTS', 'drives to use if neither MINIO_ARGS nor MINIO_VOLUMES is set'],
    ['MINIO_OPTS', 'server flags; the command line overrides them'],
    ['MINIO_ADDRESS', '`HOST:PORT` to listen on'],
    ['MINIO_BROWSER', 'set to `off` to disable the web console'],
    ['MINIO_BROWSER_REDIRECT_URL', 'public URL of the web console behind a reverse proxy'],
    ['MINIO_SERVER_URL', 'public URL of the S3 API, used in the presigned URLs that the web console creates'],
    ['MINIO_CONSOLE_ADDRESS', 'separate `HOST:PORT` for the web console'],
    [
      'MINIO_DEFAULT_BUCKETS',
      'buckets to create at startup, each with optional anonymous access: `logs,assets:download`',
    ],
    ['MINIO_DOMAIN', 'comma-separated domains for virtual-hosted-style requests'],
    ['MINIO_ERASURE_SET_DRIVE_COUNT', 'number of drives per erasure set'],
    ['MINIO_KMS_SECRET_KEY', 'static key for server-side encryption, `NAME:BASE64`'],
    ['MINIO_KMS_SECRET_KEY_FILE', 'file that contains MINIO_KMS_SECRET_KEY'],
    ['MINIO_KMS_MASTER_KEY', 'master key of MinIO until 2021, `NAME:HEX`; used for decryption only'],
    ['MINIO_KMS_MASTER_KEY_FILE', 'file that contains MINIO_KMS_MASTER_KEY'],
    ['MINIO_KMS_KES_ENDPOINT', 'KES server URL, `https://HOST:7373`; accepts ranges and comma-separated lists'],
    ['MINIO_KMS_KES_KEY_NAME', 'name of the default KES key, which is created if it is missing'],
    ['MINIO_KMS_KES_API_KEY', 'API key for authenticating to KES, `kes:v1:...`'],
    ['MINIO_KMS_KES_CERT_FILE', 'client certificate for authenticating to KES'],
    ['MINIO_KMS_KES_KEY_FILE', 'private key of the KES client certificate'],
    ['MINIO_KMS_KES_KEY_PASSWORD', 'password of the KES private key, if it is encrypted'],
    ['MINIO_KMS_KES_CAPATH', 'file or directory with the CA certificates for KES; replaces `CAs`'],
    ['MINIO_KMS_AUTO_ENCRYPTION', 'set to `on` to encrypt all new objects'],
    ['MINIO_SSE_AUTO_ENCRYPTION', 'older name of MINIO_KMS_AUTO_ENCRYPTION'],
    ['MINIO_CERT_PASSWD', 'password for encrypted TLS private keys'],
    ['MINIO_PROMETHEUS_AUTH_TYPE', 'set to `public` to serve metrics without a token'],
    ['MINIO_SHUTDOWN_TIMEOUT', 'time that requests in flight get to finish at shutdown; default 30s'],
    ['MINIO_IDENTITY_TLS_ENABLE', 'set to `on` to authenticate clients with certificates issued by a CA in `CAs`'],
    ['MINIO_CI_CD', 'set to `on` to allow drives on the root file system'],
    [
      'MINIO_ROOTDRIVE_THRESHOLD_SIZE',
      'an empty drive on a file system of at most this size, such as `100GiB`, is taken for a missing mount and not formatted',
    ],
    ['MINIO_ROOTDISK_THRESHOLD_SIZE', 'older name of MINIO_ROOTDRIVE_THRESHOLD_SIZE'],
  ),
  ...rows(
    'refused',
    ['MINIO_WORM', 'server-wide WORM mode is not supported, so objects could be changed or deleted', ABOUT_CHANGES],
    ['MINIO_POLICY_PLUGIN_URL', EXTERNAL_AUTHORIZATION, EXTERNAL_AUTHORIZATION_REMEDY],
    ['MINIO_POLICY_OPA_URL', EXTERNAL_AUTHORIZATION, EXTERNAL_AUTHORIZATION_REMEDY],
    ['MINIO_IAM_OPA_URL', EXTERNAL_AUTHORIZATION, EXTERNAL_AUTHORIZATION_REMEDY],
    ['MINIO_AUDIT_LOGGER_HTTP_ENDPOINT*', OLD_AUDIT_LOG, OLD_AUDIT_LOG_REMEDY],
    ['MINIO_KMS_SERVER', MINIO_KMS, MINIO_KMS_REMEDY],
    ['MINIO_KMS_ENCLAVE', MINIO_KMS, MINIO_KMS_REMEDY],
    ['MINIO_KMS_SSE_KEY', MINIO_KMS, MINIO_KMS_REMEDY],
    ['MINIO_KMS_API_KEY', MINIO_KMS, MINIO_KMS_REMEDY],
    [
      'MINIO_INTERFACE',
      'binding to a network interface is not supported, so mts would listen on all of them',
      { remedy: 'unset it, and pass an address of that interface with --address' },
    ],
    [
      'MINIO_CONFIG',
      'YAML configuration files are not supported',
      { remedy: 'unset it, pass the drives as arguments, and set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD' },
    ],
  ),
  ...rows(
    'not served',
    ['MINIO_IDENTITY_OPENID_KEYCLOAK_*', 'users disabled in Keycloak keep their credentials until these expire'],
    ['MINIO_DNS_WEBHOOK_ENDPOINT', 'new buckets are not published to DNS'],
    ['MINIO_KMS_VAULT_*', 'objects whose keys are in Vault cannot be read'],
    ['MINIO_SSE_*', 'objects whose keys are in Vault cannot be read'],
    ['MINIO_LOGGER_HTTP_ENDPOINT*', 'the log is sent only to MINIO_LOGGER_WEBHOOK_ENDPOINT'],
    ['MINIO_LOG_DIR', 'the log is written only to standard output and standard error'],
    ['MINIO_CROSSDOMAIN_XML', '/crossdomain.xml is not served'],
  ),
  ...rows(
    'no effect',
    ['MINIO_CONSOLE_*', 'the web console has no such setting'],
    ['MINIO_LOG_*', 'mts does not write log files'],
    ['MINIO_PROMETHEUS_*', 'the web console does not query Prometheus'],
    ['MINIO_KMS_KES_ENCLAVE', 'KES no longer has enclaves'],
    ['MINIO_POLICY_*', 'configures external authorization, which is not supported'],
    ['MINIO_IAM_OPA_AUTHTOKEN', 'configures external authorization, which is not supported'],
    ['MINIO_FS_OSYNC', 'writes are always synced before they are acknowledged', { fulfilledBy: 'on' }],
    ['MINIO_UPDATE', 'mts does not update itself', { fulfilledBy: 'off' }],
    ['MINIO_UPDATE_MINISIGN_PUBKEY', 'mts does not update itself'],
    ['MINIO_PUBLIC_IPS', 'used only with etcd'],
    ['MINIO_STS_DURATION', 'temporary credentials last for the requested duration, or one hour by default'],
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
    ].map((name): Row => [`MINIO_${name}*`, 'specific to MinIO’s internals or integrations']),
  ),
];

/** Each setting that mts applies has its own rows. The other settings of a subsystem share one wildcard row. */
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
      meaning: subsystem.missing ?? 'stored for MinIO only',
    },
  ];
});

export const KNOWN_SETTINGS: readonly KnownSetting[] = [...OWN_SETTINGS, ...ofTable];
