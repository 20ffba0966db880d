/** Zip downloads that end early. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';

import { sendArchive } from '../../../src/server/console/api/archive.js';

const POLL = { timeout: 15_000 };

/** Downloads an archive of one object, whose response stalls after its first bytes. */
async function startDownload(): Promise<{ download: Response; object: ServerResponse }> {
  const objects: ServerResponse[] = [];
  const server = createServer((message, response) => {
    void sendArchive(
      { bucket: 'photos', prefix: '', keys: ['large'] },
      (_, object) => {
        objects.push(object);
        object.writeHead(200, { 'content-length': 1000 }).write('first bytes');
      },
      message,
      response,
    );
  });
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const download = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return { download, object: objects[0]! };
}

it('aborts a zip download if reading an object fails midway', async () => {
  const { download, object } = await startDownload();
  object.destroy();
  await expect(download.arrayBuffer()).rejects.toThrow('terminated');
});

it('stops reading the object if the zip download is cancelled', async () => {
  const { download, object } = await startDownload();
  await download.body?.cancel();
  await expect.poll(() => object.destroyed, POLL).toBe(true);
});

it('gives distinct file names in a zip to keys that differ only in characters that must be replaced', async () => {
  const options = { bucket: 'logs', prefix: '', keys: ['10:30.log', '10_30.log', '10_30 (2).log', '10\\30.log'] };
  const server = createServer(
    (message, response) => void sendArchive(options, (_, object) => object.end(), message, response),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const zip = await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)).text();
  server.close();
  expect(new Set(zip.match(/10_30[ (\d)]*\.log/g)).size).toBe(4);
});

/** Downloads an archive of one object, which is refused with status 503 the given number of times. */
async function downloadAfter(refusals: number): Promise<string> {
  const server = createServer((message, response) => {
    void sendArchive(
      { bucket: 'photos', prefix: '', keys: ['cat'] },
      (_, object) => void object.writeHead(refusals-- > 0 ? 503 : 200, { 'content-length': 7 }).end('content'),
      message,
      response,
    );
  });
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)).text();
}

it('a zip download requests an object again after a 503', async () => {
  const zip = await downloadAfter(1);
  expect(zip).toContain('content');
  expect(zip).not.toContain('NOT-INCLUDED');
});

it('aborts a zip download if an object keeps getting status 503', { tags: ['long'] }, async () => {
  await expect(downloadAfter(Infinity)).rejects.toThrow(/terminated|fetch failed/);
});
