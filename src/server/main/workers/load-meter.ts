/** Measures how busy the event loop of this process is. */

/** Milliseconds since the process started. */
export interface ProcessTimes {
  readonly elapsedMs: number;
  /** The time in which the event loop was not waiting for events. It includes time spent waiting for a CPU core. */
  readonly activeMs: number;
  /** The CPU time of all threads. */
  readonly cpuMs: number;
}

function processTimes(): ProcessTimes {
  const { user, system } = process.cpuUsage();
  return {
    elapsedMs: performance.now(),
    activeMs: performance.eventLoopUtilization().active,
    cpuMs: (user + system) / 1000,
  };
}

export class LoadMeter {
  #last: ProcessTimes;

  constructor(private readonly times: () => ProcessTimes = processTimes) {
    this.#last = times();
  }

  /**
   * Returns the share of the time since the last call that the event loop was busy, from 0 to 1. The busy time is
   * capped at the CPU time of the process, because a nearly idle loop seems busy while it waits for a core that other
   * programs occupy.
   */
  sample(): number {
    const before = this.#last;
    const now = this.times();
    this.#last = now;
    const elapsedMs = now.elapsedMs - before.elapsedMs;
    return elapsedMs > 0 ? Math.min(now.activeMs - before.activeMs, now.cpuMs - before.cpuMs) / elapsedMs : 0;
  }
}
