/** Speed tests of this node's drives, and of its connections to the other nodes. */
import { once } from 'node:events';
import { join } from 'node:path';
import { errorMessage, startThread } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Peer } from '../../../shared/net/index.js';

export interface DriveSpeedQuery {
  readonly blockBytes: number;
  readonly fileBytes: number;
  readonly isSerial: boolean;
}

/** Bytes per second. */
export interface DriveSpeed {
  readonly readThroughput: number;
  readonly writeThroughput: number;
}

export type DriveSpeedResult = DriveSpeed & { readonly path: string; readonly error?: string };

const THREAD_HEAP_MB = 4;

export async function driveSpeeds(
  drives: readonly { readonly path: string; readonly isOnline: boolean }[],
  query: DriveSpeedQuery,
  signal: AbortSignal | undefined,
): Promise<DriveSpeedResult[]> {
  const results: Promise<DriveSpeedResult>[] = [];
  for (const { path, isOnline } of drives) {
    const failed = (error: string): DriveSpeedResult => ({ path, readThroughput: 0, writeThroughput: 0, error });
    const result = isOnline
      ? driveSpeed(path, query, signal).catch((error: unknown) => failed(errorMessage(error)))
      : Promise.resolve(failed('the drive is offline'));
    results.push(result);
    if (query.isSerial) await result;
  }
  return Promise.all(results);
}

async function driveSpeed(path: string, query: DriveSpeedQuery, signal?: AbortSignal): Promise<DriveSpeedResult> {
  signal?.throwIfAborted();
  const workerData = { ...query, folder: join(path, SYSTEM_VOLUME) };
  const thread = startThread(new URL('./drive-speed-thread.js', import.meta.url), THREAD_HEAP_MB, { workerData });
  try {
    const [speed] = (await once(thread, 'message', { signal })) as [DriveSpeed];
    return { path, ...speed };
  } finally {
    void thread.terminate();
  }
}

/** The peer method that discards what it is sent. */
export const NETWORK_SINK = 'admin.speed.sink';
const MESSAGE_BYTES = 1024 * 1024;
const MESSAGES_IN_FLIGHT = 4;

export interface SentRate {
  readonly node: string;
  readonly bytesPerSecond: number;
  readonly error?: string;
}

/** Sends to all peers at once. */
export function sendRates(peers: readonly Peer[], durationMs: number, signal?: AbortSignal): Promise<SentRate[]> {
  const data = [new Uint8Array(MESSAGE_BYTES)];
  const startedMs = performance.now();
  return Promise.all(
    peers.map(async (peer): Promise<SentRate> => {
      let bytes = 0;
      const send = async (): Promise<void> => {
        while (performance.now() - startedMs < durationMs) {
          await peer.call(NETWORK_SINK, null, { data, signal });
          bytes += MESSAGE_BYTES;
        }
      };
      const outcomes = await Promise.allSettled(Array.from({ length: MESSAGES_IN_FLIGHT }, send));
      const failure = outcomes.find((outcome) => outcome.status === 'rejected');
      return {
        node: peer.node,
        bytesPerSecond: Math.round((bytes * 1000) / (performance.now() - startedMs)),
        ...(failure !== undefined && { error: errorMessage(failure.reason) }),
      };
    }),
  );
}
