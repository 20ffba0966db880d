/**
 * `export-bucket-metadata` and `import-bucket-metadata`: the settings of buckets as a zip file, `BUCKET/policy.json`
 * and so on.
 */
import {
  bucketQuota,
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  type BucketSettings,
} from '../../../shared/bucket/index.js';
import { isStorageError, shortened, suggestion } from '../../../shared/base/index.js';
import type { BucketDocumentName } from '../../../shared/format/index.js';
import { xmlDocument, type ZipEntry } from '../../../shared/encoding/index.js';
import { explain, isExplicitDenial } from '../../../shared/policy/index.js';
import {
  DOCUMENT_BYTES_MAX,
  ownTurn,
  refuseDenied,
  S3Error,
  APPLY_DOCUMENT,
  wholePolicy,
  type SettingsContext,
  type ApplyDocument,
} from '../../s3/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { DraftedBuckets } from '../drafted-buckets.js';
import { describeError, invalidArgument } from '../errors.js';
import { parseMembers } from '../sealed.js';
import { archiveResponse, readArchiveBody } from './archive-body.js';
import { quotaDocuments } from './quota.js';

/** Fields of a bucket's report, in the order that clients expect. */
const REPORTED = [
  'olock',
  'versioning',
  'policy',
  'tagging',
  'sse',
  'lifecycle',
  'notification',
  'quota',
  'cors',
] as const;

type ReportedPart = (typeof REPORTED)[number];

interface SettingActions {
  readonly read: string;
  readonly write: string;
  /**
   * Set if AWS has actions of its own for the setting, while mts authorizes it with `s3:GetBucketPolicy` and
   * `s3:PutBucketPolicy`. Holds the name in AWS's actions: `BucketWebsite` for `s3:GetBucketWebsite`.
   */
  readonly ofAws?: string;
}

const actionsOn = (setting: string): SettingActions => ({ read: `s3:Get${setting}`, write: `s3:Put${setting}` });
const standingInFor = (ofAws: string): SettingActions => ({ ...actionsOn('BucketPolicy'), ofAws });

interface ArchivedFile {
  readonly name: string;
  /** The actions of the operations that read and write the setting. A Deny of them applies to export and import. */
  readonly actions: SettingActions;
  /** Returns undefined if the bucket does not have this setting. */
  readonly give: (settings: BucketSettings) => Uint8Array | string | undefined;
  /** undefined if the file is informational and not imported. */
  readonly take?: ApplyDocument;
  /** The file's field in the report. Without one, only failures are reported. */
  readonly reported?: ReportedPart;
  /**
   * True if the file refers to something that this server may lack, such as a notification target or a KMS key. If such
   * a file is refused, the bucket's other files are still imported.
   */
  readonly needsSetup?: true;
}

const stored =
  (name: BucketDocumentName) =>
  ({ documents }: BucketSettings): Uint8Array | undefined =>
    documents.get(name);

/** A file that is one stored document, exported and imported as it is. */
const documentFile = (name: string, document: keyof typeof APPLY_DOCUMENT, actions: SettingActions): ArchivedFile => ({
  name,
  actions,
  give: stored(document),
  take: APPLY_DOCUMENT[document],
});

const takePolicy: ApplyDocument = (context, bucket, read) =>
  APPLY_DOCUMENT.PolicyConfigJSON({ ...context, isImport: undefined }, bucket, read);

const takeQuota: ApplyDocument = async ({ store }, bucket, read) =>
  store.updateBucket(bucket, quotaDocuments(parseMembers(await read())));

/**
 * The files of one bucket, in import order: a setting comes after those that it depends on. MinIO exports the first ten
 * files. It imports only the files that have `reported` set, so it ignores the replication rules and their remote
 * targets. mts does not export the secrets of remote targets: `bucket-targets.json` is always an empty list.
 */
