// @module-tag long
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Tracer } from '../../../src/shared/base/index.js';
import { DriveThreads, LocalDrive, SharedDrive, serveDrives } from '../../../src/engine/drive/index.js';
import { describeDrive } from '../../support/contracts/drive.js';
import { driveAt } from '../../support/doubles/kept-threads.js';
import { listeningNode, connectionTo, stateOf } from '../../support/servers/peers.js';

describeDrive('SharedDrive', async () => {
  const id = '2f3b7a52-3a3c-4d0e-9d52-1f6f1f0c7a11';
  const folder = mkdtempSync(join(tmpdir(), 'mts-shared-'));
  mkdirSync(join(folder, '.minio.sys'));
  writeFileSync(join(folder, '.minio.sys/format.json'), JSON.stringify({ xl: { this: id } }));
  const own = driveAt(folder);
  const node = await listeningNode('node');
  serveDrives(node.server, {
    find: (path) => (path === folder ? own : undefined),
    openUnattached: (path) => new LocalDrive(path),
  });
  const peer = connectionTo(node);
  await stateOf(peer, 'connected');
  const drive = new SharedDrive({
    peer,
    endpoint: folder,
    path: folder,
    directory: folder,
    tracer: new Tracer(),
    startThread: (data) => new DriveThreads(1).start(data),
  });
  drive.attach(id);
  return {
    drive,
    close: async () => {
      await drive.close();
      await peer.close();
      await node.close();
      await own.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
});
