/** Requests that are built from the rows of the S3 routing table. */
import { createHmac } from 'node:crypto';

import type { operations } from '../../../src/server/s3/operations.js';
import { md5, sign } from './requester.js';

export interface TableRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: Record<string, string>;
  readonly body: string | Buffer;
}

/** Valid request bodies for the operations whose handlers parse the body before they allow or deny the request. */
const BODIES: Readonly<Record<string, string>> = {
  PutObjectTagging: '<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>',
  PutObjectRetention:
    '<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate></Retention>',
  PutObjectLegalHold: '<LegalHold><Status>ON</Status></LegalHold>',
  DeleteObjects: '<Delete><Object><Key>file</Key></Object></Delete>',
};

/** A request that is routed to the row. Operations on objects address the key `file`. */
export function s3Request(
  row: (typeof operations)[number],
  bucket: string,
  body: string | Buffer = BODIES[row.operation] ?? '',
): TableRequest {
  const path = { service: '/', bucket: `/${bucket}`, object: `/${bucket}/file` }[row.level];
  const values: Readonly<Record<string, string>> = { partNumber: '1', uploadId: 'upload' };
  const query = (row.query ?? []).map((name) => `${name}=${values[name] ?? ''}`);
  if (row.equals !== undefined) query.push(row.equals.join('='));
  return {
    method: row.method,
    target: query.length === 0 ? path : `${path}?${query.join('&')}`,
    headers: {
      ...(row.header !== undefined && { [row.header]: `/${bucket}/file` }),
      ...(body.length > 0 && { 'content-md5': md5(body) }),
    },
    body,
  };
}

export const formPart = (name: string, value: string): string =>
  `--boundary\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`;

/** A signed form upload of the key `file`. */
export function formOf(
  bucket: string,
  keys: { readonly accessKey: string; readonly secretKey: string },
  more: Record<string, string> = {},
): TableRequest {
  const { key, amzDate, scope } = sign({ method: 'POST', target: '/', ...keys, timeMs: Date.now() });
  const fields = {
    key: 'file',
    'x-amz-algorithm': 'AWS4-HMAC-SHA256',
    'x-amz-credential': `${keys.accessKey}/${scope}`,
    'x-amz-date': amzDate,
    ...more,
  };
  const conditions = Object.entries({ bucket, ...fields }).map(([name, value]) => ({ [name]: value }));
  const expiration = new Date(Date.now() + 3_600_000).toISOString();
  const policy = Buffer.from(JSON.stringify({ expiration, conditions })).toString('base64');
  const signature = createHmac('sha256', key).update(policy).digest('hex');
  const parts = Object.entries({ ...fields, policy, 'x-amz-signature': signature, file: 'from a form' });
  const body = `${parts.map(([name, value]) => formPart(name, value)).join('')}--boundary--\r\n`;
  const headers = {
    host: '127.0.0.1',
    'content-type': 'multipart/form-data; boundary=boundary',
    'content-length': String(body.length),
  };
  return { method: 'POST', target: `/${bucket}`, headers, body };
}
