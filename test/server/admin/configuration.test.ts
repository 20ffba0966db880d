// @module-tag long
/** Settings that administrators change while the server runs. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { Configuration, readShown } from '../../../src/shared/client/configuration/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';

let root: string;
let server: RunningServer;
let configuration: Configuration;

const open = async (): Promise<void> => {
  server = await startServer({ drives: [1, 2, 3, 4].map((number) => join(root, `drive${number}`)) });
  const { url, accessKey, secretKey } = server;
  configuration = new Configuration(
    new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'auto', source: '' }),
  );
};

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'mts-settings-'));
  await open();
});
afterAll(async () => {
  await server.close();
  await rm(root, { recursive: true, force: true });
});

const originFor = async (origin: string): Promise<string | null> =>
  (await fetch(server.url, { headers: { origin } })).headers.get('access-control-allow-origin');

it('changed settings take effect immediately and persist across a restart', async () => {
  const allowed = 'https://app.example.com';
  expect(await originFor('https://other.example.com')).toBe('https://other.example.com');
  expect(await configuration.set(`api cors_allow_origin=${allowed} requests_max=50 list_quorum=auto`)).toEqual({
    isApplied: true,
    idle: ['api list_quorum'],
  });
  const origins = (): Promise<(string | null)[]> =>
    Promise.all([originFor(allowed), originFor('https://other.example.com')]);
  expect(await origins()).toEqual([allowed, null]);
  await server.close();
  await open();
  expect(await origins()).toEqual([allowed, null]);
  const [api] = readShown(await configuration.get('api'));
  expect(api?.kv.slice(0, 3).map(({ value }) => value)).toEqual(['50', '10s', allowed]);
  expect((await configuration.reset('api')).isApplied).toBe(true);
  expect(await originFor('https://other.example.com')).toBe('https://other.example.com');
});

it('a change of settings reports whether it needs a restart', async () => {
  expect((await configuration.set('site region=eu-1')).isApplied).toBe(false);
});

it('settings can be restored from the history, exported and imported', async () => {
  await configuration.set('scanner speed=slow');
  await configuration.set('scanner speed=fast');
  const history = await configuration.history(2);
  expect(history.map(({ data }) => data)).toEqual(['scanner speed=slow', 'scanner speed=fast']);
  await configuration.restore(history[0]?.restoreId ?? '');
  expect(await configuration.get('scanner')).toContain('speed=slow ');
  await expect(configuration.restore(history[0]?.restoreId ?? '')).rejects.toMatchObject({ code: 'XMinioConfigError' });

  const saved = await configuration.export();
  await configuration.import('site region=eu-2');
  expect(await configuration.get('scanner')).toContain('speed=default ');
  await configuration.import(saved);
  expect(await configuration.export()).toBe(saved);
  await configuration.clearHistory();
  expect(await configuration.history(10)).toEqual([]);
});

it('invalid settings are refused, and nothing is changed', async () => {
  const before = await configuration.export();
  // The sets have four drives.
  await expect(configuration.set('storage_class standard=EC:3')).rejects.toThrow('parity 3');
  await expect(configuration.set('site region=eu-3\napi requests_max=many')).rejects.toThrow('requests_max is "many"');
  expect(await configuration.export()).toBe(before);
});
