/**
 * AWS Signature Version 4, for headers, presigned URLs and POST policies. A signature depends only on the request, the
 * credentials, the region and a time. Version 2 is in sign-v2.ts.
 */
import { createHmac, hash } from 'node:crypto';
import { deriveSigningKey } from '../base/index.js';

export interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
  readonly expiresAt?: Date | undefined;
}

export const EMPTY_SHA256 = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';
export const UNSIGNED_PAYLOAD = 'UNSIGNED-PAYLOAD';
export const STREAMING_PAYLOAD = 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD';

export const sha256Hex = (data: Uint8Array | string): string => hash('sha256', data);
export const hmacHex = (key: Uint8Array, text: string): string => createHmac('sha256', key).update(text).digest('hex');

let lastDate = { seconds: NaN, text: '' };

/** Formats a time for `x-amz-date`, such as `20261123T130454Z`. */
export function amzDate(date: Date): string {
  const seconds = Math.floor(date.getTime() / 1000);
  if (seconds !== lastDate.seconds) lastDate = { seconds, text: date.toISOString().replace(/[-:]|\.\d{3}/g, '') };
  return lastDate.text;
}

/** Percent-encodes everything but RFC 3986's unreserved characters; with `keepSlash` also keeps `/`. */
export function encodeStrict(text: string, keepSlash = false): string {
  const encoded = encodeURIComponent(text).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
  return keepSlash ? encoded.replaceAll('%2F', '/') : encoded;
}

/** An undefined value is omitted; a list repeats the parameter. */
export type Query = Readonly<Record<string, string | readonly string[] | undefined>>;

/** `a=1&b=2`, sorted by encoded name, each part encoded: what is signed and also what is sent. */
export function canonicalQuery(query: Query): string {
  if (Object.values(query).every((value) => value === undefined)) return '';
  // Sort by name, then by value: as a single string, `select-type=` would sort before `select=`.
  return Object.entries(query)
    .flatMap(([name, value = []]) => [value].flat().map((one) => [encodeStrict(name), encodeStrict(one)].join('\0')))
    .sort()
    .map((pair) => pair.replace('\0', '='))
    .join('&');
}

export interface SignableRequest {
  readonly method: string;
  readonly host: string;
  /** Encoded path as it is sent, beginning with `/`. */
  readonly path: string;
  readonly query: Query;
  /** Lower-case names, without `host`, which the signing functions take from the field above. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface SigningContext {
  readonly credentials: Credentials;
  readonly region: string;
  readonly date: Date;
}

const scopeOf = (context: SigningContext): string =>
  `${amzDate(context.date).slice(0, 8)}/${context.region}/s3/aws4_request`;

const signingKeys = new WeakMap<Credentials, { readonly origin: string; readonly key: Buffer }>();

/** The signing key for the context's day and region. The last key is cached for each credentials object. */
export function signingKey({ credentials, date, region }: SigningContext): Buffer {
  const day = amzDate(date).slice(0, 8);
  const origin = `${day}/${region}/${credentials.secretKey}`;
  const known = signingKeys.get(credentials);
  if (known?.origin === origin) return known.key;
  const key = deriveSigningKey(credentials.secretKey, day, region);
  signingKeys.set(credentials, { origin, key });
  return key;
}

/** Servers and the AWS SDKs collapse all Unicode white space, such as the narrow space in macOS screenshot names. */
const SPACES = /[\s\u0085]+/g;

function signatureV4(
  request: SignableRequest,
  context: SigningContext,
  payloadHash: string,
): { signature: string; signedHeaders: string } {
  const headers: Record<string, string> = Object.assign({}, request.headers, { host: request.host });
  const names = Object.keys(headers).sort();
  const signedHeaders = names.join(';');
  let canonical = `${request.method}\n${request.path}\n${canonicalQuery(request.query)}\n`;
  for (const name of names) canonical += `${name}:${headers[name]?.replace(SPACES, ' ').trim()}\n`;
  canonical += `\n${signedHeaders}\n${payloadHash}`;
  const toSign = `AWS4-HMAC-SHA256\n${amzDate(context.date)}\n${scopeOf(context)}\n${sha256Hex(canonical)}`;
  return { signature: hmacHex(signingKey(context), toSign), signedHeaders };
}

/**
 * Returns the request's headers plus `authorization` and the `x-amz-*` headers that it needs. All of `request.headers`
 * are signed, so the caller adds `content-length` and headers that a proxy may change afterwards.
 */
export function signHeaders(
  request: SignableRequest,
  context: SigningContext,
  payloadHash: string,
): { headers: Record<string, string>; signature: string } {
  const { credentials } = context;
  const headers: Record<string, string> = Object.assign({}, request.headers, {
    'x-amz-date': amzDate(context.date),
    'x-amz-content-sha256': payloadHash,
    ...(credentials.sessionToken === undefined ? {} : { 'x-amz-security-token': credentials.sessionToken }),
  });
  const { signature, signedHeaders } = signatureV4({ ...request, headers }, context, payloadHash);
  headers['authorization'] =
    `AWS4-HMAC-SHA256 Credential=${credentials.accessKey}/${scopeOf(context)}, SignedHeaders=${signedHeaders}, Signature=${signature}`;
  return { headers, signature };
}

/** The query of a presigned URL. The only signed header is `host`. */
export function presignQuery(request: SignableRequest, context: SigningContext, expirySeconds: number): Query {
  const query: Query = {
    ...request.query,
    'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
    'X-Amz-Credential': `${context.credentials.accessKey}/${scopeOf(context)}`,
    'X-Amz-Date': amzDate(context.date),
    'X-Amz-Expires': String(expirySeconds),
    'X-Amz-SignedHeaders': 'host',
    'X-Amz-Security-Token': context.credentials.sessionToken,
  };
  const { signature } = signatureV4({ ...request, query, headers: {} }, context, UNSIGNED_PAYLOAD);
  return { ...query, 'X-Amz-Signature': signature };
}

/**
 * The form fields for a browser upload (POST Object): a base64 policy with these conditions, its signature, and the
 * `x-amz-*` fields that go with the signature.
 */
export function postPolicyFields(
  conditions: readonly unknown[],
  context: SigningContext,
  expiresAt: Date,
): Record<string, string> {
  const { credentials, date } = context;
  const fixed: Record<string, string> = {
    'x-amz-date': amzDate(date),
    'x-amz-algorithm': 'AWS4-HMAC-SHA256',
    'x-amz-credential': `${credentials.accessKey}/${scopeOf(context)}`,
    ...(credentials.sessionToken === undefined ? {} : { 'x-amz-security-token': credentials.sessionToken }),
  };
  const document = {
    expiration: expiresAt.toISOString(),
    conditions: [...conditions, ...Object.entries(fixed).map(([name, value]) => ['eq', `$${name}`, value])],
  };
  const policy = Buffer.from(JSON.stringify(document)).toString('base64');
  return { ...fixed, policy, 'x-amz-signature': hmacHex(signingKey(context), policy) };
}
