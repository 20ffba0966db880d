/** The Security Token Service (STS): temporary, optionally restricted credentials for built-in and external users. */
import { isStorageError, type Log } from '../../../shared/base/index.js';
import type { Authority } from '../../iam/index.js';
import { element, wrap, xmlDocument } from '../../../shared/encoding/index.js';
import { S3Error, toS3Error } from '../errors.js';
import type { S3Response } from '../handler.js';
import { parseQuery, Query } from '../request/query.js';
import { header, type RawRequest } from '../request/request.js';
import type { AuthContext } from '../signature/sigv4/verify.js';
import { STS_ACTIONS } from './actions.js';

const XML = { 'Content-Type': 'application/xml' };
const NAMESPACE = 'https://sts.amazonaws.com/doc/2011-06-15/';
const VERSION = '2011-06-15';
export const STS_BODY_BYTES_MAX = 64 * 1024;

/** Errors whose message is for the client. */
const PARAMETER_ERRORS = ['policy-invalid', 'duration-invalid'] as const;
const PROVIDER_ERRORS = ['outsider-refused', 'outsider-denied', 'certificate-refused'] as const;

const isForm = (request: RawRequest): boolean =>
  /^application\/x-www-form-urlencoded\b/i.test(header(request, 'content-type') ?? '');

/** STS requests are POSTs to the root path, with their parameters in a form or in the query string. */
export function isStsRequest(request: RawRequest): boolean {
  const { bucket, query } = request.target;
  return request.method === 'POST' && bucket === '' && (isForm(request) || query.get('Action') !== undefined);
}

/** Client errors are returned in the STS error format, never thrown. `onIssued` gets the new access key. */
export async function handleSts(
  request: RawRequest,
  body: Buffer,
  context: AuthContext,
  { authority, log }: { readonly authority: Authority; readonly log: Log },
  onIssued: (accessKey: string) => void,
): Promise<S3Response> {
  let action = '';
  try {
    const sent = isForm(request) ? parseQuery(body.toString('latin1')).pairs : [];
    const form = new Query([...sent, ...request.target.query.pairs]);
    if (form.get('Version') !== VERSION)
      throw new S3Error('MissingParameter', `The parameter Version must be ${VERSION}.`);
    const asked = form.get('Action') ?? '';
    const act = STS_ACTIONS.get(asked);
    if (act === undefined)
      throw new S3Error('InvalidParameterValue', `The action ${JSON.stringify(asked)} is not supported.`);
    action = asked;
    const value = (name: string): string => form.get(name) ?? '';
    const { credentials, more = '' } = await act({ request, body, context, authority, value });
    const { accessKey, secretKey, sessionToken, expiresMs } = credentials;
    onIssued(accessKey);
    const fields = [
      element('AccessKeyId', accessKey),
      element('SecretAccessKey', secretKey),
      element('SessionToken', sessionToken),
      element('Expiration', new Date(expiresMs).toISOString().replace(/\.\d+/, '')),
    ];
    const result = wrap(`${action}Result`, wrap('Credentials', fields.join('')) + more);
    return { status: 200, headers: XML, body: xmlDocument(`${action}Response`, result, NAMESPACE) };
  } catch (error) {
    if (isStorageError(error, ...PROVIDER_ERRORS))
      log.warn(`${action} was refused: ${error.message}`, { reason: reasonOf(error.cause) });
    return refused(error);
  }
}

/** Why an identity provider rejected a user. Not sent to clients. */
export function reasonOf(cause: unknown): string | undefined {
  if (!(cause instanceof Error)) return typeof cause === 'string' ? cause : undefined;
  return cause.cause instanceof Error ? `${cause.message}: ${cause.cause.message}` : cause.message;
}

function refused(error: unknown): S3Response {
  const known = isStorageError(error, ...PARAMETER_ERRORS) ? new S3Error('InvalidParameterValue') : toS3Error(error);
  const isThrottled = isStorageError(error, 'login-throttled');
  if (known.status >= 500 && !isThrottled) throw error;
  // Do not reveal whether the key or the signature was wrong.
  const code = known.status === 403 ? 'AccessDenied' : known.code;
  const isForClient = isThrottled || isStorageError(error, ...PARAMETER_ERRORS, ...PROVIDER_ERRORS);
  const message = isForClient ? error.message : known.message;
  const document = wrap('Error', element('Type', '') + element('Code', code) + element('Message', message));
  return { status: known.status, headers: XML, body: xmlDocument('ErrorResponse', document, NAMESPACE) };
}
