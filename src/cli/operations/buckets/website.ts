/** Reads and writes the website configuration of a bucket, as XML or in the JSON form of the AWS CLI. */
import { isStorageError, StorageError, UsageError } from '../../../shared/base/index.js';
import {
  parseWebsite,
  websiteDocument,
  websiteFromJson,
  websiteJson,
  type Website,
} from '../../../shared/bucket/index.js';
import { isS3Error, parseResponse, putBucketDocument, readText, type S3 } from '../../../shared/client/index.js';
import { parseJson } from '../../../shared/encoding/index.js';
import { readDocumentFile } from '../input/document-file.js';

const query = { website: '' };

/** Returns the configuration in the JSON form of the AWS CLI, or undefined if the bucket is not a website. */
export async function getBucketWebsite(s3: S3, bucket: string): Promise<unknown> {
  try {
    const root = parseResponse(await readText((await s3.request({ method: 'GET', bucket, query })).body));
    if (root?.name !== 'WebsiteConfiguration') throw new UsageError('The response is not a website configuration.');
    return websiteJson(root);
  } catch (error) {
    if (isS3Error(error, 'NoSuchWebsiteConfiguration')) return undefined;
    throw error;
  }
}

export async function putBucketWebsite(s3: S3, bucket: string, website: Website): Promise<void> {
  await putBucketDocument(s3, bucket, 'website', websiteDocument(website));
}

export async function deleteBucketWebsite(s3: S3, bucket: string): Promise<void> {
  await s3.request({ method: 'DELETE', bucket, query });
}

interface WebsiteFlags {
  readonly index?: string | undefined;
  readonly error?: string | undefined;
  /** `[PROTOCOL://]HOST`. */
  readonly redirect?: string | undefined;
}

/** Builds the configuration without validating the values, because the server does that. */
export function websiteOfFlags({ index = 'index.html', error, redirect }: WebsiteFlags): Website {
  if (redirect === undefined) return { indexSuffix: index, errorKey: error, rules: [] };
  const [, protocol, hostName] = /^(?:(\w+):\/\/)?(.*?)\/?$/s.exec(redirect) ?? [];
  return { redirectAll: { protocol, hostName } };
}

/** Reads a file, or standard input for `-`. Throws UsageError. */
export function readWebsiteFile(file: string): Promise<Website> {
  return readDocumentFile(file, 'website configuration', (text) => {
    if (text.trimStart().startsWith('<')) return parseWebsite(Buffer.from(text));
    try {
      return websiteFromJson(parseJson(text));
    } catch (error) {
      if (!isStorageError(error, 'document-malformed')) throw error;
      throw new StorageError(error.code, error.message.replace(/^The XML [^.]*\. /, ''));
    }
  });
}
