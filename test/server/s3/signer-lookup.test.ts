import { expect, it } from 'vitest';
import type { Authority } from '../../../src/server/iam/index.js';
import { S3Error } from '../../../src/server/s3/errors.js';
import { withSignerLookup } from '../../../src/server/s3/signature/signer.js';
import { StorageError } from '../../../src/shared/base/index.js';

it('a signature check waits until the identities are loaded, and looks up an access key that is not cached instead of refusing it', async () => {
  const refusals = [
    new StorageError('not-initialized', 'The identities are loading'),
    new S3Error('InvalidAccessKeyId', undefined, { fields: { AWSAccessKeyId: 'anna' } }),
  ];
  const authority = { ready: () => Promise.resolve(), look: (key: string) => Promise.resolve(key === 'anna') };
  const check = (): string => {
    const refusal = refusals.shift();
    if (refusal !== undefined) throw refusal;
    return 'anna';
  };
  expect(await withSignerLookup(authority as unknown as Authority, check)).toBe('anna');
});
