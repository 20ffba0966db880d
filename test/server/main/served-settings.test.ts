/** The settings that a process uses while valid and invalid settings are stored and removed. */
import { expect, it, vi } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { ServedSettings } from '../../../src/server/main/node/served-settings.js';

function open(environment = {}) {
  const logged: string[] = [];
  const line = (message: string): void => void logged.push(message);
  let document: string | undefined;
  const documents = { read: () => Promise.resolve(document === undefined ? undefined : Buffer.from(document)) };
  const served = new ServedSettings(environment, { info: line, warn: line, error: line });
  return { served, logged, documents, store: (text: string) => (document = text) };
}

const region = (value: string): string => JSON.stringify({ site: { _: [{ key: 'region', value }] } });

it('settings that need a restart keep their startup values', async () => {
  const { served, documents, store } = open();
  store(region('eu-1'));
  await served.load(documents);
  store(region('eu-2'));
  await served.refresh();
  expect([served.atStart.text('site.region'), served.latest.text('site.region')]).toEqual(['eu-1', 'eu-2']);
});

it('the server gives a worker that starts later the settings that its node started with', async () => {
  const { served, documents, store } = open();
  store(region('eu-1'));
  await served.load(documents);
  store(region('eu-2'));
  const worker = new ServedSettings({}, silentLog, served.atStart.stored);
  await worker.load(documents);
  expect([worker.atStart.text('site.region'), worker.latest.text('site.region')]).toEqual(['eu-1', 'eu-2']);
});

it.each([
  ['no JSON', /are invalid and are ignored/],
  ['{"api":{"_":[{"key":"stale_uploads_expiry","value":"soon"}]}}', /stale_uploads_expiry is "soon"/],
])(
  'a server starts even if its stored settings are invalid, uses the defaults, and logs the problem: %s',
  async (document, complaint) => {
    const { served, logged, documents, store } = open({ MINIO_SITE_REGION: 'eu-1' });
    store(document);
    await served.load(documents);
    expect(served.latest.text('site.region')).toBe('eu-1');
    expect(served.latest.milliseconds('api.stale_uploads_expiry')).toBe(24 * 3_600_000);
    expect(logged).toEqual([expect.stringMatching(complaint)]);
  },
);

it('the server does not report the settings as loaded if a refresh runs before the first load', async () => {
  const { served } = open();
  await served.refresh();
  expect(served.isRead).toBe(false);
});

it('the server repeats a failed read of its stored settings at each reload, until the read succeeds', async () => {
  const { served, documents, store } = open();
  await served.load(documents);
  store(region('eu-2'));
  const read = vi.spyOn(documents, 'read');
  for (let failure = 0; failure < 4; failure++) read.mockRejectedValueOnce(new Error('no quorum'));
  await Promise.all([served.refresh(), served.refresh(), served.refresh()]);
  for (let round = 0; round < 5; round++) await served.reload([]);
  expect(served.latest.text('site.region')).toBe('eu-2');
  expect(read).toHaveBeenCalledTimes(5);
});

it('the server does not replace settings with those of an earlier, slower read', async () => {
  const { served, documents, store } = open();
  await served.load(documents);
  let finish = (): void => undefined;
  vi.spyOn(documents, 'read').mockReturnValueOnce(
    new Promise((resolve) => (finish = () => resolve(Buffer.from(region('eu-1'))))),
  );
  const slow = served.refresh();
  store(region('eu-2'));
  await served.refresh();
  finish();
  await slow;
  expect(served.latest.text('site.region')).toBe('eu-2');
});