const FILES: readonly ArchivedFile[] = [
  {
    name: 'versioning.xml',
    actions: actionsOn('BucketVersioning'),
    give: ({ versioning, documents }) =>
      versioning === 'unversioned'
        ? undefined
        : (documents.get('VersioningConfigXML') ?? NEW_VERSIONING_DOCUMENTS[versioning]),
    take: APPLY_DOCUMENT.VersioningConfigXML,
    reported: 'versioning',
  },
  {
    name: 'object-lock.xml',
    actions: actionsOn('BucketObjectLockConfiguration'),
    give: ({ objectLockEnabled, documents }) =>
      objectLockEnabled ? (documents.get('ObjectLockConfigXML') ?? OBJECT_LOCK_DOCUMENT) : undefined,
    take: APPLY_DOCUMENT.ObjectLockConfigXML,
    reported: 'olock',
  },
  {
    ...documentFile('policy.json', 'PolicyConfigJSON', actionsOn('BucketPolicy')),
    take: takePolicy,
    reported: 'policy',
  },
  {
    name: 'notification.xml',
    actions: actionsOn('BucketNotification'),
    give: ({ documents }) => documents.get('NotificationConfigXML') ?? xmlDocument('NotificationConfiguration', ''),
    take: APPLY_DOCUMENT.NotificationConfigXML,
    reported: 'notification',
    needsSetup: true,
  },
  {
    ...documentFile('lifecycle.xml', 'LifecycleConfigXML', actionsOn('LifecycleConfiguration')),
    reported: 'lifecycle',
  },
  {
    ...documentFile('bucket-encryption.xml', 'EncryptionConfigXML', actionsOn('EncryptionConfiguration')),
    reported: 'sse',
    needsSetup: true,
  },
  { ...documentFile('tagging.xml', 'TaggingConfigXML', actionsOn('BucketTagging')), reported: 'tagging' },
  {
    name: 'quota.json',
    actions: { read: 'admin:GetBucketQuota', write: 'admin:SetBucketQuota' },
    give: ({ documents }) => JSON.stringify(bucketQuota(documents.get('QuotaConfigJSON'))),
    take: takeQuota,
    reported: 'quota',
  },
  { name: 'replication.xml', actions: actionsOn('ReplicationConfiguration'), give: stored('ReplicationConfigXML') },
  {
    name: 'bucket-targets.json',
    actions: { read: 'admin:GetBucketTarget', write: 'admin:SetBucketTarget' },
    give: () => '<BucketTargets></BucketTargets>',
  },
  { ...documentFile('cors.xml', 'CorsConfigXML', actionsOn('BucketCors')), reported: 'cors' },
  // A policy with service principals gets a file of its own. MinIO would reject it as `policy.json`, and so lose the
  // statements for users too.
  {
    name: 'policy-with-services.json',
    actions: actionsOn('BucketPolicy'),
    give: (settings) => (settings.documents.has('ServicePolicyJSON') ? wholePolicy(settings) : undefined),
    take: takePolicy,
  },
  documentFile('ownership-controls.xml', 'OwnershipControlsXML', standingInFor('BucketOwnershipControls')),
  documentFile('public-access-block.xml', 'PublicAccessBlockXML', standingInFor('BucketPublicAccessBlock')),
  documentFile('website.xml', 'WebsiteConfigXML', standingInFor('BucketWebsite')),
  // A refusal of this file does not stop the bucket's import: the log's target bucket may lack the policy that allows
  // log delivery.
  { ...documentFile('logging.xml', 'LoggingConfigXML', standingInFor('BucketLogging')), needsSetup: true },
];
const FILE_NAMES = FILES.map(({ name }) => name);

export async function exportBuckets({ store }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const wanted = request.query.get('bucket') ?? '';
  if (wanted !== '') return archiveResponse(await filesOf(request, wanted, await store.bucketSettings(wanted)));
  const entries: ZipEntry[] = [];
  for (const { name } of await store.listBuckets()) {
    try {
      entries.push(...(await filesOf(request, name, await store.bucketSettings(name))));
    } catch (error) {
      // The bucket was deleted in the meantime.
      if (!isStorageError(error, 'bucket-not-found')) throw error;
    }
  }
  return archiveResponse(entries);
}

/**
 * Throws AccessDenied if the requester may not read a setting: an incomplete archive could be mistaken for a backup.
 */
async function filesOf(request: AdminRequest, bucket: string, settings: BucketSettings): Promise<ZipEntry[]> {
  const entries: ZipEntry[] = [];
  for (const { name, give, actions } of FILES) {
    const content = give(settings);
    if (content === undefined) continue;
    await refuseDeniedSetting(request, bucket, actions, 'read');
    entries.push({ name: `${bucket}/${name}`, bytes: Buffer.from(content) });
  }
  return entries;
}

async function refuseDeniedSetting(
  request: AdminRequest,
  bucket: string,
  actions: SettingActions,
  use: 'read' | 'write',
): Promise<void> {
  const action = actions[use];
  const [family, name = ''] = action.split(':');
  const awsAction = actions.ofAws && `s3:${use === 'read' ? 'Get' : 'Put'}${actions.ofAws}`;
  if (family === 's3') return refuseDenied(request.permission, name, bucket, '', { awsAction });
  const result = request.evaluate(`admin:${name}`, bucket);
  if (isExplicitDenial(result))
    throw new S3Error('AccessDenied', `A policy denies ${action} on ${bucket}.`, {
      reason: explain(result, action, bucket),
    });
}

/**
 * Validates all files first, then creates missing buckets and writes their settings. A bucket with a refused file is
 * left as it is: its lifecycle rules or policy could be dangerous without its versioning, object lock or public access
 * block.
 */
