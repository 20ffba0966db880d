/**
 * The origin of a version: the ID, time, ETag and other properties that it keeps from the server it came from.
 * Replication sources and `mts convert` give the version ID as the `versionId` query parameter of a PUT, POST ?uploads
 * or DELETE, and the rest in headers:
 *
 * | header                               | meaning                                                          |
 * |---|---|
 * | `x-minio-source-mtime`               | time of the version, RFC 3339 with up to nine fraction digits    |
 * | `x-minio-source-etag`                | ETag of the version                                              |
 * | `x-minio-source-deletemarker`        | `true` on a DELETE: the version id is that of a delete marker    |
 * | `x-minio-source-replication-request` | another server sends this request, not an application            |
 * | `x-amz-replication-status`           | `REPLICA`: the version is a replica                              |
 * | `x-minio-source-replication-check`   | the source only tests its permissions; nothing may change        |
 * | `x-minio-source-replication-*-timestamp` | when `tagging`, `retention` and `legalhold` last changed     |
 * | `x-minio-replication-*`              | the sealed key of an SSE-C version, see `sealed-replica.ts`      |
 *
 * All of them need `s3:ReplicateObject`, or `s3:ReplicateDelete` on a DELETE, and a signature in the `Authorization`
 * header: the holder of a presigned URL could add headers that nobody signed.
 */
import { BUCKET_IDENTITY_HEADER, bucketSiteState, keyVersioning, replaces } from '../../../shared/bucket/index.js';
import type {
  BucketIdentity,
  BucketSettings,
  ReplicaUpdate,
  ReplicatedProperty,
} from '../../../shared/bucket/index.js';
import { isUuid, NULL_VERSION_ID, rfc3339ToNs } from '../../../shared/format/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import type { Origin } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { isAnonymous } from '../signature/auth.js';
import { namesSealedKey, sealedReplica, type SealedReplica } from './sealed-replica.js';
import { namedVersion } from './values.js';

const MOD_TIME = 'x-minio-source-mtime';
const ETAG = 'x-minio-source-etag';
const DELETE_MARKER = 'x-minio-source-deletemarker';
const REPLICATION_REQUEST = 'x-minio-source-replication-request';
const REPLICATION_CHECK = 'x-minio-source-replication-check';
const CHANGE_TIMES: readonly (readonly [ReplicatedProperty, string])[] = [
  ['tags', 'x-minio-source-replication-tagging-timestamp'],
  ['retention', 'x-minio-source-replication-retention-timestamp'],
  ['legalHold', 'x-minio-source-replication-legalhold-timestamp'],
];

/** An MD5 with an optional part count, the sealed ETag of an SSE-C object, or one that a gateway once stored. */
const VALID_ETAG = /^[\w-]{1,256}$/;

const SITE_AUTHORIZATION = new RegExp(
  `^AWS4-HMAC-SHA256 Credential=${SITE_ACCESS_KEY}/\\d{8}/[^/]*/s3/aws4_request,(?!.*Credential)`,
);

/** What a request claims about the origin of a version. Use it only after `originOf` or `requireSigned` accepted it. */
export interface OriginClaim {
  readonly bucket: string;
  readonly versionId: string | undefined;
  readonly modTimeNs: bigint | undefined;
  readonly etag: string | undefined;
  readonly isMarker: boolean;
  /**
   * True if another server sent the request. Unlike `isReplica`, it is also true for the part uploads of a replica and
   * for MinIO's batch replication, which do not send `x-amz-replication-status: REPLICA`.
   */
  readonly isReplication: boolean;
  readonly isReplica: boolean;
  readonly isPermissionCheck: boolean;
  readonly changeTimesNs: ReplicaUpdate['changeTimesNs'];
  readonly sealed: SealedReplica | undefined;
  /** Tells the sender's bucket apart from an earlier or later one of the same name. Only mts sites send it. */
  readonly source: SourceBucket | undefined;
  /** Signed with the service account of site replication. */
  readonly isFromSite: boolean;
  /** True if the request is signed in the `Authorization` header, not by a presigned URL or a form. */
  readonly isSigned: boolean;
}

function namesReplica(request: RawRequest): boolean {
  return header(request, 'x-amz-replication-status') === 'REPLICA';
}

/** True for a request that a replication source sends. */
export function isReplicationRequest(request: RawRequest): boolean {
  return header(request, REPLICATION_REQUEST) !== undefined || namesReplica(request);
}

/**
 * Whether a request for an object that is missing here may be forwarded to a replication target. False for a request
 * from another server, because forwarding could send it back to that server in a loop.
 */
function mayBeProxied(request: RawRequest): boolean {
  return header(request, 'x-minio-source-proxy-request') === undefined && !isReplicationRequest(request);
}

export const proxyingOf = (request: RawRequest): Proxying => ({
  mayBeProxied: mayBeProxied(request),
  isAnonymous: isAnonymous(request),
});

/** Adds `Proxying` to the parameters of an operation. */
export const withProxying =
  <P>(read: (request: RawRequest) => P) =>
  (request: RawRequest): P & Proxying => ({ ...read(request), ...proxyingOf(request) });

export interface Proxying {
  readonly mayBeProxied: boolean;
  readonly isAnonymous: boolean;
}

