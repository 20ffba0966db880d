import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export type FileSystem = 'ext4' | 'xfs';

/** The images are sparse. XFS needs at least 300 MB. */
const IMAGE_SIZE: Readonly<Record<FileSystem, string>> = { ext4: '128M', xfs: '320M' };

/** A file system on a loop device, which a test can freeze, break or shut down. Needs root. */
export class LoopDrive implements Disposable {
  readonly path: string;
  readonly #image: string;
  readonly #device: string;

  constructor(root: string, type: FileSystem = 'ext4', size: string = IMAGE_SIZE[type]) {
    this.path = mkdtempSync(join(root, 'loop-'));
    this.#image = `${this.path}.img`;
    execFileSync('truncate', ['-s', size, this.#image]);
    this.#device = execFileSync('losetup', ['-f', '--show', this.#image]).toString().trim();
    execFileSync(`mkfs.${type}`, ['-q', this.#device]);
    execFileSync('mount', [this.#device, this.path]);
  }

  /** Truncates the image, after which the kernel returns EIO. */
  fail(): void {
    execFileSync('truncate', ['-s', '4096', this.#image]);
    execFileSync('sh', ['-c', 'echo 3 > /proc/sys/vm/drop_caches']);
  }

  /** Writes block in the kernel until `thaw`. */
  freeze(): void {
    execFileSync('fsfreeze', ['--freeze', this.path]);
  }

  thaw(): void {
    execFileSync('fsfreeze', ['--unfreeze', this.path]);
  }

  /** The shutdown ioctl without a log flush: as in a power failure, everything that was not synced is lost. */
  async shutDown(): Promise<void> {
    await promisify(execFile)('xfs_io', ['-x', '-c', 'shutdown', this.path]);
  }

  /** Replays the journal. */
  remount(): void {
    execFileSync('umount', [this.path]);
    // A mount namespace that a parallel test created has a copy of the mount, which keeps the shut-down file system in
    // use. Removing the mount point detaches it in every namespace.
    rmdirSync(this.path);
    mkdirSync(this.path);
    execFileSync('mount', [this.#device, this.path]);
  }

  /** Throws if a process has a file open on it. */
  unmount(): void {
    execFileSync('umount', [this.path], { stdio: 'pipe' });
  }

  /** Throws if `xfs_repair` finds damage. Call it while the drive is unmounted. */
  check(): void {
    // Detaches the copies of the mount in other tests' namespaces; see `remount`.
    rmdirSync(this.path);
    mkdirSync(this.path);
    execFileSync('xfs_repair', ['-n', this.#device], { stdio: 'pipe' });
  }

  /** @param other mounts that drive's file system here instead */
  mount(other: LoopDrive = this): void {
    execFileSync('mount', [other.#device, this.path]);
  }

  [Symbol.dispose](): void {
    // A test that failed may have left it frozen or unmounted.
    spawnSync('fsfreeze', ['--unfreeze', this.path]);
    spawnSync('umount', ['-l', this.path]);
    execFileSync('losetup', ['-d', this.#device]);
  }
}
