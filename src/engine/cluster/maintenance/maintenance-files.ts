/**
 * Reads and writes the copies of the maintenance state on this node's drives. That state lists the drives and nodes
 * that an operator has taken out of service. The view (`MaintenanceView`) is this node's copy of the state in memory.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { isStorageError, orUndefined, withLimit, type Log } from '../../../shared/base/index.js';
import {
  includesMaintenance,
  MAINTENANCE_PATH,
  maintenanceDocument,
  noMaintenance,
  SYSTEM_VOLUME,
} from '../../../shared/format/index.js';
import type { Drive } from '../../drive/index.js';
import type { OpenedDeployment } from '../pools/bootstrap.js';
import type { MaintenanceView } from './maintenance-view.js';

/** Limits the reads at startup. They include any drive that an operator has taken offline, which may hang. */
const READ_MS = 2000;
const SAVE_MS = 3000;
/** How long the other drives are waited for once one drive has the state. Their writes continue afterwards. */
const GRACE_MS = 250;

/**
 * Loads the view from the drive directories at startup, before any drive is opened. A copy that is unreadable or not
 * read in time is skipped; `MaintenanceFiles` reads it again later.
 */
export async function readMaintenance(view: MaintenanceView, folders: readonly string[]): Promise<void> {
  const reads = folders.map(async (folder) => {
    const bytes = await readFile(join(folder, SYSTEM_VOLUME, MAINTENANCE_PATH));
    return maintenanceDocument.decode(bytes, MAINTENANCE_PATH);
  });
  const copies: Awaited<(typeof reads)[number]>[] = [];
  await withLimit(Promise.allSettled(reads.map(async (read) => copies.push(await read))), READ_MS);
  view.adopt(copies);
}

export class MaintenanceFiles {
  /** The latest update of each drive. The next one waits for it, so that an older state cannot be written last. */
  readonly #updates = new WeakMap<Drive, Promise<unknown>>();
  readonly #unreadable = new WeakSet<Drive>();

  constructor(
    private readonly view: MaintenanceView,
    private readonly opened: Pick<OpenedDeployment, 'deployment' | 'statuses'>,
    private readonly options: { readonly isReadOnly: boolean; readonly log: Log },
  ) {}

  /**
   * Merges each drive's copy with the view, in both directions. True if at least one drive has the state now.
   * @param except a drive to skip because it is about to be taken offline. If that drive is unresponsive, a write to it
   * would leave a hung system call.
   */
  async save(except?: string): Promise<boolean> {
    const drives = this.opened
      .statuses()
      .flatMap(({ drive, isOnline }) =>
        isOnline && drive?.isLocal === true && drive.endpoint !== except ? drive : [],
      );
    const updates = drives.map((drive) => {
      const update = (this.#updates.get(drive) ?? Promise.resolve()).then(() => this.#update(drive));
      this.#updates.set(
        drive,
        update.catch(() => undefined),
      );
      return update;
    });
    let isSaved = false;
    const first = Promise.any(updates).then(() => (isSaved = true));
    await withLimit(Promise.allSettled([first]), SAVE_MS);
    await withLimit(Promise.allSettled(updates), GRACE_MS);
    return isSaved;
  }

  async #update(drive: Drive): Promise<void> {
    const { id } = this.opened.deployment;
    const bytes = await orUndefined(drive.readFile(SYSTEM_VOLUME, MAINTENANCE_PATH), 'file-not-found');
    const copy = bytes === undefined ? noMaintenance(id) : this.#decode(drive, bytes);
    this.view.adopt([copy]);
    const state = this.view.stateOf(id);
    if (this.options.isReadOnly || (copy.deploymentId === id && includesMaintenance(copy, state))) return;
    await drive.writeFile(SYSTEM_VOLUME, MAINTENANCE_PATH, maintenanceDocument.encode(state));
  }

  #decode(drive: Drive, bytes: Uint8Array): ReturnType<typeof maintenanceDocument.decode> {
    try {
      return maintenanceDocument.decode(bytes, MAINTENANCE_PATH);
    } catch (error) {
      if (isStorageError(error) && !this.#unreadable.has(drive))
        this.options.log.warn(`drive ${drive.endpoint}: ${error.message}`, { drive: drive.endpoint });
      this.#unreadable.add(drive);
      throw error;
    }
  }
}