/** True if a header claims an origin, which requires replication permission. */
export function hasOriginHeaders(request: RawRequest): boolean {
  return (
    [MOD_TIME, ETAG, DELETE_MARKER, REPLICATION_CHECK].some((name) => header(request, name) !== undefined) ||
    isReplicationRequest(request) ||
    namesSealedKey(request)
  );
}

/** Undefined for an ordinary write. @throws S3Error InvalidArgument */
export function originClaim(request: RawRequest): OriginClaim | undefined {
  const versionId = request.target.query.get('versionId');
  if (versionId === undefined && !hasOriginHeaders(request)) return undefined;
  const etag = header(request, ETAG);
  if (etag !== undefined && !VALID_ETAG.test(etag))
    throw new S3Error('InvalidArgument', `${ETAG} is not a valid ETag.`);
  const changeTimesNs: Partial<Record<ReplicatedProperty, bigint>> = {};
  for (const [property, name] of CHANGE_TIMES) {
    const ns = timeHeader(request, name);
    if (ns !== undefined) changeTimesNs[property] = ns;
  }
  return {
    bucket: request.target.bucket,
    versionId,
    modTimeNs: timeHeader(request, MOD_TIME),
    etag,
    isMarker: header(request, DELETE_MARKER) === 'true',
    isReplication: isReplicationRequest(request),
    isReplica: namesReplica(request),
    isPermissionCheck: header(request, REPLICATION_CHECK) !== undefined,
    changeTimesNs,
    sealed: sealedReplica(request),
    source: sourceBucket(request),
    isFromSite: SITE_AUTHORIZATION.test(request.message.headers.authorization ?? ''),
    isSigned: request.message.headers.authorization !== undefined,
  };
}

interface SourceBucket extends BucketIdentity {
  readonly name: string;
}

/** @throws S3Error InvalidArgument */
export function sourceBucket(request: RawRequest): SourceBucket | undefined {
  const text = header(request, BUCKET_IDENTITY_HEADER);
  if (text === undefined) return undefined;
  const [, origin, replaced] = /^(\d{1,15}),(\d{1,15})$/.exec(text) ?? [];
  if (origin === undefined) throw new S3Error('InvalidArgument', `${BUCKET_IDENTITY_HEADER} must be two times.`);
  return { name: request.target.bucket, originMs: Number(origin), replacedMs: Number(replaced) };
}

/**
 * Refuses a request from a site whose bucket is an earlier or later one with the same name.
 * @throws S3Error NoSuchBucket
 */
export function requireSameBucket(source: SourceBucket | undefined, settings: BucketSettings): void {
  if (source === undefined) return;
  const own = bucketSiteState(source.name, settings);
  if (replaces(own, source) || replaces(source, own))
    throw new S3Error('NoSuchBucket', 'The bucket was deleted and created again, and one site still has the old one.');
}

/** xl.meta stores times as signed 64-bit nanoseconds, so the latest possible time is in 2262. */
const TIME_MAX_NS = 2n ** 63n - 1n;

function timeHeader(request: RawRequest, name: string): bigint | undefined {
  const text = header(request, name);
  if (text === undefined) return undefined;
  const ns = rfc3339ToNs(text);
  if (ns === undefined || ns <= 0n || ns > TIME_MAX_NS)
    throw new S3Error('InvalidArgument', `${name} must be an RFC 3339 time between 1970 and 2262.`);
  return ns;
}

/**
 * Requires a signature in the Authorization header. It also ends a request with which a replication source only tests
 * its permissions: that request has been authorized by now, and gets ReplicationPermissionCheck so that nothing is
 * written.
 * @throws S3Error AccessDenied, ReplicationPermissionCheck
 */
export function requireSigned(claim: OriginClaim): void {
  if (!claim.isSigned)
    throw new S3Error(
      'AccessDenied',
      'Replication requests must be signed with the Authorization header, not with a presigned URL or a form.',
    );
  if (claim.isPermissionCheck) throw new S3Error('ReplicationPermissionCheck');
}

/**
 * The origin of a version that is to be created.
 * @throws S3Error InvalidArgument, and the errors of `requireSigned` and `requireSameBucket`
 */
export function originOf(claim: OriginClaim | undefined, settings: BucketSettings, key: string): Origin | undefined {
  if (claim === undefined) return undefined;
  const versionId = namedVersion(claim.versionId)?.toLowerCase();
  requireSigned(claim);
  requireSameBucket(claim.source, settings);
  if (versionId !== undefined && versionId !== NULL_VERSION_ID) {
    if (!isUuid(versionId)) throw new S3Error('InvalidArgument', 'The version id is not a UUID.');
    if (!hasVersions(settings, key))
      throw new S3Error('InvalidArgument', 'Versioning is not enabled for this key: a version id cannot be given.');
  }
  const { modTimeNs, isReplica } = claim;
  return { ...(versionId !== undefined && { versionId }), ...(modTimeNs !== undefined && { modTimeNs }), isReplica };
}

/**
 * True if versioning is enabled for the key. The trailing slash is ignored: this server creates folder objects without
 * versions, but must accept those that have a version ID on another server.
 */
function hasVersions(settings: BucketSettings, key: string): boolean {
  return keyVersioning(settings, key.replace(/\/$/, '')) === 'enabled';
}
