/** `export-bucket-metadata` and `import-bucket-metadata`: the settings of buckets as a zip file, `BUCKET/policy.json` and so on. */
import {
  bucketQuota,
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  type BucketSettings,
} from '../../bucket/index.js';
import { isStorageError } from '../../base/index.js';
import type { BucketDocumentName } from '../../format/index.js';
import type { ZipEntry } from '../../zip/index.js';
import {
  DOCUMENT_BYTES_MAX,
  S3Error,
  TAKE_DOCUMENT,
  wholePolicy,
  type SettingsContext,
  type TakeDocument,
} from '../../s3/index.js';
import { xmlDocument } from '../../xml/index.js';
import type { AdminAnswer, AdminRequest, AdminRoom } from '../context.js';
import { DraftedBuckets } from '../drafted-buckets.js';
import { AdminError, describeError } from '../errors.js';
import { parseMembers } from '../sealed.js';
import { archiveAnswer, readArchiveBody } from './archive-body.js';
import { keptQuota } from './quota.js';

/** Members of a bucket's report, in the order in which clients are used to them. */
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

interface ArchivedFile {
  readonly name: string;
  /** undefined where a bucket has nothing of it. */
  readonly give: (settings: BucketSettings) => Uint8Array | string | undefined;
  /** undefined: it is for people to read. */
  readonly take?: TakeDocument;
  /** Of others only failures are told. */
  readonly reported?: ReportedPart;
}

const stored =
  (name: BucketDocumentName) =>
  ({ documents }: BucketSettings): Uint8Array | undefined =>
    documents.get(name);

const takeQuota: TakeDocument = async ({ store }, bucket, read) =>
  store.updateBucket(bucket, keptQuota(parseMembers(Buffer.from(await read()).toString('utf8'))));

/**
 * In the order in which they need each other. MinIO has the first ten, takes what has a place in its report, and passes over the others:
 * rules of replication are nothing without their targets, which it does not take. Their secrets are not written out here.
 */
const FILES: readonly ArchivedFile[] = [
  {
    name: 'versioning.xml',
    give: ({ versioning, documents }) =>
      versioning === 'unversioned'
        ? undefined
        : (documents.get('VersioningConfigXML') ?? NEW_VERSIONING_DOCUMENTS[versioning]),
    take: TAKE_DOCUMENT.VersioningConfigXML,
    reported: 'versioning',
  },
  {
    name: 'object-lock.xml',
    give: ({ objectLockEnabled, documents }) =>
      objectLockEnabled ? (documents.get('ObjectLockConfigXML') ?? OBJECT_LOCK_DOCUMENT) : undefined,
    take: TAKE_DOCUMENT.ObjectLockConfigXML,
    reported: 'olock',
  },
  { name: 'policy.json', give: stored('PolicyConfigJSON'), take: TAKE_DOCUMENT.PolicyConfigJSON, reported: 'policy' },
  {
    name: 'notification.xml',
    give: ({ documents }) => documents.get('NotificationConfigXML') ?? xmlDocument('NotificationConfiguration', ''),
    take: TAKE_DOCUMENT.NotificationConfigXML,
    reported: 'notification',
  },
  {
    name: 'lifecycle.xml',
    give: stored('LifecycleConfigXML'),
    take: TAKE_DOCUMENT.LifecycleConfigXML,
    reported: 'lifecycle',
  },
  {
    name: 'bucket-encryption.xml',
    give: stored('EncryptionConfigXML'),
    take: TAKE_DOCUMENT.EncryptionConfigXML,
    reported: 'sse',
  },
  { name: 'tagging.xml', give: stored('TaggingConfigXML'), take: TAKE_DOCUMENT.TaggingConfigXML, reported: 'tagging' },
  {
    name: 'quota.json',
    give: ({ documents }) => JSON.stringify(bucketQuota(documents.get('QuotaConfigJSON'))),
    take: takeQuota,
    reported: 'quota',
  },
  { name: 'replication.xml', give: stored('ReplicationConfigXML') },
  { name: 'bucket-targets.json', give: () => '<BucketTargets></BucketTargets>' },
  { name: 'cors.xml', give: stored('CorsConfigXML'), take: TAKE_DOCUMENT.CorsConfigXML, reported: 'cors' },
  // MinIO takes no policy with a word on services in it, and would lose what users may do.
  {
    name: 'policy-with-services.json',
    give: (settings) => (settings.documents.has('ServicePolicyJSON') ? wholePolicy(settings) : undefined),
    take: TAKE_DOCUMENT.PolicyConfigJSON,
  },
  {
    name: 'ownership-controls.xml',
    give: stored('OwnershipControlsXML'),
    take: TAKE_DOCUMENT.OwnershipControlsXML,
  },
  { name: 'public-access-block.xml', give: stored('PublicAccessBlockXML'), take: TAKE_DOCUMENT.PublicAccessBlockXML },
  // Its target must have said in its policy that it takes them.
  { name: 'logging.xml', give: stored('LoggingConfigXML'), take: TAKE_DOCUMENT.LoggingConfigXML },
];

