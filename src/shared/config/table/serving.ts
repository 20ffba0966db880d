/** Settings for the API, storage and background tasks. */
import { idle, setting, subsystem } from './setting.js';

export const SITE = subsystem('site', 'name and region of the deployment', {}, [
  idle('name', 'site name', '', 'display name of the site'),
  setting('region', 'region', '', 'region required in signatures; if empty, any region is accepted', {
    variables: ['MINIO_REGION', 'MINIO_REGION_NAME'],
  }),
]);

export const REGION = subsystem('region', 'region (MinIO until 2021)', { isFormer: true }, [
  setting('name', 'region', '', 'region to use if `site region` is not set'),
]);

export const API = subsystem('api', 'S3 API', { isLive: true }, [
  setting(
    'requests_max',
    'number',
    '0',
    'maximum number of concurrent S3 requests, divided among the nodes; 0 derives it from memory and the open file limit',
  ),
  setting(
    'requests_deadline',
    'duration',
    '10s',
    'longest wait of a request beyond `requests_max`, up to 10m (MinIO until 2024)',
    {
      isFormer: true,
      isHiddenIfDefault: true,
    },
  ),
  idle('cluster_deadline', 'duration', '10s', 'timeout for cluster health checks'),
  setting('cors_allow_origin', 'csv', '*', 'comma-separated origins allowed by CORS'),
  idle('remote_transport_deadline', 'duration', '2h', 'timeout for requests to other deployments'),
  idle('list_quorum', 'strict|optimal|reduced|disk|auto', 'strict', 'quorum for listings'),
  idle('replication_priority', 'slow|fast|auto', 'auto', 'replication priority'),
  idle('replication_max_workers', '1..500', '500', 'maximum number of replication workers'),
  idle('replication_max_lrg_workers', '1..10', '10', 'maximum number of replication workers for large objects'),
  idle('transition_workers', 'number', '100', 'number of transition workers'),
  idle('stale_uploads_cleanup_interval', 'duration', '6h', 'interval between cleanups of incomplete multipart uploads'),
  setting('stale_uploads_expiry', 'duration', '24h', 'age at which incomplete multipart uploads are deleted'),
  idle('delete_cleanup_interval', 'duration', '5m', 'interval between cleanups of deleted data', {
    variables: ['MINIO_DELETE_CLEANUP_INTERVAL'],
  }),
  setting('disable_odirect', 'on|off', '', 'inverse of `odirect` (MinIO until 2023)', { isFormer: true }),
  setting('odirect', 'on|off', 'on', 'write large objects with O_DIRECT, where the file system supports it'),
  idle('gzip_objects', 'on|off', 'off', 'gzip responses for clients that accept it'),
  setting('root_access', 'on|off', 'on', 'set to `off` to disable the root user and its service accounts'),
  idle('sync_events', 'on|off', 'off', 'deliver bucket notifications before responding'),
  idle('object_max_versions', 'count', '9223372036854775807', 'maximum number of versions per object'),
]);

export const STORAGE_CLASS = subsystem('storage_class', 'parity of new objects', { isLive: true }, [
  setting(
    'standard',
    'parity',
    '',
    'parity of the STANDARD class, such as `EC:2`; if empty, it depends on the set size',
  ),
  setting('rrs', 'parity', 'EC:1', 'parity of the REDUCED_REDUNDANCY class'),
  idle(
    'optimize',
    'availability|capacity',
    'availability',
    'set to `capacity` to keep parity unchanged while drives are offline',
  ),
  idle('inline_block', 'string', '', 'maximum size of data stored inline in metadata', { isFormer: true }),
]);

export const COMPRESSION = subsystem('compression', 'compression of new objects', { isLive: true }, [
  setting('enable', 'on|off', 'off', 'compress new objects whose extension or content type matches', {
    variables: ['MINIO_COMPRESS_ENABLE', 'MINIO_COMPRESS'],
  }),
  setting(
    'allow_encryption',
    'on|off',
    'off',
    'also compress encrypted objects; their size then leaks information about the contents',
    { variables: ['MINIO_COMPRESS_ALLOW_ENCRYPTION'] },
  ),
  setting(
    'extensions',
    'csv',
    '.txt,.log,.csv,.json,.tar,.xml,.bin',
    'file extensions to compress; `*`, or leaving both lists empty, matches all objects',
    { variables: ['MINIO_COMPRESS_EXTENSIONS'] },
  ),
  setting(
    'mime_types',
    'csv',
    'text/*,application/json,application/xml,binary/octet-stream',
    'content types to compress',
    {
      variables: ['MINIO_COMPRESS_MIME_TYPES', 'MINIO_COMPRESS_MIMETYPES'],
    },
  ),
]);

export const SCANNER = subsystem(
  'scanner',
  'background scanner for healing, usage and lifecycle rules',
  { isLive: true },
  [
    setting(
      'speed',
      'fastest|fast|default|slow|slowest',
      'default',
      'under load, the scanner pauses for 0 (`fastest`), 1 (`fast`), 10 (`default`), 30 (`slow`) or 100 (`slowest`) times as long as it works; `slowest` looks for changes only every 30 minutes',
    ),
    setting('idle_speed', 'on|off', '', 'set to `on` to throttle the scanner on an idle server too', {
      isFormer: true,
    }),
    idle('alert_excess_versions', 'number', '100', 'number of versions per object that triggers a warning'),
    idle('alert_excess_folders', 'number', '50000', 'number of subfolders per prefix that triggers a warning'),
    setting('delay', 'string', '', 'scanner delay multiplier (MinIO until 2022)', { isFormer: true }),
    setting('max_wait', 'duration', '', 'maximum scanner delay (MinIO until 2022)', { isFormer: true }),
    setting('cycle', 'duration', '', 'delay between scan cycles; if empty, scans run after changes and twice a day', {
      isFormer: true,
    }),
  ],
);

