import { expect, test } from 'vitest';
import { ServerCopy } from '../../../../src/cli/operations/transfer/sink/server-copy.js';
import { ObjectSource } from '../../../../src/cli/operations/transfer/source/object-source.js';
import { answer, withServer, type Reply } from '../../../support/doubles/fake-server.js';
import { temporaryFolder } from '../../../support/folders.js';
import { contextIn, copy, remote } from '../../../support/clients/copy.js';

const refused = answer(412);
const head = (etag: string) =>
  answer(200, '', { etag: `"${etag}"`, 'content-length': '1', 'last-modified': new Date(0).toUTCString() });
const copied = answer(200, '<CopyObjectResult><ETag>"copy"</ETag></CopyObjectResult>');

test.each([
  ['is repeated if the source is unchanged', [refused, head('a-2'), copied, head('a-2')], 'copy'],
  ['fails if the source changes meanwhile', [refused, head('a-2'), copied, head('b')], 'SourceChanged'],
])(
  'a server-side copy whose If-Match condition is refused checks the source with HEAD, and %s',
  async (_title, replies, expected) => {
    using config = temporaryFolder('server-copy');
    await withServer(replies, async (s3, asked) => {
      const context = contextIn(String(config));
      const state = { etag: 'a-2', sizeBytes: 1, modifiedMs: 0 };
      const source = new ObjectSource({ s3, bucket: 'files', key: 'source' }, state, context);
      const sink = new ServerCopy(source, { s3, bucket: 'files', key: 'target' }, { metadata: {} }, context);
      expect(await sink.copy(() => {}).catch((error: Error) => error.name)).toBe(expected);
      expect(asked).toHaveLength(replies.length);
    });
  },
);

test('a copy above 5 GiB starts its multipart upload with the encryption of the source', async () => {
  using config = temporaryFolder('server-copy');
  const encryption = {
    'x-amz-server-side-encryption': 'aws:kms',
    'x-amz-server-side-encryption-aws-kms-key-id': 'photos',
    'x-amz-server-side-encryption-context': 'e30=',
  };
  const source = answer(200, '', { etag: '"a"', 'content-length': String(6 * 2 ** 30), ...encryption });
  const reply: Reply = (asked, response) => (asked.method === 'HEAD' ? source : answer(403))(asked, response);
  await withServer([reply], async (s3, asked) => {
    const planned = { etag: 'a', sizeBytes: 6 * 2 ** 30 };
    await expect(copy(remote(s3, 'a'), remote(s3, 'b'), contextIn(String(config)), { planned })).rejects.toThrow();
    expect(asked.find(({ method }) => method === 'POST')?.headers).toMatchObject(encryption);
  });
});
