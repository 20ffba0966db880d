import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { LocalDrive, RemoteDrive, serveDrives } from '../../../../src/engine/drive/index.js';
import { SYSTEM_VOLUME } from '../../../../src/shared/format/index.js';
import { bytesOf, textOf } from '../../../support/contracts/drive-samples.js';
import { driveAt } from '../../../support/doubles/kept-threads.js';
import { connectionTo, listeningNode, stateOf } from '../../../support/servers/peers.js';

const NEW_CALLS = ['drive.readFiles', 'drive.removeFiles', 'drive.findUploads'];

it('a remote drive on a node of an earlier release, which lacks the batch calls, can still read and remove several files and find uploads', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mts-remote-'));
  const own = driveAt(folder);
  const node = await listeningNode('owner:9000');
  serveDrives(
    {
      handle: (name, handler) => void (NEW_CALLS.includes(name) || node.server.handle(name, handler)),
      handleStream: (name, handler) => node.server.handleStream(name, handler),
    },
    { find: () => own, openUnattached: (path) => new LocalDrive(path) },
  );
  const peer = connectionTo(node);
  const drive = new RemoteDrive({ peer, endpoint: `http://owner:9000${folder}`, path: folder });
  onTestFinished(async () => {
    for (const open of [drive, peer, node, own]) await open.close();
    rmSync(folder, { recursive: true, force: true });
  });
  await stateOf(peer, 'connected');
  await own.makeVolume(SYSTEM_VOLUME);

  expect(await drive.findUploads('bucket', 'key')).toEqual({ folders: [] });
  for (const name of ['a', 'b']) await own.writeFile(SYSTEM_VOLUME, `multipart/hash/${name}`, bytesOf(name));
  expect(await drive.findUploads('bucket', 'key')).toEqual({ folders: [{ name: 'hash' }] });
  await drive.removeFiles(SYSTEM_VOLUME, 'multipart/hash', ['a', 'missing']);
  const files = await drive.readFiles(SYSTEM_VOLUME, 'multipart/hash', ['a', 'b']);
  expect(files.map((file) => (typeof file === 'string' ? file : textOf(file)))).toEqual(['absent', 'b']);
});
