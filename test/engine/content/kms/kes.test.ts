/** The KES client: its requests, its cache, and its errors. */
import { execFileSync } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { Agent } from 'undici';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { shortageOf } from '../../../../src/shared/base/index.js';
import { kmsSettings, openKms, type Kms } from '../../../../src/engine/content/index.js';
import { API_KEY, IDENTITY, KesServer } from '../../../support/doubles/kes-server.js';
import { temporaryFolder } from '../../../support/folders.js';
import { one } from '../../../support/fixtures/test-certificates.js';

type Changes = Readonly<Record<string, string | undefined>>;

let kes: KesServer;
let other: KesServer;
beforeAll(async () => {
  [kes, other] = await Promise.all([KesServer.start(), KesServer.start()]);
});
afterAll(() => Promise.all([kes.stop(), other.stop()]));
beforeEach(() => {
  kes.keys.set('my-key', Buffer.alloc(32, 1));
  other.keys.set('my-key', Buffer.alloc(32, 1));
  kes.calls.length = other.calls.length = 0;
});

async function client(changes: Changes = {}): Promise<Kms> {
  const environment = {
    MINIO_KMS_KES_ENDPOINT: kes.url,
    MINIO_KMS_KES_KEY_NAME: 'my-key',
    MINIO_KMS_KES_API_KEY: API_KEY,
    ...changes,
  };
  return (await openKms(kmsSettings(environment, [one.cert])))!;
}

const context = { bucket: 'bucket/<key>' };

it('a data key is requested once, and decrypts only in its own context', async () => {
  const [writer, reader] = [await client(), await client()];
  const made = await writer.newDataKey(context);
  expect(made).toMatchObject({ sealedBy: 'my-key', plain: { length: 32 } });
  expect(await writer.openDataKey('my-key', made.sealed, context)).toEqual(made.plain);
  expect(kes.calls).toEqual(['generate/my-key']);
  kes.breaksNext = true;

  const opened = await Promise.all(
    ['my-key', 'my-key', ''].map(async (name) => await reader.openDataKey(name, made.sealed, context)),
  );
  expect(opened).toEqual([made.plain, made.plain, made.plain]);
  expect(await reader.openDataKey('my-key', made.sealed, context)).toEqual(made.plain);
  expect(kes.calls).toEqual(['generate/my-key', 'decrypt/my-key']);

  const wrong = { bucket: 'bucket/other' };
  for (const kms of [writer, reader])
    await expect(kms.openDataKey('my-key', made.sealed, wrong)).rejects.toMatchObject({ code: 'key-wrong' });
  await Promise.all([writer.close(), reader.close()]);
});

it('connections to KES are reused', async () => {
  const kms = await client();
  const before = kes.connections;
  for (let i = 0; i < 20; i++) await kms.newDataKey(context);
  // The client may open a second connection before it learns that the first one is free.
  expect(kes.connections - before).toBeLessThanOrEqual(2);
  await kms.close();
});

it('keys are created, listed and tested, and each error has a hint', async () => {
  const kms = await client();
  await kms.createKey('photos');
  expect(await kms.listKeys()).toEqual(['my-key', 'photos']);
  await expect(kms.createKey('photos')).rejects.toMatchObject({ code: 'kms-key-exists' });
  for (const name of ['a key', '..', 'a/b'])
    await expect(kms.createKey(name), name).rejects.toMatchObject({ code: 'name-invalid' });

  expect(await kms.check('photos')).toEqual({});
  const sealed = await kms.newDataKey(context, 'photos');
  kes.denied.add('decrypt/photos');
  expect(await kms.check('photos')).toMatchObject({
    opening: {
      code: 'kms-denied',
      message: expect.stringContaining(`must allow /v1/key/decrypt/photos for the identity ${IDENTITY}`) as string,
    },
  });
  kes.denied.clear();
  kes.keys.delete('photos');
  expect(await kms.check('photos')).toMatchObject({ sealing: { code: 'kms-key-unknown' } });
  // A client that has cached the data key still decrypts it. A new client reports that the KMS key is missing.
  expect(await kms.openDataKey('photos', sealed.sealed, context)).toEqual(sealed.plain);
  const fresh = await client();
  await expect(fresh.openDataKey('photos', sealed.sealed, context)).rejects.toMatchObject({ code: 'kms-key-missing' });
  await Promise.all([kms.close(), fresh.close()]);
});

