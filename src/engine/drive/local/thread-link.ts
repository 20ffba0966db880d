/** The link between a LocalDrive and its thread: batches, deadlines, and errors for a hung or exited thread. */
import {
  InFlightMap,
  shortageOf,
  StorageError,
  withLimit,
  type DriveErrorCode,
  type Shortage,
  type Tracer,
} from '../../../shared/base/index.js';
import { CallMeter, type DriveCalls } from '../call-meter.js';
import { MINIO_CALLS, pathOf } from '../call-names.js';
import type { DriveState } from '../drive.js';
import { isIoErrorMessage } from '../failures.js';
import { HungCallError } from '../hung-call.js';
import type { OutgoingBatch } from '../mailbox.js';
import {
  bytesAt,
  BatchBuffer,
  type DriveResponse,
  type ResponseBatch,
  type BytesRef,
  type CallName,
  type Calls,
  type Failure,
  type Request,
  type RequestBatch,
} from '../messages.js';
import type { DriveEvent } from '../record.js';
import { abandonThread } from './hung-threads.js';

/** Limit on calls queued in the drive's thread: far more than a server's requests need, and a bound on memory. */
const CALLS_MAX = 16_384;
/** How often a drive that is not online is probed, even without calls. */
const PROBE_INTERVAL_MS = 1000;
/** The longest that `notifyLater` waits for another call, to spare the thread a wakeup. */
const DEFERRED_MS = 100;
/**
 * How long the calls in a thread may still take after `cut`, before the thread is terminated as in a crash. A thread
 * that other drives share keeps running.
 */
const DRAIN_MS = 1000;

/** The part of a worker thread that a drive depends on. */
export interface DriveThread {
  on(event: 'message', listener: (batch: ResponseBatch) => void): unknown;
  /**
   * The thread has failed. If it could not start for lack of descriptors or threads, it is started again, and takes no
   * batch until then.
   */
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'exit', listener: () => void): unknown;
  /** Calls `write` for the batch to send at the end of this turn of the event loop. */
  schedule(write: () => OutgoingBatch<RequestBatch>): void;
  /** Sends the scheduled batch without waiting for the end of the turn. */
  flushSoon?(): void;
  /** True if other drives use the thread too. `terminate` then leaves it running. */
  readonly isShared?: boolean;
  terminate(): Promise<unknown>;
  unref(): void;
}

interface Pending {
  readonly name: CallName;
  deadlineAtMs: number;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
  /** The call's volume and path; set only while a trace is active. */
  readonly path: string | undefined;
}

