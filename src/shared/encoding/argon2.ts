/** Argon2id takes 64 MiB and a tenth of a second for each key, so a process derives one at a time, in a thread. */
import { Slots, startThread, ThreadClient, ThreadPool } from '../base/index.js';

const IDLE_MS = 2000;
const YOUNG_HEAP_MB = 2;

export interface Argon2Request {
  readonly password: string;
  readonly salt: Uint8Array;
}

/**
 * One request at a time. The thread would otherwise start on a second request at once, and a failure would reject both.
 */
const slots = new Slots(1);
const pool = new ThreadPool(
  {
    name: 'key derivation',
    threadCountMax: 1,
    idleMs: IDLE_MS,
    start: () => startThread(new URL('argon2-thread.js', import.meta.url), YOUNG_HEAP_MB),
  },
  (thread) => new ThreadClient<Argon2Request, Uint8Array>(thread),
);

/** A key of 32 bytes, with the parameters of MinIO's admin API. */
export function argon2Key(password: string, salt: Uint8Array): Promise<Uint8Array> {
  // Copy the salt, because posting a view would send its whole underlying buffer to the thread.
  return slots.run(() => pool.pick().request({ password, salt: Uint8Array.from(salt) }));
}
