/** What all transfers of one command share. */
import { join } from '../../../shared/platform/index.js';
import { parseSize, Slots } from '../../../shared/base/index.js';
import { RETRY_DEFAULT, type RetryPolicy } from '../../../shared/client/index.js';
import type { Checksum } from './checksum.js';
import { PART_PARALLEL_DEFAULT, PART_SIZE_DEFAULT } from './parts.js';
import type { RateLimit } from './rate-limit.js';
import { SessionStore } from './sink/sessions.js';

/** The maximum number of concurrent requests with large bodies, across all objects. Bounds memory and sockets. */
export const SLOT_COUNT = 16;
/** The maximum number of concurrent uploads that hold their parts in memory. */
const BUFFERED_UPLOADS_MAX = 4;

/** The settings that are needed to read the source of a transfer. */
export interface ReadContext {
  readonly signal: AbortSignal;
  readonly retry: RetryPolicy;
  readonly downloadLimit?: RateLimit | undefined;
}

/** Called if the copy `name` lacks a property of its source, such as its tags. A command warns once per property. */
export type OnLoss = (property: string, name: string, reason: string) => void;

export interface TransferContext extends ReadContext {
  readonly onLoss: OnLoss;
  readonly sessions: SessionStore;
  /** Limits the byte ranges that are transferred at once, over all objects, to `SLOT_COUNT`. */
  readonly slots: Slots;
  readonly bufferedUploads: Slots;
  readonly partSizeBytes: number;
  readonly partParallel: number;
  readonly isMultipartDisabled: boolean;
  readonly uploadLimit?: RateLimit | undefined;
  readonly checksum?: Checksum | undefined;
}

/** As in mc, the part size and the number of concurrent parts come from the environment, unless `own` sets them. */
export function transferContext(
  configDir: string,
  signal: AbortSignal,
  own: Partial<Omit<TransferContext, 'signal' | 'sessions' | 'slots' | 'bufferedUploads'>> = {},
): TransferContext {
  const size = process.env['MC_UPLOAD_MULTIPART_SIZE'];
  const threads = Number(process.env['MC_UPLOAD_MULTIPART_THREADS']);
  return {
    signal,
    onLoss: () => {},
    sessions: new SessionStore(join(configDir, 'transfers')),
    slots: new Slots(SLOT_COUNT),
    bufferedUploads: new Slots(BUFFERED_UPLOADS_MAX),
    partSizeBytes: size === undefined || size === '' ? PART_SIZE_DEFAULT : parseSize(size, 'MC_UPLOAD_MULTIPART_SIZE'),
    partParallel: Number.isInteger(threads) && threads > 0 ? threads : PART_PARALLEL_DEFAULT,
    isMultipartDisabled: false,
    retry: RETRY_DEFAULT,
    ...own,
  };
}
