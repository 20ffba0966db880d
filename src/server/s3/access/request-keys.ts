/**
 * Condition keys whose values the client chooses. A header or parameter has a value here only for operations that act
 * on it: otherwise a client could satisfy a condition with input that has no effect.
 */
import type { Retention, Tag } from '../../../shared/bucket/index.js';
import type { KeyName } from '../../../shared/policy/index.js';
import type { OperationName } from '../operations.js';
import { copySourceOf } from '../parameters/copy-source.js';
import { parseTags } from '../parameters/tag-text.js';
import { namedVersion } from '../parameters/values.js';
import { header, type RawRequest } from '../request/request.js';

/** Values that a handler has parsed from the request body or the copy source. */
export interface RequestDetails {
  /** For a file in an uploaded archive: the request that would upload it alone. Conditions see its headers. */
  readonly request?: RawRequest;
  /**
   * The version that the action applies to. It overrides the request's `versionId` parameter. If the property is
   * present but undefined, the action applies to the current version.
   */
  readonly versionId?: string | undefined;
  readonly tags?: readonly Tag[];
  /** `none` if the request removes the retention. */
  readonly retention?: Retention | 'none' | undefined;
  readonly legalHold?: string;
  readonly locationConstraint?: string;
  /** Lifetime of the access key that an admin call creates or changes. */
  readonly durationSeconds?: number | undefined;
  /** The action that AWS would require, if mts authorizes the request under a more general action. */
  readonly awsAction?: string | undefined;
  /** The object whose ACL the action reads or writes. */
  readonly aclKey?: string | undefined;
  /**
   * Values that replace those of the request, as the policy simulator needs. They are keyed by condition key without
   * its namespace: `prefix` for `s3:prefix`. An empty list makes the key absent.
   */
  readonly given?: ReadonlyMap<string, readonly string[]> | undefined;
}

interface Input {
  readonly request: RawRequest;
  readonly operation: OperationName | undefined;
  readonly details: RequestDetails;
  /** The part after the slash in `s3:RequestObjectTag/team`. */
  readonly tagKey: string;
  readonly nowMs: number;
}

type Values = readonly string[] | undefined;
type Reader = (input: Input) => Values;
type Operations = ReadonlySet<OperationName | undefined>;

const DAY_MS = 24 * 60 * 60 * 1000;

const COPIES: Operations = new Set(['CopyObject', 'UploadPartCopy']);
/**
 * The operations that create an object. Part uploads are left out: their condition values come from the request that
 * created the multipart upload.
 */
const UPLOADS: Operations = new Set(['CopyObject', 'PutObject', 'PostObject', 'CreateMultipartUpload'] as const);
/** Operations on an object that ignore a `versionId` parameter. */
const WITHOUT_VERSION: Operations = new Set([
  ...COPIES,
  'UploadPart',
  'CompleteMultipartUpload',
  'AbortMultipartUpload',
  'ListParts',
] as const);

const one = (value: string | number | undefined): Values => (value === undefined ? undefined : [String(value)]);

const fromHeader =
  (name: string, operations?: Operations): Reader =>
  ({ request, operation }) =>
    operations?.has(operation) === false ? undefined : one(header(request, name));

const fromListing =
  (name: string): Reader =>
  ({ request: { target }, operation }) =>
    operation?.startsWith('List') === true && target.bucket !== '' ? one(target.query.get(name)) : undefined;

/** The version that an action applies to; undefined for the current one. */
export function versionOf({ request, operation, details }: Omit<Input, 'tagKey' | 'nowMs'>): string | undefined {
  if ('versionId' in details) return details.versionId;
  if (operation === undefined || request.target.key === '' || WITHOUT_VERSION.has(operation)) return undefined;
  return namedVersion(request.target.query.get('versionId'));
}

/** As in MinIO, `s3:versionid` of a copy is the version of its source. */
function copiedVersion({ request, operation }: Input): string | undefined {
  if (!COPIES.has(operation)) return undefined;
  return /[?&]versionId=([^&]*)/.exec(header(request, 'x-amz-copy-source') ?? '')?.[1];
}

