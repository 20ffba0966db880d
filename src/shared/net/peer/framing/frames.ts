/**
 * The wire format between two nodes after authentication.
 *
 * A *record* is the unit of protection: a length (4 bytes, big endian, of the body and the tag), a body of whole frames,
 * and on plain TCP a tag of 16 bytes (see records.ts). The highest bit of the length is set if the body is encrypted. A
 * *frame* within it:
 *
 *   offset  length  meaning
 *   0       1       kind
 *   1       4       id of the call or stream, 0 for the connection itself
 *   5       4       length of what follows
 *
 * A *message* (kinds 1 to 8) consists of a *head* in MessagePack and optional raw *data*. Its first frame begins with
 * the lengths of both (4 bytes each); what does not fit follows in frames of kind `more`. Each of these frames carries
 * one *piece* of the message. Long messages and those with data are sent one after another; short messages are
 * interleaved between their pieces.
 */
export const KIND = {
  /** Head: [operation, payload]. */
  call: 1,
  /** Head: the value. */
  answer: 2,
  /** Head: an error. It fails the call or stream with this ID. */
  failure: 3,
  /** Head: [operation, payload]. */
  open: 4,
  /** Head: one value of a stream. */
  item: 5,
  /** No more values from this side. */
  end: 6,
  /** Head: the sender's cluster information. */
  clusterInfo: 7,
  /** Head: why this side closes the connection. */
  refuse: 8,
  more: 9,
  /** The caller cancels. */
  cancel: 10,
  /** 4 bytes: how many bytes of a stream's values were consumed. */
  credit: 11,
  /** 8 bytes that come back in the pong. */
  ping: 12,
  /** The ping's 8 bytes, and the responder's clock: a float of milliseconds since 1970. */
  pong: 13,
} as const;
export type MessageKind = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;

export const FRAME_HEADER_BYTES = 9;
export const MESSAGE_LENGTHS_BYTES = 8;
/** Largest record body. None of its messages is delivered before all of it is verified. */
export const RECORD_BYTES_MAX = 1024 * 1024;
/** Short messages are collected into batches of about this size, each of which is sent in one record. */
export const BATCH_BYTES = 64 * 1024;
/** Largest piece of a long message. It fits into a record together with a batch of short messages. */
export const PIECE_BYTES = 896 * 1024;
/** Longest head: twice the largest xl.meta that writes accept, because healing reads a whole xl.meta in one call. */
export const HEAD_BYTES_MAX = 512 * 1024 * 1024;
/** A node of release 0.6 closes the connection if it receives a longer head. */
export const FIRST_VERSION_HEAD_BYTES_MAX = 64 * 1024 * 1024;
/** Most data in one message: drive requests are at most 16 MiB. */
export const DATA_BYTES_MAX = 64 * 1024 * 1024;
/** The most message data that the handlers of one connection may hold in memory. Further calls are refused. */
export const INCOMING_BYTES_MAX = 256 * 1024 * 1024;
/**
 * The most bytes of partly received messages. It allows for two of the largest messages, because one can begin in the
 * record in which the previous one ends.
 */
export const PARTIAL_BYTES_MAX = 2 * (HEAD_BYTES_MAX + DATA_BYTES_MAX);
/** The most bytes in a connection's send queue: enough for every drive of a node to have some data in flight. */
export const OUTGOING_BYTES_MAX = 256 * 1024 * 1024;
/**
 * Messages with a longer head count against `OUTGOING_LARGE_BYTES_MAX` instead of `OUTGOING_BYTES_MAX`, so that they
 * cannot fill the queue that object data needs.
 */
export const LARGE_HEAD_BYTES = 16 * 1024 * 1024;
export const OUTGOING_LARGE_BYTES_MAX = 2 * HEAD_BYTES_MAX;
/** Calls in flight on one connection, far more than a server's requests need. */
export const CALLS_MAX = 16_384;
/** Streams open on one connection. Each running listing needs one for each drive of the other node. */
export const STREAMS_MAX = 4096;
/** Bytes of a stream's values that may be in flight unconsumed. One value may exceed it. */
export const STREAM_WINDOW_BYTES = 1024 * 1024;

/** The peer sent invalid data: the connection is closed. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}
