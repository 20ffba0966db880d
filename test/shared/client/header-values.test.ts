import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { S3 } from '../../../src/shared/client/index.js';
import { startServer } from '../../../src/server/main/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY as accessKey, SECRET_KEY as secretKey } from '../../support/servers/server-process.js';

test('header values outside ASCII are signed and stored with every kind of body', async () => {
  using folder = temporaryFolder('header-values');
  await using server = await startServer({ drives: [folder.toString()], accessKey, secretKey });
  const s3 = new S3({ name: 'x', url: server.url, accessKey, secretKey, api: 's3v4', path: 'auto', source: '' });
  await s3.createBucket('files');
  const bytes = Buffer.from('data');
  for (const name of ['résumé.pdf', '日本語 à.txt', '9.41\u202fAM\u00a0\t.png'])
    for (const body of [bytes, new Uint8Array(), { sizeBytes: bytes.length, open: () => Readable.from([bytes]) }]) {
      const headers = { 'content-disposition': `attachment; filename="${name}"`, 'x-amz-meta-name': name };
      await s3.put('files', 'key', body, { headers });
      expect((await s3.head('files', 'key')).headers).toMatchObject(headers);
    }
  s3.transport.close();
});
