/**
 * The heal journal: writes that other drives of the set missed. An entry is the symlink
 * `.minio.sys/mts/missed/<slot>/<hash of the name>`, whose target is an object's `volume/path` or a volume alone.
 * Creating a symlink is one ordered step in the file system's journal, so an entry survives a crash if any later change
 * does. Adding an entry that already exists costs only one system call, which fails with EEXIST.
 *
 * A slot that exceeds the limit on entries overflows: it gets a last entry named `all`, which means that the whole
 * drive in that slot must be checked.
 *
 * `<slot>` is the position in the erasure set of the drive that missed the write.
 */
import { createHash } from 'node:crypto';
import { lstatSync } from 'node:fs';

import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { createLink, readLink } from './files/links.js';
import type { ChangedName, MissedChanges } from '../drive.js';
import { guarded, isErrno } from '../failures.js';
import { namesIn, unlinkIfThere } from './files/file-steps.js';
import { checkName, checkPath } from './files/names.js';
import { makeFolder } from './files/object-folder.js';
import type { Removals } from './files/removals.js';
import type { DriveRoot } from './files/root.js';

/** Beyond this many entries, healing object by object takes about as long as healing the whole drive. */
const ENTRIES_MAX = 100_000;
const ALL = 'all';

export class MissedChangeLog {
  readonly #directory: string;
  /** Entry counts by slot, once counted. */
  readonly #counts = new Map<number, number>();

  constructor(
    private readonly root: DriveRoot,
    private readonly removals: Removals,
    private readonly entriesMax = ENTRIES_MAX,
  ) {
    this.#directory = `${root.path}/${SYSTEM_VOLUME}/mts/missed`;
  }

  /** Clears the cached counts, because another file system may be mounted now. */
  recount(): void {
    this.#counts.clear();
  }

  add(slots: readonly number[], { volume, path }: ChangedName): void {
    this.root.check();
    const content = path === '' ? checkName(volume) : `${checkName(volume)}/${checkPath(path)}`;
    const name = entryName({ volume, path });
    guarded(`record a missed write to ${content}`, this.root.path, () => {
      for (const slot of slots) this.#addToSlot(slot, name, content);
    });
  }

  list(limit: number): MissedChanges[] {
    this.root.check();
    return guarded('list heal journal entries', this.root.path, () =>
      namesIn(this.#directory).flatMap((slotName): MissedChanges[] => {
        const slot = Number(slotName);
        if (!Number.isInteger(slot)) return [];
        const known = limit === 0 ? this.#counts.get(slot) : undefined;
        const names = known === undefined ? namesIn(`${this.#directory}/${slotName}`) : [];
        const count = known ?? names.length;
        this.#counts.set(slot, count);
        if (count === 0) return [];
        const notes = names.filter((name) => name !== ALL);
        return [
          {
            slot,
            isAll: count > this.entriesMax,
            count,
            changes: notes.slice(0, limit).flatMap((name) => this.#read(slot, name)),
          },
        ];
      }),
    );
  }

  /** The slots that have an entry for this name or have overflowed. */
  slotsOf(changed: ChangedName): number[] {
    this.root.check();
    const name = entryName(changed);
    const exists = (slot: string, file: string): boolean =>
      lstatSync(`${this.#directory}/${slot}/${file}`, { throwIfNoEntry: false }) !== undefined;
    return guarded('check the heal journal', this.root.path, () =>
      namesIn(this.#directory).flatMap((slot) => (exists(slot, name) || exists(slot, ALL) ? [Number(slot)] : [])),
    );
  }

  async remove(slot: number, names: readonly ChangedName[] | 'all'): Promise<void> {
    this.root.check();
    const directory = this.#slotDirectory(slot);
    this.#counts.delete(slot);
    if (names === 'all') return this.removals.tree(directory);
    guarded('remove heal journal entries', this.root.path, () => {
      for (const changed of names) unlinkIfThere(`${directory}/${entryName(changed)}`);
    });
  }

  #addToSlot(slot: number, wanted: string, content: string): void {
    const directory = this.#slotDirectory(slot);
    const count = this.#counts.get(slot) ?? namesIn(directory).length;
    if (count > this.entriesMax) return;
    const name = count === this.entriesMax ? ALL : wanted;
    try {
      createLink(content, `${directory}/${name}`);
      this.#counts.set(slot, count + 1);
    } catch (error) {
      if (isErrno(error, 'EEXIST')) return;
      if (!isErrno(error, 'ENOENT')) throw error;
      makeFolder(directory, this.root.folderOf(SYSTEM_VOLUME));
      createLink(content, `${directory}/${name}`);
      this.#counts.set(slot, 1);
    }
  }

  #read(slot: number, name: string): ChangedName[] {
    const content = readLink(`${this.#slotDirectory(slot)}/${name}`);
    // Not a journal entry, or removed in the meantime.
    if (content === undefined) return [];
    const end = content.indexOf('/');
    return [end < 0 ? { volume: content, path: '' } : { volume: content.slice(0, end), path: content.slice(end + 1) }];
  }

  #slotDirectory(slot: number): string {
    return `${this.#directory}/${checkName(String(slot))}`;
  }
}

function entryName({ volume, path }: ChangedName): string {
  const content = path === '' ? volume : `${volume}/${path}`;
  return createHash('sha256').update(content).digest('hex').slice(0, 32);
}