export const HEAL = subsystem('heal', 'object healing', { isLive: true }, [
  idle('bitrotscan', 'on|off|months', 'off', 'bitrot scans: `on`, `off`, or an interval in months'),
  setting(
    'max_sleep',
    'duration',
    '250ms',
    'maximum pause of a drive rebuild under load; MinIO’s default, `250ms`, stands for 2s',
  ),
  idle('max_io', 'number', '100', 'number of concurrent requests above which healing is throttled'),
  setting('drive_workers', 'count', '', 'objects that a drive rebuild heals at once; at most 64, which is the default'),
]);

export const DRIVE = subsystem('drive', 'drive timeouts', { isLive: true }, [
  idle('max_timeout', 'duration', '30s', 'timeout for a drive operation'),
]);

export const ILM = subsystem('ilm', 'lifecycle workers', { isLive: true }, [
  idle('transition_workers', 'number', '100', 'number of transition workers'),
  idle('expiration_workers', 'number', '100', 'number of expiration workers'),
]);

export const BATCH = subsystem('batch', 'batch job throttling', { isLive: true }, [
  idle('replication_workers_wait', 'duration', '0ms', 'delay between objects in replication jobs'),
  idle('keyrotation_workers_wait', 'duration', '0ms', 'delay between objects in key rotation jobs'),
  idle('expiration_workers_wait', 'duration', '0ms', 'delay between objects in expiration jobs'),
]);

export const CACHE = subsystem(
  'cache',
  'drive cache (MinIO until 2023)',
  { isFormer: true, missing: 'the drive cache is not supported' },
  [
    idle('drives', 'csv', '', 'cache directories'),
    idle('exclude', 'csv', '', 'patterns to exclude from the cache'),
    idle('expiry', 'number', '90', 'days until cached objects expire'),
    idle('quota', 'number', '80', 'maximum cache size, as a percentage of its drives'),
    idle('after', 'number', '0', 'number of reads before an object is cached'),
    idle('watermark_low', 'number', '70', 'percentage of the quota at which eviction stops'),
    idle('watermark_high', 'number', '80', 'percentage of the quota at which eviction starts'),
    idle('range', 'on|off', 'on', 'cache range requests'),
    idle('commit', 'string', '', 'set to `writeback` to write uploads to the cache first'),
  ],
);

export const ETCD = subsystem(
  'etcd',
  'etcd for identities and bucket federation',
  { missing: 'etcd is not supported, so users and buckets stored there are unavailable' },
  [
    idle('endpoints', 'csv', '', 'comma-separated etcd endpoints', { isRequired: true }),
    idle('path_prefix', 'path', '', 'key prefix'),
    idle('coredns_path', 'path', '/skydns', 'path of the bucket DNS records'),
    idle('client_cert', 'path', '', 'client certificate file for mutual TLS'),
    idle('client_cert_key', 'path', '', 'private key file of the client certificate'),
  ],
);

export const BROWSER = subsystem(
  'browser',
  'security headers of the web console',
  { isLive: true, missing: 'the web console sets its own security headers' },
  [
    idle(
      'csp_policy',
      'string',
      "default-src 'self' 'unsafe-eval' 'unsafe-inline'; script-src 'self' https://unpkg.com;  connect-src 'self' https://unpkg.com;",
      'Content-Security-Policy',
      { variables: ['MINIO_BROWSER_CONTENT_SECURITY_POLICY'] },
    ),
    idle('hsts_seconds', 'number', '0', 'HSTS max-age in seconds; 0 disables HSTS'),
    idle('hsts_include_subdomains', 'on|off', 'off', 'apply HSTS to subdomains', {
      variables: ['MINIO_BROWSER_HSTS_INCLUDE_SUB_DOMAINS'],
    }),
    idle('hsts_preload', 'on|off', 'off', 'add the HSTS preload directive'),
    idle(
      'referrer_policy',
      'no-referrer|no-referrer-when-downgrade|origin|origin-when-cross-origin|same-origin|strict-origin|strict-origin-when-cross-origin|unsafe-url',
      'strict-origin-when-cross-origin',
      'Referrer-Policy',
    ),
  ],
);

const NO_VENDOR_CONTACT = 'SUBNET and call home are not supported';

export const SUBNET = subsystem('subnet', 'SUBNET registration', { isLive: true, missing: NO_VENDOR_CONTACT }, [
  idle('license', 'string', '', 'SUBNET license'),
  idle('api_key', 'string', '', 'SUBNET API key'),
  idle('proxy', 'url', '', 'proxy URL'),
]);

export const CALLHOME = subsystem(
  'callhome',
  'diagnostic reports to SUBNET',
  { isLive: true, missing: NO_VENDOR_CONTACT },
  [
    idle('enable', 'on|off', 'off', 'send diagnostic reports'),
    idle('frequency', 'duration', '24h', 'interval between reports'),
  ],
);
