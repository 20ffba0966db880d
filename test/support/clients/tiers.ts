/** Small helpers for the tests of tiers and batch jobs. */
import { buffer } from 'node:stream/consumers';
import { S3, type VersionEntry } from '../../../src/shared/client/index.js';
import { crc } from '../../../src/shared/hash/index.js';
import { md5 } from '../drives/test-set.js';

export const SOON = { timeout: 90_000, interval: 50 };

export interface Endpoint {
  readonly url: string;
  readonly accessKey: string;
  readonly secretKey: string;
}

export const clientOf = ({ url, accessKey, secretKey }: Endpoint): S3 =>
  new S3({ name: 'test', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });

export const hostOf = ({ url, accessKey, secretKey }: Endpoint): string =>
  url.replace('//', `//${accessKey}:${secretKey}@`);

export async function digestOf(s3: S3, bucket: string, key: string, versionId?: string): Promise<string> {
  return md5(await buffer((await s3.get(bucket, key, { versionId })).body));
}

export const crc32Header = (bytes: Uint8Array): string => Buffer.from(crc('crc32', bytes)).toString('base64');

/** Lists up to 1000 versions and delete markers. */
export async function versionsIn(s3: S3, bucket: string, prefix = ''): Promise<readonly VersionEntry[]> {
  return (await s3.listVersions(bucket, { prefix })).entries;
}
