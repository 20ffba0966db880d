/**
 * Heals started by admin clients, which MinIO calls heal sequences. Each runs in the background, buffers its results
 * until the client fetches them, and pauses if too many are unread. Only one sequence heals a path at a time.
 */
import { errorMessage, type Clock, type Log, type Random } from '../../shared/base/index.js';
import type { HealItem, HealOptions, HealTarget, Healing } from '../../engine/store/index.js';
import { AdminError } from './errors.js';

/** A sequence pauses at this many unread results, as in MinIO. */
const UNREAD_MAX = 1000;
/** A paused sequence aborts if its results stay unread for this long. */
const UNREAD_LIMIT_MS = 24 * 3_600_000;
/** An ended sequence is remembered this long. */
const KEPT_MS = 10 * 60_000;

export type SequenceOptions = Omit<HealOptions, 'signal'>;

export interface NumberedItem {
  /** Counts from 1 in each sequence. */
  readonly id: number;
  readonly item: HealItem;
}

export interface SequenceStart {
  readonly token: string;
  readonly startedMs: number;
}

/** A running sequence that overlaps a requested one. */
export interface RunningSequence extends SequenceStart {
  readonly path: string;
  readonly isSamePath: boolean;
}

export interface SequenceStatus extends SequenceStart {
  readonly state: 'running' | 'finished' | 'stopped';
  /** Why it stopped; empty unless it failed. */
  readonly detail: string;
  readonly settings: unknown;
  readonly items: readonly NumberedItem[];
  /** The number of results that all polls have taken, including `items`. */
  readonly resultsSent: number;
}

export class HealSequences {
  readonly #sequences = new Map<string, HealSequence>();

  constructor(
    private readonly options: {
      readonly healing: Healing;
      readonly clock: Clock;
      readonly random: Random;
      readonly log: Log;
    },
  ) {}

  /**
   * Starts healing below a target. If a sequence already runs there, returns it, unless `isForced` stops it first.
   * @param settings as the client sent them; echoed in each status
   * @throws AdminError XMinioHealOverlappingPaths
   */
  async start(
    target: HealTarget,
    options: SequenceOptions,
    settings: unknown,
    isForced: boolean,
  ): Promise<SequenceStart> {
    this.#forget();
    const path = pathOf(target);
    const running = this.#sequences.get(path);
    if (running?.isRunning === true) {
      if (!isForced) return running;
      await running.stop();
    }
    const overlapping = this.overlapping(target);
    if (overlapping !== undefined) throw overlapRefusal(overlapping, target);
    const { healing, clock, random, log } = this.options;
    const sequence = new HealSequence(random.uuid(), path, settings, clock, log);
    this.#sequences.set(path, sequence);
    sequence.run((signal) => healing.heal(target, { ...options, signal }));
    return sequence;
  }

  /** The running sequence on this path, or on one above or below it. */
  overlapping(target: HealTarget): RunningSequence | undefined {
    const path = pathOf(target);
    const found = [...this.#sequences].find(
      ([other, sequence]) => sequence.isRunning && (isWithin(other, path) || isWithin(path, other)),
    );
    if (found === undefined) return undefined;
    const [other, { token, startedMs }] = found;
    return { path: other, isSamePath: other === path, token, startedMs };
  }

  /**
   * What a sequence did since the last call. Throws AdminError XMinioHealInvalidClientToken, XMinioHealNoSuchProcess.
   */
  poll(target: HealTarget, token: string): SequenceStatus {
    this.#forget();
    const sequence = this.#sequences.get(pathOf(target));
    if (sequence === undefined) throw new AdminError('XMinioHealNoSuchProcess');
    if (sequence.token !== token) throw new AdminError('XMinioHealInvalidClientToken');
    return sequence.take();
  }

