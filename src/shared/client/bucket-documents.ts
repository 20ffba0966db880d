/** Reads and writes the configuration documents of a bucket by their subresource, such as `lifecycle`. */
import { readText } from './body.js';
import { isS3Error } from './errors.js';
import { md5Header, type S3 } from './s3.js';

/** Empty if the bucket has no such setting, or the server no such feature. */
export async function getBucketDocument(
  s3: S3,
  bucket: string,
  resource: string,
  signal?: AbortSignal,
): Promise<string> {
  try {
    const text = await readText((await s3.request({ method: 'GET', bucket, query: { [resource]: '' }, signal })).body);
    // A server that does not know the subresource ignores the query, and responds with a listing of the bucket.
    return /^(?:<\?[^>]*>\s*)?<ListBucketResult\b/.test(text) ? '' : text;
  } catch (error) {
    if (isS3Error(error) && [404, 501].includes(error.status) && error.code !== 'NoSuchBucket') return '';
    throw error;
  }
}

/** An empty document deletes the setting. */
export async function putBucketDocument(s3: S3, bucket: string, resource: string, document: string): Promise<void> {
  const write = (text: string): Promise<void> => send(s3, bucket, resource, text);
  if (resource !== 'policy' || document === '') return write(document);
  const { writePolicy } = await import('./policy-writes.js');
  await writePolicy(s3, document, {
    bucket,
    read: () => getBucketDocument(s3, bucket, resource),
    write,
    restore: write,
  });
}

async function send(s3: S3, bucket: string, resource: string, document: string): Promise<void> {
  const [query, body] = [{ [resource]: '' }, Buffer.from(document)];
  const headers = { ...md5Header(body), 'content-type': `application/${resource === 'policy' ? 'json' : 'xml'}` };
  await s3.request(
    document === '' ? { method: 'DELETE', bucket, query } : { method: 'PUT', bucket, query, body, headers },
  );
}
