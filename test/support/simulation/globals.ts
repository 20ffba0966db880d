/** Replaces the process's time, randomness and files with those of the simulation while it runs. */
import crypto from 'node:crypto';
import { getEventListeners } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Decoder } from '@msgpack/msgpack';

import { IdleRelease } from '../../../src/shared/base/index.js';
import { Arena } from '../../../src/shared/erasure/arena.js';
import { TransferMemory } from '../../../src/shared/erasure/transfer-memory.js';
import { fileCalls } from './file-calls.js';
import type { FileSystems } from './file-systems.js';
import { watchSlabs } from './slabs.js';
import { EPOCH_MS, type Scheduled, type World } from './world.js';

class Timer {
  scheduled: Scheduled | undefined;
  ref = (): this => this;
  unref = (): this => this;
  hasRef = (): boolean => true;
  readonly [Symbol.dispose] = (): void => this.scheduled?.cancel();
}

/** Installs the replacements. The result removes them. */
export function installGlobals(world: World, files: FileSystems): () => void {
  const start = (delayMs: number, label: string, callback: () => void): Timer => {
    const timer = new Timer();
    timer.scheduled = world.schedule(delayMs, label, callback);
    return timer;
  };
  const stop = (timer: unknown): void => {
    if (timer instanceof Timer) timer.scheduled?.cancel();
  };
  const slabs = watchSlabs(world);
  const any = AbortSignal.any.bind(AbortSignal);
  const combined: AbortSignal[] = [];
  const restores = [
    replace(Arena.prototype, slabs.arena),
    replace(TransferMemory.prototype, slabs.memory),
    // Memory pools outlive a run, so their idle timers would make one run depend on the previous one.
    replace(IdleRelease.prototype, { touch: () => undefined }),
    replace(globalThis, {
      setTimeout: (callback: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]) =>
        start(Math.max(1, delayMs), 'timer', () => callback(...args)),
      clearTimeout: stop,
      setInterval: (callback: () => void, delayMs: number) => {
        const timer = new Timer();
        const again = (): void => {
          timer.scheduled = world.schedule(delayMs, 'interval', () => {
            again();
            callback();
          });
        };
        again();
        return timer;
      },
      clearInterval: stop,
      setImmediate: (callback: (...args: unknown[]) => void, ...args: unknown[]) =>
        start(0, 'turn', () => callback(...args)),
      clearImmediate: stop,
    }),
    replace(performance, { now: () => world.nowMs }),
    replace(Date, { now: () => EPOCH_MS + Math.floor(world.nowMs) }),
    // The decoders share a cache that outlives a run, and that draws a random number for each eviction.
    replace(Object.getPrototypeOf(Reflect.get(new Decoder(), 'keyDecoder')) as object, { canBeCached: () => false }),
    replace(Math, { random: () => world.chance.fraction() }),
    replace(AbortSignal, {
      any: (signals: AbortSignal[]) => combined[combined.push(any(signals)) - 1],
      timeout: (delayMs: number) => {
        const controller = new AbortController();
        world.schedule(delayMs, 'time limit', () =>
          controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
        );
        return controller.signal;
      },
    }),
    replace(crypto, {
      randomUUID: () => world.chance.uuid(),
      randomBytes: (count: number) => Buffer.from(world.chance.bytes(count)),
    }),
    replace(fs, fileCalls(files)),
  ];
  syncBuiltinESMExports();
  return () => {
    slabs.giveBack();
    // Node.js keeps a combined signal for as long as it has a listener, and a killed process never removes its
    // listeners. They would keep the whole run in memory.
    for (const signal of combined)
      for (const listener of getEventListeners(signal, 'abort'))
        signal.removeEventListener('abort', listener as () => void);
    for (const restore of restores) restore();
    syncBuiltinESMExports();
  };
}

function replace(target: object, values: Readonly<Record<string, unknown>>): () => void {
  const before = Object.fromEntries(
    Object.keys(values).map((name) => [name, (target as Record<string, unknown>)[name]]),
  );
  Object.assign(target, values);
  return () => void Object.assign(target, before);
}
