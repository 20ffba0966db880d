/** A notification stream that reconnects. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../shared/base/index.js';
import type { S3 } from '../../../shared/client/index.js';
import { EventStream, type ListenOptions, type RemoteEvent } from './listen.js';

const RETRY_MS = 2000;

/**
 * Resolves when the server has opened the notification stream, and rejects if this first attempt fails. Afterwards, the
 * stream is reopened whenever it ends or breaks, and `onDisconnect` is called before each such attempt.
 */
export async function followEvents(
  s3: S3,
  options: ListenOptions,
  signal: AbortSignal,
  onDisconnect: (message: string) => void,
): Promise<AsyncIterable<RemoteEvent>> {
  const open = (): Promise<EventStream | undefined> => EventStream.open(s3, options, { signal });
  const first = await open();
  if (first === undefined)
    throw new UsageError('This server does not support listening for events; only MinIO and mts do.');
  async function* events(): AsyncGenerator<RemoteEvent> {
    for (let isFirst = true; ; isFirst = false) {
      try {
        yield* (isFirst ? first : await open())?.events() ?? [];
      } catch (error) {
        if (signal.aborted) throw error;
      }
      signal.throwIfAborted();
      onDisconnect('The server is unreachable; events resume after reconnecting.');
      await sleep(RETRY_MS, undefined, { signal });
    }
  }
  return events();
}
