/**
 * Stores the settings of `mc admin config` and `mc idp` in one document. A history keeps the text of each change as the
 * operator typed it.
 */
import { randomUUID } from 'node:crypto';

import { StorageError } from '../../../shared/base/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import { openStored, type StoredSettings } from '../../../shared/config/index.js';
import type { Documents } from '../../../engine/store/index.js';

export const SETTINGS_PATH = 'config/config.json';
const HISTORY = 'config/history/';
const ENDING = '.kv';

/**
 * The lock that is held from reading the settings to writing them back. Its name differs from `SETTINGS_PATH`, because
 * the store takes a lock of that name during each write.
 */
export const SETTINGS_LOCK = 'config';
const LOCK_TIMEOUT_MS = 10_000;

export interface PastChange {
  readonly id: string;
  readonly madeMs: number;
  /** The change as it was typed; undefined if it is encrypted with a key that this server does not have. */
  readonly text: string | undefined;
}

export class SettingsDocument {
  constructor(
    private readonly documents: Documents,
    /** Resolves when all reachable processes have reloaded the document. */
    private readonly announce: () => Promise<void>,
  ) {}

  /**
   * Throws key-wrong if the document is encrypted with a key that this server does not have. Returning empty settings
   * instead would let the next change overwrite the stored ones.
   */
  async read(): Promise<StoredSettings> {
    return (await this.#find()) ?? {};
  }

  /** Resolves when the change is durable and in effect everywhere. If `edit` throws, nothing is written. */
  async change(
    edit: (settings: StoredSettings) => StoredSettings | Promise<StoredSettings>,
    typed?: string,
  ): Promise<void> {
    let isWritten = false;
    const change = async (lock: Held): Promise<void> => {
      await this.#write(await edit(await this.read()), lock);
      isWritten = true;
      if (typed !== undefined) await this.documents.write(HISTORY + randomUUID() + ENDING, Buffer.from(typed), lock);
    };
    await this.documents.locked(SETTINGS_LOCK, change, LOCK_TIMEOUT_MS).finally(() => isWritten && this.announce());
  }

  async isInvalid(): Promise<boolean> {
    const bytes = await this.documents.read(SETTINGS_PATH);
    return bytes !== undefined && openStored(bytes) === undefined;
  }

  async isThere(): Promise<boolean> {
    return (await this.#find()) !== undefined;
  }

  /** Stores the initial settings. Returns false if another node did so first. */
  async begin(settings: StoredSettings): Promise<boolean> {
    const begin = async (lock: Held): Promise<boolean> => {
      if (await this.isThere()) return false;
      await this.#write(settings, lock);
      return true;
    };
    const isFirst = await this.documents.locked(SETTINGS_LOCK, begin, LOCK_TIMEOUT_MS);
    if (isFirst) await this.announce();
    return isFirst;
  }

  /** The most recent changes, oldest first. */
  async history(countMax: number): Promise<PastChange[]> {
    const all = await this.#past();
    const last = countMax <= 0 ? all : all.slice(-countMax);
    return Promise.all(last.map(async (change) => ({ ...change, text: await this.pastText(change.id) })));
  }

  /** Returns undefined if the change does not exist, or if this server lacks the key to decrypt it. */
  async pastText(id: string): Promise<string | undefined> {
    const bytes = /^[\w-]+$/.test(id) ? await this.documents.read(HISTORY + id + ENDING) : undefined;
    return bytes && Buffer.from(bytes).toString('utf8');
  }

  /** Does nothing if the change does not exist. */
  async forget(id: string): Promise<void> {
    if (/^[\w-]+$/.test(id))
      await this.documents.locked(SETTINGS_LOCK, (lock) => this.documents.remove(HISTORY + id + ENDING, lock));
  }

  async forgetAll(): Promise<void> {
    for (const { id } of await this.#past()) await this.forget(id);
  }

  async #past(): Promise<Omit<PastChange, 'text'>[]> {
    const found = [];
    for await (const { path, changedMs } of this.documents.list(HISTORY))
      found.push({ id: path.slice(HISTORY.length, -ENDING.length), madeMs: changedMs });
    return found.sort((a, b) => a.madeMs - b.madeMs);
  }

  async #find(): Promise<StoredSettings | undefined> {
    const bytes = await this.documents.read(SETTINGS_PATH);
    if (bytes !== undefined) return openStored(bytes) ?? {};
    if ((await this.documents.find(SETTINGS_PATH)) === undefined) return undefined;
    throw new StorageError('key-wrong', 'The stored settings are encrypted with a key that this server does not have');
  }

  #write(settings: StoredSettings, lock: Held): Promise<void> {
    return this.documents.write(SETTINGS_PATH, Buffer.from(JSON.stringify(settings)), lock);
  }
}
