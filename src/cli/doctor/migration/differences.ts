/**
 * The intended differences from MinIO. Tables in the documentation are generated from this list, and the migration
 * report names the policies and settings that each difference affects.
 */
import { tryParseJson } from '../../../shared/base/index.js';
import { MAIN_TARGET } from '../../../shared/config/index.js';
import {
  decide,
  hasKey,
  keyName,
  parseEachStatement,
  UPLOAD_KEYS,
  type Statement,
} from '../../../shared/policy/index.js';
import { CLIENT_DIFFERENCES, type DifferenceRow } from './client-differences.js';
import type { Inventory } from './inventory.js';

export interface Difference {
  /** Selects the table of the documentation that lists this difference. */
  readonly area: 'access' | 'authentication' | 'clients';
  readonly subject: string;
  readonly onMinio: string;
  readonly onMts: string;
  /**
   * Returns the names of the affected policies, settings or buckets. Absent if the difference depends on what clients
   * send; the report then lists it for every deployment.
   */
  readonly affects?: (deployment: Deployment) => readonly string[];
  /** The affected policies certainly lose access, so the report rates the difference `unsupported`, not `differs`. */
  readonly isLoss?: true;
  /** The rows of the table that `onMts` links to. */
  readonly cases?: readonly DifferenceRow[];
}

interface NamedPolicy {
  readonly name: string;
  readonly statements: readonly Statement[];
}

interface Deployment extends Pick<Inventory, 'environment' | 'settings' | 'buckets'> {
  readonly policies: readonly NamedPolicy[];
}

export function deploymentOf(inventory: Inventory): Deployment {
  const { policies = [], keyPolicies = [], buckets = [] } = inventory;
  const parsed = (name: string, stored: unknown, isOfBucket: boolean): NamedPolicy => ({
    name,
    statements: parseEachStatement(typeof stored === 'string' ? tryParseJson(stored) : stored, isOfBucket).flatMap(
      (one) => one ?? [],
    ),
  });
  return {
    ...inventory,
    policies: [
      ...[...policies, ...keyPolicies].map(([name, document]) => parsed(name, document, false)),
      ...buckets.map(({ name, documents }) => parsed(name, documents.get('PolicyConfigJSON'), true)),
    ],
  };
}

/** True if the statement covers the action on MinIO, on some resource and under some condition. */
function covers(statement: Statement, action: string): boolean {
  const everywhere = action.startsWith('s3:') && { resources: [], notResources: [] };
  const statements = [{ ...statement, ...everywhere, isDeny: false, conditions: [] }];
  return (
    decide([{ statements }], { action, bucket: '', key: '', conditionValues: () => undefined }, 'minio') === 'allowed'
  );
}

/**
 * True if the policy allows at least one of the admin actions. Only a Deny without conditions cancels an Allow.
 *
 * @param names admin actions without the `admin:` prefix, separated by spaces
 */
const grantsAny = ({ statements }: NamedPolicy, names: string): boolean =>
  names.split(' ').some((name) => {
    const covering = statements.filter((statement) => covers(statement, `admin:${name}`));
    return (
      covering.some(({ isDeny }) => !isDeny) &&
      !covering.some(({ isDeny, conditions }) => isDeny && conditions.length === 0)
    );
  });

const policiesThat =
  (test: (policy: NamedPolicy) => boolean) =>
  ({ policies }: Deployment): readonly string[] =>
    policies.filter(test).map(({ name }) => name);

const withKey = (test: (key: string, statement: Statement) => boolean): ReturnType<typeof policiesThat> =>
  policiesThat(({ statements }) => statements.some((one) => one.conditions.some(({ key }) => test(key, one))));

const withPattern = (test: (pattern: string) => boolean): ReturnType<typeof policiesThat> =>
  policiesThat(({ statements }) =>
    statements.some(({ resources, notResources }) =>
      [...resources, ...notResources].some(({ pattern }) => test(pattern)),
    ),
  );

/** Returns an `affects` function that names the variables and stored settings which enable an identity provider. */
const source =
  (name: string, setting: string) =>
  ({ environment = {}, settings = {} }: Deployment): readonly string[] => {
    const isSet = (value = ''): boolean => value !== '' && value !== 'off';
    const variable = `MINIO_${name}_${setting}`.toUpperCase();
    return [
      ...Object.keys(environment).filter((one) => one.startsWith(variable) && isSet(environment[one])),
      ...Object.entries(settings[name] ?? {})
        .filter(([, values]) => values?.some(({ key, value }) => key === setting && isSet(value)))
        .map(([target]) => (target === MAIN_TARGET ? name : `${name}:${target}`)),
    ];
  };

