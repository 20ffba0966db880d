/**
 * A simulation with its own time and randomness. All events happen in one order, which the seed decides. A node's code
 * runs as events of that node's process, and all promises that an event settles run before the next event.
 */

/** One process of a node. The events of a dead process never run, and those of a paused process wait. */
export class SimulatedProcess {
  isDead = false;
  isPaused = false;
  readonly deferred: Happening[] = [];

  constructor(readonly name: string) {}
}

interface Happening {
  atMs: number;
  readonly order: number;
  readonly incarnation: SimulatedProcess | undefined;
  readonly label: string;
  readonly run: () => void;
  isCancelled: boolean;
}

export interface Scheduled {
  cancel(): void;
}

/** Saved before the simulation replaces the globals. */
const realSetImmediate = setImmediate;
const EVENTS_PER_TURN = 256;

/** 2026-01-01T00:00:00Z. */
export const EPOCH_MS = 1_767_225_600_000;
/** How far a node's clock is ahead or behind without a fault. */
export const DRIFT_MAX_MS = 300;

export class World {
  nowMs = 0;
  /** The process whose code is running. */
  current: SimulatedProcess | undefined;
  readonly chance: Chance;
  #traceA = 0x811c9dc5;
  #traceB = 0x9e3779b9;
  #eventCount = 0;
  #lastOrder = 0;
  readonly #queue: Happening[] = [];
  readonly #killListeners: ((incarnation: SimulatedProcess) => void)[] = [];
  /** The latest events, for failure messages. */
  readonly lines: string[] = [];

  constructor(
    readonly seed: number,
    private readonly linesMax = 0,
  ) {
    this.chance = new Chance(seed);
  }

  get eventCount(): number {
    return this.#eventCount;
  }

  /** A hash of the run's events. It is equal for two runs with the same events. */
  get traceHash(): string {
    return `${(this.#traceA >>> 0).toString(16)}${(this.#traceB >>> 0).toString(16)}`;
  }

  /** Schedules an event, in the caller's process unless another process, or none, is named. */
  schedule(
    delayMs: number,
    label: string,
    run: () => void,
    incarnation: SimulatedProcess | 'nobody' | undefined = this.current,
  ): Scheduled {
    const happening: Happening = {
      atMs: this.nowMs + Math.max(0, delayMs),
      order: ++this.#lastOrder,
      incarnation: incarnation === 'nobody' ? undefined : incarnation,
      label,
      run,
      isCancelled: false,
    };
    this.#push(happening);
    return { cancel: () => (happening.isCancelled = true) };
  }

  /** Adds a line to the trace. */
  note(text: string): void {
    this.#mix(text);
    if (this.linesMax === 0) return;
    this.lines.push(`${(this.nowMs / 1000).toFixed(4)} ${this.current?.name ?? '-'}: ${text}`);
    if (this.lines.length > this.linesMax) this.lines.shift();
  }

