// @module-tag long
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { HeadObjectCommand, ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { describe, expect, it, onTestFinished } from 'vitest';

import { patterned } from '../../support/clients/tree.js';
import { MTS, stagedOn } from '../../support/servers/server-process.js';
import { policyOf, ROOT } from '../../support/servers/access-fixture.js';
import { MIB, Session, startSftp, statusOf, testFolder } from '../../support/servers/sftp-fixture.js';
import { runClient } from '../../support/clients/openssh.js';
import { Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

const PATIENT = { timeout: WAIT_MS };
const KMS = { MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}` };
const WRITE_AND_CREATE = 2 | 8;
const allow = (Action: string | string[], path = '*'): object => ({
  Effect: 'Allow',
  Action,
  Resource: `arn:aws:s3:::${path}`,
});

describe('over SFTP, as over S3,', () => {
  it('transfers are audited and send events', async () => {
    const received: Record<string, unknown>[] = [];
    const hook = createServer((request, response) => {
      void json(request)
        .then(
          (record) => received.push(record as Record<string, unknown>),
          () => undefined,
        )
        .then(() => response.end());
    });
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void hook.close());
    const url = `http://127.0.0.1:${(hook.address() as AddressInfo).port}`;
    const server = await startSftp({
      MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT: url,
      MINIO_NOTIFY_WEBHOOK_ENABLE: 'on',
      MINIO_NOTIFY_WEBHOOK_ENDPOINT: url,
    });
    const events = '<Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>';
    const body = `<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::_:webhook</Queue>${events}</QueueConfiguration></NotificationConfiguration>`;
    expect(await server.status(ROOT, 'PUT', '/docs?notification', { body })).toBe(200);
    const session = await Session.open(server, await server.addUser('ada', allow('s3:*')), {
      localAddress: '127.0.0.2',
    });
    for (const size of [5, 2 * MIB]) {
      await session.call('writeFile', 'docs/a', patterned(size, 1));
      await session.text('docs/a');
      for (const api of [
        { name: 'PutObject', rx: size },
        { name: 'GetObject', tx: size },
      ]) {
        const record = {
          accessKey: 'ada',
          remotehost: '127.0.0.2',
          userAgent: 'mts-sftp',
          api: expect.objectContaining({ ...api, statusCode: 200 }) as unknown,
        };
        await expect.poll(() => received, PATIENT).toContainEqual(expect.objectContaining(record));
      }
    }
    await session.call('rename', 'docs/a', 'docs/b');
    await expect
      .poll(() => received.flatMap(({ EventName }) => (EventName as string | undefined) ?? []).sort(), PATIENT)
      .toEqual(['s3:ObjectCreated:Copy', 's3:ObjectCreated:Put', 's3:ObjectCreated:Put', 's3:ObjectRemoved:Delete']);
  });

  it(
    "uploads and renames are replicated, and a rename keeps the object's website redirect location",
    { tags: ['soak'] },
    async () => {
      const [server, target] = [await startSftp(), await startSftp()];
      const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
      for (const one of [server, target]) await one.status(ROOT, 'PUT', '/docs?versioning', { body });
      const withKeys = (url: string): string => url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`);
      const words = ['replicate', 'add', 'srv/docs', '--priority=1', `--remote-bucket=${withKeys(target.url)}/docs`];
      expect(
        await runClient(process.execPath, [MTS, ...words], { HOME: testFolder(), MC_HOST_srv: withKeys(server.url) }),
      ).toMatchObject({ isOk: true });
      const [session, replica] = [await Session.open(server), await Session.open(target)];
      await session.call('writeFile', 'docs/large', patterned(2 * MIB, 1));
      await server.status(ROOT, 'PUT', '/docs/a', { headers: { 'x-amz-website-redirect-location': '/new' } });
      await session.call('rename', 'docs/a', 'docs/b');
      await expect.poll(() => replica.names('docs'), PATIENT).toEqual(['b', 'large']);
      expect(await target.s3().send(new HeadObjectCommand({ Bucket: 'docs', Key: 'b' }))).toMatchObject({
        WebsiteRedirectLocation: '/new',
      });
    },
  );

  it('the quota counts uploads of unknown size, and a rename that exceeds it keeps the source', async () => {
    const server = await startSftp();
    await server.admin('PUT', 'set-bucket-quota?bucket=docs', { quota: 6 * MIB, quotatype: 'hard' });
    const session = await Session.open(server);
    const put = (name: string, size: number): Promise<void> =>
      session.call('writeFile', `docs/${name}`, Buffer.alloc(size));
    await expect(put('a', 6 * MIB + 1)).rejects.toThrow(/QuotaExceeded/);
    await expect(session.write(await session.openFile('docs/z', 'w'), 0, Buffer.alloc(12 * MIB))).rejects.toThrow(
      /QuotaExceeded/,
    );
    await put('a', 5 * MIB);
    await put('a', 6 * MIB);
    await expect(put('b', 1)).rejects.toThrow(/QuotaExceeded/);
    await expect(session.call('rename', 'docs/a', 'docs/b')).rejects.toThrow(/QuotaExceeded/);
    expect(await session.names('docs')).toEqual(['a']);
  });

  it('default encryption, compression and retention apply, and a rename keeps the encryption', async () => {
    const server = await startSftp({
      ...KMS,
      MINIO_COMPRESSION_ENABLE: 'on',
      MINIO_COMPRESSION_ALLOW_ENCRYPTION: 'on',
      MINIO_SITE_REGION: 'us-east-1',
    });
    await server.status(ROOT, 'PUT', '/vault', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
    await server.status(ROOT, 'PUT', '/vault?object-lock', {
      body: '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>',
    });
    await server.status(ROOT, 'PUT', '/vault?encryption', {
      body: '<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>key</KMSMasterKeyID></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>',
    });
    const [session, s3, bytes] = [await Session.open(server), server.s3(), patterned(3 * MIB + 1, 2)];
    const head = (Bucket: string, Key: string): Promise<object> => s3.send(new HeadObjectCommand({ Bucket, Key }));
    await session.call('writeFile', 'vault/a.txt', bytes);
    expect(await head('vault', 'a.txt')).toMatchObject({
      ServerSideEncryption: 'aws:kms',
      ObjectLockMode: 'COMPLIANCE',
      ContentType: 'text/plain',
    });
    await session.call('rename', 'vault/a.txt', 'docs/a.html');
    expect(await head('docs', 'a.html')).toMatchObject({ ServerSideEncryption: 'aws:kms', ContentType: 'text/html' });
    expect(bytes.equals(await session.call('readFile', 'docs/a.html'))).toBe(true);
    expect((await s3.send(new ListObjectVersionsCommand({ Bucket: 'vault' }))).Versions).toHaveLength(1);

    await server.status(ROOT, 'PUT', '/docs/m.txt', {
      headers: { 'content-type': 'text/plain', 'x-amz-meta-a': 'b', 'x-amz-tagging': 'c=d' },
    });
    await session.call('rename', 'docs/m.txt', 'docs/n');
    expect(await head('docs', 'n')).toMatchObject({ Metadata: { a: 'b' }, TagCount: 1 });
  });
});

describe('a revocation', () => {
  it('of a permission denies further reads and the completion of uploads on files that are already open', async () => {
    const server = await startSftp();
    const session = await Session.open(server, await server.addUser('ada', allow('s3:*')));
    await session.call('writeFile', 'docs/a', 'secret');
    const [reading, small, large] = [
      await session.openFile('docs/a', 'r'),
      await session.openFile('docs/b', 'w'),
      await session.openFile('docs/c', 'w'),
    ];
    await session.write(large, 0, Buffer.alloc(2 * MIB));
    await server.admin('PUT', 'add-canned-policy?name=ada', policyOf(allow('s3:ListBucket')));
    expect(await statusOf(session.read(reading, 0, 6))).toBe('denied');
    for (const handle of [small, large]) expect(await session.status('close', handle)).toBe('denied');
    expect(await (await Session.open(server)).names('docs')).toEqual(['a']);
  });

  it('of credentials ends idle sessions and discards their uploads', async () => {
    const server = await startSftp();
    const sessions: Session[] = [];
    for (const name of ['ada', 'bob', 'eve']) {
      const session = await Session.open(server, await server.addUser(name, allow('s3:*')));
      await session.write(await session.openFile(`docs/${name}`, 'w'), 0, Buffer.alloc(2 * MIB));
      sessions.push(session);
    }
    await server.admin('PUT', 'set-user-status?accessKey=ada&status=disabled');
    await server.admin('PUT', 'add-user?accessKey=bob', { secretKey: 'another-secret', status: 'enabled' });
    await server.admin('DELETE', 'remove-user?accessKey=eve');
    await Promise.all(sessions.map(({ closed }) => closed));
    await expect.poll(() => stagedOn([server.drive]), PATIENT).toEqual([]);
    expect(await (await Session.open(server)).names('docs')).toEqual([]);
  });
});

it('the SFTP server refuses file operations that objects cannot support, and leaves the file unchanged', async () => {
  const server = await startSftp();
  const session = await Session.open(server);
  await session.call('writeFile', 'docs/d/a', 'original');
  expect(readdirSync(join(server.drive, 'docs/d/a'))).toEqual(['xl.meta']);
  await session.call('mkdir', 'empty');
  for (const [expected, method, ...args] of [
    ['unsupported', 'open', 'docs/d/a', 'a'],
    ['unsupported', 'open', 'docs/d/a', 'r+'],
    ['unsupported', 'symlink', 'docs/d/a', 'docs/b'],
    ['unsupported', 'readlink', 'docs/d/a'],
    ['unsupported', 'setstat', 'docs/d/a', { size: 2 }],
    ['unsupported', 'rename', 'docs', 'other'],
    ['failure', 'open', 'docs/d/a', 'wx'],
    ['failure', 'open', 'docs/d', 'w'],
    ['failure', 'open', 'new-bucket', 'w'],
    ['failure', 'open', 'docs', 'r'],
    ['failure', 'unlink', 'empty'],
    ['failure', 'unlink', 'docs/d'],
    ['failure', 'rmdir', 'docs'],
    ['failure', 'rmdir', 'docs/d/a'],
    ['failure', 'mkdir', 'docs/d/a'],
    ['failure', 'rename', 'docs/d', 'docs/d/e'],
    ['failure', 'ext_openssh_rename', 'docs/d/a', 'docs/d'],
    ['failure', 'stat', `docs/${'x/'.repeat(3000)}`],
    ['missing', 'rename', 'docs/d/a', 'absent/a'],
    ['missing', 'open', 'absent/a', 'w'],
    ['missing', 'open', 'docs/../../.minio.sys/format.json', 'r'],
    ['missing', 'open', 'minio/admin/v3/info', 'r'],
    ['missing', 'chmod', 'docs/absent', 0o600],
    ['ok', 'chmod', 'docs/d/a', 0o600],
  ] as const)
    expect(await session.status(method, ...args), JSON.stringify([method, args])).toBe(expected);
  for (const offset of [3, 8]) {
    const handle = await session.openFile('docs/d/a', WRITE_AND_CREATE);
    expect(await statusOf(session.write(handle, offset, 'x'))).toBe('unsupported');
    expect(await session.status('close', handle)).toBe('unsupported');
  }
  await session.call('close', await session.openFile('docs/d/a', WRITE_AND_CREATE));
  expect([await session.text('docs/d/a'), await session.names('/')]).toEqual(['original', ['docs/', 'empty/']]);
});

it('if an upload fails only when its file is closed, the SFTP server lets the other open uploads finish and then ends the session', async () => {
  const server = await startSftp();
  const session = await Session.open(server);
  await session.call('writeFile', 'docs/a', 'original');
  const [partial, other] = [await session.openFile('docs/a', WRITE_AND_CREATE), await session.openFile('docs/b', 'w')];
  for (const handle of [partial, other]) await session.write(handle, 0, 'x');
  expect(await session.status('close', partial)).toBe('unsupported');
  await expect(session.openFile('docs/c', 'w')).rejects.toThrow('/docs/a was not stored');
  await Promise.all([once(session.sftp, 'close'), session.call('close', other)]);
  const next = await Session.open(server);
  expect([await next.text('docs/a'), await next.text('docs/b')]).toEqual(['original', 'x']);
});

it('the SFTP server refuses overlapping writes and huge gaps when they are written, and an upload that needs a missing KMS when it is opened', async () => {
  const server = await startSftp(KMS);
  const session = await Session.open(server);
  for (const offset of [9, 11, 2048 * MIB]) {
    const handle = await session.openFile('docs/a', 'w');
    await session.write(handle, 10, 'ab');
    expect(await statusOf(session.write(handle, offset, 'cd'))).toBe('unsupported');
  }
  await server.status(ROOT, 'PUT', '/docs?encryption', {
    body: '<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>',
  });
  await server.restart();
  await expect((await Session.open(server)).openFile('docs/a', 'w')).rejects.toThrow(/KMS/);
});

it('the SFTP server loses no file when a rename races with its reverse or with an upload', async () => {
  const server = await startSftp();
  const [one, other] = [await Session.open(server), await Session.open(server)];
  const contents = async (directory: string): Promise<string[]> =>
    Promise.all((await one.names(directory)).map(async (name) => (await one.text(`${directory}/${name}`)).slice(0, 4)));
  for (let round = 0; round < 5; round++) {
    const [a, b] = [`docs/${round}/a`, `docs/${round}/b`];
    for (const path of [a, b]) await one.call('writeFile', path, 'same');
    await Promise.all([one.status('ext_openssh_rename', a, b), other.status('ext_openssh_rename', b, a)]);
    expect(await contents(`docs/${round}`)).toEqual(['same']);
  }
  await server.status(ROOT, 'PUT', '/docs/race/a', { body: 'old '.repeat(4 * MIB) });
  const handle = await other.openFile('docs/race/a', 'w');
  await other.write(handle, 0, 'new');
  await expect.poll(() => stagedOn([server.drive]), PATIENT).toEqual([]);
  let isDone = false;
  const renamed = one.call('rename', 'docs/race/a', 'docs/race/b').finally(() => (isDone = true));
  await expect.poll(() => isDone || stagedOn([server.drive]).length > 0, { ...PATIENT, interval: 1 }).toBe(true);
  await Promise.all([other.call('close', handle), statusOf(renamed)]);
  expect(await one.text('docs/race/a')).toBe('new');
});

it('the SFTP server lets a user navigate to their home directory without showing other names, and replaces a file whose key is also a prefix', async () => {
  const server = await startSftp();
  await server.status(ROOT, 'PUT', '/docs/eve/secret');
  const listing = { ...allow('s3:ListBucket', 'docs'), Condition: { StringLike: { 's3:prefix': 'ada/*' } } };
  const session = await Session.open(server, await server.addUser('ada', listing, allow('s3:*Object', 'docs/ada/*')));
  expect(await Promise.all(['/', 'docs', 'docs/ada'].map((path) => session.names(path)))).toEqual([
    ['docs/'],
    ['ada/'],
    [],
  ]);
  expect(await session.status('readdir', 'docs/eve')).toBe('denied');
  for (const name of ['a', 'a/b', 'a']) expect(await session.status('writeFile', `docs/ada/${name}`, name)).toBe('ok');
});

it("the SFTP server lists the folders that the user's policies name, as the console does, in addition to the stored folders", async () => {
  const server = await startSftp();
  for (const key of ['home/eve/a', 'home/team/a']) await server.status(ROOT, 'PUT', `/docs/${key}`);
  const patterns = [
    'd*/home/${aws:username}/*',
    'docs/home/team/*',
    'docs/*/drop/in/*.csv',
    'docs/home/x*/*',
    'e/home/e/*',
  ];
  const ada = await server.addUser('ada', allow('s3:ListBucket'), ...patterns.map((one) => allow('s3:PutObject', one)));
  expect(await (await Session.open(server, ada)).names('docs/home')).toEqual(['ada/', 'drop/', 'eve/', 'team/']);
  const visitor = new Visitor(server.consoleUrl);
  await visitor.logIn(ada.accessKey, ada.secretKey);
  expect(await (await visitor.call('admin/mts/folders?bucket=docs&prefix=home/')).json()).toMatchObject({
    prefixes: ['home/ada/', 'home/drop/', 'home/team/'],
  });

  const bob = await Session.open(
    server,
    await server.addUser('bob', allow('s3:PutObject', 'docs/home/t*'), allow('s3:PutObject', '*/buckets*')),
  );
  expect(await bob.status('stat', 'docs/home/team')).toBe('ok');
  for (const path of ['docs/home/eve', '.minio.sys/buckets']) expect(await bob.status('stat', path)).not.toBe('ok');
});

it('the SFTP server never mixes two versions in one download', async () => {
  const server = await startSftp();
  const session = await Session.open(server);
  await server.status(ROOT, 'PUT', '/docs/a', { body: 'a'.repeat(4 * MIB) });
  const handle = await session.openFile('docs/a', 'r');
  await server.status(ROOT, 'PUT', '/docs/a', { body: 'b'.repeat(4 * MIB) });
  await expect(session.read(handle, 4 * MIB - 1, 1)).rejects.toThrow(/was replaced/);
});

it('the SFTP server limits handles, waiting writes, packets, sessions and pending logins', async () => {
  const server = await startSftp();
  const session = await Session.open(server);
  const handle = await session.openFile('docs/a', 'w');
  await session.write(handle, 1, Buffer.alloc(30 * MIB));
  await expect(session.write(handle, 40 * MIB, Buffer.alloc(3 * MIB))).rejects.toThrow(/out of order/);
  for (let count = 1; count < 128; count++) await session.call('opendir', '/');
  await expect(session.call('opendir', '/')).rejects.toThrow(/Too many open files/);
  expect(await session.status('close', handle)).toBe('failure');
  expect(await session.names('docs')).toEqual([]);

  const openChannel = promisify(session.ssh.subsys.bind(session.ssh));
  const channel = await openChannel('sftp');
  channel.resume().write(Buffer.of(0, 4, 0, 1));
  expect(await text(channel.stderr)).toMatch(/must not exceed 262144 bytes/);
  await session.call('realpath', '.');
  for (let count = 1; count < 10; count++) await openChannel('sftp');
  await expect(openChannel('sftp')).rejects.toThrow(/open failure/);

  const dial = (): ReturnType<typeof connect> =>
    connect({ host: '127.0.0.1', port: server.sftpPort, localAddress: '127.0.0.3' }).on('error', () => undefined);
  for (let count = 0; count < 128; count++) await once(dial(), 'data');
  expect(await text(dial())).toBe('');
  expect(await (await Session.open(server)).names('/')).toEqual(['docs/']);
});

it(
  'the SFTP server uploads and renames a file above the 5 GiB limit of a single S3 request',
  { tags: ['soak'], timeout: 3_600_000 },
  async () => {
    const session = await Session.open(await startSftp({ MINIO_COMPRESSION_ENABLE: 'on' }));
    const [handle, piece, size] = [await session.openFile('docs/a.txt', 'w'), Buffer.alloc(16 * MIB), 5 * 1024 * MIB];
    for (let at = 0; at < size; at += piece.length) await session.write(handle, at, piece);
    await session.write(handle, size, 'end');
    await session.call('close', handle);
    await session.call('rename', 'docs/a.txt', 'docs/b.txt');
    expect(String(await session.read(await session.openFile('docs/b.txt', 'r'), size, 9))).toBe('end');
  },
);
