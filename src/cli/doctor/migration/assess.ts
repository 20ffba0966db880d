/**
 * Rates how mts supports each feature in an inventory, which is the list of what a MinIO deployment uses. Settings are
 * rated with the same tables by which the mts server applies, ignores and rejects them.
 */
import { errorMessage, groupBy } from '../../../shared/base/index.js';
import {
  isInUse,
  nameOf,
  settingNamed,
  subsystemNamed,
  type Environment,
  type StoredSettings,
} from '../../../shared/config/index.js';
import { isKnownFileSystem, UNKNOWN_FILE_SYSTEM } from '../../../shared/platform/index.js';
import { givenVariables } from '../../../server/main/index.js';
import {
  checkPrincipals,
  narrowingsOf,
  parseBucketDenials,
  parseBucketPolicy,
  parsePolicy,
  validatePolicy,
} from '../../../shared/policy/index.js';
import { WITHOUT_SHORTCUTS } from '../checks/file-systems.js';
import { CLIENT_DIFFERENCES, type DifferenceRow } from './client-differences.js';
import { deploymentOf, DIFFERENCES } from './differences.js';
import type { BucketInventory, Inventory } from './inventory.js';

/**
 * `ignored`: has no effect, and clients notice nothing. `unsupported`: the feature stops working. `blocking`: mts does
 * not start or serve its users. `unknown`: could not be read. `differs`: works differently, which clients may notice.
 */
export const SUPPORT = ['blocking', 'unsupported', 'unknown', 'differs', 'ignored', 'supported'] as const;
export type Support = (typeof SUPPORT)[number];

export interface FeatureUse {
  readonly support: Support;
  readonly feature: string;
  /** The buckets, targets, policies or settings concerned. Never their values, which may be secret. */
  readonly usedBy: readonly string[];
  /** The consequence and what to do; empty if supported. */
  readonly note: string;
  /** For a difference that only some clients notice: each situation, with what MinIO and mts do in it. */
  readonly cases?: readonly { readonly subject: string; readonly minio: string; readonly mts: string }[];
}

const use = (support: Support, feature: string, usedBy: readonly string[] = [], note = ''): FeatureUse => ({
  support,
  feature,
  usedBy,
  note,
});

/** Most severe first. */
export function assess(inventory: Inventory): FeatureUse[] {
  const { environment, commandLine, settings, buckets, tiers, policies, users = 0, groups = 0 } = inventory;
  const uses = [
    backendUse(inventory),
    ...[...(inventory.fileSystems ?? [])].map(([drive, type]) => fileSystemUse(drive, type)),
    ...flagUses(`${commandLine ?? ''} ${environment?.['MINIO_OPTS'] ?? ''}`),
    ...variableUses(environment ?? {}),
    ...settingUses(settings ?? {}),
    ...bucketUses(buckets ?? []),
    ...[...(tiers ?? [])].map(([name, type]) => tierUse(name, type)),
    ...[...(policies ?? [])].map(([name, document]) => policyUse('IAM policy', name, document)),
    ...[...(inventory.keyPolicies ?? [])].map(([name, document]) => policyUse('access key policy', name, document)),
    ...differenceUses(inventory),
    ...(users > 0 ? [use('supported', `IAM users (${users})`)] : []),
    ...(groups > 0 ? [use('supported', `IAM groups (${groups})`)] : []),
    ...(inventory.hasSiteReplication === true ? [use('supported', 'site replication')] : []),
    ...(inventory.joinLimit === undefined ? [] : [use('differs', 'live migration', [], inventory.joinLimit)]),
    ...inventory.gaps.map(({ feature, usedBy, reason }) => use('unknown', feature, usedBy, reason)),
  ];
  const merged = groupBy(uses, ({ support, feature, note }) => JSON.stringify([support, feature, note]));
  return [...merged.values()]
    .flatMap((same) => same.slice(0, 1).map((first) => ({ ...first, usedBy: same.flatMap(({ usedBy }) => usedBy) })))
    .sort((a, b) => SUPPORT.indexOf(a.support) - SUPPORT.indexOf(b.support));
}

