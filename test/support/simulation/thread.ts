/**
 * The thread of a simulated drive. It runs the production code, and delays each batch of calls and its results by
 * simulated time.
 */
import { AlignedMemory } from '../../../src/engine/drive/thread/parts/aligned-memory.js';
import { Responder } from '../../../src/engine/drive/thread/responder.js';
import type { ResponseBatch, RequestBatch, ThreadData } from '../../../src/engine/drive/messages.js';
import type { DriveThread } from '../../../src/engine/drive/local/thread-link.js';
import type { Disk } from './disk.js';
import type { World } from './world.js';

/** How often a batch looks whether the disk still hangs. */
const HUNG_LOOK_MS = 20;

/** Starts a thread over a folder. `disk`: the one that is mounted there now. */
export function startThread(world: World, disk: () => Disk, data: ThreadData): DriveThread {
  const toThread = new Line<RequestBatch>(world, `${data.root} is asked`, () =>
    disk().isHung ? undefined : world.chance.between(0.02, 0.5) + disk().slowMs,
  );
  const toDrive = new Line<ResponseBatch>(world, `${data.root} answers`, () => world.chance.between(0.01, 0.1));
  world.schedule(0, `${data.root} starts`, () => {
    const answering = new Responder(
      (write) => setImmediate(() => toDrive.send(write().batch)),
      data,
      new AlignedMemory(),
    );
    toThread.listen((batch) => answering.receive(batch));
  });
  return {
    on: (event: string, listener: never) => {
      if (event === 'message') toDrive.listen(listener);
    },
    schedule: (write) => setImmediate(() => toThread.send(write().batch)),
    terminate: () => {
      toThread.close();
      toDrive.close();
      return Promise.resolve();
    },
    unref: () => {},
  };
}

/** One way between two threads: what is sent arrives in order. */
class Line<T> {
  #listener: ((value: T) => void) | undefined;
  readonly #waiting: T[] = [];
  #isUnderWay = false;
  #isClosed = false;

  constructor(
    private readonly world: World,
    private readonly label: string,
    /** undefined while nothing gets through. */
    private readonly delayMs: () => number | undefined,
  ) {}

  listen(listener: (value: T) => void): void {
    this.#listener = listener;
  }

  send(value: T): void {
    if (this.#isClosed) return;
    this.#waiting.push(value);
    if (!this.#isUnderWay) this.#advance();
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting.length = 0;
  }

  #advance(): void {
    this.#isUnderWay = true;
    const delayMs = this.delayMs();
    this.world.schedule(delayMs ?? HUNG_LOOK_MS, this.label, () => {
      this.#isUnderWay = false;
      if (this.#isClosed) return;
      if (delayMs !== undefined && this.#listener !== undefined) this.#listener(this.#waiting.shift()!);
      if (this.#waiting.length > 0) this.#advance();
    });
  }
}
