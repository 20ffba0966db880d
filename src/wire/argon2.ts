/** Argon2id takes 64 MiB and a tenth of a second for each key, so a process derives one at a time, in a thread. */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { Slots, startThread } from '../base/index.js';

/** An idle thread is stopped after this time, which frees its memory. */
const IDLE_MS = 2000;
const YOUNG_HEAP_MB = 2;

const turns = new Slots(1);
let idle: { readonly thread: Worker; readonly timer: NodeJS.Timeout } | undefined;

/** A key of 32 bytes, with the parameters of MinIO's admin API. */
export function argon2Key(password: string, salt: Uint8Array): Promise<Uint8Array> {
  return turns.run(async () => {
    clearTimeout(idle?.timer);
    const thread = idle?.thread ?? startThread(new URL('argon2-thread.js', import.meta.url), YOUNG_HEAP_MB);
    idle = undefined;
    thread.ref();
    // A view would take its whole buffer along.
    thread.postMessage({ password, salt: Uint8Array.from(salt) });
    const [key] = (await once(thread, 'message')) as [Uint8Array];
    thread.unref();
    idle = { thread, timer: setTimeout(stopIdle, IDLE_MS).unref() };
    return key;
  });
}

function stopIdle(): void {
  void idle?.thread.terminate();
  idle = undefined;
}
