// @module-tag long
/** A server that lacks the key of its data fails `doctor`, and exports nothing that could pass for a backup. */
import { expect, it } from 'vitest';

import { openServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { findingsOf, KEYS, lineOf, mtsOn } from '../../support/clients/run-doctor.js';
import { temporaryFolder } from '../../support/folders.js';
import { Site } from '../../support/servers/replication-site.js';

const kmsKey = (name: string, byte: number): string => `${name}:${Buffer.alloc(32, byte).toString('base64')}`;

async function serve(drive: string, key: string, work: (site: Site) => Promise<void>): Promise<void> {
  const environment = key === '' ? {} : { MINIO_KMS_SECRET_KEY: key };
  const server = await openServer({
    ...KEYS,
    drives: [drive],
    address: '127.0.0.1:0',
    allowRootDrive: true,
    environment,
    log: silentLog,
  });
  const site = new Site({ url: `http://127.0.0.1:${server.port}`, ...KEYS });
  await work(site).finally(() => {
    site.close();
    return server.close(0);
  });
}

const run = async ({ address }: Site, command: string): Promise<void> =>
  expect(await mtsOn(address, command.split(' '))).toMatchObject({ code: 0 });
const findings = async ({ address }: Site): Promise<string[]> =>
  (await findingsOf(address)).filter(({ check }) => check === 'kms').map(lineOf);

it.each([
  ['another key of the same name', kmsKey('key', 2)],
  ['no key', ''],
])(
  'doctor reports users, settings and objects that cannot be decrypted with %s, until the server is started with the right KMS key',
  async (_, key) => {
    using folder = temporaryFolder('decryption');
    await serve(String(folder), kmsKey('key', 1), async (site) => {
      await site.s3.createBucket('docs');
      await site.put('docs', 'sealed', 'text', { 'x-amz-server-side-encryption': 'AES256' });
      await run(site, 'admin user add srv anna anna-secret');
      await run(site, 'admin config set srv scanner speed=slow');
      expect(await findings(site)).toEqual([]);
    });
    await serve(String(folder), key, async (site) => {
      await expect(site.admin('GET', 'export-iam', {})).rejects.toThrow(/incomplete.*users\/anna/);
      await expect(site.admin('GET', 'config', {})).rejects.toThrow(/encrypted with a key/);
      expect(await findings(site)).toEqual([
        expect.stringMatching(/^critical .*1 IAM document/),
        expect.stringMatching(/^critical .*stored settings/),
        expect.stringMatching(/^critical .*objects in 1 bucket.*docs\/sealed/),
      ]);
      await run(site, 'admin user add srv anna anna-secret');
      await site.admin('GET', 'export-iam', {});
      await run(site, 'admin user remove srv anna');
      expect(await findings(site)).toHaveLength(2);
      await site.admin('GET', 'export-iam', {});
    });
    await serve(String(folder), kmsKey('key', 1), async (site) => {
      expect(await findings(site)).toEqual([]);
      await run(site, 'cat srv/docs/sealed');
    });
  },
);