const withoutLinks = (text: string): string => text.replace(/\[[^\]]*\]\(([^)]*)\)/g, 'docs/$1');

const casesOf = (rows: readonly DifferenceRow[]): NonNullable<FeatureUse['cases']> =>
  rows.map(([subject, minio, mts]) => ({ subject, minio, mts: withoutLinks(mts) }));

function differenceUses(inventory: Inventory): FeatureUse[] {
  const deployment = deploymentOf(inventory);
  return DIFFERENCES.flatMap(({ subject, onMinio, onMts, affects, isLoss, cases }) => {
    const usedBy = affects?.(deployment);
    if (usedBy?.length === 0) return [];
    const note = `MinIO: ${onMinio}. mts: ${withoutLinks(onMts)}`;
    return {
      ...use(isLoss ? 'unsupported' : 'differs', subject, usedBy, note),
      ...(cases && { cases: casesOf(cases) }),
    };
  });
}

function backendUse({ backend }: Inventory): FeatureUse {
  switch (backend) {
    case 'erasure':
      return use('supported', 'erasure-coded drives');
    case 'fs':
      return use('unsupported', 'FS drive', [], 'it is served read-only: migrate it with `mts convert`');
    case 'gateway':
      return use('blocking', 'gateway mode', [], 'mts has no gateway: copy the objects with `mts mirror`');
  }
}

/**
 * A file system whose type is not reported is rated `differs`, not the more severe `unknown`. `differs` is the worst
 * rating that any file system gets, so learning the type could not make the result worse.
 */
function fileSystemUse(drive: string, type: string): FeatureUse {
  if (isKnownFileSystem(type)) return use('supported', `file system ${type}`, [drive]);
  const note =
    type === UNKNOWN_FILE_SYSTEM.name
      ? 'its type is not reported: run `findmnt -T DRIVE` on its node'
      : WITHOUT_SHORTCUTS;
  return use('differs', `file system ${type}`, [drive], `${note}; see docs/reference/file-systems.md`);
}

function flagUses(commandLine: string): FeatureUse[] {
  const notes = {
    ftp: 'mts has no FTP server: remove the flag and move its clients to SFTP or S3',
    sftp: 'the options are the same; see the differences from MinIO in docs/guides/sftp.md',
    config: 'YAML configuration files are not supported: pass the drives as arguments',
    interface: 'binding to an interface is not supported: pass one of its addresses with --address',
  };
  return Object.entries(notes)
    .filter(([flag]) => new RegExp(`(^|[\\s"'])--?${flag}([=\\s]|$)`).test(commandLine))
    .map(([flag, note]) => ({
      ...use(flag === 'sftp' ? 'differs' : 'blocking', 'server flag', [`--${flag}`], note),
      ...(flag === 'sftp' && { cases: casesOf(CLIENT_DIFFERENCES.sftp) }),
    }));
}

function variableUses(environment: Environment): FeatureUse[] {
  const feature = 'environment variable';
  return givenVariables(environment).map(({ name, known, isFulfilled, isRemote }) => {
    if (isRemote)
      return use('blocking', feature, [name], 'mts cannot fetch its value from another server: set the value itself');
    if (known === undefined) return use('ignored', feature, [name], 'it is not a known setting');
    if (isFulfilled || known.treatment === 'honoured') return use('supported', feature, [name]);
    if (known.treatment === 'refused')
      return use('blocking', feature, [name], `${known.meaning}: ${known.remedy ?? 'unset it'}`);
    return use(known.treatment === 'not served' ? 'unsupported' : 'ignored', feature, [name], known.meaning);
  });
}

/** mts does not support these MinIO subsystems. While one of them is configured, it serves only the root user. */
const AUTHORIZATION_PLUGINS = ['policy_plugin', 'policy_opa'];

