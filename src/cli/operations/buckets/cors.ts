/** Reads and writes the CORS configuration of a bucket. */
import {
  childrenOf,
  isS3Error,
  parseResponse,
  putBucketDocument,
  readText,
  textOf,
  type S3,
} from '../../../shared/client/index.js';
import { parseXml, malformed } from '../../../shared/encoding/index.js';
import { readDocumentFile } from '../input/document-file.js';

/** Returns undefined if the bucket has no CORS configuration. */
export async function getBucketCors(s3: S3, bucket: string): Promise<string | undefined> {
  try {
    return await readText((await s3.request({ method: 'GET', bucket, query: { cors: '' } })).body);
  } catch (error) {
    if (isS3Error(error, 'NoSuchCORSConfiguration')) return undefined;
    throw error;
  }
}

/** An empty document deletes the configuration. */
export async function putBucketCors(s3: S3, bucket: string, document: string): Promise<void> {
  await putBucketDocument(s3, bucket, 'cors', document);
}

/** Reads a file, or standard input for `-`. Throws UsageError if it is not a CORS configuration. */
export function readCorsFile(file: string): Promise<string> {
  return readDocumentFile(file, 'CORS configuration', (text) => {
    if (!text.trimStart().startsWith('<') || parseXml(Buffer.from(text)).name !== 'CORSConfiguration')
      throw malformed('It must begin with <CORSConfiguration>.');
    return text;
  });
}

/** Converts the XML document into the object that mc prints for `cors get --json`. */
export function corsObject(document: string): object {
  const [Space, Local] = ['http://s3.amazonaws.com/doc/2006-03-01/', 'CORSConfiguration'];
  return {
    XMLNS: Space,
    XMLName: { Space, Local },
    CORSRules: childrenOf(parseResponse(document), 'CORSRule').map((rule) => {
      const texts = (name: string): string[] | null => {
        const found = childrenOf(rule, name).map((one) => one.text);
        return found.length === 0 ? null : found;
      };
      return {
        AllowedHeader: texts('AllowedHeader'),
        AllowedMethod: texts('AllowedMethod'),
        AllowedOrigin: texts('AllowedOrigin'),
        ExposeHeader: texts('ExposeHeader'),
        ID: textOf(rule, 'ID'),
        MaxAgeSeconds: Number(textOf(rule, 'MaxAgeSeconds')),
      };
    }),
  };
}
