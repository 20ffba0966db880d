/**
 * Entry point of a worker thread that hashes bodies, such as the data of uploads. MD5, the slowest digest, is computed
 * in one of two ways: natively by `node:crypto` if the body is likely to stay the thread's only one, and otherwise by
 * WebAssembly code that hashes several bodies in parallel, one in each SIMD lane. The state of a native MD5 cannot be
 * exported, so a body keeps the method that it started with.
 */
import { parentPort } from 'node:worker_threads';
import { assert, freeMemory, RangeReceiver } from '../base/index.js';
import type { DigestName, HashedRange } from './digest-types.js';
import { InlineDigest } from './digest.js';
import type { DigestResponse, DigestRequest } from './digest-pool.js';
import { Md5Scheduler, type ScheduledMd5 } from './md5-scheduler.js';
import { RangeHasher } from './range-hasher.js';

interface Body {
  /** All digests, except MD5 if `md5` computes it. */
  readonly digest: InlineDigest;
  /** Set if the body's MD5 is computed in a SIMD lane. */
  readonly md5: ScheduledMd5 | undefined;
  /** Set with the first chunk of a body whose byte ranges need a SHA-256 each, as in an upload with signed chunks. */
  ranges?: RangeHasher;
}

assert(parentPort, 'digest-thread runs as a worker thread');
const port = parentPort;
const bodies = new Map<number, Body>();
const scheduler = Md5Scheduler.create(sendAnswers);
const ranges = new RangeReceiver();
const answers: DigestResponse[] = [];
/**
 * True if the last body began while another was in progress, which predicts that the next will overlap with others too.
 */
let didOverlap = true;

function answer(message: DigestResponse): void {
  answers.push(message);
}

function sendAnswers(): void {
  if (answers.length > 0) port.postMessage(answers.splice(0));
}

function openBody(names: readonly DigestName[], prefersLanes: boolean): Body {
  const expectsOthers = bodies.size > 0 || (prefersLanes && didOverlap);
  didOverlap = bodies.size > 0;
  if (!scheduler || !expectsOthers || !names.includes('md5'))
    return { digest: new InlineDigest(names), md5: undefined };
  return { digest: new InlineDigest(names.filter((name) => name !== 'md5')), md5: scheduler.open() };
}

function bodyOf(stream: number): Body {
  const body = bodies.get(stream);
  assert(body, 'a stream is opened before it is used');
  return body;
}

function update(stream: number, chunk: Uint8Array, added: readonly HashedRange[] | undefined): void {
  const body = bodyOf(stream);
  const { digest, md5 } = body;
  digest.update(chunk);
  const hashes = added && (body.ranges ??= new RangeHasher()).update(chunk, added);
  const done = (): void => {
    // Free the chunk if it is this thread's own copy. `freeMemory` leaves shared memory alone.
    freeMemory(chunk);
    answer({ stream, hashes });
  };
  if (md5) md5.update(chunk, done);
  else done();
}

function finish(stream: number): void {
  const { digest, md5 } = bodyOf(stream);
  bodies.delete(stream);
  if (md5) md5.finish((value) => answer({ stream, values: new Map([...digest.values(), ['md5', value]]) }));
  else answer({ stream, values: digest.values() });
}

function close(stream: number): void {
  const { md5 } = bodyOf(stream);
  bodies.delete(stream);
  md5?.close();
}

function handle(request: DigestRequest): void {
  switch (request.kind) {
    case 'memory':
      ranges.keep(request);
      break;
    case 'open':
      bodies.set(request.stream, openBody(request.names, request.prefersLanes));
      break;
    case 'update':
      update(request.stream, ranges.bytesOf(request.chunk), request.ranges);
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
});
