import { expect, test } from 'vitest';
import { ServerCopy } from '../../../../src/cli/operations/transfer/sink/server-copy.js';
import { ObjectSource } from '../../../../src/cli/operations/transfer/source/object-source.js';
import { answer, withServer } from '../../../support/doubles/fake-server.js';
import { temporaryFolder } from '../../../support/folders.js';
import { contextIn } from '../../../support/clients/copy.js';

const refused = answer(412);
const head = (etag: string) =>
  answer(200, '', { etag: `"${etag}"`, 'content-length': '1', 'last-modified': new Date(0).toUTCString() });
const copied = answer(200, '<CopyObjectResult><ETag>"copy"</ETag></CopyObjectResult>');

test.each([
  ['is repeated if the source is unchanged', [refused, head('a-2'), copied, head('a-2')], 'copy'],
  ['fails if the source changes meanwhile', [refused, head('a-2'), copied, head('b')], 'SourceChanged'],
])('a copy whose condition is refused %s', async (_title, replies, expected) => {
  using config = temporaryFolder('server-copy');
  await withServer(replies, async (s3, asked) => {
    const context = contextIn(String(config));
    const state = { etag: 'a-2', sizeBytes: 1, modifiedMs: 0 };
    const source = new ObjectSource({ s3, bucket: 'files', key: 'source' }, state, context);
    const sink = new ServerCopy(source, { s3, bucket: 'files', key: 'target' }, { metadata: {} }, context);
    expect(await sink.copy(() => {}).catch((error: Error) => error.name)).toBe(expected);
    expect(asked).toHaveLength(replies.length);
  });
});