/**
 * The copy source as sent, and the object that it names, decoded, with and without a leading slash. With the header
 * alone, a client could avoid a Deny by another spelling of the same object.
 */
function copySourceSpellings({ request, operation }: Input): Values {
  const sent = COPIES.has(operation) ? header(request, 'x-amz-copy-source') : undefined;
  const source = sent === undefined ? undefined : copySourceOf(request);
  if (sent === undefined || source === undefined) return one(sent);
  const name = `${source.bucket}/${source.key}`;
  return [...new Set([sent, name, `/${name}`])];
}

function requestTags({ request, operation, details }: Input): readonly Tag[] {
  if (details.tags !== undefined || !UPLOADS.has(operation)) return details.tags ?? [];
  if (operation === 'CopyObject' && header(request, 'x-amz-tagging-directive')?.toUpperCase() !== 'REPLACE') return [];
  return parseTags(header(request, 'x-amz-tagging') ?? '');
}

function retainUntil({ request, operation, details }: Input): string | undefined {
  // MinIO uses this date for a retention that is being removed.
  if (details.retention === 'none') return '0001-01-01T00:00:00Z';
  if (details.retention !== undefined) return new Date(details.retention.untilMs).toISOString();
  return UPLOADS.has(operation) ? header(request, 'x-amz-object-lock-retain-until-date') : undefined;
}

/** Modes and statuses are accepted in any case, so conditions see them in upper case. */
const lockHeader = ({ request, operation }: Input, name: string): string | undefined =>
  UPLOADS.has(operation) ? header(request, name)?.toUpperCase() : undefined;

export const REQUEST_KEYS: Readonly<Record<KeyName<'request'>, Reader>> = {
  Referer: ({ request }) => [request.message.headers.referer ?? ''],
  UserAgent: ({ request }) => [request.message.headers['user-agent'] ?? ''],
  'x-amz-content-sha256': fromHeader('x-amz-content-sha256'),
  LocationConstraint: ({ details }) => one(details.locationConstraint || undefined),
  versionid: (input) => [versionOf(input) ?? copiedVersion(input) ?? ''],
  prefix: fromListing('prefix'),
  delimiter: fromListing('delimiter'),
  'max-keys': fromListing('max-keys'),
  RequestObjectTag: (input) => one(requestTags(input).find(([key]) => key === input.tagKey)?.[1]),
  RequestObjectTagKeys: (input) => {
    const keys = requestTags(input).map(([key]) => key);
    return keys.length === 0 ? undefined : keys;
  },
  'x-amz-copy-source': copySourceSpellings,
  'x-amz-metadata-directive': ({ request, operation }) =>
    COPIES.has(operation) ? one(header(request, 'x-amz-metadata-directive')?.toUpperCase()) : undefined,
  'x-amz-storage-class': fromHeader('x-amz-storage-class', UPLOADS),
  'x-amz-server-side-encryption': (input) =>
    fromHeader('x-amz-server-side-encryption', UPLOADS)(input)?.map((name) => name.replace(/^aes256$/i, 'AES256')),
  'x-amz-server-side-encryption-customer-algorithm': fromHeader('x-amz-server-side-encryption-customer-algorithm'),
  'x-amz-server-side-encryption-aws-kms-key-id': fromHeader('x-amz-server-side-encryption-aws-kms-key-id', UPLOADS),
  'object-lock-mode': (input) => {
    const { retention } = input.details;
    return retention === 'none' ? undefined : one(retention?.mode ?? lockHeader(input, 'x-amz-object-lock-mode'));
  },
  'object-lock-retain-until-date': (input) => one(retainUntil(input)),
  'object-lock-remaining-retention-days': (input) => {
    if (input.details.retention === 'none') return one(0);
    const untilMs = Date.parse(retainUntil(input) ?? '');
    return Number.isNaN(untilMs) ? undefined : one(Math.ceil(Math.abs(untilMs - input.nowMs) / DAY_MS));
  },
  'object-lock-legal-hold': (input) =>
    one(input.details.legalHold ?? lockHeader(input, 'x-amz-object-lock-legal-hold')),
  DurationSeconds: ({ details }) => one(details.durationSeconds),
};
