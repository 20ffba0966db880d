import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { driveArguments, rootKeys, withFiles } from '../../../src/server/main/settings/index.js';
import { splitWords } from '../../../src/shared/service/words.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'mts-environment-test-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

describe('the file that MINIO_CONFIG_ENV_FILE names', () => {
  it('overrides variables and secret files, as in MinIO', async () => {
    const environment = {
      MINIO_CONFIG_ENV_FILE: file(
        'config.env',
        '# settings\n\nexport MINIO_ROOT_USER="from file"\nMINIO_ROOT_PASSWORD=\'pass=word #1\'\n',
      ),
      MINIO_ROOT_USER: 'typed',
      MINIO_ROOT_PASSWORD: 'typed-password',
      MINIO_ROOT_USER_FILE: file('user', 'secret-user'),
      MINIO_REGION: 'eu-1',
    };
    expect(await rootKeys(environment)).toMatchObject({ accessKey: 'from file', secretKey: 'pass=word #1' });
    expect(await withFiles(environment)).toMatchObject({ MINIO_REGION: 'eu-1' });
  });

  it.each([
    ['with line ends of Windows', 'MINIO_REGION=a\r\nMINIO_DOMAIN=b\r\n'],
    ['with a byte-order mark', '\uFEFFMINIO_REGION=a\nMINIO_DOMAIN=b'],
    ['in UTF-16', Buffer.from('\uFEFFMINIO_REGION=a\r\nMINIO_DOMAIN=b', 'utf16le')],
  ])('is read correctly as %s', async (_, content) => {
    expect(await withFiles({ MINIO_CONFIG_ENV_FILE: file('windows', content) })).toMatchObject({
      MINIO_REGION: 'a',
      MINIO_DOMAIN: 'b',
    });
  });

  it.each([
    ['eu # a comment', 'eu'],
    ['"e #u"\t# a "comment"', 'e #u'],
    ['e#u', 'e#u'],
    [' # a comment', ''],
  ])('may have a comment after a value, but # inside quotes or a word is literal: %j', async (text, value) => {
    const environment = await withFiles({ MINIO_CONFIG_ENV_FILE: file('comments', `MINIO_REGION=${text}\n`) });
    expect(environment['MINIO_REGION']).toBe(value);
  });

  it.each([
    ['a line that sets nothing', 'MINIO_REGION=a\nMINIO_ROOT_USER admin\n', 'line 2'],
    ['blanks around the equals sign', 'MINIO_ROOT_USER = admin\n', 'line 1'],
    ['a quote that does not end', 'MINIO_ROOT_USER="admin # the boss\n', 'MINIO_ROOT_USER'],
    ['bytes that are no text', Buffer.from([0x4d, 0xe9, 0x3d]), 'UTF-8'],
  ])('is refused, with the cause, if it is malformed: %s', async (_, content, words) => {
    await expect(withFiles({ MINIO_CONFIG_ENV_FILE: file('bad', content) })).rejects.toThrow(words);
  });
});

describe('a missing environment file', () => {
  it('is refused, whichever variable names it', async () => {
    for (const name of [
      'MINIO_CONFIG_ENV_FILE',
      'MINIO_ROOT_USER_FILE',
      'MINIO_ROOT_PASSWORD_FILE',
      'MINIO_ACCESS_KEY_FILE',
      'MINIO_SECRET_KEY_FILE',
      'MINIO_KMS_SECRET_KEY_FILE',
    ])
      await expect(withFiles({ [name]: join(folder, 'none') })).rejects.toThrow(name);
  });

  it("is ignored if only MinIO's container image names it and credentials are set, and never causes the default credentials to be used", async () => {
    const image = {
      MINIO_ACCESS_KEY_FILE: 'access_key',
      MINIO_SECRET_KEY_FILE: 'secret_key',
      MINIO_ROOT_USER_FILE: 'access_key',
      MINIO_ROOT_PASSWORD_FILE: 'secret_key',
      MINIO_KMS_SECRET_KEY_FILE: 'kms_master_key',
      MINIO_CONFIG_ENV_FILE: 'config.env',
    };
    const keys = { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'operator123' };
    expect(await rootKeys({ ...image, ...keys })).toMatchObject({ accessKey: 'operator' });
    await expect(rootKeys(image)).rejects.toThrow('the default credentials');
  });
});

it('finds container secrets by their file names', async () => {
  file('access_key', 'contained\n');
  expect(await withFiles({ MINIO_ROOT_USER_FILE: 'access_key' }, folder)).toMatchObject({
    MINIO_ROOT_USER: 'contained',
  });
});

it.each(['my admin', 'corp/admin'])('the root user name "%s" is accepted, as by MinIO', async (user) => {
  expect(await rootKeys({ MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: 'operator123' })).toMatchObject({
    accessKey: user,
  });
});

describe('splitting an environment variable into words', () => {
  it.each([
    ['--address="127.0.0.1:0" --console-address=":9001"', ['--address=127.0.0.1:0', '--console-address=:9001']],
    ["--certs-dir='/my certs' -q", ['--certs-dir=/my certs', '-q']],
    ['/mnt/my\\ disk /b', ['/mnt/my disk', '/b']],
    ['/mnt/"a b"/c', ['/mnt/a b/c']],
    ['C:\\data it"s', ['C:\\data', 'it"s']],
  ])('honours quotes and escaped spaces, and keeps other backslashes: %s', (text, words) =>
    expect(splitWords(text)).toEqual(words),
  );

  it('does not treat a trailing comment as drives', () => {
    expect(() => driveArguments([], { MINIO_VOLUMES: '/mnt/a # main disk' })).toThrow('"# main disk"');
  });

  it('yields the drives if the command line names none: from MINIO_ARGS, else MINIO_VOLUMES, else MINIO_ENDPOINTS', () => {
    const environment = { MINIO_ENDPOINTS: '/e', MINIO_VOLUMES: '/v', MINIO_ARGS: '/a' };
    expect(driveArguments(['/typed'], environment)).toEqual(['/typed']);
    expect(driveArguments([], environment)).toEqual(['/a']);
    expect(driveArguments([], { ...environment, MINIO_ARGS: '' })).toEqual(['/v']);
    expect(driveArguments([], { MINIO_ENDPOINTS: '/e' })).toEqual(['/e']);
  });
});
