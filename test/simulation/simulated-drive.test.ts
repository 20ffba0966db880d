// @module-tag long
/** Runs the tests that every drive implementation must pass against the simulated drives, in simulated time. */
import { LocalDrive } from '../../src/engine/drive/index.js';
import { describeDrive } from '../support/contracts/drive.js';
import { Disk } from '../support/simulation/disk.js';
import { FileSystems, MOUNTS } from '../support/simulation/file-systems.js';
import { installGlobals } from '../support/simulation/globals.js';
import { startThread } from '../support/simulation/thread.js';
import { EPOCH_MS, World } from '../support/simulation/world.js';

describeDrive('A simulated drive', () => {
  const world = new World(1);
  const files = new FileSystems(world);
  const disk = new Disk(`${MOUNTS}n1/d1`, () => EPOCH_MS + world.nowMs);
  files.mount(disk);
  const leave = installGlobals(world, files);
  let isOver = false;
  const incarnation = world.run(() => isOver, Infinity, { isEndless: true });
  const drive = new LocalDrive(disk.path, { startThread: (data) => startThread(world, () => disk, data) });
  return Promise.resolve({
    drive,
    close: async () => {
      await drive.close();
      isOver = true;
      await incarnation;
      leave();
    },
  });
});
