/** The settings that a mirrored bucket inherits, and what is left if they cannot be set. */
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';

import { OBJECT_LOCK_DOCUMENT, objectLockDocument } from '../../../../src/shared/bucket/index.js';
import { mirrorBuckets } from '../../../../src/cli/operations/mirror/index.js';
import { MemoryS3, s3Error } from '../../../support/doubles/memory-s3.js';

const RETENTION = objectLockDocument({ mode: 'GOVERNANCE', unit: 'Days', count: 1 });
const UNSUPPORTED = s3Error(501, 'NotImplemented');

it.each<[string | Error, string | Error, boolean, string]>([
  [RETENTION, '{}', true, 'create with lock, object-lock, policy'],
  [RETENTION, '{}', false, 'create'],
  [OBJECT_LOCK_DOCUMENT, UNSUPPORTED, true, 'create with lock'],
  [UNSUPPORTED, '{"refused":1}', true, 'create, policy, delete, failed'],
  [s3Error(403, 'AccessDenied'), '{}', true, 'failed'],
])(
  'mirror copies the object lock and policy to a new bucket only with --preserve, and leaves no bucket if that fails (case %#)',
  async (lock, policy, isPreserving, expected) => {
    const [x, y, calls] = [new MemoryS3('x'), new MemoryS3('y'), [] as string[]];
    x.buckets.add('new');
    const respond = (answer: string | Error): Promise<object> =>
      answer instanceof Error
        ? Promise.reject(answer)
        : Promise.resolve({ body: Readable.from([Buffer.from(answer)]) });
    Object.assign(x, { request: ({ query }: { query: object }) => respond('policy' in query ? policy : lock) });
    Object.assign(y, {
      createBucket: (_: string, { withLock }: { withLock?: boolean }) =>
        calls.push(withLock ? 'create with lock' : 'create'),
      deleteBucket: () => Promise.resolve(calls.push('delete')),
      request({ query, body }: { query: object; body: Buffer }) {
        calls.push(Object.keys(query)[0]!);
        return respond(body.includes('refused') ? s3Error(400, 'MalformedPolicy') : '');
      },
    });
    const options = { excludeBuckets: [], transfer: { isPreserving }, signal: new AbortController().signal };
    for await (const { error } of mirrorBuckets(x.at(''), y.at(''), options as never, ''))
      if (error) calls.push('failed');
    expect(calls.join(', ')).toBe(expected);
  },
);
