import { expect, it } from 'vitest';
import { settingsOfBucket } from '../../../../src/shared/client/admin/bucket-archive.js';
import { readZip, writeZip } from '../../../../src/shared/encoding/index.js';

const archive = writeZip(
  ['a/policy.json', 'ab/quota.json', 'a/quota.json'].map((name) => ({ name, bytes: Buffer.of(1) })),
);

it('the client reduces a metadata archive to the requested bucket, because some servers import every bucket in it', async () => {
  const names = async (bucket: string): Promise<string[]> =>
    (await readZip(await settingsOfBucket(archive, bucket))).map(({ name }) => name);
  expect([await names('a'), (await names('')).length]).toEqual([['a/policy.json', 'a/quota.json'], 3]);
  await expect(names('b')).rejects.toThrow('contains no metadata for bucket b');
  await expect(settingsOfBucket(Buffer.from('x'), '')).rejects.toThrow('not a zip archive');
});
