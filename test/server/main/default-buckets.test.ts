import { expect, it } from 'vitest';

import { StorageError, silentLog } from '../../../src/shared/base/index.js';
import { defaultBuckets } from '../../../src/server/main/settings/index.js';
import { createDefaultBuckets } from '../../../src/server/main/upkeep/default-buckets.js';
import { openApiOn, override, openApi } from '../../support/servers/api-fixture.js';

it('MINIO_DEFAULT_BUCKETS creates the missing buckets with their anonymous access, and leaves existing ones private', async () => {
  const api = await openApiOn('drives');
  await api.store.makeBucket('existing', {});
  const buckets = defaultBuckets({ MINIO_DEFAULT_BUCKETS: 'logs, assets:download;existing:public' });
  const stop = await createDefaultBuckets(buckets, api.store, silentLog);
  const statuses = [];
  for (const { name } of await api.store.listBuckets())
    statuses.push([name, (await fetch(`http://127.0.0.1:${api.port}/${name}`)).status]);
  await stop();
  await api.close();
  expect(Object.fromEntries(statuses)).toEqual({ assets: 200, existing: 403, logs: 403 });
});

it('MINIO_DEFAULT_BUCKETS does not prevent startup if a bucket cannot be created yet', async () => {
  const api = await openApi();
  const store = override(api.store, {
    makeBucket: () => Promise.reject(new StorageError('write-quorum', 'no quorum')),
  });
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (message: string) => void warnings.push(message) };
  const stop = await createDefaultBuckets([{ name: 'logs', access: 'private' }], store, log);
  await stop();
  await api.close();
  expect(warnings).toEqual(['creating the default bucket logs failed; retrying in 5 s']);
});

it.each(['Logs', 'logs:readable', 'logs:public:yes', ':public'])('rejects MINIO_DEFAULT_BUCKETS=%s', (text) => {
  expect(() => defaultBuckets({ MINIO_DEFAULT_BUCKETS: text })).toThrow(`contains "${text}"`);
});
