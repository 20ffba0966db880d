/**
 * Signs a request body in chunks (`STREAMING-AWS4-HMAC-SHA256-PAYLOAD`), for uploads whose hash is not known in
 * advance. The signature of each chunk covers the signature of the previous one.
 */
import { amzDate, EMPTY_SHA256, hmacHex, sha256Hex, signingKey, type SigningContext } from './sign.js';

/**
 * Data bytes of a chunk; MinIO and AWS want at least 8 KiB. Large chunks are cheaper, because each chunk costs a
 * signature and two writes. But a chunk is sent only once it is full, so a body that is produced slowly needs small
 * chunks to keep its connection alive.
 */
export const chunkBytesOf = (isFast: boolean): number => (isFast ? 512 : 64) * 1024;
const SIGNATURE_CHARACTERS = 64;

const frameBytes = (dataBytes: number): number =>
  dataBytes.toString(16).length + ';chunk-signature='.length + SIGNATURE_CHARACTERS + 2 + dataBytes + 2;

/** Bytes on the wire for a body of `sizeBytes`. */
export function chunkedSizeBytes(sizeBytes: number, chunkBytes: number): number {
  const full = Math.floor(sizeBytes / chunkBytes);
  const rest = sizeBytes % chunkBytes;
  return full * frameBytes(chunkBytes) + (rest > 0 ? frameBytes(rest) : 0) + frameBytes(0);
}

/**
 * Turns a body into signed chunks. `seed` is the signature of the request's headers. Buffers are reused: each array
 * from `body`, and each array that this function yields, is valid only until the next one is requested.
 */
export async function* signChunks(
  body: AsyncIterable<Uint8Array>,
  context: SigningContext,
  seed: string,
  chunkBytes: number,
): AsyncGenerator<Uint8Array> {
  const key = signingKey(context);
  const date = amzDate(context.date);
  const prefix = `AWS4-HMAC-SHA256-PAYLOAD\n${date}\n${date.slice(0, 8)}/${context.region}/s3/aws4_request`;
  let [signature, previousEnd] = [seed, ''];
  const headerOf = (data: Uint8Array): string => {
    signature = hmacHex(key, `${prefix}\n${signature}\n${EMPTY_SHA256}\n${sha256Hex(data)}`);
    return `${previousEnd}${data.length.toString(16)};chunk-signature=${signature}\r\n`;
  };
  for await (const data of inChunks(body, chunkBytes)) {
    yield Buffer.from(headerOf(data));
    yield data;
    previousEnd = '\r\n';
  }
  yield Buffer.from(`${headerOf(new Uint8Array())}\r\n`);
}

/** All chunks but the last have exactly `chunkBytes`. Only data that does not fill a chunk is copied. */
async function* inChunks(body: AsyncIterable<Uint8Array>, chunkBytes: number): AsyncGenerator<Uint8Array> {
  let held: Buffer | undefined;
  let heldBytes = 0;
  for await (const data of body) {
    for (let at = 0; at < data.length;) {
      const part = data.subarray(at, at + chunkBytes - heldBytes);
      at += part.length;
      if (part.length === chunkBytes) {
        yield part;
        continue;
      }
      (held ??= Buffer.allocUnsafeSlow(chunkBytes)).set(part, heldBytes);
      heldBytes = (heldBytes + part.length) % chunkBytes;
      if (heldBytes === 0) yield held;
    }
  }
  if (held !== undefined && heldBytes > 0) yield held.subarray(0, heldBytes);
}
