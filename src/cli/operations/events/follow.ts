/** A notification stream that reconnects. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../shared/base/index.js';
import type { S3 } from '../../../shared/client/index.js';
import { EventStream, type ListenOptions, type RemoteEvent } from './listen.js';

const RETRY_MS = 2000;

/** Throws if the first connection fails. `onDisconnect` is called before each later attempt. */
export async function* followEvents(
  s3: S3,
  options: ListenOptions,
  signal: AbortSignal,
  onDisconnect: (message: string) => void,
): AsyncGenerator<RemoteEvent> {
  let hasConnected = false;
  for (;;) {
    try {
      const stream = await EventStream.open(s3, options, { signal });
      if (stream === undefined)
        throw new UsageError('This server does not support listening for events; only MinIO and mts do.');
      hasConnected = true;
      yield* stream.events();
    } catch (error) {
      if (!hasConnected || signal.aborted) throw error;
    }
    onDisconnect('The server is unreachable; events resume after reconnecting.');
    await sleep(RETRY_MS, undefined, { signal });
  }
}
