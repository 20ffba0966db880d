/**
 * The main process's link to one request worker (a child process that serves S3 requests). Its IPC channel carries
 * calls and their responses, client connections that are handed over, and the worker's log lines and trace events.
 */
import { fork, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';

import { UsageError, type Log, type Tracer } from '../../../shared/base/index.js';
import { handleOf } from '../../../shared/platform/index.js';
import { WORKER_SCRIPT } from './installation.js';
import type { WorkerCall, WorkerCalls, WorkerMessage } from './messages.js';
import { workerPoolSize } from './worker-count.js';

interface Pending {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

export class WorkerLink {
  /** Resolves when the process is gone or has been killed, with the reason: `SIGKILL`, `exit code 1`. */
  readonly ended: Promise<string>;
  /** Resolves when the worker has loaded its modules, or has ended. */
  readonly loaded: Promise<unknown>;
  readonly #child: ChildProcess;
  readonly #pending = new Map<number, Pending>();
  /** Calls queued until the worker listens on the channel. */
  #waiting: WorkerCall[] | undefined = [];
  #lastId = 0;
  /** The ID of the last call that carried a connection. */
  #offerId = 0;
  #hasEnded = false;
  #onEnded: (how: string) => void = () => undefined;
  #onLoaded: () => void = () => undefined;

  constructor(private readonly options: { readonly log: Log; readonly tracer: Tracer }) {
    this.ended = new Promise((resolve) => (this.#onEnded = resolve));
    this.loaded = Promise.race([this.ended, new Promise<void>((resolve) => (this.#onLoaded = resolve))]);
    const env = { ...process.env, UV_THREADPOOL_SIZE: String(workerPoolSize()) };
    const child = fork(WORKER_SCRIPT, [], { serialization: 'advanced', env });
    this.#child = child;
    child.on('message', (message: WorkerMessage) => this.#receive(message));
    // Either the child could not be started, or its channel is broken because it is exiting.
    child.on('error', (error) => (child.pid === undefined ? this.#end(error.message) : child.kill('SIGKILL')));
    // Unlike `exit`, `close` fires after the worker's last message. If that message accepts a connection, missing it
    // would make the main process offer the same connection to another worker.
    child.once('close', (code, signal) => this.#end(signal ?? `exit code ${code ?? 0}`));
  }

  /** Changes with every connection that the worker is offered. */
  get lastOffer(): number {
    return this.#offerId;
  }

  call<Name extends keyof WorkerCalls>(
    name: Name,
    ...args: Parameters<WorkerCalls[Name]>
  ): Promise<Awaited<ReturnType<WorkerCalls[Name]>>> {
    return this.#call(name, args);
  }

  /** True if the worker has taken over the connection. If false, the worker has read no bytes from it. */
  offer(socket: Socket): Promise<boolean> {
    const accepted = this.#call<boolean>('accept', [], handleOf(socket));
    this.#offerId = this.#lastId;
    return accepted.catch(() => false);
  }

  /** Does not wait for the exit, which a thread on a hung drive can delay forever. */
  kill(why: string): void {
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL');
    this.#end(why);
  }

  #call<Result>(name: keyof WorkerCalls, args: readonly unknown[], handle?: Socket): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#hasEnded || !this.#child.connected) throw exited();
      const id = ++this.#lastId;
      this.#pending.set(id, { resolve, reject });
      const call = { id, name, args } as WorkerCall;
      if (this.#waiting === undefined) this.#child.send(call, handle);
      else this.#waiting.push(call);
    });
  }

  #end(how: string): void {
    this.#hasEnded = true;
    for (const { reject } of this.#pending.values()) reject(exited());
    this.#pending.clear();
    this.#onEnded(how);
  }

  #receive(message: WorkerMessage): void {
    const { log, tracer } = this.options;
    switch (message.kind) {
      case 'ready':
        for (const call of this.#waiting ?? []) this.#child.send(call);
        this.#waiting = undefined;
        return this.#onLoaded();
      case 'log':
        return log[message.level](message.message, message.fields);
      case 'trace':
        return tracer.publish(message.event);
      case 'answer':
        // An answer to a later call means that the offered connection never arrived, so count it as not accepted.
        // Node.js silently drops a message whose socket the worker cannot receive for lack of a file descriptor.
        if (message.id > this.#offerId) this.#settle(this.#offerId, ({ resolve }) => resolve(false as never));
        return this.#settle(message.id, ({ resolve }) => resolve(message.value as never));
      case 'failure': {
        const { message: text, hint } = message;
        return this.#settle(message.id, ({ reject }) =>
          reject(hint === undefined ? new Error(text) : new UsageError(text, hint)),
        );
      }
    }
  }

  #settle(id: number, how: (pending: Pending) => void): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    if (pending !== undefined) how(pending);
  }
}

const exited = (): Error => new Error('the request worker has exited');
