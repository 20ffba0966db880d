/**
 * Transfers with a mock server that returns the ETags and checksums that the test chooses, and can corrupt its data.
 */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { crc, type CrcName } from '../../../../src/shared/hash/index.js';
import { withServer, type Reply } from '../../../support/doubles/fake-server.js';
import { contextIn, copy, local, remote } from '../../../support/clients/copy.js';

const MIB = 1024 * 1024;
const DATA = randomBytes(2 * MIB + 12_345);
const PARTS = [0, 1, 2].map((index) => DATA.subarray(index * MIB, (index + 1) * MIB));
const NAMES = ['crc32', 'crc32c', 'crc64nvme', 'sha1', 'sha256'];
const root = mkdtempSync(join(tmpdir(), 'mts-test-verify-'));
afterAll(() => rmSync(root, { recursive: true }));

const digest = (name: string, data: Uint8Array): Buffer =>
  name.startsWith('crc') ? Buffer.from(crc(name as CrcName, data)) : createHash(name).update(data).digest();
const composite = (name: string): Buffer => digest(name, Buffer.concat(PARTS.map((part) => digest(name, part))));
const MD5 = digest('md5', DATA).toString('hex');

interface Download {
  readonly etag?: string;
  readonly checksums?: Record<string, string>;
  readonly isRanged: boolean;
  /** How many responses that begin in the first part have their first byte changed. */
  readonly corruptCount?: number;
  readonly rejectsChecksumMode?: boolean;
}

let serial = 0;

/** Downloads the object, checks the downloaded file, and resolves to the number of GET requests. */
async function download(options: Download): Promise<number> {
  const { etag = MD5, checksums = {}, isRanged } = options;
  const path = join(root, `file-${serial++}`);
  let corruptLeft = options.corruptCount ?? 0;
  let gets = 0;
  const reply: Reply = ({ method, url, headers }, response) => {
    const wantsChecksums = headers['x-amz-checksum-mode'] === 'ENABLED';
    if (wantsChecksums && options.rejectsChecksumMode === true) return void response.writeHead(501).end();
    const part = Number(/partNumber=(\d+)/.exec(url)?.[1] ?? 0);
    const range = part === 0 ? headers.range?.match(/\d+/g)?.map(Number) : [(part - 1) * MIB, part * MIB - 1];
    const [first = 0, last = DATA.length - 1] = range ?? [];
    const body = Buffer.from(DATA.subarray(first, last + 1));
    if (method === 'GET') gets++;
    if (method === 'GET' && (first === 0 || corruptLeft === Infinity) && corruptLeft-- > 0) body[0]! ^= 1;
    response.writeHead(range === undefined ? 200 : 206, {
      etag,
      'last-modified': new Date(0).toUTCString(),
      'content-length': body.length,
      ...(range && { 'content-range': `bytes ${first}-${first + body.length - 1}/${DATA.length}` }),
      ...(wantsChecksums && range === undefined && checksums),
    });
    response.end(body);
  };
  await withServer([reply], async (s3) => {
    const context = contextIn(join(root, 'config'), { isMultipartDisabled: !isRanged, partSizeBytes: MIB });
    const planned = { sizeBytes: DATA.length, etag };
    await copy(remote(s3, 'key'), local(path), context, { planned }).catch((error: unknown) => {
      expect(existsSync(path)).toBe(false);
      throw error;
    });
  });
  expect(readFileSync(path).equals(DATA)).toBe(true);
  return gets;
}

describe.each([
  ['in one request', false, 1],
  ['in ranges', true, 3],
])('a download %s', (_, isRanged, gets) => {
  it.each(NAMES)('is verified by its %s checksum instead of its ETag', async (name) => {
    const checksums = { [`x-amz-checksum-${name}`]: digest(name, DATA).toString('base64') };
    // A wrong ETag would cause a second download.
    expect(await download({ isRanged, checksums, etag: '0'.repeat(32) })).toBe(gets);
    expect(await download({ isRanged, checksums, corruptCount: 1 })).toBe(2 * gets);
    await expect(download({ isRanged, checksums, corruptCount: Infinity })).rejects.toThrow(
      `does not match its ${name.toUpperCase()} checksum`,
    );
  });

  it('ignores a checksum of the wrong length', async () => {
    expect(await download({ isRanged, checksums: { 'x-amz-checksum-crc32': 'AAAA' } })).toBe(gets);
  });

  it('is verified by its ETag if the server rejects requests for checksums', async () => {
    expect(await download({ isRanged, rejectsChecksumMode: true })).toBe(gets);
    expect(await download({ isRanged, rejectsChecksumMode: true, corruptCount: 1 })).toBeGreaterThan(2 * gets);
  });

  it('is read twice if its ETag only looks like an MD5, and fails if every response is corrupted', async () => {
    expect(await download({ isRanged, etag: '0'.repeat(32) })).toBe(3 * gets);
    await expect(download({ isRanged, corruptCount: Infinity })).rejects.toThrow('differs between attempts');
  });

  it.each([
    ['composite ETag', { etag: `${composite('md5').toString('hex')}-3` }],
    ['composite checksum', { checksums: { 'x-amz-checksum-sha256': `${composite('sha256').toString('base64')}-3` } }],
    [
      'composite checksum without a part count',
      { checksums: { 'x-amz-checksum-crc32': composite('crc32').toString('base64') } },
    ],
    [
      'full-object checksum',
      {
        checksums: {
          'x-amz-checksum-crc32c': digest('crc32c', DATA).toString('base64'),
          'x-amz-checksum-type': 'FULL_OBJECT',
        },
      },
    ],
  ])('of a multipart object is verified by its %s', async (_, stated) => {
    const options = { isRanged, etag: `${MD5}-3`, ...stated };
    expect(await download(options)).toBe(gets);
    await expect(download({ ...options, corruptCount: Infinity })).rejects.toThrow('does not match');
  });
});

describe('an upload over HTTP whose ETag is not its MD5', () => {
  it.each([
    ['with Content-MD5 if the server may ignore chunk signatures', 'Other', [true]],
    ['without Content-MD5 if the server checks chunk signatures', 'MinIO', [false]],
  ])('is sent once, %s', async (_, server, expected) => {
    const path = join(root, `file-${serial++}`);
    writeFileSync(path, DATA);
    const withMd5: boolean[] = [];
    const reply: Reply = ({ method, headers }, response) => {
      if (method === 'PUT') {
        expect(headers['x-amz-content-sha256']).toBe('STREAMING-AWS4-HMAC-SHA256-PAYLOAD');
        withMd5.push('content-md5' in headers);
      }
      response.writeHead(200, { server, etag: '0'.repeat(32) }).end();
    };
    await withServer([reply], async (s3) => {
      await s3.headBucket('bucket');
      await copy(local(path), remote(s3, 'key'), contextIn(join(root, 'config')));
    });
    expect(withMd5).toEqual(expected);
  });
});
