// @module-tag long
/** Aliases whose credentials come from the AWS SDK. Every endpoint is on loopback, and instance metadata is disabled. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { parseAlias } from '../../src/shared/client/index.js';
import { shareDownload } from '../../src/cli/operations/objects/share.js';
import { answer, withServer, type ReceivedRequest } from '../support/doubles/fake-server.js';
import { ended, Harness, type Ended } from '../support/clients/cp-harness.js';

const NO_METADATA = { AWS_EC2_METADATA_DISABLED: 'true' };

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
  await h.put('a.txt', 'hello');
});
afterAll(() => h[Symbol.asyncDispose]());

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_CONFIG_FILE', h.path('.aws/config'));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', h.path('.aws/credentials'));
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

const run = (words: string[], env = {}): Promise<Ended> => ended(h.spawn(words, { ...NO_METADATA, ...env }));
const keyOf = ({ headers }: ReceivedRequest): string | undefined =>
  /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1];
const PROVIDED = { accessKey: '', secretKey: '', credentialProvider: 'aws' } as const;

test('an alias with a profile stores no credentials, and works for objects and for encrypted admin calls', async () => {
  const { url, accessKey, secretKey } = h.server;
  h.file('.aws/credentials', `[backup]\naws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n`);
  expect(await run(['alias', 'set', 'aws', url, '--aws-profile', 'backup'])).toMatchObject({ code: 0, stderr: '' });
  const { version, aliases } = JSON.parse(readFileSync(join(h.configDir, 'config.json'), 'utf8')) as {
    version: string;
    aliases: Record<string, unknown>;
  };
  expect([version, aliases['aws']]).toEqual([
    '10',
    { url, ...PROVIDED, awsProfile: 'backup', api: 's3v4', path: 'auto' },
  ]);
  expect(await run(['cat', 'aws/bkt/a.txt'])).toMatchObject({ code: 0, stdout: 'hello', stderr: '' });
  expect(await run(['admin', 'user', 'add', 'aws', 'ann', 'a-long-secret'])).toMatchObject({ code: 0, stderr: '' });
});

test.each([
  [{ credentialProvider: 'aws' }, 'FROMENV'],
  [{}, undefined],
] as const)(
  'an alias without keys signs with AWS_ACCESS_KEY_ID only if its credentialProvider is aws: %j',
  async (fields, expected) => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'FROMENV');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
    await withServer(
      [answer(200)],
      async (s3, asked) => {
        await s3.headBucket('bkt');
        expect(asked.map(keyOf)).toEqual([expected]);
      },
      { accessKey: '', secretKey: '', ...fields },
    );
  },
);

test('a missing profile fails without a request, although other credentials exist', async () => {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'FROMENV');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
  await withServer(
    [answer(200)],
    async (s3, asked) => {
      await expect(s3.headBucket('bkt')).rejects.toThrow(/^No AWS credentials for the alias `x`: .*absent/);
      expect(asked).toEqual([]);
    },
    { ...PROVIDED, awsProfile: 'absent' },
  );
});

test('the credentials of an assumed role are reused, are renewed before they expire, and limit the lifetime of a presigned URL', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  let issued = 0;
  const assumeRole: Parameters<typeof withServer>[0][number] = (_asked, response) => {
    issued += 1;
    response.end(
      `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ROLE${issued}</AccessKeyId>` +
        `<SecretAccessKey>secret</SecretAccessKey><SessionToken>token${issued}</SessionToken>` +
        `<Expiration>${new Date(Date.now() + 3_600_000).toISOString()}</Expiration>` +
        '</Credentials></AssumeRoleResult></AssumeRoleResponse>',
    );
  };
  await withServer([assumeRole], async (sts, stsAsked) => {
    vi.stubEnv('AWS_ENDPOINT_URL_STS', sts.alias.url);
    h.file(
      '.aws/config',
      '[profile base]\naws_access_key_id=BASE\naws_secret_access_key=secret\n' +
        '[profile role]\nrole_arn=arn:aws:iam::123456789012:role/backup\nsource_profile=base\n',
    );
    await withServer(
      [answer(200)],
      async (s3, asked) => {
        await Promise.all([s3.headBucket('bkt'), s3.headBucket('bkt')]);
        expect([stsAsked.map(keyOf), asked.map(keyOf)]).toEqual([['BASE'], ['ROLE1', 'ROLE1']]);
        expect(shareDownload(s3, { bucket: 'bkt', key: 'k' }, 86_400_000).share).toContain('X-Amz-Expires=3600&');
        vi.setSystemTime(Date.now() + 3_570_000);
        await s3.headBucket('bkt');
        expect(asked.at(-1)?.headers['x-amz-security-token']).toBe('token2');
      },
      { ...PROVIDED, awsProfile: 'role' },
    );
  });
});

test.each([{ credentialProvider: 'aws', accessKey: 'key' }, { awsProfile: 'backup' }, { credentialProvider: 'gcp' }])(
  'a stored alias is refused if its credentialProvider is unknown, is combined with an access key, or is missing for its awsProfile: %j',
  (fields) => {
    expect(() => parseAlias('x', { url: 'http://localhost', ...fields }, '', 'It')).toThrow('"credentialProvider"');
  },
);

test('credentials in environment variables override AWS_PROFILE, and the setting names of a profile may be in upper case', async () => {
  const { url, accessKey, secretKey } = h.server;
  const keys = `AWS_ACCESS_KEY_ID=${accessKey}\nAWS_SECRET_ACCESS_KEY=${secretKey}\n`;
  h.file('.aws/credentials', `[upper]\n${keys}[wrong]\naws_access_key_id=a\naws_secret_access_key=b\n`);
  const ok = { code: 0, stderr: '' };
  expect(await run(['alias', 'set', 'chain', url, '--aws-credentials'], { AWS_PROFILE: 'upper' })).toMatchObject(ok);
  const env = { AWS_PROFILE: 'wrong', AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey };
  expect(await run(['ls', 'chain'], env)).toMatchObject(ok);
});
