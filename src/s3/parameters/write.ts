/** What requests say that store an object in one piece. */
import { objectLocation } from '../response/location.js';
import { decodeHeaderText } from '../request/headers.js';
import { header, type RawRequest } from '../request/request.js';
import { bodyClaims, type BodyClaims } from './checksums.js';
import { writeConditions, type WriteConditions } from './conditions.js';
import { requestMetadata, type RequestMetadata } from './metadata.js';
import { originClaim, type OriginClaim } from './origin.js';

/** The body is a tar archive, whose files are to become objects. */
export interface ExtractOptions {
  /** Before all their names, with a slash behind it. */
  readonly prefix: string;
  readonly withFolders: boolean;
  /** Files that cannot be stored are left out. */
  readonly ignoresErrors: boolean;
  /** The request without the headers that describe the archive. Its other headers apply to every file. */
  readonly request: RawRequest;
}

/** PutObject. */
export interface PutParameters extends WriteParameters {
  readonly archive: ExtractOptions | undefined;
}

export interface WriteParameters extends RequestMetadata {
  readonly conditions: WriteConditions | undefined;
  readonly origin: OriginClaim | undefined;
  readonly claims: BodyClaims;
}

/** @throws S3Error of the metadata; what depends on the bucket or the body is checked with them */
export function writeParameters(request: RawRequest): WriteParameters {
  return {
    ...requestMetadata(request),
    conditions: writeConditions(request),
    origin: originClaim(request),
    claims: bodyClaims(request),
  };
}

const ARCHIVE_HEADER = /^x-amz-meta-(?:minio-)?snowball-/;

/** As writeParameters; headers that speak of an archive are no metadata of what is in it. */
export function putParameters(request: RawRequest): PutParameters {
  if (header(request, 'x-amz-meta-snowball-auto-extract') !== 'true')
    return { ...writeParameters(request), archive: undefined };
  const isSet = (name: string): boolean => header(request, `x-amz-meta-minio-snowball-${name}`) === 'true';
  const archive = {
    prefix: decodeHeaderText(header(request, 'x-amz-meta-minio-snowball-prefix') ?? '').replace(/^\/+|\/+$/g, ''),
    withFolders: !isSet('ignore-dirs'),
    ignoresErrors: isSet('ignore-errors'),
  };
  const { method, target, message } = request;
  const { rawHeaders, socket } = message;
  const headers = Object.fromEntries(Object.entries(message.headers).filter(([name]) => !ARCHIVE_HEADER.test(name)));
  const shared = { method, target, message: { headers, rawHeaders, socket } };
  return { ...writeParameters(shared), archive: { ...archive, request: shared } };
}

/** PostObject: a form's fields are its headers. */
export interface FormParameters extends WriteParameters {
  /** Where the browser is sent afterwards. */
  readonly redirect: URL | undefined;
  /** The answer that is wanted where it is not. */
  readonly successStatus: string | undefined;
  /** Of the new object. */
  readonly location: string;
}

/** As writeParameters. */
export function formParameters(request: RawRequest): FormParameters {
  // S3 takes a URL that it cannot read for none.
  const redirect = decodeHeaderText(header(request, 'success_action_redirect') ?? header(request, 'redirect') ?? '');
  const parameters = writeParameters(request);
  return {
    ...parameters,
    // A field named Authorization is no signature.
    origin: parameters.origin && { ...parameters.origin, isSigned: false },
    redirect: URL.canParse(redirect) ? new URL(redirect) : undefined,
    successStatus: header(request, 'success_action_status'),
    location: objectLocation(request),
  };
}