export class ThreadLink {
  /** Resolves when the thread has ended, or has let go of this drive. After a hung system call, that may be never. */
  readonly ended: Promise<void>;
  #onEnded: () => void = () => undefined;
  #termination: Promise<unknown> | undefined;
  #isCut = false;
  #hasExited = false;
  #hasSent = false;
  readonly #pending = new InFlightMap<number, Pending>();
  /**
   * Calls that may still run in the thread but are not pending, for example after a timeout or `cut`. Each has a
   * function to call when it ends.
   */
  readonly #hung = new Map<number, () => void>();
  readonly #batchBuffer = new BatchBuffer();
  readonly #meter = new CallMeter();
  #requests: Request[] = [];
  #isScheduled = false;
  #deferral: NodeJS.Timeout | undefined;
  #lastId = 0;
  #state: DriveState = 'online';
  /** The thread has loaded. Until then no call times out, however slowly a busy machine starts it. */
  #isReady = false;
  /** A call timed out and no probe has succeeded since. */
  #isHung = false;
  /** The probe in flight, if any. It has no deadline. */
  #probeId: number | undefined;
  #whenIdle: (() => void) | undefined;
  #closed: Promise<void> | undefined;
  /** Why no call can be made any more. */
  #end: StorageError | undefined;
  #deadlineTimer: NodeJS.Timeout | undefined;
  #probeTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly worker: DriveThread,
    private readonly drive: string,
    private readonly deadlineMs: number,
    private readonly tracer?: Tracer,
    private readonly onFault?: (event: DriveEvent) => void,
  ) {
    this.ended = new Promise((resolve) => (this.#onEnded = resolve));
    worker.on('message', (batch: ResponseBatch) => this.#receive(batch));
    worker.on('error', (error) => {
      const shortage = this.#isReady ? undefined : shortageOf(error);
      if (shortage === undefined) this.#stop('drive-faulty', `the thread of drive ${drive} failed: ${error.message}`);
      else this.#refuseUnsent(shortage, error);
    });
    worker.on('exit', () => {
      this.#hasExited = true;
      this.#stop('drive-faulty', `the thread of drive ${drive} has exited`);
      for (const reportEnd of this.#hung.values()) reportEnd();
      this.#hung.clear();
    });
  }

  /** True once the thread will make no further system call after its current one. */
  get isTerminating(): boolean {
    return this.#termination !== undefined;
  }

  get state(): DriveState {
    if (this.#closed !== undefined) return 'offline';
    return this.#end !== undefined || this.#isHung ? 'faulty' : this.#state;
  }

  get calls(): DriveCalls {
    return this.#meter.report(this.#pending.size, performance.now());
  }

  get writeRejection(): CallMeter['writeRejection'] {
    return this.#meter.writeRejection;
  }

  /** Copies bytes into the batch that the next calls travel in. */
  pack(bytes: Uint8Array): BytesRef {
    return this.#batchBuffer.add(bytes);
  }

  /** Makes a call and returns its result. */
  call<Name extends CallName>(name: Name, args: Calls[Name]['args']): Promise<Calls[Name]['result']> {
    const refusal = this.#rejection();
    if (refusal !== undefined) return Promise.reject(refusal);
    return this.#send(name, args);
  }

  /** Sends the calls made so far without waiting for the end of the turn. */
  flushSoon(): void {
    this.worker.flushSoon?.();
  }

  /** Makes a call without a response. */
  notify<Name extends CallName>(name: Name, args: Calls[Name]['args']): void {
    if (this.#end === undefined) this.#push([0, name, args] as unknown as Request);
  }

  /**
   * Like `notify`, for a call whose effect only other calls can observe. If no call is running, it is held back briefly
   * to travel with the next one, which saves a wakeup of the thread.
   */
  notifyLater<Name extends CallName>(name: Name, args: Calls[Name]['args']): void {
    if (this.#end !== undefined || this.#pending.size + this.#hung.size > 0) return this.notify(name, args);
    this.#requests.push([0, name, args] as unknown as Request);
    this.#deferral ??= setTimeout(() => {
      this.#deferral = undefined;
      if (this.#end === undefined && this.#requests.length > 0) this.#schedule();
    }, DEFERRED_MS).unref();
  }

  /** Rejects new calls at once; resolves when the pending calls and the thread have ended. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  /** Like `close`, but also fails the pending calls at once. They may still take effect, as after a timeout. */
  cut(): void {
    if (this.#isCut) return;
    this.#isCut = true;
    const message = `drive ${this.drive} was taken offline`;
    for (const [id, { reject }] of this.#pending) reject(new HungCallError(message, this.drive, this.#endOf(id)));
    this.#pending.clear();
    this.#stop('drive-not-found', message);
    const released = this.#termination ?? this.#release();
    this.#closed ??= withLimit(released, DRAIN_MS);
  }

  async #close(): Promise<void> {
    if (this.#end === undefined && !this.#isHung) {
      if (this.#pending.size > 0) await new Promise<void>((resolve) => (this.#whenIdle = resolve));
      // If the thread fails now, there is nothing left to close.
      if (!this.#isCut) await this.#send('close', []).catch(() => undefined);
    }
    if (this.#isCut) return;
    this.#stop('drive-not-found', `drive ${this.drive} was closed`);
    const isEnded = this.#terminate();
    // A thread inside a hung system call ends only with that call.
    if (this.#isHung) abandonThread(this.worker);
    else await isEnded;
  }

  /** Closes the drive's files after `cut`. A terminated thread closes them itself, but a shared one needs a `close` call. */
  async #release(): Promise<void> {
    if (!this.#hasSent || this.#hasExited) return void (await this.#terminate());
    const reclaim = abandonThread(this.worker);
    const drained = (async () => {
      await Promise.all([...this.#hung.keys()].map((id) => this.#endOf(id)));
      if (this.#hasExited || this.isTerminating) return;
      this.#push([++this.#lastId, 'close', []]);
      await this.#endOf(this.#lastId);
    })();
    await withLimit(drained, DRAIN_MS);
    if (this.worker.isShared === true) await drained;
    await this.#terminate();
    reclaim();
  }

  #terminate(): Promise<unknown> {
    return (this.#termination ??= this.worker.terminate().finally(this.#onEnded));
  }

  /** Resolves when the thread responds to a call that is not pending (for example one that timed out), or exits. */
  #endOf(id: number): Promise<void> {
    const earlier = this.#hung.get(id);
    return new Promise((resolve) =>
      this.#hung.set(id, () => {
        earlier?.();
        resolve();
      }),
    );
  }

  #send<Name extends CallName>(name: Name, args: Calls[Name]['args']): Promise<Calls[Name]['result']> {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      const deadlineAtMs = performance.now() + this.deadlineMs;
      const path = this.tracer?.wants('storage') === true ? pathOf(args) : undefined;
      this.#pending.set(id, { name, deadlineAtMs, resolve: resolve as (value: unknown) => void, reject, path });
      this.#push([id, name, args] as unknown as Request);
      this.#watchDeadline();
    });
  }

  #push(request: Request): void {
    this.#requests.push(request);
    this.#schedule();
  }

  /** Sends the queued calls at the end of this turn of the event loop, so that they share one message. */
  #schedule(): void {
    this.#hasSent = true;
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.worker.schedule(() => this.#write());
  }

  #write(): OutgoingBatch<RequestBatch> {
    const buffers = this.#batchBuffer.seal();
    const requests = this.#requests;
    this.#requests = [];
    this.#isScheduled = false;
    return { batch: { requests, buffers }, transfers: buffers };
  }

  #receive(batch: ResponseBatch): void {
    this.#state = batch.state;
    if (batch.state !== 'online') this.#probeUntilOnline();
    if (!this.#isReady) {
      this.#isReady = true;
      for (const pending of this.#pending.values()) pending.deadlineAtMs = performance.now() + this.deadlineMs;
      this.#watchDeadline();
    }
    const nowMs = performance.now();
    for (const response of batch.answers) this.#settle(response, batch.buffers, nowMs);
  }

  #settle([id, kind, value]: DriveResponse, buffers: readonly ArrayBuffer[], nowMs: number): void {
    if (id === this.#probeId) {
      this.#probeId = undefined;
      if (kind !== 'failure') this.#isHung = false;
      return;
    }
    const pending = this.#pending.get(id);
    if (pending === undefined) {
      this.#hung.get(id)?.();
      this.#hung.delete(id);
      return;
    }
    this.#pending.delete(id);
    if (this.#pending.size === 0) this.#whenIdle?.();
    this.#count(pending, nowMs, kind === 'failure' ? value : undefined);
    if (kind === 'value') pending.resolve(value);
    else if (kind === 'bytes') pending.resolve(bytesAt(buffers, value));
    else if (value.code === undefined)
      pending.reject(new Error(`drive ${this.drive}, ${pending.name}: ${value.message}`));
    else pending.reject(new StorageError(value.code, value.message, { drive: this.drive }));
  }

  /** Records a call's duration and outcome for metrics and traces. */
  #count({ name, path, deadlineAtMs }: Pending, nowMs: number, failure: Failure | undefined): void {
    const elapsedMs = nowMs - (deadlineAtMs - this.deadlineMs);
    if (failure === undefined) this.#meter.recordCall(MINIO_CALLS[name], elapsedMs, nowMs);
    else this.#meter.recordFailure(failure.code);
    if (failure?.code === 'drive-faulty' && isIoErrorMessage(failure.message))
      this.onFault?.({ kind: 'io-error', message: failure.message });
    if (path === undefined) return;
    this.tracer?.publish({
      kind: 'storage',
      name: `storage.${MINIO_CALLS[name]}`,
      startedMs: Date.now() - elapsedMs,
      durationMs: elapsedMs,
      path: path === '' ? this.drive : `${this.drive} ${path}`,
      ...(failure !== undefined && { error: failure.message }),
    });
  }

  #rejection(): StorageError | undefined {
    if (this.#end !== undefined) return this.#end;
    if (this.#closed !== undefined) return this.#error('drive-not-found', `drive ${this.drive} was closed`);
    if (this.#isHung)
      return this.#error(
        'drive-faulty',
        `drive ${this.drive} is not responding: a call took longer than ${this.deadlineMs} ms`,
      );
    if (this.#pending.size >= CALLS_MAX)
      return this.#error('drive-timeout', `drive ${this.drive} already has ${CALLS_MAX} calls queued`);
    return undefined;
  }

  #watchDeadline(): void {
    if (this.#deadlineTimer !== undefined || !this.#isReady) return;
    const [oldest] = this.#pending.values();
    if (oldest === undefined) return;
    const waitMs = Math.max(0, oldest.deadlineAtMs - performance.now());
    this.#deadlineTimer = setTimeout(() => {
      // First handle responses that arrived while this process itself was stopped or suspended.
      setImmediate(() => {
        this.#deadlineTimer = undefined;
        this.#expire();
        this.#watchDeadline();
      });
    }, waitMs + 1);
    // The timer need not keep the process alive, because the thread does.
    this.#deadlineTimer.unref();
  }

  #expire(): void {
    const now = performance.now();
    for (const [id, pending] of this.#pending) {
      if (pending.deadlineAtMs > now) break;
      this.#pending.delete(id);
      if (!this.#isHung) this.onFault?.({ kind: 'timeout' });
      this.#isHung = true;
      this.#probeUntilOnline();
      this.#meter.recordFailure('drive-timeout');
      pending.reject(
        new HungCallError(
          `drive ${this.drive} did not respond to ${pending.name} within ${this.deadlineMs} ms: check for a ` +
            'hung file system',
          this.drive,
          this.#endOf(id),
        ),
      );
    }
    if (this.#isHung) this.#probe();
    if (this.#pending.size === 0) this.#whenIdle?.();
  }

  #probeUntilOnline(): void {
    if (this.#end !== undefined) return;
    this.#probeTimer ??= setInterval(() => {
      if (this.state !== 'online') return this.#probe();
      clearInterval(this.#probeTimer);
      this.#probeTimer = undefined;
    }, PROBE_INTERVAL_MS).unref();
  }

  #probe(): void {
    if (this.#probeId !== undefined || this.#end !== undefined) return;
    this.#probeId = ++this.#lastId;
    this.#push([this.#probeId, 'probe', []]);
  }

  /**
   * Fails the calls that wait for the thread to start. Notifications (ID 0) stay queued. No notification refers to
   * bytes in the batch buffer, so the buffer's contents can be discarded.
   */
  #refuseUnsent(shortage: Shortage, { message }: Error): void {
    const limits = shortage === 'files' ? 'the open file limit (ulimit -n)' : 'the limits of tasks and memory';
    const error = this.#error(
      `out-of-${shortage}`,
      `the thread of drive ${this.drive} cannot start (${message}): retry later, or raise ${limits}`,
    );
    this.#requests = this.#requests.filter(([id]) => id === 0);
    this.#batchBuffer.seal();
    this.#failPending(error);
  }

  /** Fails all pending and future calls with one error. */
  #stop(code: DriveErrorCode, message: string): void {
    if (this.#end !== undefined) return;
    this.#end = this.#error(code, message);
    clearInterval(this.#probeTimer);
    clearTimeout(this.#deadlineTimer);
    this.#failPending(this.#end);
  }

  #failPending(error: StorageError): void {
    for (const pending of this.#pending.values()) pending.reject(error);
    this.#pending.clear();
    this.#whenIdle?.();
  }

  #error(code: DriveErrorCode, message: string): StorageError {
    return new StorageError(code, message, { drive: this.drive });
  }
}
