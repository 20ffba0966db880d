/**
 * Bucket quotas with request workers. The main process keeps a ledger for each bucket with a quota, which counts its
 * used and reserved bytes. Workers update the ledgers through calls.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import type { Caller, Peer, PeerService } from '../../../shared/net/index.js';
import type { QuotaLedger, QuotaLedgers } from '../../../engine/store/index.js';

/** The worker's side. Its calls share one connection, so the main process (`node`) handles them in order. */
export function nodeQuotas(node: Peer): QuotaLedgers {
  let lastReservation = 0;
  const ask = (operation: string, ...payload: readonly unknown[]): Promise<unknown> =>
    node.call(`quota.${operation}`, payload).catch((cause: unknown) => {
      if (isStorageError(cause)) throw cause;
      const message = "The quota cannot be checked: the node's main process is not responding; retry the request";
      throw new StorageError('write-quorum', message, { cause });
    });
  /** Like `ask`, but ignores failures, because the next scan corrects the usage that a lost report leaves out. */
  const report = (...call: Parameters<typeof ask>): Promise<unknown> => ask(...call).catch(() => undefined);
  const find = (bucket: string): QuotaLedger => ({
    async reserve(bytes, creditBytes, write) {
      const reservation = ++lastReservation;
      try {
        await ask('reserve', bucket, reservation, bytes, creditBytes);
        return await write();
      } finally {
        await report('release', reservation);
      }
    },
    added: (bytes) => void report('added', bucket, bytes),
    removed: (bytes) => void report('removed', bucket, bytes),
    partSize: async (...part) => Number((await ask('partSize', bucket, ...part)) ?? 0),
    partAdded: (...part) => void report('partAdded', bucket, ...part),
    uploadEnded: (uploadId) => void report('uploadEnded', bucket, uploadId),
  });
  return {
    find,
    async open(bucket, ...settings) {
      await ask('open', bucket, ...settings);
      return find(bucket);
    },
    bucketDeleted: (bucket) => void report('bucketDeleted', bucket),
  };
}

/** The main process's side. A worker's reservations end when its connection closes. */
export function serveQuotas(service: PeerService, quotas: QuotaLedgers): void {
  const held = new WeakMap<Caller, Map<number, () => void>>();
  const reservationsOf = (caller: Caller): Map<number, () => void> => {
    const known = held.get(caller);
    if (known !== undefined) return known;
    const reservations = new Map<number, () => void>();
    held.set(caller, reservations);
    caller.closed.addEventListener('abort', () => reservations.forEach((release) => release()));
    return reservations;
  };
  const handle = (operation: string, handler: (caller: Caller, ...payload: never[]) => unknown): void =>
    service.handle(`quota.${operation}`, ({ caller, payload }) => handler(caller, ...(payload as never[])));

  handle('open', async (_, ...bucket: Parameters<QuotaLedgers['open']>) => void (await quotas.open(...bucket)));
  handle('reserve', (caller, bucket: string, reservation: number, bytes: number, creditBytes: number) => {
    const ledger = quotas.find(bucket);
    if (ledger === undefined) return undefined;
    return new Promise<void>((onReserved, onRefused) => {
      const untilReleased = (): Promise<void> =>
        new Promise((release) => {
          reservationsOf(caller).set(reservation, release);
          onReserved();
        });
      ledger.reserve(bytes, creditBytes, untilReleased).catch(onRefused);
    });
  });
  handle('release', (caller, reservation: number) => {
    reservationsOf(caller).get(reservation)?.();
    reservationsOf(caller).delete(reservation);
  });
  handle('added', (_, bucket: string, bytes: number) => quotas.find(bucket)?.added(bytes));
  handle('removed', (_, bucket: string, bytes: number) => quotas.find(bucket)?.removed(bytes));
  handle('partSize', (_, bucket: string, ...part: [string, number]) => quotas.find(bucket)?.partSize(...part));
  handle('partAdded', (_, bucket: string, ...part: [string, number, number]) =>
    quotas.find(bucket)?.partAdded(...part),
  );
  handle('uploadEnded', (_, bucket: string, uploadId: string) => quotas.find(bucket)?.uploadEnded(uploadId));
  handle('bucketDeleted', (_, bucket: string) => quotas.bucketDeleted(bucket));
}
