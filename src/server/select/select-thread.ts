/** The entry point of a query thread. It runs one query at a time; an unexpected error ends the thread. */
import { parentPort, type MessagePort } from 'node:worker_threads';
import { SelectError } from './errors.js';
import { charge, useAccount } from './memory.js';
import type { Job, ServerMessage, ThreadMessage } from './protocol.js';
import type { Source } from './request.js';
import { runQuery, type Batch } from './run-query.js';

/** The most chunks of the object that are requested before they are needed, so that reading and scanning overlap. */
const READ_AHEAD_MAX = 4;
/** Rows are sent to the server once they have this many characters, or this long after the previous result was sent. */
const RESULT_LENGTH = 256 * 1024;
const RESULT_DELAY_MS = 1000;

class Channel {
  readonly #pulls: ((bytes: Uint8Array | undefined) => void)[] = [];
  #acknowledged: Promise<void> | undefined;
  #acknowledge: (() => void) | undefined;

  constructor(private readonly port: MessagePort) {
    port.on('message', (message: ServerMessage) => {
      if (message.kind === 'chunk') this.#pulls.shift()?.(message.bytes);
      else this.#acknowledge?.();
    });
  }

  send(message: ThreadMessage): void {
    this.port.postMessage(message, message.kind === 'result' ? [message.bytes.buffer as ArrayBuffer] : []);
  }

  /** The read-ahead grows with each chunk, so a query that stops early has read little more than it needed. */
  async *read(start: number, length: number): AsyncGenerator<Uint8Array, void> {
    if (length === 0) return;
    this.send({ kind: 'open', start, length });
    const ahead: Promise<Uint8Array | undefined>[] = [];
    for (let wanted = 1; ; wanted = Math.min(wanted + 1, READ_AHEAD_MAX)) {
      while (ahead.length < wanted) {
        ahead.push(new Promise((resolve) => this.#pulls.push(resolve)));
        this.send({ kind: 'pull' });
      }
      const bytes = await ahead.shift();
      if (bytes === undefined) return;
      yield bytes;
    }
  }

  async sendResult({ text, encoding, processedBytes }: Batch, isLast: boolean): Promise<void> {
    // The buffer must not come from Node's shared pool, because its memory is transferred to the other thread.
    const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text, encoding));
    bytes.write(text, encoding);
    await this.#acknowledged;
    this.#acknowledged = new Promise((resolve) => (this.#acknowledge = resolve));
    this.send({ kind: 'result', bytes, processedBytes, isLast });
  }
}

async function run({ request, size, port, grant, residentBytesMax }: Job): Promise<void> {
  const channel = new Channel(port);
  useAccount({ grant, residentBytesMax, ask: (bytes) => channel.send({ kind: 'grow', bytes }) });
  const source: Source = { size, read: (start, length) => channel.read(start, length) };
  let pending: Batch = { text: '', encoding: 'utf8', processedBytes: 0 };
  let sentMs = performance.now();
  try {
    for await (const batch of runQuery(request, source)) {
      charge(0);
      pending = { ...batch, text: pending.text + batch.text };
      if (pending.text.length < RESULT_LENGTH && performance.now() - sentMs < RESULT_DELAY_MS) continue;
      await channel.sendResult(pending, false);
      [pending, sentMs] = [{ ...pending, text: '' }, performance.now()];
    }
    await channel.sendResult(pending, true);
  } catch (error) {
    if (!(error instanceof SelectError)) throw error;
    channel.send({ kind: 'refusal', code: error.code, message: error.message });
  }
}

parentPort?.on('message', (job: Job) => {
  run(job).catch((error: unknown) =>
    // Rethrow as an uncaught exception, which reaches the server regardless of --unhandled-rejections.
    queueMicrotask(() => {
      throw error;
    }),
  );
});