  kill(incarnation: SimulatedProcess): void {
    incarnation.isDead = true;
    incarnation.deferred.length = 0;
    for (const listener of this.#killListeners) listener(incarnation);
  }

  onKill(listener: (incarnation: SimulatedProcess) => void): void {
    this.#killListeners.push(listener);
  }

  pause(incarnation: SimulatedProcess): void {
    incarnation.isPaused = true;
  }

  resume(incarnation: SimulatedProcess): void {
    incarnation.isPaused = false;
    for (const happening of incarnation.deferred.splice(0)) {
      happening.atMs = this.nowMs;
      this.#push(happening);
    }
  }

  /**
   * Runs events until `isDone` returns true, `limitMs` has passed, or no event is left (unless `isEndless` is set).
   * Resolves to true if the condition was met.
   */
  run(isDone: () => boolean, limitMs: number, { isEndless = false } = {}): Promise<boolean> {
    return new Promise((resolve, reject) => {
      let isOver = false;
      let turnsLeft = 0;
      // Node.js runs all promises between two immediates, also within one turn of its event loop, which is cheaper.
      const turn = (): void => {
        if (isOver) return;
        try {
          const result = this.#step(isDone, limitMs, isEndless);
          isOver = result !== undefined;
          if (result !== undefined) resolve(result);
          else if (--turnsLeft === 0) plan();
        } catch (error) {
          isOver = true;
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      const plan = (): void => {
        for (; turnsLeft < EVENTS_PER_TURN; turnsLeft++) realSetImmediate(turn);
      };
      plan();
    });
  }

  /** Runs the next event. Returns the result of `run` if that ends instead. */
  #step(isDone: () => boolean, limitMs: number, isEndless: boolean): boolean | undefined {
    this.current = undefined;
    while (!isDone()) {
      const next = this.#queue[0];
      if (next === undefined && isEndless) return undefined;
      if (next === undefined || next.atMs > limitMs) return false;
      this.#pop();
      const { incarnation } = next;
      if (next.isCancelled || incarnation?.isDead === true) continue;
      if (incarnation?.isPaused === true) {
        incarnation.deferred.push(next);
        continue;
      }
      this.nowMs = Math.max(this.nowMs, next.atMs);
      this.#eventCount++;
      this.#mix(next.label);
      this.current = incarnation;
      next.run();
      return undefined;
    }
    return true;
  }

  #mix(text: string): void {
    let a = this.#traceA ^ Math.round(this.nowMs * 1000);
    let b = this.#traceB;
    for (let i = 0; i < text.length; i++) {
      a = Math.imul(a ^ text.charCodeAt(i), 0x01000193);
      b = Math.imul(b + a, 0x85ebca6b) ^ (b >>> 13);
    }
    this.#traceA = a;
    this.#traceB = b;
  }

  #push(happening: Happening): void {
    const queue = this.#queue;
    let index = queue.push(happening) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!isBefore(happening, queue[parent]!)) break;
      queue[index] = queue[parent]!;
      index = parent;
    }
    queue[index] = happening;
  }

  #pop(): void {
    const queue = this.#queue;
    const last = queue.pop()!;
    if (queue.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= queue.length) break;
      if (child + 1 < queue.length && isBefore(queue[child + 1]!, queue[child]!)) child++;
      if (!isBefore(queue[child]!, last)) break;
      queue[index] = queue[child]!;
      index = child;
    }
    queue[index] = last;
  }
}

function isBefore(a: Happening, b: Happening): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** A seeded random number generator (sfc32). */
export class Chance {
  #a: number;
  #b: number;
  #c: number;
  #count = 1;

  constructor(seed: number) {
    this.#a = seed >>> 0;
    this.#b = Math.floor(seed / 2 ** 32) ^ 0x9e3779b9;
    this.#c = 0x243f6a88;
    for (let i = 0; i < 15; i++) this.next();
  }

  /** 32 random bits. */
  next(): number {
    const sum = (this.#a + this.#b + this.#count++) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) + sum;
    this.#c |= 0;
    return sum >>> 0;
  }

  fraction(): number {
    return this.next() / 2 ** 32;
  }

  /** From `least` to `most`, both included. */
  integer(least: number, most: number): number {
    return least + Math.floor(this.fraction() * (most - least + 1));
  }

  between(least: number, most: number): number {
    return least + this.fraction() * (most - least);
  }

  is(probability: number): boolean {
    return this.fraction() < probability;
  }

  pick<T>(values: readonly T[]): T {
    return values[this.integer(0, values.length - 1)]!;
  }

  /** One of several, as often as its weight says. */
  weighted<T extends string>(weights: Readonly<Record<T, number>>): T {
    const entries = Object.entries(weights) as [T, number][];
    let ticket = this.fraction() * entries.reduce((sum, [, weight]) => sum + weight, 0);
    for (const [value, weight] of entries) if ((ticket -= weight) < 0) return value;
    return entries.at(-1)![0];
  }

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => this.next() & 255);
  }

  uuid(): string {
    const hex = Array.from({ length: 4 }, () => this.next().toString(16).padStart(8, '0')).join('');
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
  }
}
