/** Veeam's Smart Object Storage API: two virtual objects in every bucket that describe the server and its capacity. */
import { createHash } from 'node:crypto';
import { element, wrap, XML_DECLARATION } from '../../../shared/encoding/index.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { parseRange } from '../parameters/ranges.js';
import type { ReadParameters } from '../parameters/read.js';

const SYSTEM = '.system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c/system.xml';
const CAPACITY = '.system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c/capacity.xml';
/** The block size that the server recommends to Veeam. Large blocks suit erasure coding. */
const BLOCK_KIB = 4096;

export const isVeeamObject = (key: string): boolean => key === SYSTEM || key === CAPACITY;

/** The response to a GET of one of the two virtual objects. A HEAD uses only its status and headers. */
export async function readVeeamObject(
  { store, clock }: S3Context,
  { bucket, key }: S3Request,
  parameters: ReadParameters,
): Promise<S3Response & { readonly headers: Record<string, string> }> {
  await store.bucketSettings(bucket);
  const document = Buffer.from(XML_DECLARATION + (key === SYSTEM ? systemInfo() : await capacityInfo(store, bucket)));
  const range = parseRange(parameters.range, document.length);
  const { start, length } = range ?? { start: 0, length: document.length };
  return {
    status: range ? 206 : 200,
    headers: {
      'Content-Type': 'application/xml',
      'Content-Length': String(length),
      'Last-Modified': new Date(clock.now()).toUTCString(),
      ETag: `"${createHash('md5').update(document).digest('hex')}"`,
      'Accept-Ranges': 'bytes',
      ...(range && { 'Content-Range': `bytes ${start}-${start + length - 1}/${document.length}` }),
    },
    body: document.subarray(start, start + length),
  };
}

/** Veeam's protocol requires the literal double quotes in the values of ProtocolVersion and ModelName. */
const systemInfo = (): string =>
  wrap(
    'SystemInfo',
    element('ProtocolVersion', '"1.0"') +
      element('ModelName', '"mts"') +
      wrap(
        'ProtocolCapabilities',
        element('CapacityInfo', true) + element('UploadSessions', false) + element('IAMSTS', false),
      ) +
      wrap('SystemRecommendations', element('KbBlockSize', BLOCK_KIB)),
  );

async function capacityInfo(store: S3Context['store'], bucket: string): Promise<string> {
  const { totalBytes, availableBytes, usedBytes } = await store.capacity(bucket);
  return wrap(
    'CapacityInfo',
    element('Capacity', totalBytes) + element('Available', availableBytes) + element('Used', usedBytes),
  );
}
