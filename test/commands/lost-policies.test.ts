/** @module-tag long */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { sdkOf } from '../support/backups/programs.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

const DENY = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Deny', Action: ['s3:*'], Resource: ['arn:aws:s3:::data/secret'] }],
};

it('the server denies only the users of a lost policy or attachment, until it is restored or acknowledged', async () => {
  using folder = temporaryFolder('lost-policies');
  const root = String(folder);
  await using server = await ServerProcess.start([join(root, 'd{1...4}')], {
    MINIO_CI_CD: '1',
    MTS_REQUEST_WORKERS: '1',
  });
  const mts = (line: string): Promise<void> => server.mts(...line.split(' '));
  const s3 = sdkOf({ url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const read = (user: string, Key = 'open'): Promise<string> =>
    sdkOf({ url: server.url, accessKey: user, secretKey: 'password' })
      .getObject({ Bucket: 'data', Key })
      .then(({ Body }) => Body!.transformToString(), String);
  await s3.createBucket({ Bucket: 'data' });
  for (const Key of ['open', 'secret']) await s3.putObject({ Bucket: 'data', Key, Body: Key });
  const file = join(root, 'deny.json');
  writeFileSync(file, JSON.stringify(DENY));
  const users = ['removed', 'corrupt', 'detached', 'intact'];
  for (const user of users) {
    await mts(`admin policy create srv ${user} ${file}`);
    await mts(`admin user add srv ${user} password`);
    await mts(`admin policy attach srv ${user} --user ${user}`);
  }
  await mts(`admin group add srv staff ${users.join(' ')}`);
  await mts('admin policy attach srv readwrite --group staff');
  await server.end();
  for (const iam of [1, 2, 3].map((number) => join(root, `d${number}/.minio.sys/config/iam`))) {
    rmSync(join(iam, 'policies/removed'), { recursive: true });
    rmSync(join(iam, 'policydb/users/detached.json'), { recursive: true });
    writeFileSync(join(iam, 'policies/corrupt/policy.json/xl.meta'), 'damaged');
  }
  await server.start();

  expect(await Promise.all(users.map((user) => read(user)))).toEqual([
    expect.stringMatching(/AccessDenied.*"removed".*policy create.*--acknowledge/),
    expect.stringMatching(/AccessDenied.*"corrupt"/),
    expect.stringMatching(/AccessDenied.*policy attach/),
    'open',
  ]);
  await expect(mts('heal -r srv')).rejects.toThrow(/Lost:\t3 versions/);
  await mts(`admin policy create srv corrupt ${file}`);
  await mts('admin policy attach srv detached --user detached');
  for (const user of ['corrupt', 'detached'])
    expect([await read(user), await read(user, 'secret')]).toEqual(['open', expect.stringContaining('Access Denied')]);
  await server.end();
  rmSync(join(root, 'd4'), { recursive: true });
  await server.start();
  expect([await read('removed'), await read('intact')]).toEqual([expect.stringContaining('is lost'), 'open']);
  await expect(mts(`admin cluster iam export srv --output ${join(root, 'iam.zip')}`)).rejects.toThrow(
    /removed\/policy.json is lost/,
  );
  await mts('cluster losses --acknowledge --yes srv/.minio.sys/config/iam/policies/removed/policy.json');
  expect(await read('removed', 'secret')).toBe('secret');
  await mts('cluster losses srv');
});
