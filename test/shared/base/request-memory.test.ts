import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import {
  allocateBytes,
  freeMemory,
  LARGE_BUFFER_BYTES,
  setBurst,
  startThread,
} from '../../../src/shared/base/index.js';

const isMapped = (size: number): boolean =>
  (allocateBytes(size).buffer as ArrayBuffer & { readonly resizable: boolean }).resizable;

it('allocates a buffer by memory mapping only if it is large and the process has a burst of requests', () => {
  onTestFinished(() => setBurst(false));
  expect(isMapped(LARGE_BUFFER_BYTES)).toBe(false);
  setBurst(true);
  expect([isMapped(LARGE_BUFFER_BYTES - 1), isMapped(LARGE_BUFFER_BYTES)]).toEqual([false, true]);
  const bytes = allocateBytes(LARGE_BUFFER_BYTES);
  freeMemory(bytes);
  expect(bytes.length).toBe(0);
});

it('a thread that is already running sees the flag for a burst of load when the process sets it later', async () => {
  const script = `import { getEnvironmentData, parentPort } from 'node:worker_threads';
    parentPort.once('message', () => parentPort.postMessage(getEnvironmentData('mts.burst')[0]));`;
  const thread = startThread(new URL(`data:text/javascript,${encodeURIComponent(script)}`), 3);
  onTestFinished(() => setBurst(false));
  setBurst(true);
  thread.postMessage(undefined);
  expect(await once(thread, 'message')).toEqual([1]);
});
