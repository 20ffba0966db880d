/** The IPC channel to one request worker: calls, their responses, and unsolicited messages. */
import type { Worker } from 'node:cluster';

import { UsageError, type Log, type Tracer } from '../../base/index.js';
import type { WorkerCall, WorkerCalls, WorkerMessage } from './messages.js';

interface Pending {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

export class WorkerLink {
  /** Resolves when the process is gone, with the reason: `SIGKILL`, `exit code 1`. */
  readonly ended: Promise<string>;
  readonly #pending = new Map<number, Pending>();
  /** Calls queued until the worker listens on the channel: earlier messages would be lost. */
  #waiting: WorkerCall[] | undefined = [];
  #lastId = 0;
  #hasEnded = false;

  constructor(
    private readonly worker: Worker,
    private readonly options: { readonly log: Log; readonly tracer: Tracer },
  ) {
    worker.on('message', (message: WorkerMessage) => this.#receive(message));
    // A broken channel means that the process is exiting.
    worker.on('error', () => worker.process.kill('SIGKILL'));
    closeUndelivered(worker);
    this.ended = new Promise((resolve) => {
      worker.once('exit', (code: number | null, signal: string | null) => {
        this.#hasEnded = true;
        for (const { reject } of this.#pending.values()) reject(new Error('the request worker has exited'));
        this.#pending.clear();
        resolve(signal ?? `exit code ${code ?? 0}`);
      });
    });
  }

  ask<Name extends keyof WorkerCalls>(
    name: Name,
    ...args: Parameters<WorkerCalls[Name]>
  ): Promise<Awaited<ReturnType<WorkerCalls[Name]>>> {
    return new Promise((resolve, reject) => {
      if (this.#hasEnded || !this.worker.isConnected()) {
        reject(new Error('the request worker has exited'));
        return;
      }
      const id = ++this.#lastId;
      this.#pending.set(id, { resolve, reject });
      const call = { id, name, args } as unknown as WorkerCall;
      if (this.#waiting === undefined) this.worker.send(call);
      else this.#waiting.push(call);
    });
  }

  kill(): void {
    this.worker.process.kill('SIGKILL');
  }

  #receive(message: WorkerMessage): void {
    const { log, tracer } = this.options;
    switch (message.kind) {
      case 'ready':
        for (const call of this.#waiting ?? []) this.worker.send(call);
        this.#waiting = undefined;
        return;
      case 'log':
        return log[message.level](message.message, message.fields);
      case 'trace':
        return tracer.publish(message.event);
      case 'answer':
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

/**
 * node:cluster keeps a client connection open until the worker acknowledges it. If the worker dies first, the client
 * would wait forever. A worker is offered one connection at a time, and closing an acknowledged one again does nothing.
 */
function closeUndelivered({ process: child }: Worker): void {
  const send = child.send.bind(child) as (...args: unknown[]) => boolean;
  let offered: { close?: () => void } | undefined;
  child.send = (...args: unknown[]): boolean => {
    if ((args[0] as { readonly act?: unknown }).act === 'newconn') offered = args[1] as typeof offered;
    return send(...args);
  };
  child.once('exit', () => offered?.close?.());
}
