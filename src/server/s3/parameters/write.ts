/** Request parameters for single-part uploads. */
import { objectLocation } from '../response/location.js';
import { decodeHeaderText } from '../request/headers.js';
import { header, type RawRequest } from '../request/request.js';
import { bodyClaims, type BodyClaims } from './checksums.js';
import { writeConditions, type WriteConditions } from './conditions.js';
import { requestMetadata, type RequestMetadata } from './metadata.js';
import { originClaim, type OriginClaim } from './origin.js';

/** The body is a tar archive, whose files are to become objects. */
export interface ExtractOptions {
  /** Prepended to every file name, followed by a slash. */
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

/** @throws S3Error for invalid metadata. Checks that need the bucket or the body are left to the handler. */
export function writeParameters(request: RawRequest): WriteParameters {
  return Object.assign(requestMetadata(request), {
    conditions: writeConditions(request),
    origin: originClaim(request),
    claims: bodyClaims(request),
  });
}

const ARCHIVE_HEADER = /^x-amz-meta-(?:minio-)?snowball-/;

/** Like writeParameters, but the archive headers do not become metadata of the extracted files. */
export function putParameters(request: RawRequest): PutParameters {
  if (header(request, 'x-amz-meta-snowball-auto-extract') !== 'true')
    return { archive: undefined, ...writeParameters(request) };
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
  /** The URL to redirect the browser to after the upload. */
  readonly redirect: URL | undefined;
  /** The status to return if there is no redirect. */
  readonly successStatus: string | undefined;
  /** The URL of the new object. */
  readonly location: string;
}

/** Like `writeParameters`, with the fields that select the response to a form upload. */
export function formParameters(request: RawRequest): FormParameters {
  // An invalid redirect URL is ignored below, as in S3.
  const redirect = decodeHeaderText(header(request, 'success_action_redirect') ?? header(request, 'redirect') ?? '');
  const parameters = writeParameters(request);
  return {
    ...parameters,
    // The form's fields stand in for headers, so a field named Authorization would make the request count as signed
    // with that header, which replication requests must be. Such a field is never verified, so it must not count.
    origin: parameters.origin && { ...parameters.origin, isSigned: false },
    redirect: URL.canParse(redirect) ? new URL(redirect) : undefined,
    successStatus: header(request, 'success_action_status'),
    location: objectLocation(request),
  };
}
