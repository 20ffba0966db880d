/** What the CLI and a one-node server must do on every platform. The tests build on each other. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join, sep } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../servers/server-process.js';
import { reservePort } from '../ports.js';
import type { Host, Started } from '../release/host.js';
import { WAIT_MS } from '../wait.js';

type Digests = Record<string, string>;

const Bucket = 'files';
const md5 = (bytes: Uint8Array | string): string => createHash('md5').update(bytes).digest('hex');
const NOT_ON_WINDOWS = ['a:b', 'C:/x', 'a\\b', 'what?', 'x/NUL', 'con.txt', 'COM1/x', 'end.', 'end /x', 'a|b', 'a*'];

function write(file: string, content: string | Buffer): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
}

function filesIn(folder: string): Digests {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => statSync(join(folder, name)).isFile());
  return Object.fromEntries(files.map((name) => [name.replaceAll(sep, '/'), md5(readFileSync(join(folder, name)))]));
}

const clientOf = (endpoint: string): S3 =>
  new S3({
    endpoint,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });

async function objectsIn(s3: S3, Prefix: string): Promise<Digests> {
  const found: Digests = {};
  for (const { Key } of (await s3.listObjectsV2({ Bucket, Prefix })).Contents ?? [])
    found[Key!.slice(Prefix.length)] = md5(await (await s3.getObject({ Bucket, Key })).Body!.transformToByteArray());
  return found;
}

/** A server with keys that only AWS would store. Each object contains `x`. */
async function serveKeys(keys: readonly string[]): Promise<{ readonly url: string } & Disposable> {
  const entries = keys
    .toSorted()
    .map((key) => `<Key>${key}</Key><Size>1</Size><LastModified>2024-01-01T00:00:00Z</LastModified>`)
    .map((entry) => `<Contents>${entry}<ETag>"${md5('x')}"</ETag></Contents>`);
  const listing = `<ListBucketResult><IsTruncated>false</IsTruncated>${entries.join('')}</ListBucketResult>`;
  const server = createServer(({ url = '' }, response) => {
    const body = url.includes('?location') ? '<LocationConstraint/>' : url.includes('list-type') ? listing : 'x';
    const modified = 'Mon, 01 Jan 2024 00:00:00 GMT';
    response.writeHead(200, { etag: `"${md5('x')}"`, 'content-length': body.length, 'last-modified': modified });
    response.end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, [Symbol.dispose]: () => server.close() };
}

export function testPlatform(host: Host): void {
  const { mts, failing } = host;
  const { platform } = host.options;
  const absolute = (path: string): string => host.typed(host.at(path));
  let url: string, server: Started, s3: S3;

  beforeAll(async () => {
    const address = `127.0.0.1:${await reservePort()}`;
    s3 = clientOf((url = `http://${address}`));
    server = host.start([...host.options.mts, 'server', '--address', address, absolute('drive{1...4}')]);
    await vi.waitUntil(() => server.child.exitCode !== null || server.output().includes(url), WAIT_MS);
    expect(server.child.exitCode, server.output()).toBeNull();
    await mts('alias', 'set', 'srv', url, ACCESS_KEY, SECRET_KEY);
    await s3.createBucket({ Bucket });
  });
  afterAll(() => host.close());

  it('mirrors a tree up and down, also after changes', async () => {
    const directories = fc.array(fc.constantFrom('a', 'with space', 'Über', '日本', '.git', '50%', 'console'), {
      maxLength: 3,
    });
    for (const [index, path] of fc.sample(directories, 12).entries())
      write(host.at('tree', ...path, `${index}.bin`), randomBytes(index ** 5));
    write(host.at('tree', 'long'.repeat(40), 'path'.repeat(40), 'file'), 'beyond MAX_PATH');
    write(host.at('tree/large'), randomBytes(20e6));
    write(host.at('tree/old/deep/file'), randomBytes(1e6));
    const mirror = async (source: string, target: string): Promise<void> => {
      await mts('mirror', '--overwrite', '--remove', source, host.typed('srv/files/tree'));
      expect(await objectsIn(s3, 'tree/')).toEqual(filesIn(host.at('tree')));
      await mts('mirror', '--overwrite', '--remove', 'srv/files/tree', target);
      expect(filesIn(host.at('copy'))).toEqual(filesIn(host.at('tree')));
    };
    await mirror(host.typed('./tree/'), absolute('copy'));
    write(host.at('tree/large'), randomBytes(2e6));
    rmSync(host.at('tree/old'), { recursive: true });
    write(host.at('tree/old'), 'a file in place of a directory');
    await mirror(`${platform === 'win32' ? '\\\\?\\' : ''}${absolute('tree')}`, host.typed('./copy'));
  });

  it('names objects after the last element of a local path, and moves them back', async () => {
    write(host.at('one/two/three/file'), 'x');
    await mts('cp', '-r', absolute('one/two'), host.typed('one/two/'), absolute('one/two/three/file'), 'srv/files/cp/');
    const expected = { file: md5('x'), 'three/file': md5('x'), 'two/three/file': md5('x') };
    expect(await objectsIn(s3, 'cp/')).toEqual(expected);
    await mts('mv', '-r', 'srv/files/cp/', host.typed('./moved/'));
    expect([filesIn(host.at('moved')), await objectsIn(s3, 'cp/')]).toEqual([expected, {}]);
  });

  it('pipes binary data', async () => {
    const content = Buffer.concat([Buffer.from('\r\n\n\x1a\0'), randomBytes(1e6)]);
    write(host.at('piped'), content);
    await host.script(`mts(['pipe', 'srv/files/pipe/a'], fs.readFileSync('piped'));
      fs.writeFileSync('printed', mts(['cat', 'srv/files/pipe/a']));`);
    expect(await objectsIn(s3, 'pipe/')).toEqual({ a: md5(content) });
    expect(md5(readFileSync(host.at('printed')))).toBe(md5(content));
  });

  it('follows a rename that changes only letter case', async () => {
    write(host.at('cased/Docs/a'), 'a');
    write(host.at('cased/Readme'), 'r');
    write(host.at('stale/docs/a'), 'old');
    write(host.at('stale/README'), 'old');
    await mts('mirror', '--remove', 'cased', 'stale');
    expect(filesIn(host.at('stale'))).toEqual(filesIn(host.at('cased')));
  });

  it('refuses to download a key to a path outside the target directory or under an altered file name', async () => {
    const escaping = ['../up', 'a/../../up', '/root'];
    using odd = await serveKeys([...escaping, '..\\up', ...NOT_ON_WINDOWS, 'plain']);
    await mts('alias', 'set', '--api', 'S3v4', 'odd', odd.url, ACCESS_KEY, SECRET_KEY);
    const saved = platform === 'win32' ? ['plain'] : ['..\\up', ...NOT_ON_WINDOWS, 'plain'];
    for (const command of [['cp', '-r'], ['mirror']]) {
      await failing(...command, 'odd/keys/', absolute(`${command[0]}/target`));
      expect(Object.keys(filesIn(host.at(command[0]!))).sort()).toEqual(saved.map((key) => `target/${key}`).sort());
    }
    if (platform === 'win32') expect(await failing('cp', 'odd/keys/a:b', '.')).toContain('does not allow ":"');
  });

  it('serves the console, and stores users', async () => {
    const page = await fetch(url, { headers: { accept: 'text/html', 'user-agent': 'Mozilla/5.0' } });
    expect(await page.text()).toContain('<script');
    await mts('admin', 'user', 'add', 'srv', 'reader', 'reader-secret');
    expect(await mts('admin', 'user', '--help')).toContain('USAGE');
  });

  it('starts and closes a server with startServer', async () => {
    const library = JSON.stringify(host.typed(join(import.meta.dirname, '../../../bin/require.js')));
    const output = await host.script(`require(${library}).startServer().then((server) =>
      http.get(server.url + '/minio/health/cluster', { agent: false }, (response) =>
        server.close().then(() => console.log('closed after ' + response.resume().statusCode))));`);
    expect(output).toContain('closed after 200');
    expect(output.includes('development and tests only')).toBe(platform === 'win32');
  });

  if (platform === 'win32') {
    it('says that the server is for development, and refuses keys that NTFS cannot store', async () => {
      expect(server.output()).toContain('development and tests only');
      for (const Key of [...NOT_ON_WINDOWS, '..\\other\\x', 'TREE/large', 'tree/large/xl.meta/x'])
        await expect(s3.putObject({ Bucket, Key, Body: 'x' }), Key).rejects.toMatchObject({
          $metadata: { httpStatusCode: 400 },
        });
      await expect(s3.createBucket({ Bucket: 'nul' })).rejects.toMatchObject({ name: 'InvalidBucketName' });
      await expect(s3.getObject({ Bucket, Key: 'tree/LARGE' })).rejects.toMatchObject({ name: 'NoSuchKey' });
      expect(await objectsIn(s3, 'tree\\')).toEqual({});
    });

    it('replaces a read-only file on download, but fails on a file that another program keeps open and leaves it unchanged', async () => {
      const output = await host.script(`fs.mkdirSync('held');
        fs.writeFileSync('held/locked', 'old', { mode: 0o444 });
        mts(['cp', 'srv/files/pipe/a', 'held/locked']);
        fs.writeSync(fs.openSync('held/open', 'w'), 'old');
        assert.throws(() => mts(['cp', 'srv/files/pipe/a', 'held/open']));`);
      expect(output).toContain('is open in another program');
      expect(filesIn(host.at('held'))).toEqual({ locked: md5(readFileSync(host.at('piped'))), open: md5('old') });
    });

    it("reads mc's aliases, and completes paths for PowerShell", async () => {
      const config = { version: '10', aliases: { theirs: { url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY } } };
      write(host.at('profile/mc/config.json'), JSON.stringify(config));
      const output = await host.script(`process.env.USERPROFILE = path.resolve('profile');
        console.log(String(mts(['autocomplete', 'words', 'powershell', '--url-encoded', 'mts%20ls%20theirs%5Cfi'])));`);
      expect(output).toContain('theirs%2Ffiles%2F');
    });
  }

  it('after a kill, another server opens the drives, heals the missed write, and serves the same objects and users', async () => {
    const format = host.at('drive4/.minio.sys/format.json');
    const identity = readFileSync(format);
    write(format, 'unreadable');
    const upload = { Bucket, Key: 'parts' };
    const { UploadId } = await s3.createMultipartUpload(upload);
    const { ETag } = await s3.uploadPart({ ...upload, UploadId, PartNumber: 1, Body: randomBytes(1e6) });
    await s3.completeMultipartUpload({ ...upload, UploadId, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } });
    const objects = await objectsIn(s3, '');
    expect(server.output()).not.toMatch(/native modules|EPERM|EBUSY/);
    server.child.kill('SIGKILL');
    await server.exited;
    write(format, identity);
    for (const number of [1, 2, 3, 4]) renameSync(host.at(`drive${number}`), host.at(`disk${number}`));

    await using next = await ServerProcess.start([host.at('disk{1...4}')], { MTS_REQUEST_WORKERS: '1' });
    await expect.poll(() => existsSync(host.at('disk4/files/parts/xl.meta')), { timeout: WAIT_MS }).toBe(true);
    expect(await objectsIn(clientOf(next.url), '')).toEqual(objects);
    await next.mts('admin', 'user', 'info', 'srv', 'reader');
  });
}
