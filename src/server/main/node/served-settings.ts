/** A process's effective settings: the environment, plus the stored settings as soon as they can be read. */
import { errorMessage, pause, type Log } from '../../../shared/base/index.js';
import { openStored, Settings, type Environment, type StoredSettings } from '../../../shared/config/index.js';
import { SETTINGS_PATH } from './settings-document.js';
import type { Documents } from '../../../engine/store/index.js';

const AGAIN_MS = 1000;
/** The attempts to read the stored settings at startup. If all fail, only the environment applies. */
const TRIES = 30;
/** How long requests wait for the stored settings. A healthy deployment reads them within milliseconds. */
const SOON_MS = 5000;

export class ServedSettings {
  #latest: Settings;
  #atStart: Settings | undefined;
  /**
   * Reads can overlap, so they are numbered. These are the numbers of the latest read that was started, the latest
   * whose result was applied, and the latest that failed.
   */
  readonly #reads = { started: 0, applied: 0, failed: 0 };
  #loaded: Promise<void> | undefined;
  readonly #closing = new AbortController();
  readonly #followers: ((settings: Settings) => void)[] = [];

  #documents: Pick<Documents, 'read'> | undefined;

  /**
   * @param storedAtStart only in a worker process: the stored settings with which the node started. A worker can start
   * long after its node, and must use the same values for settings that need a restart.
   */
  constructor(
    private readonly environment: Environment,
    private readonly log: Log,
    private readonly storedAtStart?: StoredSettings,
  ) {
    this.#latest = new Settings(environment, {});
  }

  /** For settings that take effect immediately. */
  get latest(): Settings {
    return this.#latest;
  }

  /** For settings that take effect after a restart. */
  get atStart(): Settings {
    return this.#atStart ?? this.#latest;
  }

  /** False until the stored settings have been read once. */
  get isRead(): boolean {
    return this.#reads.applied > 0;
  }

  /** Calls the listener now and whenever the settings may have changed. */
  follow(listener: (settings: Settings) => void): void {
    this.#followers.push(listener);
    listener(this.#latest);
  }

  /** Resolves when the stored settings are read, all attempts have failed, or the server closes. Never rejects. */
  load(documents: Pick<Documents, 'read'>): Promise<void> {
    this.#documents = documents;
    return (this.#loaded = this.#load());
  }

  /** Resolves when the stored settings are read, or when requests must not wait for them any longer. */
  async loadedSoon(): Promise<void> {
    await Promise.race([this.#loaded, pause(SOON_MS, this.#closing.signal)]);
  }

  async #load(): Promise<void> {
    const { signal } = this.#closing;
    for (let tries = 1; this.#atStart === undefined && !signal.aborted; tries++) {
      const failure = await this.#read();
      if (failure !== undefined && tries === TRIES)
        this.log.error(
          'the stored settings cannot be read: only the environment applies, and only the root user can authenticate',
          { reason: failure },
        );
      if (failure === undefined || tries === TRIES)
        this.#atStart = this.storedAtStart ? new Settings(this.environment, this.storedAtStart) : this.#latest;
      else await pause(AGAIN_MS, signal);
    }
    for (const fault of this.#latest.faults()) this.log.warn(`ignoring an invalid setting: ${fault}`);
  }

  /**
   * Reads the settings document again if `changed` is not empty, or if the last read failed. The retry lets the stored
   * settings take effect once the drives, or the KMS that encrypted the document, are available again. Never rejects.
   */
  async reload(changed: readonly string[]): Promise<void> {
    if (changed.length > 0) await this.refresh();
    else if (this.#reads.applied < this.#reads.failed) await this.#read();
  }

  /**
   * Reads the settings again after this or another node changed them. `reload` retries a failed read. Never rejects.
   */
  async refresh(): Promise<void> {
    const failure = await this.#read();
    if (failure === undefined) return;
    this.log.warn('changed settings could not be read from the drives; retrying', { reason: failure });
  }

  close(): void {
    this.#closing.abort();
  }

  /** Returns the reason for a failure, or undefined on success. */
  async #read(): Promise<string | undefined> {
    // Before `load` there is nothing to refresh, and `load` will read the current document.
    if (this.#documents === undefined) return undefined;
    const reads = this.#reads;
    const number = ++reads.started;
    let document: Uint8Array | undefined;
    try {
      document = await this.#documents.read(SETTINGS_PATH);
    } catch (error) {
      reads.failed = Math.max(reads.failed, number);
      return errorMessage(error);
    }
    if (number < reads.applied) return undefined;
    const stored = document === undefined ? {} : openStored(document);
    if (stored === undefined) this.log.error('the stored settings are invalid and are ignored: set them again');
    this.#latest = new Settings(this.environment, stored ?? {});
    reads.applied = number;
    for (const listener of this.#followers) listener(this.#latest);
    return undefined;
  }
}
