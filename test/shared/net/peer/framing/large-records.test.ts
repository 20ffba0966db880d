/**
 * Large messages arrive in reads of any size, while some are canceled and a bit may be flipped. The records come from
 * a separate encoder in this file, which also notes after which byte each message must be delivered.
 */
import { createCipheriv } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { ProtocolError } from '../../../../../src/shared/net/peer/framing/frames.js';
import { Inbox } from '../../../../../src/shared/net/peer/framing/inbox.js';
import { RecordReader, RecordWriter } from '../../../../../src/shared/net/peer/framing/records.js';
import { scaled } from '../../../../support/soak.js';

const KEY = Buffer.alloc(32, 7);
const NOISE = createCipheriv('aes-256-ctr', KEY, Buffer.alloc(16)).update(Buffer.alloc(3_000_000));
const [ANSWER, ITEM, MORE] = [2, 5, 9];
/** Shared by all messages without data. */
const STREAM_ID = 99;

type Random = (below: number) => number;

interface Message {
  readonly id: number;
  readonly head: Buffer;
  readonly data: Buffer;
  /** The stream offset at which the message's last record ends. */
  dueAt: number;
  memory?: Buffer;
  isDropped?: boolean;
}

function uint32(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => bytes.writeUInt32BE(value, 4 * index));
  return bytes;
}

const frameOf = (kind: number, id: number, content: Buffer): Buffer =>
  Buffer.concat([Buffer.of(kind), uint32(id, content.length), content]);

function recordOf(body: Buffer, number: number, key: Buffer | undefined): Buffer {
  const record = Buffer.concat([uint32(body.length + (key ? 16 : 0)), body]);
  if (key === undefined) return record;
  const cipher = createCipheriv('aes-256-gcm', key, uint32(0, 0, number)).setAAD(record);
  cipher.final();
  return Buffer.concat([record, cipher.getAuthTag()]);
}

function generate(random: Random, key: Buffer | undefined) {
  const noise = (...limits: number[]): Buffer =>
    NOISE.subarray(random(1000)).subarray(0, random(limits[random(limits.length)]!));
  const messages = Array.from({ length: 1 + random(7) }, (_, index): Message => {
    const data = noise(1, 1, 1000, 200_000, 2_200_000);
    return { id: data.length > 0 ? index + 1 : STREAM_ID, head: noise(100, 100, 200_000), data, dueAt: 0 };
  });
  const records: Buffer[] = [];
  const ends: number[] = [];
  let body = Buffer.alloc(0);
  const completed: Message[] = [];
  const seal = (): void => {
    if (body.length === 0) return;
    records.push(recordOf(body, records.length, key));
    ends.push((ends.at(-1) ?? 0) + records.at(-1)!.length);
    for (const message of completed.splice(0)) message.dueAt = ends.at(-1)!;
    body = Buffer.alloc(0);
  };
  for (const message of messages) {
    const { id, head, data } = message;
    const content = Buffer.concat([uint32(head.length, data.length), head, data]);
    for (let at = 0; at < content.length;) {
      if (body.length > 100_000 || random(3) === 0) seal();
      const piece = content.subarray(at, at + 8 + random(900_000));
      body = Buffer.concat([body, frameOf(at > 0 ? MORE : id === STREAM_ID ? ITEM : ANSWER, id, piece)]);
      at += piece.length;
    }
    completed.push(message);
  }
  seal();
  return { messages, stream: Buffer.concat(records), ends };
}

/** Receives the data of a message in one buffer or in several, or discards it. */
function inboxFor(messages: readonly Message[], delivered: Message[], random: Random): Inbox {
  return new Inbox({
    tooLarge: () => expect.unreachable(),
    memoryFor(_kind, id, bytes) {
      const message = messages.find((other) => other.id === id && other.memory === undefined);
      if (message?.data.length !== bytes || random(8) === 0) return undefined;
      const memory = (message.memory = Buffer.alloc(bytes));
      const cut = random(bytes);
      return random(2) === 0
        ? memory
        : [memory.subarray(0, cut), memory.subarray(cut, cut + 32), memory.subarray(cut + 32)];
    },
    message(_kind, id, head) {
      const message = messages.find((other) => other.isDropped !== true && !delivered.includes(other))!;
      expect([id, head, message.memory ?? message.data]).toEqual([message.id, message.head, message.data]);
      delivered.push(message);
    },
    frame: () => expect.unreachable(),
    giveBack: () => undefined,
  });
}

