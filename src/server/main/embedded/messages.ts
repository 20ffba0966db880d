/**
 * The messages between the caller of `startServer` and the thread that runs its servers. Each server has its own
 * MessagePort.
 */
import type { MessagePort } from 'node:worker_threads';

import type { Log } from '../../../shared/base/index.js';
import type { RunningServer, StartServerOptions } from '../start-server.js';

/** Asks the thread to start a server. To close that server, the caller sends any message on `port`. */
export interface StartRequest {
  readonly options: Omit<StartServerOptions, 'log'>;
  readonly hasLog: boolean;
  readonly port: MessagePort;
}

export type ServerAddress = Omit<RunningServer, 'close' | typeof Symbol.asyncDispose>;

export type ServerMessage =
  | { readonly kind: 'log'; readonly level: keyof Log; readonly entry: Parameters<Log['info']> }
  | { readonly kind: 'started'; readonly address: ServerAddress }
  | { readonly kind: 'closed' }
  | { readonly kind: 'refused'; readonly message: string; readonly hint: string | undefined }
  | { readonly kind: 'failed'; readonly error: Error };
