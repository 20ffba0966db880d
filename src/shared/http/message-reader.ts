/**
 * The body of a request or response as an async iterator that yields the socket's buffers one by one. (The Node.js iterator
 * concatenates buffered chunks, and destroys the connection if its reader stops early, before a response can be sent.)
 * Each buffer is valid until the next one is requested; then its memory is freed.
 *
 * It counts the bytes independently of the HTTP parser. The buffer that completes the `Content-Length` is withheld until
 * the message has ended, so that a body of another length never looks complete, even to a reader that stops there.
 */
import type { IncomingMessage } from 'node:http';
import { freeMemory } from '../base/index.js';

/** The socket is paused while this many bytes are queued. The kernel reads further ahead. */
const QUEUED_BYTES_MAX = 64 * 1024;

const DISCARD = Symbol('discard');

/** Reads and discards the rest of a body. A `MessageReader` that has not reached the end of this body fails. */
export function discardBody(message: IncomingMessage): void {
  message.emit(DISCARD);
  message.resume();
}

type Result = IteratorResult<Buffer, undefined>;
interface Waiter {
  resolve(result: Result): void;
  reject(error: unknown): void;
}

export class MessageReader implements AsyncIterableIterator<Buffer> {
  readonly #message: IncomingMessage;
  readonly #interruption: () => Error;
  readonly #queue: Buffer[] = [];
  readonly #declaredBytes: number | undefined;
  #receivedBytes = 0;
  #withheld: Buffer | undefined;
  #queuedBytes = 0;
  #hasEnded = false;
  #isDetached = false;
  #failure: Error | undefined;
  #waiter: Waiter | undefined;
  /** The buffer that the reader currently holds. */
  #given: Buffer | undefined;

  /** @param interruption the error for a body that ends early */
  constructor(message: IncomingMessage, interruption: () => Error) {
    this.#message = message;
    this.#interruption = interruption;
    const length = message.headers['content-length'];
    this.#declaredBytes = length === undefined ? undefined : Number(length);
    message.on('data', this.#onData);
    message.on('end', this.#onEnd);
    message.on('error', this.#onGone);
    message.on('close', this.#onGone);
    message.on(DISCARD, this.#onDiscard);
    if (message.readableEnded) this.#onEnd();
    else if (message.destroyed) this.#onGone();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<Result> {
    this.#freeGiven();
    const value = this.#queue.shift();
    if (value !== undefined) {
      this.#queuedBytes -= value.length;
      this.#given = value;
      return Promise.resolve({ done: false, value });
    }
    if (this.#failure) return Promise.reject(this.#failure);
    if (this.#hasEnded) return Promise.resolve({ done: true, value: undefined });
    if (this.#message.isPaused()) this.#message.resume();
    return new Promise((resolve, reject) => {
      this.#waiter = { resolve, reject };
    });
  }

  /** Stops reading, without touching the connection or the rest of the body. */
  return(): Promise<Result> {
    this.#freeGiven();
    if (this.#detach()) this.#message.pause();
    this.#end();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Stops listening to the message and drops the queued buffers. Returns false if that was done before. */
  #detach(): boolean {
    if (this.#isDetached) return false;
    this.#isDetached = true;
    // The error listener stays: an unhandled 'error' would crash the process.
    this.#message.off('data', this.#onData).off('end', this.#onEnd).off('close', this.#onGone);
    this.#queue.length = 0;
    return true;
  }

  #freeGiven(): void {
    if (this.#given === undefined) return;
    freeMemory(this.#given);
    this.#given = undefined;
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#receivedBytes += chunk.length;
    if (this.#receivedBytes < (this.#declaredBytes ?? Infinity)) this.#deliver(chunk);
    else if (this.#receivedBytes === this.#declaredBytes) this.#withheld ??= chunk;
    else this.#failForLength();
  };

  readonly #onEnd = (): void => {
    if (this.#receivedBytes !== (this.#declaredBytes ?? this.#receivedBytes)) return this.#failForLength();
    if (this.#withheld !== undefined) this.#deliver(this.#withheld);
    this.#end();
  };

  #deliver(chunk: Buffer): void {
    const waiter = this.#waiter;
    if (waiter) {
      this.#waiter = undefined;
      this.#given = chunk;
      waiter.resolve({ done: false, value: chunk });
      return;
    }
    this.#queue.push(chunk);
    this.#queuedBytes += chunk.length;
    if (this.#queuedBytes >= QUEUED_BYTES_MAX) this.#message.pause();
  }

  #end(): void {
    this.#hasEnded = true;
    this.#waiter?.resolve({ done: true, value: undefined });
    this.#waiter = undefined;
  }

  readonly #onDiscard = (): void => {
    const isComplete = this.#hasEnded && this.#queue.length === 0;
    if (this.#detach()) this.#hasEnded = isComplete;
    this.#onGone();
  };

  readonly #onGone = (): void => {
    if (!this.#hasEnded && this.#failure === undefined) this.#fail(this.#interruption());
  };

  /**
   * Fails a body that ended with another length than its `Content-Length`. Only a bug in Node.js can cause that,
   * because its HTTP parser reports a truncated body as an error; the message therefore names the version of Node.js.
   */
  #failForLength(): void {
    this.#detach();
    this.#fail(
      new Error(
        `Node.js ${process.versions.node} delivered ${this.#receivedBytes} bytes of an HTTP body whose Content-Length ` +
          `is ${this.#declaredBytes ?? 0}; use the mts executable or another version of Node.js`,
      ),
    );
  }

  #fail(error: Error): void {
    this.#failure = error;
    this.#waiter?.reject(error);
    this.#waiter = undefined;
  }
}
