/** Encodes the values and errors that nodes send each other as MessagePack, and decodes them. */
import { Decoder, Encoder } from '@msgpack/msgpack';

import { errorMessage, STORAGE_ERROR_CODES, StorageError, type StorageErrorCode } from '../../../base/index.js';
import { PeerError, type PeerFault } from '../errors.js';
import { ProtocolError } from './frames.js';

/** 64-bit integers are decoded as bigints only if they were encoded as bigints. */
const OPTIONS = { useBigInt64: true, ignoreUndefined: true } as const;

/** Encoder and decoder keep their last buffer, so they are not reused after a value larger than this. */
const REUSED_BYTES_MAX = 256 * 1024;

// Reused, because a new encoder allocates a buffer outside the heap, which costs more than encoding a call.
let encoder = new Encoder(OPTIONS);
const decoder = new Decoder(OPTIONS);

export function encodeValue(value: unknown): Uint8Array {
  const bytes = encoder.encodeSharedRef(value);
  if (bytes.length <= REUSED_BYTES_MAX) return Buffer.from(bytes);
  encoder = new Encoder(OPTIONS);
  return bytes;
}

/** Byte strings in the result are views of `bytes`. Throws a ProtocolError. */
export function decodeValue(bytes: Uint8Array): unknown {
  try {
    // The decoder gets a Uint8Array instead of a Buffer, so that byte strings are decoded as plain Uint8Arrays.
    const reader = bytes.length <= REUSED_BYTES_MAX ? decoder : new Decoder(OPTIONS);
    return reader.decode(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  } catch (error) {
    throw new ProtocolError(`invalid MessagePack value: ${errorMessage(error)}`);
  }
}

/** Encodes an error for the wire, without its cause and stack. */
export function encodeFailure(error: unknown): Uint8Array {
  if (error instanceof PeerError) return encodeValue({ message: error.message, fault: error.fault });
  if (!(error instanceof StorageError)) return encodeValue({ message: errorMessage(error) });
  const { code, message, bucket, key, versionId, uploadId, partNumber, modTimeNs, drive } = error;
  return encodeValue({ code, message, bucket, key, versionId, uploadId, partNumber, modTimeNs, drive });
}

/** Decodes an error. A code that only a newer release knows becomes `drive-faulty`, never a not-found error. */
export function decodeFailure(bytes: Uint8Array, node: string): Error {
  const value = decodeValue(bytes);
  if (typeof value !== 'object' || value === null) throw new ProtocolError('an error value is not an object');
  const { code, message, fault, ...names } = value as Record<string, unknown>;
  const text = typeof message === 'string' ? message : 'no reason given';
  if (isFault(fault)) return new PeerError(fault, text);
  if (code === undefined) return new Error(`node ${node}: ${text}`);
  return new StorageError(isCode(code) ? code : 'drive-faulty', text, names);
}

function isCode(code: unknown): code is StorageErrorCode {
  return (STORAGE_ERROR_CODES as readonly unknown[]).includes(code);
}

function isFault(fault: unknown): fault is PeerFault {
  return fault === 'unreachable' || fault === 'late' || fault === 'unsupported';
}
