/** Reads complete admin API responses. Long ones are gzip-compressed. */
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import type { S3ClientResponse } from '../s3-connection.js';

export async function responseBytes({ headers, body }: S3ClientResponse): Promise<Buffer> {
  const bytes = await buffer(body);
  return headers['content-encoding'] === 'gzip' ? promisify(gunzip)(bytes) : bytes;
}
