/** Request parameters for reading an object. */
import { CHECK_LOSS_HEADER } from '../../../shared/health/index.js';
import { S3Error } from '../errors.js';
import { encodeHeaderText } from '../request/headers.js';
import type { Query } from '../request/query.js';
import { header, type RawRequest } from '../request/request.js';
import { bodyClaims, type BodyClaims } from './checksums.js';
import { readConditions, type ReadConditions } from './conditions.js';
import { customerKey, refuseEncryptionOnRead, type CustomerKey } from './encryption.js';
import { versionParameter } from './values.js';

/** GetObject and HeadObject. */
export interface ReadParameters {
  readonly customer: CustomerKey | undefined;
  readonly versionId: string | undefined;
  readonly conditions: ReadConditions | undefined;
  /** The Range header. It is parsed later, when the size of the object is known. */
  readonly range: string | undefined;
  /** The number of a part, as sent. */
  readonly part: string | undefined;
  readonly wantsChecksum: boolean;
  /** The tags themselves are wanted, not only their count. */
  readonly wantsTags: boolean;
  /** A replication source asks whether it may send a delete marker for this key. */
  readonly checksReadiness: boolean;
  /** A HEAD must fail if the key's current version is lost, instead of reporting an earlier version or none. */
  readonly checksLoss: boolean;
  /** Response headers that the client overrides. */
  readonly overrides: Readonly<Record<string, string>> | undefined;
  /** The key is inside a zip archive. */
  readonly isInArchive: boolean;
}

/** @throws S3Error BadRequest, InvalidArgument, InvalidRequest */
export function readParameters(request: RawRequest): ReadParameters {
  const { query } = request.target;
  refuseEncryptionOnRead(request);
  return {
    customer: customerKey(request),
    versionId: versionParameter(query),
    conditions: readConditions(request),
    range: header(request, 'range'),
    part: query.get('partNumber') || undefined,
    wantsChecksum: header(request, 'x-amz-checksum-mode')?.toUpperCase() === 'ENABLED',
    wantsTags: header(request, 'x-amz-tagging-directive') === 'ACCESS',
    checksReadiness: header(request, 'x-minio-check-replication-ready') === 'true',
    checksLoss: header(request, CHECK_LOSS_HEADER) === 'true',
    overrides: query.pairs.length === 0 ? undefined : overrides(query),
    isInArchive: wantsExtraction(request, request.target.key),
  };
}

/** True if the request uses MinIO's x-minio-extract header to address a path inside a zip archive: `a.zip/b`. */
export function wantsExtraction(request: RawRequest, path: string): boolean {
  return header(request, 'x-minio-extract') === 'true' && path.includes('.zip/');
}

const OVERRIDES: ReadonlyMap<string, string> = new Map([
  ['response-content-type', 'Content-Type'],
  ['response-content-language', 'Content-Language'],
  ['response-expires', 'Expires'],
  ['response-cache-control', 'Cache-Control'],
  ['response-content-disposition', 'Content-Disposition'],
  ['response-content-encoding', 'Content-Encoding'],
]);

function overrides(query: Query): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const [name, value] of query.pairs) {
    const replaced = OVERRIDES.get(name.toLowerCase());
    if (replaced !== undefined && value !== '') headers[replaced] = encodeHeaderText(value);
  }
  return headers;
}

const ATTRIBUTES = ['ETag', 'Checksum', 'ObjectParts', 'StorageClass', 'ObjectSize'];

export interface AttributesParameters {
  readonly customer: CustomerKey | undefined;
  readonly wanted: ReadonlySet<string>;
  readonly versionId: string | undefined;
  readonly conditions: ReadConditions | undefined;
  /** The unparsed x-amz-max-parts. It is used only if the response lists the object's parts. */
  readonly maxParts: string | undefined;
  readonly partNumberMarker: string | undefined;
}

/** @throws S3Error InvalidArgument, InvalidRequest */
export function attributesParameters(request: RawRequest): AttributesParameters {
  return {
    customer: customerKey(request),
    wanted: wantedAttributes(request),
    versionId: versionParameter(request.target.query),
    conditions: readConditions(request),
    maxParts: header(request, 'x-amz-max-parts'),
    partNumberMarker: header(request, 'x-amz-part-number-marker'),
  };
}

function wantedAttributes(request: RawRequest): Set<string> {
  const names = (header(request, 'x-amz-object-attributes') ?? '').split(',').map((name) => name.trim());
  if (names.some((name) => !ATTRIBUTES.includes(name)))
    throw new S3Error('InvalidArgument', 'The x-amz-object-attributes header must list valid object attributes.');
  return new Set(names);
}

/** For requests whose only parameter is a version ID. */
export interface VersionParameters {
  /** Undefined for the latest. */
  readonly versionId: string | undefined;
}

/** @throws S3Error InvalidArgument */
export function versionParameters(request: RawRequest): VersionParameters {
  return { versionId: versionParameter(request.target.query) };
}

/** SelectObjectContent. */
export interface SelectParameters {
  readonly claims: BodyClaims;
  readonly customer: CustomerKey | undefined;
  readonly versionId: string | undefined;
}

export function selectParameters(request: RawRequest): SelectParameters {
  return {
    claims: bodyClaims(request),
    customer: customerKey(request),
    versionId: versionParameter(request.target.query),
  };
}
