/** Discards the body of a request that was answered without reading it. */
import type { IncomingMessage } from 'node:http';
import { discardBody } from '../../../shared/http/index.js';

/**
 * The rest of a rejected upload is drained up to this limit, so that the client sees the response and not a connection
 * reset: many clients read the response only after sending their last byte. The limit covers the usual part sizes of
 * multipart uploads, 5 to 16 MiB.
 */
const DRAIN_BYTES_MAX = 32 * 1024 * 1024;
const DRAIN_MS_MAX = 5000;
/**
 * How long to wait for the body of a request with `Expect: 100-continue` that got no `100 Continue`. The client sends
 * nothing then, but a proxy may pass the header on and send the body anyway.
 */
const UNREQUESTED_MS_MAX = 1000;

export function hasUnreadBody(message: IncomingMessage): boolean {
  if (message.complete || message.readableEnded) return false;
  const length = message.headers['content-length'];
  return (length !== undefined && length !== '0') || message.headers['transfer-encoding'] !== undefined;
}

/** Discards the body until it ends, the client disconnects, or a limit is reached. */
export function drain(message: IncomingMessage): Promise<void> {
  const isUnrequested = message.headers.expect !== undefined && message.readableFlowing === null;
  return new Promise((resolve) => {
    let drained = 0;
    const timer = setTimeout(done, DRAIN_MS_MAX);
    const silence = isUnrequested ? setTimeout(done, UNREQUESTED_MS_MAX) : undefined;
    function done(): void {
      clearTimeout(timer);
      clearTimeout(silence);
      message.off('data', onData);
      message.off('end', done);
      message.off('close', done);
      resolve();
    }
    function onData(chunk: Buffer): void {
      clearTimeout(silence);
      drained += chunk.length;
      if (drained > DRAIN_BYTES_MAX) done();
    }
    message.on('data', onData);
    message.on('end', done);
    message.on('close', done);
    discardBody(message);
  });
}