function settingUses(stored: StoredSettings): FeatureUse[] {
  const feature = 'stored setting';
  return Object.entries(stored).flatMap(([name, targets]) =>
    Object.entries(targets ?? {}).flatMap(([target, values]) => {
      const subsystem = subsystemNamed(name);
      const set = (values ?? []).filter(({ key, value }) => value !== '' && key !== 'comment');
      if (subsystem === undefined)
        return set.length === 0 ? [] : [use('ignored', feature, [name], 'it is not a known setting')];
      if (!isInUse(stored, subsystem, target)) return [];
      const location = nameOf({ subsystem, target });
      const changed = set.filter(({ key, value }) => value !== settingNamed(subsystem, key)?.default);
      if (changed.length === 0) return [];
      if (subsystem.missing !== undefined) {
        const isFeature = subsystem.settings.some(({ isRequired }) => isRequired === true);
        const support = AUTHORIZATION_PLUGINS.includes(name) ? 'blocking' : isFeature ? 'unsupported' : 'ignored';
        return [use(support, feature, [location], subsystem.missing)];
      }
      return changed.map(({ key }) => {
        const setting = settingNamed(subsystem, key);
        return setting === undefined || setting.isIdle === true
          ? use('ignored', feature, [`${location} ${key}`], 'it is stored for MinIO only')
          : use('supported', feature, [`${location} ${key}`]);
      });
    }),
  );
}

/**
 * A bucket uses a feature if the named configuration document matches the pattern. The document's presence is not
 * enough, because servers also store documents that enable nothing.
 */
const BUCKET_FEATURES: readonly (readonly [feature: string, document: string, pattern: RegExp])[] = [
  ['versioning', 'VersioningConfigXML', /<Status>/],
  ['object lock', 'ObjectLockConfigXML', /Enabled</],
  ['default encryption', 'EncryptionConfigXML', /<Rule\b/],
  ['lifecycle expiration', 'LifecycleConfigXML', /Expiration>|<AbortIncompleteMultipartUpload>/],
  ['lifecycle transitions', 'LifecycleConfigXML', /Transition>/],
  ['bucket notifications', 'NotificationConfigXML', /<Event>/],
  ['bucket replication', 'ReplicationConfigXML', /<Rule\b/],
  ['bucket quota', 'QuotaConfigJSON', /"(quota|size)":\s*[1-9]/],
  ['bucket tags', 'TaggingConfigXML', /<Tag>/],
  ['CORS', 'CorsConfigXML', /<CORSRule\b/],
];

function bucketUses(buckets: readonly BucketInventory[]): FeatureUse[] {
  return buckets.flatMap(({ name, documents }) => {
    const policy = documents.get('PolicyConfigJSON') ?? '';
    return [
      ...BUCKET_FEATURES.filter(([, document, pattern]) => pattern.test(documents.get(document) ?? '')).map(
        ([feature]) => use('supported', feature, [name]),
      ),
      ...(policy === '' ? [] : [policyUse('bucket policy', name, policy, name)]),
    ];
  });
}

function tierUse(name: string, type: string): FeatureUse {
  if (type === 's3' || type === 'minio') return use('supported', 'S3 tier', [name]);
  const note = 'objects on it cannot be read: copy them back to the drives with MinIO first';
  return use('unsupported', `${type} tier`, [name], note);
}

/**
 * Rates a policy. The server parses stored policies more leniently than new ones, so a policy can be applied and still
 * be refused when it is saved again.
 *
 * @param stored the policy as JSON text, or already parsed
 */
function policyUse(feature: string, name: string, stored: unknown, bucket?: string): FeatureUse {
  let document: unknown;
  try {
    document = typeof stored === 'string' ? JSON.parse(stored) : stored;
    if (bucket === undefined) parsePolicy(document);
    else parseBucketPolicy(document, bucket);
  } catch (error) {
    return use('unsupported', feature, [name], `it grants nothing until it is corrected: ${errorMessage(error)}`);
  }
  const narrowings = narrowingsOf(document, bucket !== undefined).map(({ text }) => text);
  if (narrowings.length > 0)
    return use('unsupported', feature, [name], `it grants less than on MinIO. ${narrowings.join('. ')}`);
  try {
    validatePolicy(document, bucket);
    if (bucket !== undefined) checkPrincipals(parseBucketDenials(document));
    return use('supported', feature, [name]);
  } catch (error) {
    return use(
      'supported',
      feature,
      [name],
      `it is applied, but cannot be saved again or imported unchanged: ${errorMessage(error)}`,
    );
  }
}
