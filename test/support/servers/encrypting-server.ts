import { onTestFinished } from 'vitest';

import { openServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { customerKeyHeaders, S3, type ObjectHead } from '../../../src/shared/client/index.js';
import { KEYS } from '../clients/run-doctor.js';
import type { Fixture } from '../fixtures/fixture.js';
import { one } from '../fixtures/test-certificates.js';

/** A client of a new server with TLS and the fixture's KMS key. Both close with the test. */
export async function encryptingServer({ manifest }: Fixture, drive: string): Promise<S3> {
  const server = await openServer({
    ...KEYS,
    drives: [drive],
    address: '127.0.0.1:0',
    allowRootDrive: true,
    certificate: { cert: Buffer.from(one.cert), key: Buffer.from(one.key) },
    environment: { MINIO_KMS_SECRET_KEY: manifest.env['MINIO_KMS_SECRET_KEY'] },
    log: silentLog,
  });
  const url = `https://127.0.0.1:${server.port}`;
  const s3 = new S3({ name: 'new', url, ...KEYS, api: 's3v4', path: 'on', source: '' }, { authorities: [one.cert] });
  onTestFinished(() => (s3.transport.close(), server.close(0)));
  return s3;
}

/** The request headers that an object of the fixture needs. @param sse as in the manifest */
export const keyHeadersFor = ({ manifest }: Fixture, sse: string | undefined): Record<string, string> =>
  sse === 'SSE-C' ? customerKeyHeaders(Buffer.from(manifest.customerKey!, 'base64')) : {};

/** An object's encryption, as a manifest names it. */
export const sseOf = ({ headers }: Pick<ObjectHead, 'headers'>): unknown =>
  'x-amz-server-side-encryption-customer-algorithm' in headers ? 'SSE-C' : headers['x-amz-server-side-encryption'];