export async function importBuckets(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { kms, region, events, store, sites } = context;
  const report = new ImportReport();
  const archive = archivedBuckets(await readArchiveBody(request), request.query.get('bucket') ?? '', report);
  const existing = new Set((await store.listBuckets()).map(({ name }) => name));
  const draft = new DraftedBuckets(store, new Set([...archive.keys()].filter((name) => !existing.has(name))));
  const imported = { store: draft, kms, region, events, sites, isImport: true } as const;
  const refusals = new Map<string, string>();
  for (const [bucket, files] of archive) {
    await ownTurn();
    const unknown = [...files.keys()].find((name) => !FILE_NAMES.includes(name));
    if (unknown !== undefined)
      refusals.set(bucket, `${shortened(unknown)}: unknown file; ${suggestion(unknown, FILE_NAMES)}`);
  }
  for (const file of FILES)
    for (const [bucket, files] of archive) {
      const bytes = files.get(file.name);
      const error = bytes && (await takeFile(imported, bucket, file, bytes, report));
      if (error !== undefined && file.needsSetup !== true) refusals.set(bucket, `${file.name}: ${error}`);
    }
  const write = async (bucket: string, files: ReadonlyMap<string, unknown>): Promise<void> => {
    if (!existing.has(bucket)) await refuseDenied(request.permission, 'CreateBucket', bucket, '');
    for (const { name, take, actions } of FILES)
      if (take !== undefined && files.has(name)) await refuseDeniedSetting(request, bucket, actions, 'write');
    await draft.write(bucket);
  };
  for (const [bucket, files] of archive) {
    await ownTurn();
    request.confirm();
    const error = refusals.get(bucket) ?? (await failureOf(() => write(bucket, files)));
    if (error !== undefined) report.noteUnchanged(bucket, error);
    else request.record({ bucket, files: [...files.keys()].join(',') });
  }
  request.note('unrecorded');
  return { json: report.json };
}

/** Groups the files by bucket. Throws XMinioAdminInvalidArgument if the requested bucket has none. */
function archivedBuckets(
  entries: readonly ZipEntry[],
  wanted: string,
  report: ImportReport,
): Map<string, Map<string, Uint8Array>> {
  const buckets = new Map<string, Map<string, Uint8Array>>();
  for (const { name, bytes } of entries) {
    const [bucket = '', file, ...deeper] = name.split('/');
    // Importing other buckets' settings could expire objects unintentionally.
    if (wanted !== '' && bucket !== wanted) continue;
    // Directory entries and hidden files come from repacking an archive.
    if (name.endsWith('/') || file?.startsWith('.') === true) continue;
    if (file === undefined || deeper.length > 0)
      report.note(name, undefined, 'Unexpected path; bucket settings are in files such as photos/policy.json.');
    else buckets.set(bucket, (buckets.get(bucket) ?? new Map<string, Uint8Array>()).set(file, bytes));
  }
  if (wanted !== '' && buckets.size === 0)
    throw invalidArgument(`The archive has no settings for the bucket ${wanted}.`);
  return buckets;
}

/** Returns the reason if the file is rejected. */
async function takeFile(
  context: SettingsContext,
  bucket: string,
  { name, take, reported }: ArchivedFile,
  bytes: Uint8Array,
  report: ImportReport,
): Promise<string | undefined> {
  if (take === undefined) return undefined;
  await ownTurn();
  const error = await failureOf(() => {
    if (bytes.length > DOCUMENT_BYTES_MAX)
      throw new S3Error('EntityTooLarge', `The file exceeds the limit of ${DOCUMENT_BYTES_MAX} bytes.`);
    return take(context, bucket, () => Promise.resolve(bytes));
  });
  report.note(bucket, reported, reported === undefined && error !== undefined ? `${name}: ${error}` : error);
  return error;
}

/** Returns the message of an error that the user can fix; rethrows internal errors. */
async function failureOf(work: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    const { code, text } = describeError(error);
    if (code === 'InternalError' && !isStorageError(error)) throw error;
    return text;
  }
}

/** The import result for each bucket's files, in the format that MinIO clients read. */
class ImportReport {
  readonly #buckets = new Map<string, Record<string, unknown>>();

  /** @param part undefined: the bucket as a whole */
  note(bucket: string, part: ReportedPart | undefined, error: string | undefined): void {
    const status = this.#buckets.get(bucket) ?? Object.fromEntries(REPORTED.map((name) => [name, { isSet: false }]));
    if (part !== undefined) status[part] = { isSet: true, ...(error !== undefined && { error }) };
    else if (error !== undefined) status['error'] = error;
    this.#buckets.set(bucket, status);
  }

  /** Reports that nothing was imported for the bucket, and adds an error to those of its files that were valid. */
  noteUnchanged(bucket: string, reason: string): void {
    this.note(bucket, undefined, `No settings were imported for this bucket: ${reason}`);
    for (const part of REPORTED) {
      const status = this.#buckets.get(bucket)?.[part] as { readonly isSet: boolean; readonly error?: string };
      if (status.isSet && status.error === undefined)
        this.note(bucket, part, 'Not imported because of another error in this bucket.');
    }
  }

  get json(): object {
    const buckets = [...this.#buckets].sort(([a], [b]) => (a < b ? -1 : 1));
    return buckets.length === 0 ? {} : { buckets: Object.fromEntries(buckets) };
  }
}
