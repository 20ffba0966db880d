/** Streams a cluster's S3 requests in batches, to avoid a redraw for each of a thousand requests a second. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../shared/base/index.js';
import type { Admin, TraceLine } from '../../shared/client/index.js';
import { loadCluster, type SeenRequest } from '../operations/index.js';

const BATCH_MS = 1000;
/** A batch keeps only its newest requests, up to this number. Nobody could read more before the next batch. */
const BATCH_MAX = 200;
const RECONNECT_MS = 2000;

interface TraceListener {
  /** Receives each batch, newest request first. A batch is never empty. */
  readonly lines: (lines: readonly SeenRequest[]) => void;
  readonly failed: (failure: string) => void;
}

/** Runs until the signal is aborted, and reconnects if the stream ends. */
export async function followTrace(admin: Admin, listener: TraceListener, signal: AbortSignal): Promise<void> {
  const { seenRequest } = await loadCluster();
  let batch: TraceLine[] = [];
  const timer = setInterval(() => {
    if (batch.length === 0) return;
    const lines = batch.reverse().map(seenRequest);
    batch = [];
    listener.lines(lines);
  }, BATCH_MS);
  while (!signal.aborted) {
    try {
      for await (const line of admin.trace({ types: ['s3'], signal })) {
        batch.push(line);
        if (batch.length > BATCH_MAX) batch.shift();
      }
      if (!signal.aborted) listener.failed('the server closed the stream');
    } catch (error) {
      if (!signal.aborted) listener.failed(errorMessage(error));
    }
    await sleep(RECONNECT_MS, undefined, { signal }).catch(() => undefined);
  }
  clearInterval(timer);
}
