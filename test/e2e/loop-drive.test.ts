// @module-tag system
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LoopDrive } from '../support/drives/loop-drive.js';
import { temporaryFolder } from '../support/folders.js';

it.runIf(process.getuid?.() === 0)(
  'the loop drive of the tests can be remounted after a shutdown although another mount namespace still holds it',
  async () => {
    using folder = temporaryFolder('loop');
    using drive = new LoopDrive(folder.toString());
    const file = join(drive.path, 'file');
    writeFileSync(file, 'synced', { flush: true });
    const holder = spawn('unshare', ['--mount', 'sh', '-c', 'echo ready && exec cat']);
    onTestFinished(() => void holder.kill());
    await once(holder.stdout, 'data');

    await drive.shutDown();
    drive.remount();
    expect(readFileSync(file, 'utf8')).toBe('synced');
  },
);
