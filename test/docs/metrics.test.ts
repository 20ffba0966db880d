import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { Admin } from '../../src/client/admin/admin.js';
import { S3 } from '../../src/client/s3.js';
import { startServer } from '../../src/index.js';

it('docs/metrics.md lists every metric that a server exports', async () => {
  await using server = await startServer({ drives: 4 });
  const { url, accessKey, secretKey } = server;
  const s3 = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'auto', source: '' });
  await s3.createBucket('photos');

  const admin = new Admin(s3);
  const kinds = ['cluster', 'node', 'bucket', 'resource'] as const;
  const texts = await Promise.all(kinds.map((kind) => admin.metrics(kind)));
  s3.transport.close();

  const given = texts.flatMap((text) => [...text.matchAll(/^# TYPE (\w+)/gm)].map(([, name = '']) => name));
  const page = readFileSync(join(import.meta.dirname, '../../docs/metrics.md'), 'utf8');
  expect(given.length).toBeGreaterThan(100);
  expect(given.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
