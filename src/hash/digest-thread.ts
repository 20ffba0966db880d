/**
 * Entry point of a digest thread. MD5, the slowest digest, is computed for several bodies in parallel. The state of a
 * native MD5 cannot be exported, so a body keeps the method it started with: native, one chunk after another, if it was
 * the only body and may not wait for others, and otherwise the kernel's SIMD lanes.
 */
import { parentPort } from 'node:worker_threads';
import { assert, freeMemory, RangeReceiver } from '../base/index.js';
import type { DigestName } from './digest-types.js';
import { InlineDigest } from './digest.js';
import type { DigestResponse, DigestRequest } from './digest-pool.js';
import { MD5_LANES_MAX, Md5Kernel } from './md5-kernel.js';
import { Md5Lanes } from './md5-lanes.js';
import { Md5Stream } from './md5-stream.js';

interface Body {
  /** All digests, or all but MD5. */
  readonly digest: InlineDigest;
  /** MD5 in the lanes. */
  readonly md5: Md5Stream | undefined;
  readonly mayWait: boolean;
}

const WAIT_MS = 10;

assert(parentPort, 'digest-thread runs as a worker thread');
const port = parentPort;
const bodies = new Map<number, Body>();
const kernel = Md5Kernel.open();
const lanes = kernel && new Md5Lanes(kernel);
const ranges = new RangeReceiver();
const answers: DigestResponse[] = [];
let isWorking = false;
/** The streams that may wait, and that are worth waiting for because they kept up so far. */
const expected = new Set<Md5Stream>();
let waiting: NodeJS.Timeout | undefined;

function answer(message: DigestResponse): void {
  answers.push(message);
}

function sendAnswers(): void {
  if (answers.length > 0) port.postMessage(answers.splice(0));
}

function openBody(names: readonly DigestName[], mayWait: boolean): Body {
  if (!kernel || (bodies.size === 0 && !mayWait) || !names.includes('md5'))
    return { digest: new InlineDigest(names), md5: undefined, mayWait };
  return { digest: new InlineDigest(names.filter((name) => name !== 'md5')), md5: new Md5Stream(kernel), mayWait };
}

function bodyOf(stream: number): Body {
  const body = bodies.get(stream);
  assert(body, 'a stream is opened before it is used');
  return body;
}

function update(stream: number, chunk: Uint8Array): void {
  const { digest, md5, mayWait } = bodyOf(stream);
  digest.update(chunk);
  if (md5 && mayWait) expected.add(md5);
  const done = (): void => {
    // A chunk outside shared memory is this thread's own copy.
    freeMemory(chunk);
    answer({ stream });
  };
  if (lanes && md5) lanes.add(md5, chunk, done);
  else done();
}

function finish(stream: number): void {
  const { digest, md5 } = bodyOf(stream);
  bodies.delete(stream);
  if (md5) expected.delete(md5);
  if (lanes && md5)
    lanes.add(md5, new Uint8Array(0), () =>
      answer({ stream, values: new Map([...digest.values(), ['md5', md5.finish()]]) }),
    );
  else answer({ stream, values: digest.values() });
}

function close(stream: number): void {
  const { md5 } = bodyOf(stream);
  bodies.delete(stream);
  if (md5) expected.delete(md5);
  if (lanes && md5) lanes.drop(md5);
}

function startWork(): void {
  if (isWorking || !lanes || lanes.isIdle) return;
  if (expected.size > 0) {
    const { pending } = lanes;
    if (pending.size < Math.min(expected.size, MD5_LANES_MAX) && [...pending].every((md5) => expected.has(md5))) {
      waiting ??= setTimeout(stopWaiting, WAIT_MS);
      return;
    }
  }
  clearTimeout(waiting);
  waiting = undefined;
  isWorking = true;
  setImmediate(work);
}

function stopWaiting(): void {
  expected.clear();
  waiting = undefined;
  startWork();
}

/** Yields between slices of work, so that the chunks of newly arrived messages join those in progress. */
function work(): void {
  lanes?.work();
  sendAnswers();
  isWorking = false;
  startWork();
}

function handle(request: DigestRequest): void {
  switch (request.kind) {
    case 'memory':
      ranges.keep(request);
      break;
    case 'open':
      bodies.set(request.stream, openBody(request.names, request.mayWait));
      break;
    case 'update':
      update(request.stream, ranges.bytesOf(request.chunk));
      break;
    case 'finish':
      finish(request.stream);
      break;
    case 'close':
      close(request.stream);
      break;
  }
}

port.on('message', (requests: readonly DigestRequest[]) => {
  for (const request of requests) {
    handle(request);
    sendAnswers();
  }
  startWork();
});
