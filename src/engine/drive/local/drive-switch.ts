/**
 * Turns one drive off for all of its users in a process, so that its disk can be unmounted. A worker thread makes the
 * drive's file system calls, which it receives over a link (`ThreadLink`). While the switch is off, the drive has no
 * thread, so nothing can touch its path.
 */
import { stat } from 'node:fs/promises';

import { withLimit } from '../../../shared/base/index.js';
import type { DriveThread, ThreadLink } from './thread-link.js';

/** A thread that has not ended this long after the switch was turned off counts as hung. */
const RELEASE_MS = 3000;

/** Stands in for the thread of a drive that is opened while it is turned off. */
const NO_THREAD: DriveThread = { on() {}, schedule() {}, terminate: () => Promise.resolve(), unref() {} };

export class DriveSwitch {
  /** The device number (`st_dev`) of the file system on which the drive last responded. */
  deviceId: number | undefined;
  /** The links whose threads have not ended. */
  readonly #links = new Set<ThreadLink>();
  readonly #listeners = new Set<() => void>();
  /** `waiting`: `turnOn` was called, but a thread from before `turnOff` has not ended yet. */
  #state: 'on' | 'off' | 'waiting' = 'on';
  #isChecking = false;

  constructor(private readonly directory: string) {}

  get isOff(): boolean {
    return this.#state !== 'on';
  }

  /** Connects to a new thread. While the switch is off, no thread starts and the link rejects all calls. */
  connect(start: () => DriveThread, linkTo: (thread: DriveThread) => ThreadLink): ThreadLink {
    const link = linkTo(this.isOff ? NO_THREAD : start());
    if (this.isOff) link.cut();
    this.#links.add(link);
    void link.ended.then(() => {
      this.#links.delete(link);
      if (this.#links.size === 0) this.#finishTurningOn();
    });
    return link;
  }

  /** Calls back when the drive's users must connect again. Returns a function that unsubscribes. */
  onTurnedOn(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Fails all waiting and future calls at once. */
  turnOff(): void {
    this.#state = 'off';
    for (const link of this.#links) link.cut();
  }

  /**
   * Takes effect once the earlier threads have ended: a rename that still hangs in one of them could otherwise replace
   * a newer xl.meta. Call it again to check whether another disk has been mounted, which such a rename cannot reach.
   */
  turnOn(): void {
    if (this.#state === 'on') return;
    this.#state = 'waiting';
    if (this.#links.size === 0) this.#finishTurningOn();
    else void this.#turnOnIfReplaced();
  }

  /** Waits for the threads from before `turnOff`. False if a hung system call still holds one. */
  async isReleased(): Promise<boolean> {
    if (!this.isOff) return true;
    await withLimit(Promise.all([...this.#links].map(({ ended }) => ended)), RELEASE_MS);
    return !this.isOff || this.#links.size === 0;
  }

  /**
   * Turns the switch on although a thread still hangs, if another disk has been mounted. A different device number
   * proves that: the hung call keeps the old file system alive, so its number cannot have been reused.
   */
  async #turnOnIfReplaced(): Promise<void> {
    if (this.#isChecking || this.deviceId === undefined) return;
    this.#isChecking = true;
    const found = await stat(this.directory).catch(() => undefined);
    this.#isChecking = false;
    if (this.#state !== 'waiting' || found === undefined || found.dev === this.deviceId) return;
    // Keep waiting if one of the old threads also serves other drives. Such a thread is not terminated, so it would
    // make its queued calls for this drive on the new disk.
    if (![...this.#links].every(({ isTerminating }) => isTerminating)) return;
    this.#links.clear();
    this.#finishTurningOn();
  }

  #finishTurningOn(): void {
    if (this.#state !== 'waiting') return;
    this.#state = 'on';
    for (const listener of this.#listeners) listener();
  }
}
