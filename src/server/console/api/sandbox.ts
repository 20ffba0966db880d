/** Content-Security-Policy for API responses, which keeps object content inactive on the console's origin. */
import { parseQuery } from '../../s3/index.js';

/** A document with this policy runs no script and has no origin. */
export const SANDBOX = "sandbox; default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'";

/**
 * The policy for a PDF preview. It has no `sandbox`, in which browsers' PDF viewers do not work, but it still blocks
 * scripts and forms.
 */
const PDF = "script-src 'none'; form-action 'none'; base-uri 'none'; frame-ancestors 'self'";

const TYPE = 'response-content-type';
/**
 * The query parameters that the console's PDF preview sends; `round` is a counter that makes the browser reload it. A
 * request with any other parameter keeps the sandbox, because that parameter could select another operation or content
 * type.
 */
const PREVIEW = new Set([TYPE, 'versionId', 'round']);

/** @param url path and query of the S3 request */
export function policyForS3(url: string): string {
  const start = url.indexOf('?');
  const { pairs } = parseQuery(start < 0 ? '' : url.slice(start + 1));
  const isPdf =
    pairs.some(([name]) => name === TYPE) &&
    pairs.every(([name, value]) => PREVIEW.has(name) && (name !== TYPE || value === 'application/pdf'));
  return isPdf ? PDF : SANDBOX;
}
