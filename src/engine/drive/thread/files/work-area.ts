/**
 * The work area is `.minio.sys/tmp`. It holds the temporary files of transactions (writes in progress), which are named
 * `<transaction>.<member>`. A transaction has no directory of its own, because creating and removing one costs more
 * than its contents do.
 */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

import { StorageError } from '../../../../shared/base/index.js';
import { DRIVE_DIRECTORY_MODE } from '../../../../shared/platform/index.js';
import { isErrno } from '../../failures.js';
import { unlinkIfThere } from './file-steps.js';
import { checkName } from './names.js';
import type { DriveRoot } from './root.js';
import type { SpareFiles } from './spare-files.js';

export class WorkArea {
  /** Transactions of this process -> data dirs made in them. */
  readonly #live = new Map<string, Set<string>>();

  constructor(
    private readonly root: DriveRoot,
    private readonly spares: SpareFiles,
  ) {}

  /** The path of a transaction's file, or of its directory of part files (data dir). Throws file-name-invalid. */
  path(transaction: string, member: string): string {
    if (transaction.includes('.'))
      throw new StorageError(
        'file-name-invalid',
        `cannot use ${JSON.stringify(transaction)} as a transaction ID: it contains "."`,
      );
    return `${this.root.tmp}/${checkName(transaction)}.${checkName(member)}`;
  }

  /** True for a transaction of this process, so not one that a crash left. */
  isLive(transaction: string): boolean {
    return this.#live.has(transaction);
  }

  /** Data dirs whose part files were written in this transaction. */
  dataDirs(transaction: string): ReadonlySet<string> {
    return this.#live.get(transaction) ?? new Set();
  }

  /** Runs a call that creates a file of a transaction; creates the work area if it is missing. */
  create<T>(transaction: string, call: () => T): T {
    const created = this.#createInTmp(call);
    if (!this.#live.has(transaction)) this.#live.set(transaction, new Set());
    return created;
  }

  makeDataDir(transaction: string, dataDir: string): void {
    if (this.dataDirs(transaction).has(dataDir)) return;
    const directory = this.path(transaction, dataDir);
    this.create(transaction, () => mkdirSync(directory, DRIVE_DIRECTORY_MODE));
    this.#live.get(transaction)?.add(dataDir);
  }

  /** Removes files of a transaction, in this order; missing files are ignored. */
  unlink(transaction: string, members: readonly string[]): void {
    for (const member of members) unlinkIfThere(this.path(transaction, member));
  }

  forget(transaction: string): void {
    this.#live.delete(transaction);
  }

  #createInTmp<T>(call: () => T): T {
    try {
      return call();
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) throw error;
      this.#makeTmp();
      return call();
    }
  }

  /**
   * Creates `.minio.sys/tmp`. It is missing on a new drive, after MinIO has moved it away at its start, and on an empty
   * mount point.
   */
  #makeTmp(): void {
    this.root.check();
    for (const path of [dirname(this.root.tmp), this.root.tmp]) {
      try {
        // Even deletions need this directory, so on a full drive it may use the space that is reserved for them.
        this.spares.withSpace('removal', () => mkdirSync(path, DRIVE_DIRECTORY_MODE));
      } catch (error) {
        if (!isErrno(error, 'EEXIST')) throw error;
      }
    }
  }
}