it('the KES client fails over between servers, and fails immediately while all are offline', async () => {
  const kms = await client({ MINIO_KMS_KES_ENDPOINT: `${kes.url}/, ${other.url}` });
  await kes.stop();
  const made = await kms.newDataKey(context);
  expect(other.calls).toContain('generate/my-key');
  const refused = expect.stringContaining('ECONNREFUSED') as string;
  expect([...(await kms.status())]).toEqual([
    [kes.url, refused],
    [other.url, undefined],
  ]);
  expect(kms.uptimeSeconds).toBe(3600);
  await other.stop();
  await kms.status();
  expect(kms.uptimeSeconds).toBeUndefined();
  await expect(kms.newDataKey(context)).rejects.toMatchObject({ code: 'kms-away', message: refused });
  // A recently opened data key is cached, and needs no KES server.
  expect(await kms.openDataKey('my-key', made.sealed, context)).toEqual(made.plain);
  await Promise.all([kes.start(), other.start()]);
  await expect
    .poll(() => Promise.resolve(kms.newDataKey(context)).catch(() => undefined), { timeout: 10_000 })
    .toBeDefined();
  await kms.close();
});

it('running out of local file descriptors does not change whether a KES server is reported as online or offline', async () => {
  const [kms, unused] = [await client({ MINIO_KMS_KES_ENDPOINT: `${kes.url},${other.url}` }), await client()];
  await other.stop();
  onTestFinished(async () => void (await other.start()));
  const before = await kms.status();
  expect([...before.values()]).toEqual([undefined, expect.any(String)]);

  const shortage = Object.assign(new Error('connect EMFILE'), { code: 'EMFILE' });
  const spy = vi.spyOn(Agent.prototype, 'request').mockRejectedValue(shortage);
  onTestFinished(() => spy.mockRestore());
  expect(await kms.status()).toEqual(before);
  expect(kms.uptimeSeconds).toBe(3600);
  for (const refused of [() => kms.newDataKey(context), () => kms.check('my-key'), () => unused.status()])
    expect(await Promise.resolve(refused()).catch(shortageOf)).toBe('files');

  spy.mockRestore();
  expect(await kms.check('my-key')).toEqual({});
  await Promise.all([kms.close(), unused.close()]);
});

it('an unresponsive server delays only the first request', { tags: ['long'] }, async () => {
  const kms = await client();
  kes.isHanging = true;
  const late = { code: 'kms-away', message: expect.stringContaining('no response within') as string };
  await expect(kms.newDataKey(context)).rejects.toMatchObject(late);
  await sleep(3500);
  const failure = Promise.resolve(kms.newDataKey(context)).catch((error: unknown) => error);
  expect(await Promise.race([failure, setImmediate('still waiting')])).toMatchObject(late);
  kes.isHanging = false;
  await kms.close();
});

it('the KES client sends no request to a server whose certificate is not signed by a trusted CA', async () => {
  const settings = kmsSettings(
    { MINIO_KMS_KES_ENDPOINT: kes.url, MINIO_KMS_KES_KEY_NAME: 'my-key', MINIO_KMS_KES_API_KEY: API_KEY },
    [],
  );
  const kms = (await openKms(settings))!;
  expect(await kms.check('my-key')).toMatchObject({
    sealing: { code: 'kms-away', message: expect.stringContaining('MINIO_KMS_KES_CAPATH') as string },
  });
  expect(kes.calls).toEqual([]);
  await kms.close();
});

