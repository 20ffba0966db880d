/** Requests that delete or grant are refused if a field is misspelt, and are authorized as they take effect. */
import { buffer } from 'node:stream/consumers';
import { GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { pack } from 'tar-stream';
import { expect, it } from 'vitest';

import { checkPolicy } from '../../../src/server/s3/form/policy.js';
import { md5 } from '../../support/clients/requester.js';
import { AccessServer, ROOT, type Keys } from '../../support/servers/access-fixture.js';

it('DeleteObjects with a misspelt VersionId deletes nothing', async () => {
  const server = await AccessServer.start();
  for (const target of ['/bkt', '/bkt/a']) await server.status(ROOT, 'PUT', target, { body: '' });
  const body =
    '<Delete><Object><Key>a</Key><VersionID>3f0c2b1e-0000-4000-8000-000000000000</VersionID></Object></Delete>';
  expect(await server.status(ROOT, 'POST', '/bkt?delete', { body, headers: { 'content-md5': md5(body) } })).toBe(400);
  expect(await server.status(ROOT, 'HEAD', '/bkt/a')).toBe(200);
});

it('every content-length-range of a form policy applies', () => {
  const conditions = [
    ['content-length-range', 5, 10],
    ['content-length-range', 0, 1000],
  ];
  const policy = Buffer.from(JSON.stringify({ expiration: '2030-01-01T00:00:00Z', conditions })).toString('base64');
  expect(checkPolicy(policy, new Map(), 0)).toEqual({ min: 5, max: 10 });
});

it('a file of a tar archive is authorized with its own headers and version id', async () => {
  const server = await AccessServer.start();
  const lock = { 'x-amz-bucket-object-lock-enabled': 'true' };
  await server.status(ROOT, 'PUT', '/bkt', { headers: lock, body: '' });
  const put = { Action: 's3:PutObject', Resource: 'arn:aws:s3:::bkt/*' };
  const Condition = { StringEquals: { 's3:RequestObjectTag/public': 'yes' } };
  const user = await server.addUser('writer', { Effect: 'Allow', ...put }, { Effect: 'Deny', ...put, Condition });
  const upload = async (keys: Keys, pax: object): Promise<unknown> => {
    const archive = pack();
    archive.entry({ name: 'a', mtime: new Date('2020-01-02T03:04:05Z'), ...{ pax } }, 'x');
    archive.finalize();
    const input = { Bucket: 'bkt', Key: 'a.tar', Metadata: { 'snowball-auto-extract': 'true' } };
    return server.s3(keys).send(new PutObjectCommand({ ...input, Body: await buffer(archive) }));
  };
  const VersionId = '3f0c2b1e-0000-4000-8000-000000000000';
  await upload(user, { 'minio.metadata.X-Amz-Tagging': 'public=no' });
  for (const pax of [
    { 'minio.metadata.X-Amz-Tagging': 'public=yes' },
    { 'minio.metadata.X-Amz-Object-Lock-Legal-Hold': 'ON' },
    { 'minio.versionId': VersionId },
  ])
    await expect(upload(user, pax)).rejects.toMatchObject({ name: 'AccessDenied' });
  await upload(ROOT, { 'minio.versionId': VersionId });
  const version = await server.s3().send(new GetObjectCommand({ Bucket: 'bkt', Key: 'a', VersionId }));
  expect(version.LastModified).toEqual(new Date('2020-01-02T03:04:05Z'));
});