const openId = source('identity_openid', 'config_url');
const ldap = source('identity_ldap', 'server_addr');
const providers = (deployment: Deployment): readonly string[] => [...openId(deployment), ...ldap(deployment)];

const ATTACHING = 'AttachUserOrGroupPolicy UpdatePolicyAssociation';
const SIDE_PATHS = 'ImportBucketMetadata ExportBucketMetadata InspectData ReplicationDiff SiteReplicationAdd';
/** Actions other than s3:PutObject for which MinIO evaluates conditions against the headers of an upload or copy. */
const BESIDE_UPLOADS = ['s3:GetObject', 's3:PutObjectRetention', 's3:PutObjectLegalHold', 's3:ReplicateObject'];
const isOfUpload = (key: string): boolean =>
  UPLOAD_KEYS.has(keyName(key)) || (key.startsWith('s3:x-amz-') && key !== 's3:x-amz-content-sha256');

export const DIFFERENCES: readonly Difference[] = [
  {
    area: 'access',
    subject: 'Resetting passwords and creating access keys for other users',
    onMinio: 'Possible for every user',
    onMts:
      'Only for users with no more permissions than the requester, unless the requester has `admin:AttachUserOrGroupPolicy`',
    affects: policiesThat(
      (policy) =>
        grantsAny(policy, 'CreateUser CreateServiceAccount UpdateServiceAccount ImportIAM') &&
        !grantsAny(policy, ATTACHING),
    ),
    isLoss: true,
  },
  {
    area: 'access',
    subject: 'Adding a site',
    onMinio: 'Needs `admin:SiteReplicationAdd`',
    onMts: 'Also needs `admin:ExportIAM`, `admin:ImportIAM` and `admin:AttachUserOrGroupPolicy`',
    affects: policiesThat(
      (policy) =>
        grantsAny(policy, 'SiteReplicationAdd') &&
        !['ExportIAM', 'ImportIAM', ATTACHING].every((names) => grantsAny(policy, names)),
    ),
    isLoss: true,
  },
  {
    area: 'access',
    subject: 'Batch jobs',
    onMinio: 'Need `admin:StartBatchJob`',
    onMts: 'Also need the S3 permissions for each object',
    affects: policiesThat((policy) => grantsAny(policy, 'StartBatchJob') && !grantsAny(policy, ATTACHING)),
  },
  {
    area: 'access',
    subject: 'A Deny of an S3 action',
    onMinio: 'Does not apply to admin calls and replicas',
    onMts:
      'Applies to bucket metadata import and export, inspection, replication reports, replicas and changes from peer sites',
    affects: policiesThat(
      (policy) =>
        policy.statements.some(({ isDeny }) => isDeny) &&
        (grantsAny(policy, SIDE_PATHS) ||
          policy.statements.some(({ actions }) => actions.includes('s3:ReplicateObject'))),
    ),
  },
  {
    area: 'access',
    subject: 'Condition keys of uploads on other actions, such as `s3:GetObject` for the source of a copy',
    onMinio: "Taken from the request's headers",
    onMts: 'Absent',
    affects: withKey(
      (key, one) =>
        isOfUpload(key) && BESIDE_UPLOADS.some((action) => !hasKey(action, keyName(key)) && covers(one, action)),
    ),
  },
  {
    area: 'access',
    subject: 'Encryption, tags, storage class and object lock keys of a part',
    onMinio: "Taken from the part's headers",
    onMts: 'Those of its multipart upload',
    affects: withKey((key, one) => UPLOAD_KEYS.has(keyName(key)) && covers(one, 's3:PutObject')),
  },
  {
    area: 'access',
    subject: '`s3:ExistingObjectTag`',
    onMinio: 'The tags that a write sends; absent for the source of a copy',
    onMts: 'Always the stored tags; absent for uploads and deletions',
    affects: withKey((key) => key === 's3:ExistingObjectTag'),
  },
  {
    area: 'access',
    subject: '`s3:x-amz-copy-source`',
    onMinio: 'The header as it was sent',
    onMts: 'Also the decoded `BUCKET/KEY`, with or without a leading slash',
    affects: withKey((key) => key === 's3:x-amz-copy-source'),
  },
  {
    area: 'access',
    subject: '`s3:object-lock-remaining-retention-days`',
    onMinio: 'Absent for uploads; 106,752 when a retention is removed',
    onMts: 'Set for uploads too; a removal must also be allowed with 0',
    affects: withKey((key) => key === 's3:object-lock-remaining-retention-days'),
  },
  {
    area: 'access',
    subject: '`aws:SourceIp`',
    onMinio: 'Taken from `X-Forwarded-For`, whoever sends it',
    onMts: "Behind a proxy, needs `MTS_TRUSTED_PROXIES`; otherwise the proxy's address must be allowed too",
    affects: withKey((key) => key === 'aws:SourceIp'),
  },
  {
    area: 'access',
    subject: 'A claim as a variable in a resource',
    onMinio: 'Stays as text if it has no value; its `*` and `?` are wildcards',
    onMts: 'Matches nothing if it has no value; its `*` and `?` match only themselves',
    affects: withPattern((pattern) => /\$\{(?!aws:user(?:name|id)\})/.test(pattern)),
  },
  {
    area: 'access',
    subject: 'A resource `BUCKET/KEY` without a wildcard',
    onMinio: 'Also matches the folder object `KEY/`',
    onMts: 'Matches only `KEY`',
    affects: withPattern((pattern) => /^[^*?]*\/[^*?]*[^*?/]$/.test(pattern)),
  },
  {
    area: 'authentication',
    subject: 'Trusted issuers of client certificates',
    onMinio: 'Any CA that the system trusts',
    onMts: 'Only those in `CAs/`',
    affects: source('identity_tls', 'enable'),
  },
  {
    area: 'authentication',
    subject: 'Provider unreachable at startup',
    onMinio: 'All users wait for it',
    onMts: 'Only its own users are rejected, until it responds',
    affects: providers,
  },
  {
    area: 'authentication',
    subject: 'Issuer and algorithm of an OpenID token',
    onMinio: 'Not compared',
    onMts:
      "Must be those in the provider's discovery document. Every login fails if the tokens have another `iss`, as when the server reaches the provider at an internal address",
    affects: openId,
  },
  {
    area: 'authentication',
    subject: '`ldap:username` and `aws:username` of an LDAP user',
    onMinio: 'The name as it was typed',
    onMts: 'The name as the directory spells it. Home folders and policy conditions must have that spelling',
    affects: ldap,
  },
  {
    area: 'authentication',
    subject: 'Provider timeout',
    onMinio: 'Up to 30 s per request',
    onMts: '10 s per login',
    affects: providers,
  },
  {
    area: 'clients',
    subject: 'Unsupported operations, unsigned headers and invalid documents',
    onMinio: 'Often accepted',
    onMts: 'Refused; see [S3 compatibility](reference/s3-compatibility.md#differences-from-minio)',
    cases: [...CLIENT_DIFFERENCES.s3, ...CLIENT_DIFFERENCES.behavior],
  },
  {
    area: 'clients',
    subject: 'Object lock errors and default retention',
    onMinio: 'Its own',
    onMts: 'As on Amazon S3; see [Object lock](reference/s3-compatibility.md#object-lock)',
    cases: CLIENT_DIFFERENCES.lock,
    affects: ({ buckets = [] }) =>
      buckets
        .filter(({ documents }) => documents.get('ObjectLockConfigXML')?.includes('Enabled<'))
        .map(({ name }) => name),
  },
  {
    area: 'clients',
    subject: 'Requests in progress when access is revoked',
    onMinio: 'Continue',
    onMts: 'End; see [Revocation](reference/requests.md#revocation)',
  },
  {
    area: 'clients',
    subject: 'Results of some SQL expressions',
    onMinio: 'Its own',
    onMts: 'See [S3 Select](reference/s3-select.md#differences-from-minio)',
    cases: CLIENT_DIFFERENCES.select,
  },
  {
    area: 'clients',
    subject: 'Prometheus metrics',
    onMinio: 'Its own',
    onMts: 'Some are missing or differ; see [Metrics](reference/metrics.md#differences-from-minio)',
    cases: CLIENT_DIFFERENCES.metrics,
  },
];
