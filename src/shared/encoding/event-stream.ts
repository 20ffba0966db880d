/** The message format of S3 Select responses: `application/vnd.amazon.eventstream`. */
import { crc32 } from 'node:zlib';

const TEXT_HEADER = 7;

/**
 * Encodes one message:
 *
 * | bytes | meaning |
 * |---|---|
 * | 4 | length of the whole message |
 * | 4 | length of the headers |
 * | 4 | CRC-32 of the two lengths |
 * | varies | for each header: name length (1 byte), name, type (1 byte, 7 for text), value length (2 bytes), value |
 * | varies | payload |
 * | 4 | CRC-32 of all preceding bytes |
 */
export function eventMessage(headers: Readonly<Record<string, string>>, payload: Uint8Array | string = ''): Buffer {
  const fields = Object.entries(headers).flatMap(([name, value]) => {
    const length = Buffer.alloc(2);
    length.writeUInt16BE(Buffer.byteLength(value));
    return [Buffer.of(name.length), Buffer.from(name), Buffer.of(TEXT_HEADER), length, Buffer.from(value)];
  });
  const head = Buffer.concat(fields);
  const body = Buffer.from(payload);
  const message = Buffer.alloc(16 + head.length + body.length);
  message.writeUInt32BE(message.length, 0);
  message.writeUInt32BE(head.length, 4);
  message.writeUInt32BE(crc32(message.subarray(0, 8)), 8);
  head.copy(message, 12);
  body.copy(message, 12 + head.length);
  message.writeUInt32BE(crc32(message.subarray(0, -4)), message.length - 4);
  return message;
}

export interface EventMessage {
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
}

/** Throws an Error for an invalid or corrupted message. */
export async function* readEventMessages(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<EventMessage, void> {
  let waiting = Buffer.alloc(0);
  for await (const chunk of bytes) {
    waiting = Buffer.concat([waiting, chunk]);
    while (waiting.length >= 12 && waiting.length >= waiting.readUInt32BE(0)) {
      const length = waiting.readUInt32BE(0);
      yield readMessage(waiting.subarray(0, length));
      waiting = waiting.subarray(length);
    }
  }
  if (waiting.length > 0) throw new Error('the response ends in the middle of a message');
}

function readMessage(message: Buffer): EventMessage {
  const end = message.length - 4;
  if (end < 12 || crc32(message.subarray(0, end)) !== message.readUInt32BE(end))
    throw new Error('the response contains a corrupted message');
  const headers: Record<string, string> = {};
  const headersEnd = 12 + message.readUInt32BE(4);
  for (let at = 12; at < headersEnd;) {
    const nameEnd = at + 1 + message.readUInt8(at);
    const valueEnd = nameEnd + 3 + message.readUInt16BE(nameEnd + 1);
    headers[message.toString('utf8', at + 1, nameEnd)] = message.toString('utf8', nameEnd + 3, valueEnd);
    at = valueEnd;
  }
  return { headers, payload: message.subarray(headersEnd, end) };
}