it('the reader of internode records delivers each message intact as soon as it is authenticated, and writes nothing to the buffer of a dropped message', () => {
  const totals = { drops: 0, refusals: 0 };
  const property = fc.property(fc.noBias(fc.infiniteStream(fc.nat())), (numbers) => {
    const random: Random = (below) => (numbers.next().value as number) % below;
    const key = random(3) > 0 ? KEY : undefined;
    const { messages, stream, ends } = generate(random, key);
    const flipped = key && random(3) === 0 ? random(ends.length) : undefined;
    const refusedAt = flipped === undefined ? Infinity : ends[flipped]!;
    if (flipped !== undefined) {
      // Do not flip a bit in the record's length field, because the reader might then wait for more data.
      const from = (ends[flipped - 1] ?? 0) + 4;
      const at = [from + random(20), from + random(refusedAt - from), refusedAt - 1 - random(20)][random(3)]!;
      stream[at]! ^= 1 << random(8);
    }
    const delivered: Message[] = [];
    const inbox = inboxFor(messages, delivered, random);
    const reader = new RecordReader(key, inbox);
    let isRefused = false;
    for (let at = 0; at < stream.length && !isRefused;) {
      const toNearEnd = ends.find((end) => end > at)! - at - 20 + random(45);
      const count = [random(30), random(100_000), random(2_000_000), toNearEnd][random(4)]!;
      const arrived = stream.subarray(at, at + Math.max(1, count));
      at += arrived.length;
      try {
        reader.push(arrived);
      } catch (error) {
        if (!(error instanceof ProtocolError) || flipped === undefined) throw error;
        isRefused = true;
        totals.refusals++;
      }
      const due = messages.filter(({ dueAt, isDropped }) => dueAt <= at && dueAt < refusedAt && isDropped !== true);
      expect(delivered.map(({ id }) => id)).toEqual(due.map(({ id }) => id));
      expect(isRefused || at < refusedAt).toBe(true);
      const open = messages.findLast(({ memory, dueAt }) => memory !== undefined && dueAt > at);
      if (open === undefined || open.isDropped === true || random(8) > 0) continue;
      inbox.drop(open.id);
      open.isDropped = true;
      open.memory!.fill(0);
      totals.drops++;
    }
    for (const { memory } of messages.filter(({ isDropped }) => isDropped))
      expect(memory).toEqual(Buffer.alloc(memory!.length));
  });
  fc.assert(property, { numRuns: scaled(100, 5000) });
  expect(Math.min(totals.drops, totals.refusals)).toBeGreaterThan(10);
});

it.each([
  ['its first frame', [[ANSWER, 150_000]], 'exceeds its declared length'],
  [
    'a later frame',
    [
      [ANSWER, 10],
      [MORE, 100_000],
    ],
    'exceeds its declared length',
  ],
  ['a frame of an unknown type', [[77, 100_000]], 'unknown frame type 77'],
] as const)(
  'the reader refuses a large message with a frame that exceeds the declared length or has an unknown type: %s',
  (_, frames, reason) => {
    const [writer, reader] = [
      new RecordWriter(KEY),
      new RecordReader(
        KEY,
        inboxFor([], [], () => 0),
      ),
    ];
    const records = frames.flatMap(([kind, size]) =>
      writer.authenticate([frameOf(kind, 1, Buffer.concat([uint32(100_000, 0)], size))]),
    );
    expect(() => reader.push(Buffer.concat(records))).toThrow(reason);
  },
);
