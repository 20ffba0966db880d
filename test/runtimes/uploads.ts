/** The ways in which S3 clients upload an object. */
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY } from '../support/servers/server-process.js';
import type { Random } from '../support/transfers/random.js';
import { elements, type Headers } from '../support/transfers/s3.js';
import { encodeChunks, sha256 } from '../support/clients/requester.js';
import { BUCKET, presigned, signature, type Client } from './client.js';

export const MIB = 1024 * 1024;

type Upload = (client: Client, key: string, content: Buffer, random: Random) => Promise<unknown>;

const split = (content: Buffer, size: number): Buffer[] =>
  Array.from({ length: Math.ceil(content.length / size) }, (_, at) => content.subarray(at * size, (at + 1) * size));

const putWith =
  (headers: Headers): Upload =>
  (client, key, content) =>
    client.send('PUT', key, content, {
      ...signature('PUT', key).headers,
      'content-length': String(content.length),
      ...headers,
    });

const awsChunked =
  (payloadHash: string, unsignedHeaders: Headers = {}): Upload =>
  (client, key, content, random) => {
    const hasTrailer = payloadHash.endsWith('TRAILER');
    const headers = {
      'content-encoding': 'aws-chunked',
      'x-amz-decoded-content-length': String(content.length),
      ...(hasTrailer && { 'x-amz-trailer': 'x-amz-checksum-crc32' }),
    };
    const signed = signature('PUT', key, headers, payloadHash);
    const checksum = Buffer.alloc(4);
    checksum.writeUInt32BE(crc32(content));
    const body = encodeChunks(signed, {
      chunks: split(content, random.pick([MIB / 16, MIB, random.between(8192, MIB)])),
      isSigned: !payloadHash.includes('UNSIGNED'),
      ...(hasTrailer && { trailers: [`x-amz-checksum-crc32:${checksum.toString('base64')}`] }),
    });
    return client.send('PUT', key, body, { ...signed.headers, ...unsignedHeaders });
  };

const form: Upload = async (client, key, content) => {
  const signed = signature('POST', '');
  const fields = Object.entries({
    key,
    'x-amz-algorithm': 'AWS4-HMAC-SHA256',
    'x-amz-credential': `${ACCESS_KEY}/${signed.scope}`,
    'x-amz-date': signed.amzDate,
  });
  const conditions = [{ bucket: BUCKET }, ...fields.map(([name, value]) => ({ [name]: value }))];
  const policy = btoa(JSON.stringify({ expiration: new Date(Date.now() + 600_000), conditions }));
  const data = new FormData();
  for (const [name, value] of fields) data.set(name, value);
  data.set('policy', policy);
  data.set('x-amz-signature', createHmac('sha256', signed.key).update(policy).digest('hex'));
  data.set('file', new Blob([content]));
  const encoded = new Response(data);
  return client.send('POST', '', Buffer.from(await encoded.arrayBuffer()), Object.fromEntries(encoded.headers));
};

const snowball: Upload = (client, key, content, random) => {
  using folder = temporaryFolder('tar');
  const files = { [`${key}-before`]: random.bytes(random.between(1, 100_000)), [key]: content };
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(String(folder), name), bytes);
  const tar = execFileSync('tar', ['-cf', '-', ...Object.keys(files)], { cwd: String(folder), maxBuffer: Infinity });
  const { headers } = signature('PUT', `${key}.tar`, { 'x-amz-meta-snowball-auto-extract': 'true' });
  return client.send('PUT', `${key}.tar`, tar, headers);
};

/** Sends all parts at once. The first part replaces an earlier one. */
const multipart: Upload = async (client, key, content, random) => {
  const [id] = elements((await client.send('POST', `${key}?uploads`)).body, 'UploadId');
  const upload = `${key}?uploadId=${encodeURIComponent(id!)}`;
  await client.send('PUT', `${upload}&partNumber=1`, random.bytes(MIB));
  const parts = split(content, random.between(5 * MIB, 8 * MIB)).map(async (part, index) => {
    const { headers } = await client.send('PUT', `${upload}&partNumber=${index + 1}`, part);
    return `<Part><PartNumber>${index + 1}</PartNumber><ETag>${headers.etag}</ETag></Part>`;
  });
  const list = `<CompleteMultipartUpload>${(await Promise.all(parts)).join('')}</CompleteMultipartUpload>`;
  return client.send('POST', upload, Buffer.from(list));
};

export const UPLOADS: Readonly<Record<string, Upload>> = {
  'a signed PUT': (client, key, content) =>
    client.send('PUT', key, content, signature('PUT', key, {}, sha256(content)).headers),
  'a presigned PUT': (client, key, content) => client.send('PUT', presigned('PUT', key), content, {}),
  'a PUT that waits for 100 Continue': putWith({ expect: '100-continue' }),
  'a PUT that offers an upgrade to h2c': putWith({
    connection: 'Upgrade, HTTP2-Settings',
    upgrade: 'h2c',
    'http2-settings': 'AAMAAABkAAQCAAAAAAIAAAAA',
  }),
  'signed chunks': awsChunked('STREAMING-AWS4-HMAC-SHA256-PAYLOAD'),
  'signed chunks with a trailer': awsChunked('STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER'),
  'unsigned chunks with a trailer': awsChunked('STREAMING-UNSIGNED-PAYLOAD-TRAILER', {
    'transfer-encoding': 'chunked',
  }),
  'a form': form,
  'a tar archive': snowball,
  'a multipart upload': multipart,
};
