/** The credential of a version 4 signature, `<access key>/<yyyymmdd>/<region>/s3/aws4_request`, and SigV4's dates. */
import { S3Error } from '../../errors.js';

export const ALGORITHM = 'AWS4-HMAC-SHA256';

export interface CredentialScope {
  readonly accessKey: string;
  /** yyyymmdd */
  readonly date: string;
  readonly region: string;
  readonly service: 's3' | 'sts';
  /** `<date>/<region>/s3/aws4_request`, as it is signed. */
  readonly scope: string;
}

/**
 * The error code for a malformed signature field: the first for an Authorization header, the second for a presigned
 * URL.
 */
export type MalformedAuthCode = 'AuthorizationHeaderMalformed' | 'AuthorizationQueryParametersError';

/**
 * @param region the server's region; if it is empty, the credential may name any region
 * @throws S3Error of code `malformedCode`, or AuthorizationHeaderMalformed for a wrong region
 */
export function parseCredentialScope(
  credential: string,
  region: string,
  malformedCode: MalformedAuthCode,
  wanted: CredentialScope['service'] = 's3',
): CredentialScope {
  const parts = credential.split('/');
  // An access key may itself hold slashes: count from the end.
  if (parts.length < 5) {
    throw new S3Error(
      malformedCode,
      'The credential is malformed; expecting "<access key>/YYYYMMDD/REGION/SERVICE/aws4_request".',
    );
  }
  const [date = '', scopeRegion = '', service = '', terminal = ''] = parts.slice(-4);
  if (terminal !== 'aws4_request') throw new S3Error(malformedCode, 'The credential must end in "aws4_request".');
  if (service !== wanted)
    throw new S3Error(
      malformedCode,
      `The credential specifies an incorrect service; this endpoint belongs to "${wanted}".`,
    );
  if (!/^\d{8}$/.test(date))
    throw new S3Error(malformedCode, 'The date of the credential must be in the format "yyyyMMdd".');
  if (region !== '' && standardRegion(scopeRegion) !== standardRegion(region)) {
    // As on MinIO, a presigned URL gets this error code too, not `malformedCode`. The region is in both the message and
    // a field, because clients read it from one or the other.
    throw new S3Error(
      'AuthorizationHeaderMalformed',
      `The authorization header is malformed; the region is wrong; expecting '${region}'.`,
      { fields: { Region: region } },
    );
  }
  const accessKey = parts.slice(0, -4).join('/');
  if (accessKey === '') throw new S3Error(malformedCode, 'The credential has no access key.');
  return {
    accessKey,
    date,
    region: scopeRegion,
    service: wanted,
    scope: `${date}/${scopeRegion}/${service}/${terminal}`,
  };
}

/** Old clients, such as s3cmd, call the default region `US`. */
const standardRegion = (region: string): string => (region === 'US' ? 'us-east-1' : region);

/** `yyyymmddThhmmssZ` as milliseconds since 1970; undefined if invalid. */
export function parseAmzDate(text: string): number | undefined {
  if (text.length !== 16 || text[8] !== 'T' || text[15] !== 'Z') return undefined;
  const iso = `${text.slice(0, 4)}-${text.slice(4, 6)}-${text.slice(6, 8)}T${text.slice(9, 11)}:${text.slice(11, 13)}:${text.slice(13, 15)}Z`;
  const ms = Date.parse(iso);
  return Number.isNaN(ms) ? undefined : ms;
}

/** Milliseconds since 1970 as `yyyymmddThhmmssZ`. */
export function formatAmzDate(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]|\.\d{3}/g, '');
}