  /** Ends the sequence of a path. Throws AdminError XMinioHealNoSuchProcess. */
  async stop(target: HealTarget): Promise<SequenceStart> {
    this.#forget();
    const sequence = this.#sequences.get(pathOf(target));
    if (sequence === undefined) throw new AdminError('XMinioHealNoSuchProcess');
    await sequence.stop();
    return sequence;
  }

  /** Stops all sequences. */
  async close(): Promise<void> {
    await Promise.all([...this.#sequences.values()].map((sequence) => sequence.stop()));
  }

  #forget(): void {
    const nowMs = this.options.clock.monotonicMs();
    for (const [path, { endedMs }] of this.#sequences)
      if (endedMs !== undefined && nowMs - endedMs > KEPT_MS) this.#sequences.delete(path);
  }
}

export function overlapRefusal(running: RunningSequence, target: HealTarget): AdminError {
  return new AdminError(
    'XMinioHealOverlappingPaths',
    `The heal of "${running.path || '/'}" is running and overlaps "${pathOf(target) || '/'}"; wait for it or stop it first.`,
  );
}

/** Compares whole path elements: a prefix is within itself, but `b/live-10` is not within `b/live-1`. */
const isWithin = (path: string, folder: string): boolean =>
  path === folder || folder === '' || path.startsWith(folder.endsWith('/') ? folder : `${folder}/`);

function pathOf({ bucket = '', prefix = '' }: HealTarget): string {
  return bucket === '' ? '' : `${bucket}/${prefix}`;
}

class HealSequence implements SequenceStart {
  readonly startedMs: number;
  /** By the monotonic clock; undefined while it runs. */
  endedMs: number | undefined;
  #unread: NumberedItem[] = [];
  #lastId = 0;
  #detail = '';
  #wasStopped = false;
  /** Resumes the sequence while it is paused because of unread results. */
  #wake: (() => void) | undefined;
  #ended: Promise<void> = Promise.resolve();
  readonly #abort = new AbortController();

  constructor(
    readonly token: string,
    private readonly path: string,
    private readonly settings: unknown,
    private readonly clock: Clock,
    private readonly log: Log,
  ) {
    this.startedMs = clock.now();
  }

  get isRunning(): boolean {
    return this.endedMs === undefined;
  }

  run(items: (signal: AbortSignal) => AsyncIterable<HealItem>): void {
    this.#ended = this.#consume(items(this.#abort.signal))
      .catch((error: unknown) => {
        if (this.#wasStopped) return;
        this.#detail = errorMessage(error);
        this.log.error(`the heal of "${this.path || '/'}" ended: ${this.#detail}`);
      })
      .finally(() => {
        this.endedMs = this.clock.monotonicMs();
      });
  }

  take(): SequenceStatus {
    const items = this.#unread;
    this.#unread = [];
    this.#wake?.();
    const state = this.isRunning ? 'running' : this.#wasStopped || this.#detail !== '' ? 'stopped' : 'finished';
    const { token, startedMs, settings } = this;
    return { token, startedMs, settings, state, detail: this.#detail, items, resultsSent: this.#lastId };
  }

  async stop(): Promise<void> {
    if (this.isRunning) this.#wasStopped = true;
    this.#abort.abort(new Error('the heal was stopped'));
    this.#wake?.();
    await this.#ended;
  }

  async #consume(items: AsyncIterable<HealItem>): Promise<void> {
    for await (const item of items) {
      this.#unread.push({ id: ++this.#lastId, item });
      if (this.#unread.length >= UNREAD_MAX) await this.#reader();
      if (this.#abort.signal.aborted) return;
    }
  }

  /** Resolves when results were fetched or the sequence is stopped. */
  async #reader(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve, reject) => {
      this.#wake = resolve;
      timer = setTimeout(() => reject(new Error('healing results were not consumed for too long')), UNREAD_LIMIT_MS);
      timer.unref();
    }).finally(() => {
      clearTimeout(timer);
      this.#wake = undefined;
    });
  }
}
