/** The error page of a website that has no error document for the failure. */
import { STATUS_CODES } from 'node:http';
import { escapeXml } from '../../../shared/encoding/index.js';
import type { S3Error } from '../errors.js';
import type { S3Response } from '../handler.js';

export function errorPage(
  { status, code, message, headers }: S3Error,
  { key, requestId }: { readonly key: string; readonly requestId: string },
): S3Response {
  const title = `${status} ${STATUS_CODES[status] ?? 'Error'}`;
  const items = Object.entries({ Code: code, Message: message, Key: key, RequestId: requestId })
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `<li>${name}: ${escapeXml(value)}</li>\n`);
  return {
    status,
    headers: {
      ...headers,
      'Content-Type': 'text/html; charset=utf-8',
      'Content-Security-Policy': "default-src 'none'",
      'x-amz-error-code': code,
    },
    body: `<!doctype html>\n<html lang="en">\n<title>${title}</title>\n<h1>${title}</h1>\n<ul>\n${items.join('')}</ul>\n</html>\n`,
  };
}