it(
  'the KES client presents the client certificate from its files, and reloads it soon after renewal',
  { tags: ['system'] },
  async () => {
    using folder = temporaryFolder('kes');
    const at = (name: string): string => join(folder.toString(), name);
    const make = (): string => {
      const key = [
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-passout',
        'pass:secret',
        '-keyout',
        at('key'),
      ];
      execFileSync('openssl', ['req', '-x509', ...key, '-subj', '/CN=mts', '-out', at('crt')], { stdio: 'pipe' });
      const { publicKey } = new X509Certificate(readFileSync(at('crt')));
      return createHash('sha256')
        .update(publicKey.export({ type: 'spki', format: 'der' }))
        .digest('hex');
    };
    const files = {
      MINIO_KMS_KES_API_KEY: undefined,
      MINIO_KMS_KES_CERT_FILE: at('crt'),
      MINIO_KMS_KES_KEY_FILE: at('key'),
      MINIO_KMS_KES_KEY_PASSWORD: 'secret',
    };
    await expect(client(files)).rejects.toThrow(/MINIO_KMS_KES_CERT_FILE .* cannot be used/);
    const [first] = [make()];
    await expect(client({ ...files, MINIO_KMS_KES_KEY_PASSWORD: 'wrong' })).rejects.toThrow(/cannot be used/);
    writeFileSync(at('ca'), one.cert);
    const kms = await client({ ...files, MINIO_KMS_KES_CAPATH: at('ca') });
    await expect(client({ ...files, MINIO_KMS_KES_CAPATH: at('none') })).rejects.toThrow(/MINIO_KMS_KES_CAPATH/);
    expect(await kms.check('my-key')).toMatchObject({ sealing: { message: expect.stringContaining(first) as string } });
    kes.identities.add(first);
    expect(await kms.check('my-key')).toEqual({});

    const second = make();
    const now = performance.now();
    const clock = vi.spyOn(performance, 'now').mockReturnValue(now + 16 * 60_000);
    expect(await kms.check('my-key')).toMatchObject({
      sealing: { message: expect.stringContaining(second) as string },
    });
    clock.mockRestore();
    await kms.close();
  },
);

it.each<[Changes, RegExp]>([
  [{ MINIO_KMS_KES_ENDPOINT: 'http://kes:7373' }, /not an https URL/],
  [{ MINIO_KMS_KES_ENDPOINT: '' }, /MINIO_KMS_KES_ENDPOINT is required/],
  [{ MINIO_KMS_KES_KEY_NAME: undefined }, /MINIO_KMS_KES_KEY_NAME is required/],
  [{ MINIO_KMS_KES_API_KEY: undefined }, /MINIO_KMS_KES_CERT_FILE is required/],
  [{ MINIO_KMS_KES_API_KEY: undefined, MINIO_KMS_KES_CERT_FILE: 'a' }, /MINIO_KMS_KES_KEY_FILE is required/],
  [{ MINIO_KMS_KES_CERT_FILE: 'a' }, /both set/],
  [{ MINIO_KMS_KES_API_KEY: 'kes:v1:AAAA' }, /not a valid API key/],
  [{ MINIO_KMS_SECRET_KEY: `a:${Buffer.alloc(32).toString('base64')}` }, /conflicting KMS settings/],
  [{ MINIO_KMS_KES_ENDPOINT: 'https://kes{3...1}:7373' }, /is greater than its end/],
])('invalid settings are refused: %o', async (changes, why) => {
  await expect(client(changes)).rejects.toThrow(why);
});

it('a range such as kes{1...3} in MINIO_KMS_KES_ENDPOINT expands to several servers', () => {
  const { kes: settings } = kmsSettings(
    {
      MINIO_KMS_KES_ENDPOINT: 'https://kes{1...3}:7373,https://spare:7373',
      MINIO_KMS_KES_KEY_NAME: 'k',
      MINIO_KMS_KES_API_KEY: API_KEY,
    },
    [],
  );
  expect(settings?.endpoints).toEqual(['kes1', 'kes2', 'kes3', 'spare'].map((host) => `https://${host}:7373`));
});
