import { expect, test } from 'vitest';
import { Slots } from '../../../src/base/index.js';
import { RETRY_DEFAULT } from '../../../src/client/index.js';
import type { TransferContext } from '../../../src/operations/transfer/send.js';
import { copyOnServer } from '../../../src/operations/transfer/server-copy.js';
import { answer, withServer } from '../../client/fake-server.js';

const refused = answer(412);
const head = (etag: string) => answer(200, '', { etag: `"${etag}"` });
const copied = answer(200, '<CopyObjectResult><ETag>"copy"</ETag></CopyObjectResult>');

test.each([
  ['is repeated if the source is unchanged', [refused, head('a-2'), copied, head('a-2')], 'copy'],
  ['fails if the source has changed', [refused, head('b')], 'PreconditionFailed'],
  ['fails if the source changes meanwhile', [refused, head('a-2'), copied, head('b')], 'PreconditionFailed'],
])('a copy whose condition is refused %s', async (_title, replies, expected) => {
  await withServer(replies, async (s3, asked) => {
    const { signal } = new AbortController();
    const context: Partial<TransferContext> = {
      signal,
      slots: new Slots(1),
      retry: RETRY_DEFAULT,
      onBytes: () => undefined,
    };
    const outcome = await copyOnServer(
      { s3, bucket: 'files', key: 'source' },
      { etag: 'a-2', sizeBytes: 1 },
      { s3, bucket: 'files', key: 'target' },
      { metadata: {} },
      context as TransferContext,
    ).catch((error: { code: string }) => error.code);
    expect(outcome).toBe(expected);
    expect(asked).toHaveLength(replies.length);
  });
});