export async function exportBuckets({ store }: AdminRoom, { query }: AdminRequest): Promise<AdminAnswer> {
  const wanted = query.get('bucket') ?? '';
  if (wanted !== '') return archiveAnswer(filesOf(wanted, await store.bucketSettings(wanted)));
  const entries: ZipEntry[] = [];
  for (const { name } of await store.listBuckets()) {
    try {
      entries.push(...filesOf(name, await store.bucketSettings(name)));
    } catch (error) {
      // It was removed meanwhile.
      if (!isStorageError(error, 'bucket-not-found')) throw error;
    }
  }
  return archiveAnswer(entries);
}

function filesOf(bucket: string, settings: BucketSettings): ZipEntry[] {
  return FILES.flatMap(({ name, give }) => {
    const content = give(settings);
    return content === undefined ? [] : [{ name: `${bucket}/${name}`, bytes: Buffer.from(content) }];
  });
}

/** Makes the buckets that are missing, gives all what the archive says, and tells of each file what became of it. */
export async function importBuckets(room: AdminRoom, request: AdminRequest): Promise<AdminAnswer> {
  const { kms, region, events, store } = room;
  const report = new ImportReport();
  const archive = archivedBuckets(await readArchiveBody(request), request.query.get('bucket') ?? '', report);
  await makeMissing(store, archive, report);
  const draft = new DraftedBuckets(store);
  const context = { store: draft, kms, region, events, areMoved: true } as const;
  for (const file of FILES)
    for (const [bucket, files] of archive) {
      const bytes = files.get(file.name);
      if (bytes !== undefined) await takeFile(context, bucket, file, bytes, report);
    }
  for (const bucket of archive.keys()) {
    const error = await failureOf(() => draft.write(bucket));
    if (error !== undefined) report.note(bucket, undefined, error);
  }
  return { json: report.json };
}

/** The files of each bucket. Throws XMinioAdminInvalidArgument where a bucket is wanted that has none. */
function archivedBuckets(
  entries: readonly ZipEntry[],
  wanted: string,
  report: ImportReport,
): Map<string, Map<string, Uint8Array>> {
  const buckets = new Map<string, Map<string, Uint8Array>>();
  for (const { name, bytes } of entries) {
    const [bucket = '', file, ...deeper] = name.split('/');
    // Settings of others may have objects expire that nobody spoke of.
    if (wanted !== '' && bucket !== wanted) continue;
    if (file === undefined || deeper.length > 0)
      report.note(name, undefined, 'This is no place for settings: they are in files such as photos/policy.json.');
    else buckets.set(bucket, (buckets.get(bucket) ?? new Map<string, Uint8Array>()).set(file, bytes));
  }
  if (wanted !== '' && buckets.size === 0)
    throw new AdminError('XMinioAdminInvalidArgument', `The archive has no settings of a bucket ${wanted}.`);
  return buckets;
}

/** Those that cannot be made are taken out. */
async function makeMissing(
  store: AdminRoom['store'],
  archive: Map<string, unknown>,
  report: ImportReport,
): Promise<void> {
  const there = new Set((await store.listBuckets()).map(({ name }) => name));
  for (const bucket of [...archive.keys()].filter((name) => !there.has(name))) {
    const error = await failureOf(() => store.makeBucket(bucket, {}));
    if (error === undefined) continue;
    report.note(bucket, undefined, error);
    archive.delete(bucket);
  }
}

async function takeFile(
  context: SettingsContext,
  bucket: string,
  { name, take, reported }: ArchivedFile,
  bytes: Uint8Array,
  report: ImportReport,
): Promise<void> {
  if (take === undefined) return;
  const error = await failureOf(() => {
    if (bytes.length > DOCUMENT_BYTES_MAX) throw new S3Error('EntityTooLarge');
    return take(context, bucket, () => Promise.resolve(bytes));
  });
  report.note(bucket, reported, reported === undefined && error !== undefined ? `${name}: ${error}` : error);
}

/** What somebody who imports can mend; throws what is a fault of this server. */
async function failureOf(work: () => Promise<void>): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    const { code, text } = describeError(error);
    if (code === 'InternalError' && !isStorageError(error)) throw error;
    return text;
  }
}

/** What became of the files of each bucket, in the form that clients of MinIO read. */
class ImportReport {
  readonly #buckets = new Map<string, Record<string, unknown>>();

  /** @param part undefined: the bucket as a whole */
  note(bucket: string, part: ReportedPart | undefined, error: string | undefined): void {
    const status = this.#buckets.get(bucket) ?? Object.fromEntries(REPORTED.map((name) => [name, { isSet: false }]));
    if (part !== undefined) status[part] = { isSet: true, ...(error !== undefined && { error }) };
    else if (error !== undefined) status['error'] = error;
    this.#buckets.set(bucket, status);
  }

  get json(): object {
    const buckets = [...this.#buckets].sort(([a], [b]) => (a < b ? -1 : 1));
    return buckets.length === 0 ? {} : { buckets: Object.fromEntries(buckets) };
  }
}
