/** Account information under concurrent changes. */
import { expect, it, vi } from 'vitest';

import { accountInfo } from '../../../src/server/admin/calls/account-info.js';
import type { AdminRequest, AdminContext } from '../../../src/server/admin/context.js';
import { StorageError } from '../../../src/shared/base/index.js';
import { Directory } from '../../../src/server/iam/index.js';
import { OWNER } from '../../../src/server/s3/access/permission.js';

/** Two buckets, the second of which cannot be read. */
const roomWhere = (fault: StorageError): AdminContext =>
  ({
    changes: { directory: () => Promise.resolve(new Directory()) },
    nodes: { reports: () => Promise.resolve([]) },
    healing: { usage: () => ({ buckets: new Map() }) },
    deployment: { pools: [], parity: 0 },
    pools: {},
    store: {
      listBuckets: () => Promise.resolve(['kept', 'gone'].map((name) => ({ name, createdMs: 0 }))),
      bucketSettings: (name: string) =>
        name === 'gone' ? Promise.reject(fault) : Promise.resolve({ versioning: 'off', documents: new Map() }),
    },
  }) as unknown as AdminContext;
const request = { query: new Map(), who: { user: 'root', isRoot: true }, permission: OWNER } as unknown as AdminRequest;

it('the account info omits a bucket that is deleted during the call, and fails if a bucket is unreadable', async () => {
  const gone = new StorageError('bucket-not-found', 'The bucket gone does not exist');
  expect(await accountInfo(roomWhere(gone), request)).toMatchObject({ json: { Buckets: [{ name: 'kept' }] } });
  const away = new StorageError('read-quorum', 'Too few drives answer');
  await expect(accountInfo(roomWhere(away), request)).rejects.toBe(away);
});

it('the account info for one named bucket describes that bucket without listing the others', async () => {
  const listBuckets = vi.fn(() => Promise.resolve([{ name: 'other', createdMs: 1 }]));
  const bucketSettings = (name: string): Promise<object> =>
    name === 'absent'
      ? Promise.reject(new StorageError('bucket-not-found', 'The bucket absent does not exist'))
      : Promise.resolve({ versioning: 'off', documents: new Map(), createdMs: 1 });
  const context = { ...roomWhere(new StorageError('aborted', '')), store: { listBuckets, bucketSettings } };
  const about = (name: string): Promise<unknown> =>
    accountInfo(
      context as unknown as AdminContext,
      { ...request, query: new Map([['mts-bucket', name]]) } as unknown as AdminRequest,
    );
  expect(await about('wanted')).toMatchObject({ json: { Buckets: [{ name: 'wanted' }] } });
  expect(listBuckets).not.toHaveBeenCalled();
  expect(await about('absent')).toMatchObject({ json: { Buckets: [] } });
});
