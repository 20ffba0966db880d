// @module-tag soak
/** Settings that one server stores take effect under the other on the same drives, both unencrypted and encrypted. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { Configuration, readShown } from '../../src/shared/client/configuration/index.js';
import { S3 } from '../../src/shared/client/s3.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, type ServerProcess } from '../support/servers/server-process.js';
import { IS_SOAK } from '../support/soak.js';
import { startMinio, startMts } from './servers.js';

async function withSettings(server: ServerProcess, work: (settings: Configuration) => Promise<void>): Promise<void> {
  const s3 = new S3({
    name: 'x',
    url: server.url,
    accessKey: ACCESS_KEY,
    secretKey: SECRET_KEY,
    api: 's3v4',
    path: 'on',
    source: '',
  });
  await work(new Configuration(s3));
  s3.transport.close();
  await server.end();
}

async function values(settings: Configuration, location: string): Promise<Record<string, string>> {
  const [target] = readShown(await settings.get(location));
  return Object.fromEntries(target?.kv.map(({ key, value }) => [key, value]) ?? []);
}

const ENVIRONMENTS: [string, Record<string, string>][] = [
  ['sealed', { MINIO_KMS_SECRET_KEY: `key:${randomBytes(32).toString('base64')}` }],
  ['in the clear', {}],
];

it.each(ENVIRONMENTS.slice(0, IS_SOAK ? 2 : 1))(
  "mts and MinIO apply each other's stored settings: %s",
  async (_, env) => {
    using folder = temporaryFolder('settings');
    const deployment = {
      manifest: {
        layout: ['d{1...4}'],
        env,
        drives: 4,
        credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
        writtenBy: '',
        buckets: {},
      },
      layout: [join(folder.toString(), 'd{1...4}')],
    };

    await withSettings(await startMinio(deployment), async (settings) => {
      await settings.set('site region=eu-1');
      await settings.set('scanner speed=slow');
      await settings.set('api cors_allow_origin=https://a.example');
      await settings.set('storage_class standard=EC:1');
    });

    const server = await startMts(deployment);
    const origin = 'https://b.example';
    expect((await fetch(server.url, { headers: { origin } })).headers.has('access-control-allow-origin')).toBe(false);
    await withSettings(server, async (settings) => {
      expect(await values(settings, 'site')).toMatchObject({ region: 'eu-1' });
      expect(await values(settings, 'scanner')).toMatchObject({ speed: 'slow' });
      expect((await settings.history(10)).map(({ data }) => data)).toHaveLength(4);
      await settings.set('heal max_sleep=1s\nnotify_webhook:hooks enable=off endpoint=http://127.0.0.1/ auth_token=x');
      await settings.set('api stale_uploads_expiry=5h');
      await settings.reset('scanner');
    });

    await withSettings(await startMinio(deployment), async (settings) => {
      expect(await values(settings, 'site')).toMatchObject({ region: 'eu-1' });
      expect(await values(settings, 'scanner')).toMatchObject({ speed: 'default' });
      expect(await values(settings, 'heal')).toMatchObject({ max_sleep: '1s' });
      expect(await values(settings, 'storage_class')).toMatchObject({ standard: 'EC:1' });
      expect(await values(settings, 'api')).toMatchObject({
        stale_uploads_expiry: '5h',
        cors_allow_origin: 'https://a.example',
      });
      expect(await values(settings, 'notify_webhook:hooks')).toMatchObject({ endpoint: 'http://127.0.0.1/' });
      expect(await settings.export()).toContain('auth_token=x ');
      expect(await settings.history(10)).toHaveLength(6);
    });
  },
);
